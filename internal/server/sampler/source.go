package sampler

import (
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/server/metrics"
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
	// Open is called once for each replica, and must not block. The server waits for a running read
	// before it closes the database, but may already have closed the links and jobs.
	Open func(*replica.Replica) ReadFunc
}

// reader reads one source, and holds its last values.
type reader struct {
	Source
	forHealth bool
	startedAt time.Time        // of the last read; guarded by Sampler.round
	spare     metrics.Snapshot // the buffer that the next read fills

	mu     sync.Mutex
	done   chan struct{} // closed when the current read ends; nil between reads
	values metrics.Snapshot
}

// isDue reports whether the interval has passed since the last read, or the clock was set back.
func (r *reader) isDue(now time.Time) bool {
	age := now.Sub(r.startedAt)
	return age < 0 || age >= r.Interval-Interval/2
}

// pending returns a channel that is closed when the current read ends, or nil between reads.
func (r *reader) pending() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.done
}

// begin marks the reader as busy. The caller must arrange for one call of read.
func (r *reader) begin(now time.Time) {
	r.startedAt = now
	r.spare.Reset(now)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.done = make(chan struct{})
}

func (r *reader) read() {
	r.Read(&r.spare)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.values, r.spare = r.spare, r.values
	close(r.done)
	r.done = nil
}

// copyTo adds the last values to dst, and reports whether a newer read is still running.
func (r *reader) copyTo(dst *metrics.Snapshot) (busy bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	dst.AddAll(&r.values)
	return r.done != nil
}
