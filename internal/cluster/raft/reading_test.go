package raft_test

import (
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/cluster/raft"
)

// A leader that has been replaced without knowing it must not complete a read based on earlier
// acknowledgments. Version 3.6 of the library did: a duplicated request made old acknowledgments
// count again, even for other requests that had arrived in the meantime (etcd issue 20418).
func TestRead_LateAnswersConfirmNothingNew(t *testing.T) {
	s := newSim(t, 1, 3, 0, nil)
	s.calm(60)
	old, others := s.leader()
	asker, other := others[0], others[1]
	// intercept removes and returns the messages in flight from one member to another.
	take := func(from, to *member) (list []letter) {
		s.letters = slices.DeleteFunc(s.letters, func(l letter) bool {
			if l.from == from.id && l.to == to.id {
				list = append(list, l)
				return true
			}
			return false
		})
		return list
	}
	give := func(list []letter) {
		for _, l := range list {
			s.hand(l)
			s.settle(s.members[l.to-1])
		}
	}
	s.read(asker)
	s.settle(asker)
	question := take(asker, old)
	give(question)
	give(take(old, other))
	give(take(old, asker))
	late := take(asker, old)
	give(take(other, old)) // completes the majority
	if len(question) == 0 || len(late) == 0 {
		t.Fatal("test setup failed: the request or its acknowledgment was not sent")
	}

	old.cutOff = true
	shown := s.known
	for range 100 {
		for _, m := range others {
			m.log.Tick()
			if m.log.Leads() && s.known == shown {
				m.log.Propose(&raft.Proposal{Data: []byte("new"), Taken: func(uint64, error) {}})
			}
			s.settle(m)
		}
		s.deliverAll()
	}
	if !old.log.Leads() || s.known == shown {
		t.Fatal("test setup failed: the old leader was not replaced, or has stepped down")
	}
	before := s.reads
	s.read(old)
	s.settle(old)
	give(question) // a duplicate of the request
	give(late)
	s.calm(60)
	if s.reads != before+1 {
		t.Errorf("the last read completed %d times, want 1", s.reads-before)
	}
}
