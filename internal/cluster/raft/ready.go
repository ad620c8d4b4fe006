package raft

import (
	"errors"
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/cluster/raftstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// handleReady processes one Ready. The order of the steps is essential:
//
//  1. A leader sends its entries and heartbeats, so that followers write in parallel with it
//     (Ongaro, Consensus: Bridging Theory and Practice, section 10.2.1).
//  2. The entries, term and vote are made durable.
//  3. All other messages are sent. They vouch for state that is now durable.
//  4. Committed entries are applied, and only then published.
//
// After an error, the library is ahead of the store and must be restarted.
func (l *Log) handleReady(ready *raft.Ready) error {
	l.memory.ForceGrow(entryCopies * (dataBytes(ready.Entries) + dataBytes(ready.CommittedEntries)))
	defer l.memory.Release()
	l.send(coalesce(ready.Messages), true)
	if mutation.Is(mutation.AckBeforeDurable) {
		l.send(ready.Messages, false)
		ready.Messages = nil
	}
	if err := l.save(ready); err != nil {
		return err
	}
	l.send(ready.Messages, false)
	if err := l.apply(ready.CommittedEntries); err != nil {
		return err
	}
	l.completeReads(ready.ReadStates)
	l.node.Advance(*ready)
	return l.takeCheckpoint()
}

func dataBytes(entries []*raftpb.Entry) (n int64) {
	for _, e := range entries {
		n += int64(len(e.GetData()))
	}
	return n
}

// send sends a subset of messages. If beforeSave is true, it sends the messages that may go out
// before this node has saved the Ready, which are a leader's appends and heartbeats. Otherwise it
// sends the rest. It marks all messages except appends and their responses as urgent, so that they
// do not wait behind entries (see Transport.Send).
func (l *Log) send(messages []*raftpb.Message, beforeSave bool) {
	for _, m := range messages {
		kind := m.GetType()
		if (kind == raftpb.MsgApp || kind == raftpb.MsgHeartbeat) != beforeSave || kind == raftpb.MsgPreVote && l.declinesLeadership(m) {
			continue
		}
		if kind == raftpb.MsgPreVote && !l.abstention.mayCampaign() {
			continue
		}
		if kind == raftpb.MsgSnap {
			l.sendSnapshot(m)
			continue
		}
		l.reportVote(m)
		b, err := proto.MarshalOptions{}.MarshalAppend([]byte{raftMessage}, m)
		if err != nil {
			panic("BUG: failed to marshal a Raft message: " + err.Error())
		}
		if !l.transport.Send(m.GetTo(), b, kind != raftpb.MsgApp && kind != raftpb.MsgAppResp) {
			l.node.ReportUnreachable(m.GetTo())
		}
	}
}

// save makes the snapshot, entries and hard state of ready durable. If only the commit index has
// changed, save writes nothing: the index is stored by apply if necessary, or else by the next
// save.
func (l *Log) save(ready *raft.Ready) error {
	if !raft.IsEmptySnap(ready.Snapshot) {
		return l.saveSnapshot(ready)
	}
	if !ready.MustSync || mutation.Is(mutation.ForgetVote) && len(ready.Entries) == 0 {
		return nil
	}
	batch := raftstore.Batch{HardState: ready.HardState, Entries: ready.Entries}
	if l.mayUseReserve() {
		batch.InTx = func(tx *storage.WriteTx) error { tx.UseDeleteReserve(); return nil }
	}
	err := l.store.Save(batch)
	if storage.IsDiskFull(err) && batch.InTx != nil {
		// After the failed attempt, the storage engine has freed what it could, so a second attempt
		// may be able to reuse a journal file.
		err = l.store.Save(batch)
	}
	if err != nil {
		return err
	}
	for _, p := range l.unsavedProposals {
		p.OnAccepted(p.term, nil)
	}
	l.unsavedProposals, l.diskFull.err = nil, nil
	return nil
}

// apply passes committed entries to the state machine. It applies configuration changes to the
// library last, when nothing can fail any more.
func (l *Log) apply(committed []*raftpb.Entry) error {
	if len(committed) == 0 {
		return nil
	}
	entries, changes, err := convertEntries(committed)
	if err != nil {
		return err
	}
	logOnly, err := l.machine.Apply(entries)
	if err != nil {
		return err
	}
	last := entries[len(entries)-1].Index
	// A node that acts on a committed entry must still know after a restart that the entry is
	// committed. The only voter of a cluster needs no write for that, because it commits its log
	// again before Open returns.
	if logOnly && !l.isSoleVoter() && !mutation.Is(mutation.ForgetCommit) {
		if err := l.store.RaiseCommit(last); err != nil {
			return err
		}
	}
	for _, c := range changes {
		l.confChangeTerm = 0
		if !entries[c.position].Rejected || mutation.Is(mutation.ApplyRejectedConfChange) {
			l.confState = l.node.ApplyConfChange(c.ConfChangeI)
		}
	}
	l.applied, l.appliedTerm = last, entries[len(entries)-1].Term
	for i := range entries {
		l.uncheckpointedBytes += len(entries[i].Data)
	}
	l.machine.Publish()
	return nil
}

// confChangeEntry is a configuration change with its position in a batch of entries.
type confChangeEntry struct {
	raftpb.ConfChangeI
	position int
}

// convertEntries converts the library's entries into the form that the state machine takes, and
// also returns the configuration changes among them.
func convertEntries(committed []*raftpb.Entry) ([]Entry, []confChangeEntry, error) {
	entries := make([]Entry, len(committed))
	var changes []confChangeEntry
	for i, e := range committed {
		entries[i] = Entry{Index: e.GetIndex(), Term: e.GetTerm(), Data: e.GetData()}
		var change interface {
			raftpb.ConfChangeI
			proto.Message
			GetContext() []byte
		}
		switch e.GetType() {
		case raftpb.EntryNormal:
			continue
		case raftpb.EntryConfChange:
			change = &raftpb.ConfChange{}
		case raftpb.EntryConfChangeV2:
			change = &raftpb.ConfChangeV2{}
		}
		if err := proto.Unmarshal(e.GetData(), change); err != nil {
			return nil, nil, &raftstore.CorruptError{
				What: fmt.Sprintf("entry %d", e.GetIndex()), Reason: "is not a membership change: " + err.Error(),
			}
		}
		entries[i].Data, entries[i].IsConfChange = change.GetContext(), true
		changes = append(changes, confChangeEntry{change, i})
	}
	return entries, changes, nil
}

// takeCheckpoint saves a snapshot and compacts the log, once enough entries have been applied since
// the last snapshot. Unless this node is the only voter, it keeps the latest entries, so that a
// follower that lags a little needs no snapshot. A full disk only postpones the checkpoint.
func (l *Log) takeCheckpoint() error {
	if l.applied < l.checkpointIndex+l.checkpointEvery && l.uncheckpointedBytes < checkpointBytes {
		return nil
	}
	compactTo := l.applied
	if !l.isSoleVoter() {
		beforeTail, err := l.store.IndexBeforeTail(tailEntriesMax, tailBytesMax)
		if err != nil {
			return err
		}
		compactTo = l.limitCompaction(min(compactTo, beforeTail))
	}
	confState := l.confState
	if mutation.Is(mutation.ForgetMembers) {
		_, confState, _ = l.store.InitialState()
	}
	err := l.store.Checkpoint(l.applied, confState, l.machine.Snapshot(), compactTo)
	if _, full := errors.AsType[*storage.DiskFullError](err); full {
		return nil
	}
	if err == nil {
		l.checkpointIndex, l.uncheckpointedBytes = l.applied, 0
	}
	return err
}
