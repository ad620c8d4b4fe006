package raft

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/rookerydb/rookery/internal/cluster/raftstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// diskFullState tracks a full disk.
type diskFullState struct {
	err        error // why the last Ready failed; nil once a save has succeeded
	retryTicks int   // ticks until the next attempt
}

// restartFromDisk restarts the library from the stored log, after a Ready has failed on a full
// disk. The result is the same as after a crash, which Raft tolerates at any time, because a node
// acknowledges nothing that it has not saved.
//
// The only voter of a cluster thus drops the entries that it could not save, and rejects their
// proposals: they will not reappear when there is space. The entries that it has saved are
// committed, and are applied at once. With several voters, other nodes may already have the dropped
// entries, so their outcome is uncertain, and all pending proposals fail at once
// (StateMachine.FailPending).
//
// The first failure is retried at once. If the retry fails too, the pending proposals fail even on
// the only voter, and the next attempt waits for diskFullRetryTicks.
func (l *Log) restartFromDisk(fullErr *storage.DiskFullError) error {
	if l.diskFull.err == nil {
		l.logger.Warn("the cluster log is waiting for free disk space", "err", fullErr)
	}
	repeated := l.diskFull.err != nil
	l.diskFull.err = fullErr
	if l.onDiskFull != nil {
		l.onDiskFull(fullErr)
	}
	soleVoter := l.isSoleVoter()
	if !soleVoter && l.IsLeader() {
		l.announceStepDown(DiskFull)
	}
	for _, p := range l.unsavedProposals {
		if soleVoter {
			p.OnAccepted(0, fullErr)
		} else {
			p.OnAccepted(p.term, nil)
		}
	}
	l.unsavedProposals, l.confChangeTerm = nil, 0
	committed := l.applied
	if soleVoter {
		var err error
		if committed, err = l.soleVoterCommitIndex(); err != nil {
			return err
		}
	}
	if !soleVoter || repeated {
		l.machine.FailPending(fullErr)
	}
	if repeated {
		l.diskFull.retryTicks = diskFullRetryTicks
	}
	return l.startNode(committed)
}

// applyUntilDiskFull is called by Open if the disk is too full to apply the committed entries as a
// batch. It applies them one at a time, and stops at the first one that fails on the full disk. An
// entry that was already applied before the restart needs no space to be applied again, so the node
// never publishes an older state than before the restart. durableIndex is Options.DurableIndex.
func (l *Log) applyUntilDiskFull(durableIndex uint64) error {
	committed := max(durableIndex, l.node.BasicStatus().GetCommit())
	for l.applied < committed {
		entries, err := l.store.Entries(l.applied+1, l.applied+2, messageBytesMax)
		if err == nil {
			err = l.apply(entries)
		}
		if err == nil && l.applied == committed && l.isSoleVoter() {
			// soleVoterCommitIndex stops at each configuration change, so more entries may be
			// committed after this one
			committed, err = l.soleVoterCommitIndex()
		}
		if storage.IsDiskFull(err) {
			break
		}
		if err != nil {
			return err
		}
	}
	return l.startNode(committed)
}

// soleVoterCommitIndex returns the index up to which the stored log is committed if this node is
// the only voter. That is the end of the log, or the first unapplied configuration change, which
// may add voters.
func (l *Log) soleVoterCommitIndex() (uint64, error) {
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

// checkDiskFull returns an error if this node is the only voter, and its disk was full and still
// is. The caller then rejects its proposal. To find out whether there is space again, checkDiskFull
// lets the node elect itself and tries to save the result.
func (l *Log) checkDiskFull() error {
	if l.diskFull.err == nil || !l.isSoleVoter() {
		return nil
	}
	l.diskFull.retryTicks = 0
	err := l.node.Campaign() // restartFromDisk has left this node a follower, so it must win an election first
	if err == nil {
		err = l.handleAllReady()
	}
	if err != nil {
		l.err = err
		return err
	}
	return l.diskFull.err
}

// mayUseReserve reports whether the next save may use the part of the data file that is reserved
// for deleting data on a full disk (storage.WriteTx.UseDeleteReserve). The only voter of a cluster
// may use that space for commands that free space, and for the few bytes of the election that must
// precede them.
func (l *Log) mayUseReserve() bool {
	return l.isSoleVoter() && !slices.ContainsFunc(l.unsavedProposals, func(p unsavedProposal) bool { return !p.FreesSpace })
}

// storageOverlay is the store as the library sees it, with a configuration and a commit index that
// may be newer than the stored ones. When the library is restarted after a full disk, it continues
// from the last applied entry. The store, however, has only the configuration of the latest
// snapshot, and may have had no space for the commit index.
type storageOverlay struct {
	*raftstore.Store
	confState *raftpb.ConfState
	committed uint64
}

// InitialState returns the stored hard state with the overlay's commit index and configuration.
func (s storageOverlay) InitialState() (*raftpb.HardState, *raftpb.ConfState, error) {
	hard, _, err := s.Store.InitialState()
	if err == nil && hard.GetCommit() < s.committed {
		hard = &raftpb.HardState{Term: new(hard.GetTerm()), Vote: new(hard.GetVote()), Commit: &s.committed}
	}
	return hard, s.confState, err
}
