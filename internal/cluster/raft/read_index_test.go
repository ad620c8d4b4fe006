package raft_test

import (
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/cluster/raft"
)

// A leader that has been replaced without knowing it must not complete a read based on earlier
// acknowledgments. Version 3.6 of the library did: a duplicated request made old acknowledgments
// count again, even for other requests that had arrived in the meantime (etcd issue 20418).
//
// The test keeps a follower's ReadIndex request and its heartbeat response, has a new leader commit
// an entry, and then delivers both messages to the old leader. sim.read fails the test if the old
// leader's read returns a stale index.
func TestReadIndex_IgnoresLateAcks(t *testing.T) {
	s := newSim(t, 1, 3, 0, nil)
	s.runWithoutFaults(60)
	oldLeader, others := s.leader()
	reader, other := others[0], others[1]
	// intercept removes and returns the messages in flight from one member to another.
	intercept := func(from, to *member) (messages []simMessage) {
		s.inFlight = slices.DeleteFunc(s.inFlight, func(msg simMessage) bool {
			if msg.from == from.id && msg.to == to.id {
				messages = append(messages, msg)
				return true
			}
			return false
		})
		return messages
	}
	deliver := func(messages []simMessage) {
		for _, msg := range messages {
			s.receive(msg)
			s.processReady(s.members[msg.to-1])
		}
	}
	s.read(reader)
	s.processReady(reader)
	request := intercept(reader, oldLeader)
	deliver(request)
	deliver(intercept(oldLeader, other))
	deliver(intercept(oldLeader, reader))
	lateAck := intercept(reader, oldLeader)
	deliver(intercept(other, oldLeader)) // completes the majority
	if len(request) == 0 || len(lateAck) == 0 {
		t.Fatal("test setup failed: the request or its acknowledgment was not sent")
	}

	oldLeader.partitioned = true
	published := s.publishedIndex
	for range 100 {
		for _, m := range others {
			m.log.Tick()
			if m.log.IsLeader() && s.publishedIndex == published {
				m.log.Propose(&raft.Proposal{Data: []byte("new"), OnAccepted: func(uint64, error) {}})
			}
			s.processReady(m)
		}
		s.deliverAll()
	}
	if !oldLeader.log.IsLeader() || s.publishedIndex == published {
		t.Fatal("test setup failed: the old leader was not replaced, or has stepped down")
	}
	before := s.completedReads
	s.read(oldLeader)
	s.processReady(oldLeader)
	deliver(request) // a duplicate of the request
	deliver(lateAck)
	s.runWithoutFaults(60)
	if s.completedReads != before+1 {
		t.Errorf("the last read completed %d times, want 1", s.completedReads-before)
	}
}

// read starts a ReadIndex request on m. The result must not be lower than any index that was
// published before the request.
func (s *sim) read(m *member) {
	m.reads = append(m.reads, simRead{PendingRead: m.log.ReadIndex(), published: s.publishedIndex})
}

// simRead is a read in progress, with the highest index that was published before it.
type simRead struct {
	*raft.PendingRead
	published uint64
}

// checkReads checks and removes the reads of m that have completed.
func (s *sim) checkReads(m *member) {
	m.reads = slices.DeleteFunc(m.reads, func(r simRead) bool {
		select {
		case <-r.Done:
		default:
			return false
		}
		s.completedReads++
		if r.Index < r.published {
			s.t.Errorf("ReadIndex on node %d = %d, want at least the published index %d", m.id, r.Index, r.published)
		}
		return true
	})
}

func TestReadIndex_KeepsTwoRequestsWithoutMajority(t *testing.T) {
	s := newSim(t, 1, 3, 0, nil)
	m := s.members[0]
	requests := map[*raft.PendingRead]bool{}
	for i := range 100 { // No message is delivered.
		s.read(m)
		requests[m.reads[i].PendingRead] = true
		s.processReady(m)
	}
	if len(requests) > 2 {
		t.Errorf("100 reads keep %d requests, want at most 2", len(requests))
	}
	s.runWithoutFaults(100)
	if s.completedReads != 100 {
		t.Errorf("%d reads completed with a majority, want 100", s.completedReads)
	}
}
