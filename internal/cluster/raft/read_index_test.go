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
