package iometrics

import "time"

// BusyTime holds, for each Kind, the time that operations of that kind were running.
type BusyTime [kindEnd]time.Duration

// BusyTimeBetween returns how much of the given interval was spent in each kind of operation. The
// times of operations that overlap are added up. It includes operations that are still running, but
// not events that have already left the ring buffer.
//
// Events are ordered by the time at which they ended, so BusyTimeBetween reads the ring buffer in
// batches from the newest event backward, until it reaches an event that ended before the interval.
func (r *Recorder) BusyTimeBetween(from, to time.Time) (spent BusyTime) {
	add := func(kind Kind, start, end time.Time) {
		spent[kind] += max(0, min(end.Sub(from), to.Sub(from))-max(0, start.Sub(from)))
	}
	// The running operations are read before the completed events, so that an operation that ends
	// in between is counted twice rather than missed.
	running := r.Running()
	for _, op := range running {
		add(op.Kind, op.Start, to)
	}
	var events []Event
	for last := r.Last(); last > 0; last -= min(last, copyEventsMax) {
		var lost uint64
		events, lost = r.copyBatch(last-min(last, copyEventsMax), int(min(last, copyEventsMax)), events[:0])
		for _, e := range events {
			if e.Sequence <= last {
				add(e.Kind, e.Start, e.End())
			}
		}
		if lost > 0 || len(events) == 0 || events[0].End().Before(from) {
			break
		}
	}
	return spent
}
