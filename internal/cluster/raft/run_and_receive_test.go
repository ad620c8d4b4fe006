package raft_test

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/storage"
)

// openSingleNode opens the log of a single-node cluster. tune, if not nil, adjusts the options.
func openSingleNode(t *testing.T, machine raft.StateMachine, tune func(*raft.Options)) *raft.Log {
	t.Helper()
	store, _ := openStore(t, memfs.New())
	bootstrap(t, store, 1, 1)
	o := raft.Options{Store: store, Machine: machine, Logger: slog.New(slog.DiscardHandler)}
	if tune != nil {
		tune(&o)
	}
	log, err := raft.Open(o)
	if err != nil {
		t.Fatal(err)
	}
	return log
}

func processReady(t *testing.T, log *raft.Log) {
	t.Helper()
	if err := log.ProcessReady(); err != nil {
		t.Fatal(err)
	}
}

// changeConf proposes a configuration change and processes it.
func changeConf(t *testing.T, log *raft.Log, kind raft.ChangeType, id uint64) {
	t.Helper()
	log.ProposeConfChange(&raft.Proposal{Data: []byte("change"), OnAccepted: func(_ uint64, err error) {
		if err != nil {
			t.Error(err)
		}
	}}, kind, id)
	processReady(t, log)
}

// The function that cancels Run may have replaced the store's contents, so Run must not write after
// it.
func TestRun_DoesNoWorkAfterCancel(t *testing.T) {
	for range 40 { // repeat, because the select statement in Run picks the proposal or the call at random
		log := openSingleNode(t, &listMachine{}, nil)
		ctx, cancel := context.WithCancel(t.Context())
		proposals, calls := make(chan *raft.Proposal, 1), make(chan func(), 1)
		canceled := false
		proposals <- &raft.Proposal{OnAccepted: func(uint64, error) {
			if canceled {
				t.Error("a proposal was accepted after the cancellation")
			}
		}}
		calls <- func() { cancel(); canceled = true }
		if err := log.Run(ctx, proposals, calls); err != nil {
			t.Fatal(err)
		}
	}
}

// A proposal that is held back fails when Run returns. Here the first proposal cannot be committed,
// and the second is held back because the two together exceed UncommittedBytesMax.
func TestRun_FailsBlockedProposalOnExit(t *testing.T) {
	log := openSingleNode(t, &listMachine{}, func(o *raft.Options) { o.UncommittedBytesMax = 100 })
	changeConf(t, log, raft.AddVoter, 2) // a voter that never responds
	var acceptErr error
	for range 2 {
		log.Propose(&raft.Proposal{Data: make([]byte, 99), OnAccepted: func(_ uint64, err error) { acceptErr = err }})
	}
	if !log.HasBlockedProposal() {
		t.Fatal("no proposal was held back")
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := log.Run(ctx, nil, nil); err != nil {
		t.Fatal(err)
	}
	if _, ok := errors.AsType[*raft.NoLeaderError](acceptErr); !ok {
		t.Errorf("got %v, want a NoLeaderError", acceptErr)
	}
}

// A forwarded proposal may be duplicated, and may arrive after messages from its sender's next
// session. It is appended once. Here member 2 sends in the sessions 7 and 8. Node 3 is not a
// member, so its proposal is dropped.
func TestReceive_DeduplicatesForwardedProposals(t *testing.T) {
	machine := &listMachine{}
	log := openSingleNode(t, machine, func(o *raft.Options) { o.OnStatusChange = func(raft.Status) {} })
	changeConf(t, log, raft.AddLearner, 2)
	term := log.Term()
	for _, m := range [][]byte{
		raft.ForwardedProposalMessage(2, 7, term, "a"), raft.ForwardedProposalMessage(2, 8, term, "b"), raft.ForwardedProposalMessage(2, 7, term, "a"),
		raft.ForwardedProposalMessage(2, 8, term, "b"), raft.ForwardedProposalMessage(3, 1, term, "stranger"),
	} {
		log.Receive(m)
		processReady(t, log)
	}
	if want := []string{"change", "a", "b"}; !slices.Equal(machine.Values, want) {
		t.Errorf("committed %q, want %q", machine.Values, want)
	}
}

// A message that is still in flight to this node's Raft ID in a previous cluster is dropped. This
// node has the ID 1. The heartbeat is for the ID 9, and its term, 99, would make the node step
// down.
func TestReceive_DropsMessagesForAnotherRaftID(t *testing.T) {
	log := openSingleNode(t, &listMachine{}, nil)
	before := log.Term()
	log.Receive(raft.HeartbeatMessage(5, 9, 99))
	processReady(t, log)
	if !log.IsLeader() || log.Term() != before {
		t.Errorf("IsLeader() = %v, Term() = %d; want true and %d", log.IsLeader(), log.Term(), before)
	}
}

// InstallSnapshot refuses a snapshot while the disk is full. Otherwise the snapshot would be
// installed only later, when its staged values may have been dropped (see SnapshotSender). The
// configuration change only serves to make diskFullMachine report a full disk.
func TestInstallSnapshot_RefusesWhileTheDiskIsFull(t *testing.T) {
	log := openSingleNode(t, &diskFullMachine{failuresLeft: 100}, nil)
	changeConf(t, log, raft.AddLearner, 2)
	if err := log.InstallSnapshot(nil); !storage.IsDiskFull(err) {
		t.Errorf("got %v, want a DiskFullError", err)
	}
}

// A follower that loses contact with its leader, and regains it in the same term, still gets its
// proposals committed.
func TestLog_ForwardsAfterLostContact(t *testing.T) {
	s := newSim(t, 1, 3, 0, nil)
	s.runWithoutFaults(60)
	leader, others := s.leader()
	member := others[0]
	propose := func(value string) {
		t.Helper()
		member.log.Propose(&raft.Proposal{Data: []byte(value), OnAccepted: func(uint64, error) {}})
		s.processReady(member)
		s.runWithoutFaults(60)
		if !slices.Contains(leader.machine.Values, value) {
			t.Errorf("%q was not committed", value)
		}
	}
	propose("before")
	member.partitioned = true
	member.log.Propose(&raft.Proposal{Data: []byte("between"), OnAccepted: func(uint64, error) {}})
	s.processReady(member)
	for range 60 {
		for _, m := range s.members {
			m.log.Tick()
			s.processReady(m)
		}
		s.deliverAll()
	}
	s.runWithoutFaults(60)
	if current, _ := s.leader(); current != leader {
		t.Fatal("test setup failed: the leader has changed")
	}
	propose("after")
	if !slices.Contains(leader.machine.Values, "between") {
		t.Error("the value that was proposed during the partition was not committed")
	}
}
