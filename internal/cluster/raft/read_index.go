package raft

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/base/mutation"
	"go.etcd.io/raft/v3"
)

// readIndexTracker tracks ReadIndex requests (Raft thesis, section 6.4): the leader confirms its
// leadership with a quorum, and returns its commit index. Only one request is in flight at a time,
// and it serves all reads that were queued before it was sent.
type readIndexTracker struct {
	queued   []func(index uint64) // reads that arrived after the current request was sent
	inFlight []func(index uint64) // reads that the current request serves
	// identifies the current request, as its ReadState.RequestCtx: session ID and attempt number
	requestID [16]byte
	attempts  uint64
	ageTicks  int // ticks since the current request was sent
}

// ReadIndex calls done with an index for a linearizable read: the log up to that index contains
// every entry that was committed before the call. done runs on the goroutine that owns the Log,
// once a majority has responded. It is never called if no majority responds.
func (l *Log) ReadIndex(done func(index uint64)) { l.reads.queued = append(l.reads.queued, done) }

// startRead sends a request for all queued reads, unless one is in flight. The only voter of a
// cluster completes them at once.
func (l *Log) startRead() {
	r := &l.reads
	if len(r.inFlight) > 0 || len(r.queued) == 0 {
		return
	}
	if l.isSoleVoter() {
		for _, done := range r.queued {
			done(l.applied)
		}
		r.queued = nil
		return
	}
	r.inFlight, r.queued = r.queued, nil
	l.sendReadIndex()
}

// sendReadIndex sends a request with an ID that was never used before, because the response to an
// earlier request may predate the reads that are waiting now.
func (l *Log) sendReadIndex() {
	r := &l.reads
	if !mutation.Is(mutation.ReuseReadIndexID) {
		r.attempts++
	}
	r.ageTicks = 0
	binary.BigEndian.PutUint64(r.requestID[:], l.forwarder.session)
	binary.BigEndian.PutUint64(r.requestID[8:], r.attempts)
	l.node.ReadIndex(append([]byte(nil), r.requestID[:]...))
}

// retryRead sends a new request if the response is overdue, since requests and responses can be
// lost.
func (l *Log) retryRead() {
	if r := &l.reads; len(r.inFlight) > 0 {
		if r.ageTicks++; r.ageTicks >= electionTicks {
			l.sendReadIndex()
		}
	}
}

// completeReads completes the reads in flight, if states contains the response to the current
// request.
func (l *Log) completeReads(states []raft.ReadState) {
	r := &l.reads
	for _, s := range states {
		if string(s.RequestCtx) != string(r.requestID[:]) {
			continue
		}
		callbacks := r.inFlight
		r.inFlight = nil
		for _, done := range callbacks {
			done(s.Index)
		}
	}
}
