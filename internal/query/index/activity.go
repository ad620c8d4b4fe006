package index

import "time"

// BatchTotals sums the batches of an index since it was opened.
type BatchTotals struct {
	Committed int64 // batches that ended without an error, and the steps of large items
	Failures  int64 // items and groups that failed in those batches
	Busy      time.Duration
	// CaughtUpAt is the start of the last batch that indexed all changes, or zero. Every change
	// that the index lacks is newer.
	CaughtUpAt time.Time
}

func (t *BatchTotals) add(s *BatchStats) {
	t.Busy += max(0, s.Ended.Sub(s.Started))
	if s.EndReason == EndError {
		return
	}
	t.Committed++
	t.Failures += s.Failed + s.FailedGroups
	if s.EndReason == EndDone {
		t.CaughtUpAt = s.Started
	}
}

// Activity holds the statistics of an index that are kept in memory.
type Activity struct {
	BatchTotals
	State  State
	Paused bool
	Err    error // why the index has stopped; nil while it works
}

// Activity returns the current activity of the index. Unlike Stats, it reads no pages.
func (x *Index) Activity() Activity {
	status, _ := x.currentStatus()
	a := Activity{State: x.state(status), Paused: status.paused, Err: status.err}
	x.history.mu.Lock()
	defer x.history.mu.Unlock()
	a.BatchTotals = x.history.totals
	return a
}

// countStep shows that an index is making progress with a large item.
func (x *Index) countStep() {
	x.history.mu.Lock()
	defer x.history.mu.Unlock()
	x.history.totals.Committed++
}
