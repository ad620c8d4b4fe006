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

// handle does what one Ready of the library asks, in the one order that keeps all promises:
//
//  1. a leader's entries and heartbeats go out, so that followers write while this node does (Ongaro, Consensus: Bridging
//     Theory and Practice, 10.2.1);
//  2. entries, term and vote become durable;
//  3. all other messages go out: they promise what is durable now;
//  4. what is decided is applied, and only then shown.
//
// After an error the library is ahead of the store, and must be started anew.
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

// send sends those messages that may go out before this node has saved its part, or the others.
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
			panic("BUG: a message of the Raft library has no bytes: " + err.Error())
		}
		if !l.transport.Send(m.GetTo(), b, kind != raftpb.MsgApp && kind != raftpb.MsgAppResp) {
			l.node.ReportUnreachable(m.GetTo())
		}
	}
}

// save makes durable what has to be. A hard state that only moved the commit index is left for apply, and for the next save.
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
		err = l.store.Save(b) // the storage has tidied up since, and may use a journal again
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

// apply hands decided entries to the Machine. The library hears of a change of members when nothing can fail any more.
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
	// Who acts on a decision must know of it after a restart. A node alone finds it out anew before anybody can ask.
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

// memberChange is a change of members with its position among the entries.
type memberChange struct {
	raftpb.ConfChangeI
	at int
}

// readEntries returns decided entries as the Machine gets them, and the changes of members among them.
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

// takeCheckpoint replaces the beginning of the log by a snapshot when enough of it was applied. A full disk only puts it off.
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
