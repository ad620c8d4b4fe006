package iometrics

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/invariant"
)

// DefaultSlowAfter is the default duration at which an operation counts as slow. It is ten thousand
// times as long as a small durable write takes on a typical disk, and fifty times as long as a sync
// takes on a memory card, so it indicates a failing disk rather than a cheap one. It is also short
// enough that a caller waiting for the write has not yet given up.
const DefaultSlowAfter = time.Second

// Options configures a Recorder. Now is required.
type Options struct {
	Now       func() time.Time // should include a monotonic reading; otherwise durations follow the wall clock
	SlowAfter time.Duration    // duration at which an operation counts as slow; 0 means DefaultSlowAfter
	OnBegin   func()           // if set, called by Begin once Running lists the operation; must not block
}

// Recorder records the I/O operations of one environment. It is safe for concurrent use.
type Recorder struct {
	now       func() time.Time
	slowAfter time.Duration
	onBegin   func()        // may be nil
	slowCount atomic.Uint64 // the sum of Totals.Slow over all kinds

	mu        sync.Mutex // guards the fields below; never held longer than it takes to copy copyEventsMax events
	aggregate *Aggregate // nil until Aggregate.Include
	running   runningOps
	ring      ring
	stats     [kindEnd]kindStats
	slow      slowList
}

// New returns an empty Recorder.
func New(o Options) *Recorder {
	invariant.Assert(o.Now != nil, "iometrics.Options needs Now")
	if o.SlowAfter == 0 {
		o.SlowAfter = DefaultSlowAfter
	}
	return &Recorder{now: o.Now, slowAfter: o.SlowAfter, onBegin: o.OnBegin}
}

// Op is the handle of an operation in progress.
type Op struct {
	recorder *Recorder
	start    time.Time
	bytes    int64
	file     string
	kind     Kind
	slot     int8 // index in runningOps, or noSlot if all slots were in use
}

// Begin records the start of an operation on file. bytes is the size of the operation, as far as
// the caller knows it. The caller must call Done or DoneBytes on the result.
//
// Every event retains its file name. Callers should therefore reuse one string per file instead of
// building a new one for each operation, so that the events share its memory.
func (r *Recorder) Begin(kind Kind, file string, bytes int64) Op {
	op := Op{recorder: r, start: r.now(), bytes: bytes, file: file, kind: kind}
	r.mu.Lock()
	op.slot = r.running.add(&op)
	r.mu.Unlock()
	if r.onBegin != nil {
		r.onBegin()
	}
	return op
}

// Done records the end of the operation. err is nil if it succeeded.
func (op Op) Done(err error) { op.DoneBytes(op.bytes, err) }

// DoneBytes is like Done, for an operation whose size was not known when it began.
func (op Op) DoneBytes(bytes int64, err error) {
	r := op.recorder
	took := max(0, min(r.now().Sub(op.start), DurationMax))
	event := compactEvent{
		start: op.start.UnixNano(), duration: int64(took), bytes: bytes, file: op.file, kind: op.kind, failed: err != nil,
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	countedAsSlow := r.running.remove(op.slot)
	r.ring.add(event)
	stats := &r.stats[op.kind]
	stats.add(&event)
	if r.aggregate != nil {
		r.aggregate.add(&event)
	}
	if took >= r.slowAfter && op.kind.IsSingleCall() {
		if !countedAsSlow {
			stats.totals.Slow++
			r.slowCount.Add(1)
		}
		r.slow.add(r.ring.event(r.ring.last))
	}
}

// Last returns the sequence number of the newest event, or 0 if there is none.
func (r *Recorder) Last() uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.ring.last
}

// Since appends to dst at most limit events whose sequence number is greater than afterSeq, oldest
// first. lost is the number of such events that had already been overwritten. The result may
// include operations that end while Since is copying.
func (r *Recorder) Since(afterSeq uint64, limit int, dst []Event) (events []Event, lost uint64) {
	for limit > 0 {
		var batchLost uint64
		lenBefore := len(dst)
		dst, batchLost = r.copyBatch(afterSeq, min(limit, copyEventsMax), dst)
		lost += batchLost
		afterSeq += batchLost + uint64(len(dst)-lenBefore)
		limit -= len(dst) - lenBefore
		if len(dst) == lenBefore {
			break
		}
	}
	return dst, lost
}

// copyBatch implements Since for one batch of events, which it copies while holding the lock.
func (r *Recorder) copyBatch(afterSeq uint64, limit int, dst []Event) (events []Event, lost uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	next := max(afterSeq+1, r.ring.oldest())
	for ; limit > 0 && next <= r.ring.last; next++ {
		dst = append(dst, r.ring.event(next))
		limit--
	}
	return dst, max(afterSeq+1, r.ring.oldest()) - (afterSeq + 1)
}
