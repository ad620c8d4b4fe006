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

// Courier sends snapshots: what a member gets that lacks more than is left of the log. They have rows, and are too large for a message.
type Courier interface {
	// SendSnapshot begins to send all that the Machine has now, and returns at once. The other side ends by giving message to Log.Install. Whoever sent calls
	// SnapshotSent when it is over.
	SendSnapshot(to uint64, message []byte)
}

// sendSnapshot answers the library's wish to send the newest snapshot of the store by sending what there is now.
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
		panic("BUG: a message of the Raft library has no bytes: " + err.Error())
	}
	l.sending[to] = l.applied
	l.courier.SendSnapshot(to, b)
}

// SnapshotSent says that the member with that Raft id has a snapshot, or that it did not get it.
func (l *Log) SnapshotSent(to uint64, ok bool) {
	defer recoverLibrary(&l.broken)
	delete(l.sending, to)
	status := raft.SnapshotFailure
	if ok {
		status = raft.SnapshotFinish
	}
	l.node.ReportSnapshot(to, status)
}

// Install takes a snapshot whose rows have all arrived. It may be too old by now: then nothing changes, and Machine.Install is not called.
func (l *Log) Install(message []byte) (err error) {
	defer func() { err = cmp.Or(err, l.broken) }()
	defer recoverLibrary(&l.broken)
	if l.room.pause > 0 {
		return l.room.full // it would be installed later, when its rows may be gone again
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

// install makes a snapshot durable, together with what the Machine does with its rows and what else is in the same step.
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

// keptFrom returns the last index that may go from the log, at most upto: members to whom a snapshot is being sent need what comes after it.
func (l *Log) keptFrom(upto uint64) uint64 {
	for _, index := range l.sending {
		upto = min(upto, index)
	}
	return upto
}
