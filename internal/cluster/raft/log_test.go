package raft_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/storage"
)

// diskFullMachine is a listMachine that fails a number of times on a full disk when it applies a
// configuration change.
type diskFullMachine struct {
	listMachine
	failuresLeft int
	confChanged  chan struct{} // closed when a configuration change has been applied
}

func (m *diskFullMachine) Apply(entries []raft.Entry) (bool, error) {
	hasConfChange := slices.ContainsFunc(entries, func(e raft.Entry) bool { return e.IsConfChange })
	if hasConfChange && m.failuresLeft > 0 {
		m.failuresLeft--
		return false, &storage.DiskFullError{}
	}
	if hasConfChange && m.confChanged != nil {
		defer func() { close(m.confChanged); m.confChanged = nil }()
	}
	return m.listMachine.Apply(entries)
}

// On a full disk, the same entries are applied repeatedly. The library must see a configuration
// change only once, because it panics if a joint configuration is entered twice. The test adds two
// learners in one entry, since only a change of several members enters a joint configuration.
func TestLog_ChangesMembersOnceOnAFullDisk(t *testing.T) {
	store, _ := openStore(t, memfs.New())
	bootstrap(t, store, 1, 1)
	machine, ticks := &diskFullMachine{failuresLeft: 3, confChanged: make(chan struct{})}, make(chan time.Time)
	confChanged := machine.confChanged
	log, err := raft.Open(raft.Options{Store: store, Machine: machine, Logger: slog.New(slog.DiscardHandler), Ticks: ticks})
	if err != nil {
		t.Fatal(err)
	}
	change := &raftpb.ConfChangeV2{Context: []byte("two learners"), Changes: []*raftpb.ConfChangeSingle{
		{Type: raftpb.ConfChangeAddLearnerNode.Enum(), NodeId: new(uint64(2))},
		{Type: raftpb.ConfChangeAddLearnerNode.Enum(), NodeId: new(uint64(3))},
	}}
	if err := log.ProposeRaw(change); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	runErr := make(chan error, 1)
	go func() { runErr <- log.Run(ctx, nil, nil) }()
	for waiting := true; waiting; {
		select {
		case ticks <- time.Time{}: // triggers a retry
		case <-confChanged:
			waiting = false
		case err := <-runErr:
			t.Fatalf("Run returned early: %v", err)
		}
	}
	cancel()
	if err := <-runErr; err != nil {
		t.Fatal(err)
	}
	if got := log.ConfState().GetLearners(); !slices.Equal(got, []uint64{2, 3}) || machine.failuresLeft != 0 {
		t.Errorf("learners %v, want 2 and 3, after Apply has failed three times", got)
	}
}

// Entries that a follower has not acknowledged are held in memory, so their size is limited.
func TestLog_LimitsInflightBytes(t *testing.T) {
	const inflightBytesMax, entryBytes = 4 << 20, 1 << 20
	s := newSim(t, 1, 3, 0, func(o *raft.Options) { o.InflightBytesMax, o.CheckpointEvery = inflightBytesMax, 1000 })
	s.runWithoutFaults(60)
	leader, others := s.leader()
	silent := others[0]
	silent.partitioned, silent.bytesSentTo = true, 0
	for i := range 8 {
		data := make([]byte, entryBytes)
		copy(data, fmt.Sprint(i))
		leader.log.Propose(&raft.Proposal{Data: data, OnAccepted: func(uint64, error) {}})
		s.processReady(leader)
		s.deliverAll()
	}
	if got := len(leader.machine.Values); got != 8 {
		t.Errorf("%d values were committed without the silent member, want 8", got)
	}
	if silent.bytesSentTo < entryBytes || silent.bytesSentTo > inflightBytesMax+entryBytes {
		t.Errorf("%d bytes are in flight to a silent member, want at least one entry and at most one entry above the limit of %d", silent.bytesSentTo, inflightBytesMax)
	}
	s.runWithoutFaults(60)
	if got := len(silent.machine.Values); got != 8 {
		t.Errorf("the silent member has %d values in the end, want 8", got)
	}
}

