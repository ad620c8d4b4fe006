package iometrics

import (
	"math/bits"
	"time"
)

// runningOps is the set of operations in progress. It is guarded by Recorder.mu.
type runningOps struct {
	used uint16 // bit i is set if ops[i] is in use
	ops  [runningMax]runningOp
}

// runningOp is an operation in progress. Watch.Poll sets countedAsSlow when it finds the operation
// hanging, so that the operation is not counted again when it ends.
type runningOp struct {
	start         time.Time
	bytes         int64
	file          string
	kind          Kind
	countedAsSlow bool
}

// noSlot is the slot of an operation that is not tracked because too many are running at once.
const noSlot = -1

// add stores op in a free slot and returns the slot's index, or noSlot if all are in use.
func (r *runningOps) add(op *Op) int8 {
	i := bits.TrailingZeros16(^r.used)
	if i == runningMax {
		return noSlot
	}
	r.used |= 1 << i
	r.ops[i] = runningOp{start: op.start, bytes: op.bytes, file: op.file, kind: op.kind}
	return int8(i)
}

// remove frees a slot, and reports whether its operation was already counted as slow while it was
// running.
func (r *runningOps) remove(slot int8) (countedAsSlow bool) {
	if slot == noSlot {
		return false
	}
	r.used &^= 1 << slot
	return r.ops[slot].countedAsSlow
}

// Running returns the operations in progress, in no particular order.
func (r *Recorder) Running() []Running {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.running.used == 0 {
		return nil
	}
	var list []Running
	for i, op := range r.running.ops {
		if r.running.used&(1<<i) != 0 {
			list = append(list, Running{Kind: op.kind, File: op.file, Start: op.start.UTC(), Bytes: op.bytes, Slow: op.countedAsSlow})
		}
	}
	return list
}

// slowList is a ring buffer of the most recent slow operations that have completed. It is guarded
// by Recorder.mu.
type slowList struct {
	events *[SlowMax]Event // nil until the first event
	count  uint64          // total number of events ever added
}

func (l *slowList) add(e Event) {
	if l.events == nil {
		l.events = new([SlowMax]Event)
	}
	l.events[l.count%SlowMax] = e
	l.count++
}

// since returns the events added since l.count had the given value, oldest first, omitting
// overwritten ones. For 0, it returns the whole list.
func (l *slowList) since(skip uint64) []Event {
	if l.count > SlowMax {
		skip = max(skip, l.count-SlowMax)
	}
	var list []Event
	for ; skip < l.count; skip++ {
		list = append(list, l.events[skip%SlowMax])
	}
	return list
}

// Slow returns up to SlowMax of the most recent slow operations that have completed, oldest first.
func (r *Recorder) Slow() []Event {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.slow.since(0)
}

// SlowCount returns the number of slow operations so far. It includes operations that are still
// running if a Watch.Poll has found them to be slow.
func (r *Recorder) SlowCount() uint64 { return r.slowCount.Load() }

// SlowAfter returns the duration at which an operation counts as slow.
func (r *Recorder) SlowAfter() time.Duration { return r.slowAfter }

// Watch reports the slow operations of a Recorder incrementally, remembering which ones it has
// already returned.
type Watch struct {
	recorder *Recorder
	seen     uint64 // number of completed slow operations as of the last Poll
}

// Watch returns a new Watch that has not reported anything yet.
func (r *Recorder) Watch() *Watch { return &Watch{recorder: r} }

// Poll returns what is new since the previous call. hanging lists the running operations that have
// become slow, and ended lists the slow operations that have completed. An operation can therefore
// appear first in hanging and, in a later call, in ended. It appears in hanging only once, even if
// the Recorder has several watches. Calls must not be concurrent.
func (w *Watch) Poll() (hanging []Running, ended []Event) {
	r := w.recorder
	now := r.now()
	r.mu.Lock()
	defer r.mu.Unlock()
	for i := range r.running.ops {
		op := &r.running.ops[i]
		if r.running.used&(1<<i) == 0 || op.countedAsSlow || !op.kind.IsSingleCall() || now.Sub(op.start) < r.slowAfter {
			continue
		}
		op.countedAsSlow = true
		r.stats[op.kind].totals.Slow++
		r.slowCount.Add(1)
		hanging = append(hanging, Running{Kind: op.kind, File: op.file, Start: op.start.UTC(), Bytes: op.bytes, Slow: true})
	}
	ended = r.slow.since(w.seen)
	w.seen = r.slow.count
	return hanging, ended
}
