package raft

import (
	"errors"
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/rookerydb/rookery/internal/cluster/raftstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/planted"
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
func (l *Log) handle(ready *raft.Ready) error {
	l.send(coalesce(ready.Messages), true)
	if planted.Is(planted.PromiseEarly) {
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
	l.answerReads(ready.ReadStates)
	l.node.Advance(*ready)
	return l.takeCheckpoint()
}

// send sends a subset of messages. If early is true, it sends the ones that may go out before this
// node has saved the Ready; otherwise it sends the rest.
func (l *Log) send(messages []*raftpb.Message, early bool) {
	for _, m := range messages {
		kind := m.GetType()
		if (kind == raftpb.MsgApp || kind == raftpb.MsgHeartbeat) != early || kind == raftpb.MsgPreVote && l.declines(m) {
			continue
		}
		if kind == raftpb.MsgSnap {
			l.sendSnapshot(m)
			continue
		}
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
// changed, that is left to apply or to the next save.
func (l *Log) save(ready *raft.Ready) error {
	if !raft.IsEmptySnap(ready.Snapshot) {
		return l.install(ready)
	}
	if !ready.MustSync || planted.Is(planted.ForgetVote) && len(ready.Entries) == 0 {
		return nil
	}
	b := raftstore.Batch{HardState: ready.HardState, Entries: ready.Entries}
	if l.savesRoom() {
		b.Also = func(tx *storage.WriteTx) error { tx.MakesRoom(); return nil }
	}
	err := l.store.Save(b)
	if storage.IsDiskFull(err) && b.Also != nil {
		err = l.store.Save(b) // the failed attempt made storage clean up, so it may be able to reuse a journal
	}
	if err != nil {
		return err
	}
	for _, p := range l.unsaved {
		p.Taken(p.term, nil)
	}
	l.unsaved, l.room.full = nil, nil
	return nil
}

// apply passes committed entries to the state machine. It applies configuration changes to the
// library last, when nothing can fail any more.
func (l *Log) apply(decided []*raftpb.Entry) error {
	if len(decided) == 0 {
		return nil
	}
	entries, changes, err := readEntries(decided)
	if err != nil {
		return err
	}
	inLog, err := l.machine.Apply(entries)
	if err != nil {
		return err
	}
	last := entries[len(entries)-1].Index
	// A node that acts on a committed entry must still know it as committed after a restart. The
	// only voter of a cluster needs no write for that, because it commits its log again before Open
	// returns.
	if inLog && !l.isAlone() && !planted.Is(planted.ForgetCommit) {
		if err := l.store.RaiseCommit(last); err != nil {
			return err
		}
	}
	for _, c := range changes {
		l.changing = 0
		if !entries[c.at].Refused || planted.Is(planted.TrustChange) {
			l.members = l.node.ApplyConfChange(c.ConfChangeI)
		}
	}
	l.applied, l.appliedTerm = last, entries[len(entries)-1].Term
	l.machine.Publish()
	return nil
}

// confChangeEntry is a configuration change with its position in a batch of entries.
type memberChange struct {
	raftpb.ConfChangeI
	at int
}

// convertEntries converts the library's entries into the form that the state machine takes, and
// also returns the configuration changes among them.
func readEntries(decided []*raftpb.Entry) ([]Entry, []memberChange, error) {
	entries := make([]Entry, len(decided))
	var changes []memberChange
	for i, e := range decided {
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
			return nil, nil, &raftstore.CorruptError{What: fmt.Sprintf("entry %d", e.GetIndex()), Why: "is no change of members: " + err.Error()}
		}
		entries[i].Data, entries[i].Members = change.GetContext(), true
		changes = append(changes, memberChange{change, i})
	}
	return entries, changes, nil
}

// takeCheckpoint saves a snapshot and compacts the log, once enough entries have been applied since
// the last snapshot. A full disk only postpones it.
func (l *Log) takeCheckpoint() error {
	if l.applied < l.checkpoint+l.every {
		return nil
	}
	compactTo := l.applied
	if !l.isAlone() {
		before, err := l.store.BeforeTail(tailEntriesMax, tailBytesMax)
		if err != nil {
			return err
		}
		compactTo = l.keptFrom(min(compactTo, before))
	}
	members := l.members
	if planted.Is(planted.ForgetMembers) {
		_, members, _ = l.store.InitialState()
	}
	err := l.store.Checkpoint(l.applied, members, l.machine.Snapshot(), compactTo)
	if _, full := errors.AsType[*storage.DiskFullError](err); full {
		return nil
	}
	if err == nil {
		l.checkpoint = l.applied
	}
	return err
}