// A leader without a majority does not accumulate entries without limit. A proposal beyond the
// limit waits, and is committed later.
func TestLog_BlocksProposalBeyondUncommittedLimit(t *testing.T) {
	s := newSim(t, 1, 3, 0, func(o *raft.Options) { o.UncommittedBytesMax = 1000 })
	s.runWithoutFaults(60)
	leader, others := s.leader()
	others[0].partitioned, others[1].partitioned = true, true
	accepted := 0
	for i := 0; !leader.log.HasBlockedProposal(); i++ {
		if i == 10 {
			t.Fatal("the leader accepted 10 proposals, want one to be blocked by UncommittedBytesMax")
		}
		data := append(make([]byte, 400), fmt.Sprint(i)...)
		leader.log.Propose(&raft.Proposal{Data: data, OnAccepted: func(_ uint64, err error) {
			if err != nil {
				t.Error(err)
			}
			accepted++
		}})
		s.processReady(leader)
	}
	before := accepted
	others[0].partitioned, others[1].partitioned = false, false
	for range 10 {
		leader.log.Tick()
		s.processReady(leader)
		s.deliverAll()
	}
	if leader.log.HasBlockedProposal() || accepted != before+1 || len(leader.machine.Values) != accepted {
		t.Errorf("%d accepted during the partition, %d in the end, %d committed; want one more accepted, and all committed", before, accepted, len(leader.machine.Values))
	}
}

// A member whose log lacks entries that it had acknowledged must stop, but must not crash the
// process. The test restarts a follower from a copy of its disk that predates one such entry. The
// follower notices the loss when it receives the leader's next messages.
func TestLog_FailsWhenAcknowledgedEntriesAreLost(t *testing.T) {
	s := newSim(t, 1, 3, 0, nil)
	s.runWithoutFaults(60)
	leader, others := s.leader()
	victim := others[0]
	oldDisk := victim.disk.AfterCrash(memfs.AllWritten, 1)
	s.propose(leader)
	s.processReady(leader)
	s.deliverAll()
	victim.disk, victim.machine = oldDisk, nil
	s.start(victim)
	for range 10 {
		leader.log.Tick()
		s.processReady(leader)
	}
	var err error
	for _, msg := range s.inFlight {
		if msg.to == victim.id && err == nil {
			victim.log.Receive(msg.bytes)
			err = victim.log.ProcessReady()
		}
	}
	if _, ok := errors.AsType[*raft.LibraryError](err); !ok {
		t.Errorf("got %v, want a *LibraryError", err)
	}
}

// lowSpaceMachine is a listMachine whose disk has no space for the entry "large" while full is set.
// appliedData is the concatenated data of the entries that it has applied.
type lowSpaceMachine struct {
	listMachine
	full        bool
	appliedData string
}

func (m *lowSpaceMachine) Apply(entries []raft.Entry) (bool, error) {
	if m.full && slices.ContainsFunc(entries, func(e raft.Entry) bool { return string(e.Data) == "large" }) {
		return false, &storage.DiskFullError{}
	}
	for _, e := range entries {
		m.appliedData += string(e.Data)
	}
	return m.listMachine.Apply(entries)
}

// A node starts even if a committed entry does not fit on the disk. It applies the entries before
// that one, and the rest once there is space.
func TestOpen_AppliesEntriesUntilDiskIsFull(t *testing.T) {
	store, _ := openStore(t, memfs.New())
	bootstrap(t, store, 1, 1)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	o := raft.Options{Store: store, Machine: &lowSpaceMachine{full: true}, Logger: slog.New(slog.DiscardHandler)}
	log, err := raft.Open(o)
	must(err)
	for _, text := range []string{"small ", "large"} {
		log.Propose(&raft.Proposal{Data: []byte(text), OnAccepted: func(_ uint64, err error) { must(err) }})
		must(log.ProcessReady())
	}
	machine := &lowSpaceMachine{full: true}
	o.Machine = machine
	log, err = raft.Open(o)
	must(err)
	if machine.appliedData != "small " {
		t.Errorf("applied %q on the full disk, want only the small entry", machine.appliedData)
	}
	machine.full = false
	for range 100 {
		log.Tick()
		must(log.ProcessReady())
	}
	if machine.appliedData != "small large" || !log.IsLeader() {
		t.Errorf("applied %q with free space again; is leader: %v; want both entries and true", machine.appliedData, log.IsLeader())
	}
}
