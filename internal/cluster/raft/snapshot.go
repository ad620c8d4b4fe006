package raft

import (
	"cmp"
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/rookerydb/rookery/internal/cluster/raftstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// SnapshotSender sends snapshots to followers that need entries which have been compacted. A
// snapshot includes the value store, and is too large for a message.
type Courier interface {
	// SendSnapshot starts to send the state machine's current state, and returns at once. The
	// receiver finishes by passing message to Log.InstallSnapshot. The sender calls
	// Log.ReportSnapshot when the transfer has ended.
	SendSnapshot(to uint64, message []byte)
}

// sendSnapshot handles a MsgSnap from the library. It sends the state machine's current state in
// place of the store's latest snapshot, which the library asked for.
func (l *Log) sendSnapshot(m *raftpb.Message) {
	to := m.GetTo()
	if _, ok := l.sending[to]; ok || l.courier == nil {
		if !ok {
			l.node.ReportSnapshot(to, raft.SnapshotFailure)
		}
		return
	}
	term, err := l.store.Term(l.applied)
	if err != nil {
		l.broken = err
		return
	}
	m = proto.CloneOf(m)
	m.Snapshot = &raftpb.Snapshot{
		Data: l.machine.Snapshot(), Metadata: &raftpb.SnapshotMetadata{Index: new(l.applied), Term: &term, ConfState: proto.CloneOf(l.members)},
	}
	b, err := proto.Marshal(m)
	if err != nil {
		panic("BUG: failed to marshal a Raft message: " + err.Error())
	}
	l.sending[to] = l.applied
	l.courier.SendSnapshot(to, b)
}

// ReportSnapshot reports whether the transfer of a snapshot to the member with the given Raft ID
// has succeeded.
func (l *Log) SnapshotSent(to uint64, ok bool) {
	defer recoverLibrary(&l.broken)
	delete(l.sending, to)
	status := raft.SnapshotFailure
	if ok {
		status = raft.SnapshotFinish
	}
	l.node.ReportSnapshot(to, status)
}

// InstallSnapshot processes the message of a snapshot whose values have all arrived. If the
// snapshot is out of date by now, nothing changes and StateMachine.Install is not called.
func (l *Log) Install(message []byte) (err error) {
	defer func() { err = cmp.Or(err, l.broken) }()
	defer recoverLibrary(&l.broken)
	if l.room.pause > 0 {
		return l.room.full // it would be installed later, when its staged values may have been dropped
	}
	m := &raftpb.Message{}
	if err := proto.Unmarshal(message, m); err != nil {
		return fmt.Errorf("read a snapshot: %w", err)
	}
	if m.GetType() != raftpb.MsgSnap || m.GetTo() != l.id || raft.IsEmptySnap(m.GetSnapshot()) {
		return fmt.Errorf("a message of type %s is no snapshot for this node", m.GetType())
	}
	return l.node.Step(m)
}

// saveSnapshot makes the snapshot of ready durable, in one transaction with the state machine's
// changes and the rest of ready.
func (l *Log) install(ready *raft.Ready) error {
	snap := ready.Snapshot
	index, term := snap.GetMetadata().GetIndex(), snap.GetMetadata().GetTerm()
	err := l.store.Save(raftstore.Batch{
		HardState: ready.HardState, Entries: ready.Entries, Snapshot: snap,
		Also: func(tx *storage.WriteTx) error { return l.machine.Install(tx, snap.GetData(), index, term) },
	})
	if err != nil {
		return err
	}
	l.members, l.applied, l.appliedTerm, l.checkpoint = snap.GetMetadata().GetConfState(), index, term, index
	l.machine.Publish()
	return nil
}

// limitCompaction returns the last index that may be compacted, which is at most compactTo. A
// follower that is receiving a snapshot needs the entries after that snapshot.
func (l *Log) keptFrom(upto uint64) uint64 {
	for _, index := range l.sending {
		upto = min(upto, index)
	}
	return upto
}
