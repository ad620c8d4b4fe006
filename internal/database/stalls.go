package database

import (
	"cmp"
	"maps"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/storage/iometrics"
)

// Stall is a slow batch, which delayed all writes queued after it.
type Stall struct {
	BatchRun
	Cause Cause
	Index string // the name of the index, for CauseIndex
}

// Cause is the activity that took most of a stall's time, inferred from what else happened during
// it.
type Cause string

// The causes. The first five usually mean that a journal write had to wait for the disk.
const (
	CauseFlush      Cause = "Flush"      // pages were being flushed to the data file
	CauseSync       Cause = "Sync"       // the data file was being synced
	CauseNewJournal Cause = "NewJournal" // the next journal was being filled with zeros
	CauseIndex      Cause = "Index"      // an index was writing
	// the journal write was slow, although little else in this database was using the disk
	CauseDisk       Cause = "Disk"
	CauseFileGrowth Cause = "FileGrowth"
	// CauseBackpressure means that the batch had to flush first, because memory or journals were at
	// their limit.
	CauseBackpressure     Cause = "Backpressure"
	CauseLargeTransaction Cause = "LargeTransaction"
	CauseGC               Cause = "GarbageCollection"
	CauseCPU              Cause = "CPU" // commands were running, or waiting for a CPU
)

// stallLog keeps the longest stalls of each recent minute, so that shorter stalls can be listed
// once longer ones have expired.
type stallLog struct {
	mu      sync.Mutex // guards the fields below
	longest []Stall    // sorted by duration, longest first
	totals  map[Cause]time.Duration
	latest  Stall // the last stall whose cause was inferred
}

// Stalls returns the slowest batches of the last few minutes, longest first.
func (db *DB) Stalls() []Stall {
	l := &db.stalls
	l.mu.Lock()
	defer l.mu.Unlock()
	l.expireLocked(db.options.Now())
	return slices.Clone(l.longest[:min(len(l.longest), stallsMax)])
}

// StallTotals returns the total duration of all stalls since the database was opened, by cause.
func (db *DB) StallTotals() map[Cause]time.Duration {
	db.stalls.mu.Lock()
	defer db.stalls.mu.Unlock()
	return maps.Clone(db.stalls.totals)
}

// recordStall records a batch if it was slow. throttled reports whether storage applied
// backpressure to it. To infer the cause, it compares the I/O of the documents' environment, which
// is the first of DB.Environments, with the I/O of each index.
func (db *DB) recordStall(run BatchRun, throttled bool) {
	if run.Duration < stallThreshold {
		return
	}
	if !db.stalls.isAmongLongest(run) && db.stalls.addToLatestCause(run) {
		return
	}
	end := run.Start.Add(run.Duration)
	trace := stallTrace{throttled: throttled, documentsIO: db.env.IO().BusyTimeBetween(run.Start, end), gcEnded: gcEndedBetween(run.Start, end)}
	for _, env := range db.Environments()[1:] {
		spent := env.IO.BusyTimeBetween(run.Start, end)
		if busy := spent[iometrics.JournalWrite] + spent[iometrics.JournalFill] + spent[iometrics.DataWrite] +
			spent[iometrics.Sync]; busy > trace.indexBusy {
			trace.index, trace.indexBusy = env.Name, busy
		}
	}
	s := Stall{BatchRun: run, Cause: trace.inferCause(run)}
	if s.Cause == CauseIndex {
		s.Index = trace.index
	}
	db.stalls.add(s)
}

// stallTrace holds the activity that was observed during a stall. throttled means that storage
// applied backpressure, and gcEnded that a garbage collection ended.
type stallTrace struct {
	throttled, gcEnded bool
	documentsIO        iometrics.BusyTime // the I/O time of the documents' environment
	index              string             // the index that used the disk most
	// the time that this index spent writing and syncing
	indexBusy time.Duration
}

