package raft

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/rookerydb/rookery/internal/cluster/raftstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// room is what is known of the disk.
type room struct {
	full  error // why the last step was put off; nil when all was done
	pause int   // ticks until the next try
}

// fallBack goes back to the log as the disk has it, after a step for which there was no room. That is what a crash would leave, which Raft allows at
// any time: what a node has not saved it has promised to nobody.
//
// So a node alone forgets entries that it could not save, and refuses their proposals: they will not come back when there is room. What it has saved is
// decided, and is applied at once. Among several nodes, others may have the entries already.
func (l *Log) fallBack(full *storage.DiskFullError) error {
	if l.room.full == nil {
		l.log.Warn("the cluster log waits for free space on the disk", "err", full)
	}
	again := l.room.full != nil
	l.room.full = full
	alone := l.isAlone()
	if !alone && l.Leads() {
		l.announce(DiskFull)
	}
	for _, p := range l.unsaved {
		if alone {
			p.Taken(0, full)
		} else {
			p.Taken(p.term, nil)
		}
	}
	l.unsaved, l.changing = nil, 0
	committed := l.applied
	if alone {
		var err error
		if committed, err = l.decidedAlone(); err != nil {
			return err
		}
	}
	if !alone || again {
		l.machine.Stall(full)
	}
	if again {
		l.room.pause = roomTicks
	}
	return l.start(committed)
}

// applyWhatFits applies decided entries one by one, up to the first for which the disk has no room. Entries that were applied before the restart need none,
// so the node never shows an older state than it did then. decided is Options.Decided.
func (l *Log) applyWhatFits(decided uint64) error {
	committed := max(decided, l.node.BasicStatus().GetCommit())
	for l.applied < committed {
		entries, err := l.store.Entries(l.applied+1, l.applied+2, messageBytesMax)
		if err == nil {
			err = l.apply(entries)
		}
		if err == nil && l.applied == committed && l.isAlone() {
			committed, err = l.decidedAlone() // it stops at each change of members
		}
		if storage.IsDiskFull(err) {
			break
		}
		if err != nil {
			return err
		}
	}
	return l.start(committed)
}

// decidedAlone returns up to where the stored log is decided by this node alone: all of it, unless other members come in.
func (l *Log) decidedAlone() (uint64, error) {
	last, _ := l.store.LastIndex() // never fails
	for next := l.applied + 1; next <= last; {
		entries, err := l.store.Entries(next, last+1, messageBytesMax)
		if err != nil {
			return 0, err
		}
		for _, e := range entries {
			if e.GetType() != raftpb.EntryNormal {
				return e.GetIndex(), nil
			}
		}
		next += uint64(len(entries))
	}
	return last, nil
}

// refusal says why a node alone takes no proposal: the disk was full, and still is.
func (l *Log) refusal() error {
	if l.room.full == nil || !l.isAlone() {
		return nil
	}
	l.room.pause = 0
	err := l.node.Campaign() // the first thing that has to be saved
	if err == nil {
		err = l.handleAll()
	}
	if err != nil {
		l.broken = err
		return err
	}
	return l.room.full
}

// savesRoom tells whether what is to be saved may use the room that is kept on a full disk: commands that give some back, and the few bytes of an election
// that a node alone wins before it takes them.
func (l *Log) savesRoom() bool {
	return l.isAlone() && !slices.ContainsFunc(l.unsaved, func(p proposed) bool { return !p.MakesRoom })
}

// stored is the log in a store, with what a node knows besides.
type stored struct {
	*raftstore.Store
	members   *raftpb.ConfState
	committed uint64
}

// InitialState implements raft.Storage.
func (s stored) InitialState() (*raftpb.HardState, *raftpb.ConfState, error) {
	hard, _, err := s.Store.InitialState()
	if err == nil && hard.GetCommit() < s.committed {
		hard = &raftpb.HardState{Term: new(hard.GetTerm()), Vote: new(hard.GetVote()), Commit: &s.committed}
	}
	return hard, s.members, err
}
