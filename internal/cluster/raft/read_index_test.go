package raft_test

import (
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/cluster/raft"
)

// A leader that has been replaced without knowing it must not complete a read based on earlier
// acknowledgments. Version 3.6 of the library did: a duplicated request made old acknowledgments
// count again, even for other requests that had arrived in the meantime (etcd issue 20418).
func TestReadIndex_IgnoresLateAcks(t *testing.T) {
	s := newSim(t, 1, 3, 0, nil)
	s.runWithoutFaults(60)
	old, others := s.leader()
	reader, other := others[0], others[1]
	// intercept removes and returns the messages in flight from one member to another.
	intercept := func(from, to *member) (list []simMessage) {
		s.inFlight = slices.DeleteFunc(s.inFlight, func(l simMessage) bool {
			if l.from == from.id && l.to == to.id {
				list = append(list, l)
				return true
			}
			return false
		})
		return list
	}
	deliver := func(list []simMessage) {
		for _, l := range list {
			s.receive(l)
			s.processReady(s.members[l.to-1])
		}
	}
	s.read(reader)
	s.processReady(reader)
	request := intercept(reader, old)
	deliver(request)
	deliver(intercept(old, other))
	deliver(intercept(old, reader))
	late := intercept(reader, old)
	deliver(intercept(other, old)) // completes the majority
	if len(request) == 0 || len(late) == 0 {
		t.Fatal("test setup failed: the request or its acknowledgment was not sent")
	}

	old.partitioned = true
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
	if !old.log.IsLeader() || s.publishedIndex == published {
		t.Fatal("test setup failed: the old leader was not replaced, or has stepped down")
	}
	before := s.reads
	s.read(old)
	s.processReady(old)
	deliver(request) // a duplicate of the request
	deliver(late)
	s.runWithoutFaults(60)
	if s.reads != before+1 {
		t.Errorf("the last read completed %d times, want 1", s.reads-before)
	}
}
