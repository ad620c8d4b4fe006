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
	queued   *PendingRead // for reads that arrived after the current request was sent; may be nil
	inFlight *PendingRead // for reads that the current request serves; nil without a request
	// identifies the current request, as its ReadState.RequestCtx: session ID and attempt number
	requestID [16]byte
	attempts  uint64
	ageTicks  int // ticks since the current request was sent
}

// A PendingRead is the future result of a ReadIndex request. All reads that the request serves share
// it, so a read that gives up leaves nothing behind, however long the majority is missing.
type PendingRead struct {
	Done  chan struct{} // closed once a majority has responded, which may never happen
	Index uint64        // valid after Done is closed
}

func (p *PendingRead) complete(index uint64) {
	p.Index = index
	close(p.Done)
}

// ReadIndex requests an index for a linearizable read: the log up to that index contains every
// entry that was committed before the call. Any goroutine may wait for the result.
func (l *Log) ReadIndex() *PendingRead {
	if l.reads.queued == nil {
		l.reads.queued = &PendingRead{Done: make(chan struct{})}
	}
	return l.reads.queued
}

// startRead sends a request for all queued reads, unless one is in flight. The only voter of a
// cluster completes them at once.
func (l *Log) startRead() {
	r := &l.reads
	if r.inFlight != nil || r.queued == nil {
		return
	}
	if l.isSoleVoter() {
		r.queued.complete(l.applied)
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
	if r := &l.reads; r.inFlight != nil {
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
		if r.inFlight == nil || string(s.RequestCtx) != string(r.requestID[:]) {
			continue
		}
		r.inFlight.complete(s.Index)
		r.inFlight = nil
	}
}
