package raft

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/storage/planted"
	"go.etcd.io/raft/v3"
)

// readIndexTracker tracks ReadIndex requests (Raft thesis, section 6.4): the leader confirms its
// leadership with a quorum, and returns its commit index. Only one request is in flight at a time,
// and it serves all reads that were queued before it was sent.
type reading struct {
	waiting []func(index uint64) // reads that arrived after the current request was sent
	asked   []func(index uint64) // reads that the current request serves
	context [16]byte             // identifies the current request: session ID and attempt number
	tries   uint64
	age     int // ticks since the current request was sent
}

// ReadIndex calls done with an index for a linearizable read: the log up to that index contains
// every entry that was committed before the call. done runs on the goroutine that owns the Log,
// once a majority has responded. It is never called if no majority responds.
func (l *Log) Read(done func(index uint64)) { l.reading.waiting = append(l.reading.waiting, done) }

// startRead sends a request for all queued reads, unless one is in flight. The only voter of a
// cluster completes them at once.
func (l *Log) startRead() {
	r := &l.reading
	if len(r.asked) > 0 || len(r.waiting) == 0 {
		return
	}
	if l.isAlone() {
		for _, done := range r.waiting {
			done(l.applied)
		}
		r.waiting = nil
		return
	}
	r.asked, r.waiting = r.waiting, nil
	l.tryRead()
}

// sendReadIndex sends a request with a context that was never used before, because the response to
// an earlier request may predate the reads that are waiting now.
func (l *Log) tryRead() {
	r := &l.reading
	if !planted.Is(planted.ReuseContext) {
		r.tries++
	}
	r.age = 0
	binary.BigEndian.PutUint64(r.context[:], l.passing.start)
	binary.BigEndian.PutUint64(r.context[8:], r.tries)
	l.node.ReadIndex(append([]byte(nil), r.context[:]...))
}

// retryRead sends a new request if the response is overdue, since requests and responses can be
// lost.
func (l *Log) ageRead() {
	if r := &l.reading; len(r.asked) > 0 {
		if r.age++; r.age >= electionTicks {
			l.tryRead()
		}
	}
}

// completeReads completes the reads in flight, if states contains the response to the current
// request.
func (l *Log) answerReads(states []raft.ReadState) {
	r := &l.reading
	for _, s := range states {
		if string(s.RequestCtx) != string(r.context[:]) {
			continue
		}
		asked := r.asked
		r.asked = nil
		for _, done := range asked {
			done(s.Index)
		}
	}
}
