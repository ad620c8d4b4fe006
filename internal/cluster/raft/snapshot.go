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

// SnapshotSender sends snapshots to followers that need compacted entries. Besides the result of
// StateMachine.Snapshot, a follower needs the state that the state machine stores elsewhere: the
// value store (package values), which is too large for a message. The sender transfers it first,
// and the receiver stages it: it saves the data without using it until StateMachine.Install.
type SnapshotSender interface {
	// SendSnapshot starts to send the state machine's current state, and returns at once. The
	// receiver finishes by passing message to Log.InstallSnapshot. The sender calls
	// Log.ReportSnapshot when the transfer has ended.
	SendSnapshot(to uint64, message []byte)
}

// sendSnapshot handles a MsgSnap from the library. The message holds the store's latest snapshot,
// but sendSnapshot sends the state machine's current state in its place, because only that matches
// the value store. It ignores the message while another snapshot is on its way to that follower.
func (l *Log) sendSnapshot(m *raftpb.Message) {
	to := m.GetTo()
	if _, ok := l.snapshotsInFlight[to]; ok || l.snapshotSender == nil {
		if !ok {
			l.node.ReportSnapshot(to, raft.SnapshotFailure)
		}
		return
	}
	term, err := l.store.Term(l.applied)
	if err != nil {
		l.err = err
		return
	}
	m = proto.CloneOf(m)
	m.Snapshot = &raftpb.Snapshot{
		Data:     l.machine.Snapshot(),
		Metadata: &raftpb.SnapshotMetadata{Index: new(l.applied), Term: &term, ConfState: proto.CloneOf(l.confState)},
	}
	b, err := proto.Marshal(m)
	if err != nil {
		panic("BUG: failed to marshal a Raft message: " + err.Error())
	}
	l.snapshotsInFlight[to] = l.applied
	l.snapshotSender.SendSnapshot(to, b)
}

// ReportSnapshot notifies the log that the transfer of a snapshot to the member with the given Raft
// ID has ended. ok is true if it has succeeded.
func (l *Log) ReportSnapshot(to uint64, ok bool) {
	defer recoverLibraryPanic(&l.err)
	delete(l.snapshotsInFlight, to)
	status := raft.SnapshotFailure
	if ok {
		status = raft.SnapshotFinish
	}
	l.node.ReportSnapshot(to, status)
}

// InstallSnapshot processes the message of a snapshot, once the sender's value store has been
// staged completely (see SnapshotSender). If the snapshot is out of date by now, nothing changes
// and StateMachine.Install is not called.
func (l *Log) InstallSnapshot(message []byte) (err error) {
	defer func() { err = cmp.Or(err, l.err) }()
	defer recoverLibraryPanic(&l.err)
	if l.diskFull.retryTicks > 0 {
		// Refuse the snapshot. No Ready is processed until the next retry, so it would be installed
		// only then, when its staged values may have been dropped.
		return l.diskFull.err
	}
	m := &raftpb.Message{}
	if err := proto.Unmarshal(message, m); err != nil {
		return fmt.Errorf("read a snapshot: %w", err)
	}
	if m.GetType() != raftpb.MsgSnap || m.GetTo() != l.id || raft.IsEmptySnap(m.GetSnapshot()) {
		return fmt.Errorf("a message of type %s is not a snapshot for this node", m.GetType())
	}
	return l.node.Step(m)
}

// saveSnapshot makes the snapshot of ready durable, in one transaction with the state machine's
// changes and the rest of ready.
func (l *Log) saveSnapshot(ready *raft.Ready) error {
	snap := ready.Snapshot
	index, term := snap.GetMetadata().GetIndex(), snap.GetMetadata().GetTerm()
	err := l.store.Save(raftstore.Batch{
		HardState: ready.HardState, Entries: ready.Entries, Snapshot: snap,
		InTx: func(tx *storage.WriteTx) error { return l.machine.Install(tx, snap.GetData(), index, term) },
	})
	if err != nil {
		return err
	}
	l.confState, l.applied, l.appliedTerm, l.checkpointIndex = snap.GetMetadata().GetConfState(), index, term, index
	l.machine.Publish()
	return nil
}

// limitCompaction returns the last index that may be compacted, which is at most compactTo. A
// follower that is receiving a snapshot needs the entries after that snapshot.
func (l *Log) limitCompaction(compactTo uint64) uint64 {
	for _, index := range l.snapshotsInFlight {
		compactTo = min(compactTo, index)
	}
	return compactTo
}