// inferCause returns the most likely cause of the stall. A kind of I/O counts as the cause if it
// took at least half of the batch's time. If that I/O was the journal write, the blame goes to the
// busiest competing activity, provided that it took at least a quarter of the time.
func (t *stallTrace) inferCause(run BatchRun) Cause {
	half := run.Duration / 2
	waitedForDisk := t.documentsIO[iometrics.JournalWrite] >= half
	busiestCause, busy := t.busiest()
	switch {
	case t.throttled:
		return CauseBackpressure
	case t.documentsIO[iometrics.DataGrow] >= half:
		return CauseFileGrowth
	case waitedForDisk && busy >= half/2:
		return busiestCause
	case run.Bytes >= largeBatchBytes:
		return CauseLargeTransaction
	case waitedForDisk:
		return CauseDisk
	case t.documentsIO[iometrics.JournalFill] >= half: // the commit had no journal file to write to
		return CauseNewJournal
	case t.gcEnded:
		return CauseGC
	}
	return CauseCPU
}

// busiest returns the activity, other than journal writes, that used the disk most.
func (t *stallTrace) busiest() (cause Cause, busy time.Duration) {
	for _, other := range [...]struct {
		cause Cause
		busy  time.Duration
	}{
		{CauseFlush, t.documentsIO[iometrics.DataWrite]},
		{CauseSync, t.documentsIO[iometrics.Sync] + t.documentsIO[iometrics.HeaderWrite]},
		{CauseNewJournal, t.documentsIO[iometrics.JournalFill]},
		{CauseIndex, t.indexBusy},
	} {
		if other.busy > busy {
			cause, busy = other.cause, other.busy
		}
	}
	return cause, busy
}

// gcEndedBetween reports whether a garbage collection ended between start and end.
func gcEndedBetween(start, end time.Time) bool {
	var stats debug.GCStats
	debug.ReadGCStats(&stats)
	return slices.ContainsFunc(stats.PauseEnd, func(at time.Time) bool { return at.After(start) && at.Before(end) })
}

// isAmongLongest reports whether run would be one of the stallsMax longest stalls of the minute in
// which it began. It also drops the expired stalls.
func (l *stallLog) isAmongLongest(run BatchRun) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.expireLocked(run.Start)
	last := l.nthLongestInMinute(stallsMax, run.Start)
	return last < 0 || l.longest[last].Duration < run.Duration
}

// nthLongestInMinute returns the position in l.longest of the nth longest stall that began in the
// same minute as at, or -1 if there are fewer.
func (l *stallLog) nthLongestInMinute(n int, at time.Time) int {
	for i := range l.longest {
		if l.longest[i].Start.Unix()/60 == at.Unix()/60 {
			if n--; n == 0 {
				return i
			}
		}
	}
	return -1
}

// addToLatestCause counts run under the cause of the latest stall if that stall began less than a
// second earlier, and reports whether it did. On a slow disk every batch is a stall, and inferring
// each cause would slow writes further.
func (l *stallLog) addToLatestCause(run BatchRun) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if run.Start.Sub(l.latest.Start).Abs() >= time.Second {
		return false
	}
	l.totals[l.latest.Cause] += run.Duration
	return true
}

func (l *stallLog) add(s Stall) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.totals == nil {
		l.totals = map[Cause]time.Duration{}
	}
	l.totals[s.Cause] += s.Duration
	l.latest = s
	l.longest = append(l.longest, s)
	slices.SortStableFunc(l.longest, func(a, b Stall) int { return cmp.Compare(b.Duration, a.Duration) })
	if extra := l.nthLongestInMinute(stallsMax+1, s.Start); extra >= 0 {
		l.longest = slices.Delete(l.longest, extra, extra+1)
	}
}

func (l *stallLog) expireLocked(now time.Time) {
	l.longest = slices.DeleteFunc(l.longest, func(s Stall) bool { return now.Sub(s.Start) > stallRetention })
}
