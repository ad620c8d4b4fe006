package sampler

import (
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/replica"
)

// ReadFunc adds the current series of a source to an empty snapshot, whose At is set. A series that
// it leaves out disappears. It may block, and it is never called concurrently with itself, so it
// can keep state between calls without a lock. It must not retain the snapshot.
type ReadFunc func(*metrics.Snapshot)

// Source measures a part of the node.
type Source struct {
	Name     string        // appears in the note of source_age_seconds
	Interval time.Duration // between two reads; 0 means that it is read for every snapshot
	Read     ReadFunc
}

// DatabaseSource measures a part of each open database. Its series disappear when the database is
// closed. The value of their label "database" is Replica.Record.Name.
type DatabaseSource struct {
	Name     string
	Interval time.Duration
	// ForHealth marks a source of health reports. If it hangs, the node counts as stalled.
	ForHealth bool
	// SkipIdle, if set, reports whether the source's values follow from the state that idleDetector
	// checks, or may be idleInterval late. The source is then not read while the database is idle,
	// once two reads have had the same result. SkipIdle is called before each read, and must not
	// block.
	SkipIdle func(*replica.Replica) bool
	// Open is called once for each replica, and must not block. The server waits for a running read
	// before it closes the database, but may already have closed the links and jobs.
	Open func(*replica.Replica) ReadFunc
}

// AlwaysSkipIdle is a DatabaseSource.SkipIdle that skips every idle database.
func AlwaysSkipIdle(*replica.Replica) bool { return true }

// reader reads one source, and holds its last values.
type reader struct {
	Source
	forHealth bool
	skipIdle  func() bool // nil for a source that is never skipped

	// These fields are guarded by Sampler.round.
	startedAt   time.Time                         // of the last read
	uncollected bool                              // a read has begun, and its result is not in values yet
	unchanged   bool                              // the last read had the same result as the one before
	idle        bool                              // the database has been idle since the last read began
	values      map[metrics.Name][]metrics.Series // the last result; a name is never removed

	buffer metrics.Snapshot // belongs to the running read, if there is one

	mu   sync.Mutex
	done chan struct{} // closed when the current read ends; nil between reads
}

// isDue reports whether the interval has passed since the last read, or the clock was set back.
func (r *reader) isDue(now time.Time) bool {
	interval := r.Interval
	if r.idle && r.unchanged {
		interval = max(interval, idleInterval)
	}
	age := now.Sub(r.startedAt)
	return age < 0 || age >= interval-Interval/2
}

// pending returns a channel that is closed when the current read ends, or nil between reads.
func (r *reader) pending() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.done
}

// begin marks the reader as busy. The caller must have collected the previous result, and must
// arrange for one call of read.
func (r *reader) begin(now time.Time) {
	r.startedAt = now
	r.uncollected = true
	r.idle = r.skipIdle != nil && r.skipIdle()
	r.buffer.Reset(now)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.done = make(chan struct{})
}

func (r *reader) read() {
	r.Read(&r.buffer)
	r.mu.Lock()
	defer r.mu.Unlock()
	close(r.done)
	r.done = nil
}
