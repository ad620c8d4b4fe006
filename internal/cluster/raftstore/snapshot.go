package raftstore

import (
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/rookerydb/rookery/internal/storage"
)

// Snapshot returns the latest snapshot. Its data is a copy.
func (s *Store) Snapshot() (*raftpb.Snapshot, error) {
	snap := &raftpb.Snapshot{Metadata: proto.CloneOf(s.metadata)}
	err := s.env.View(func(tx *storage.ReadTx) error {
		b, ok, err := stateValue(tx, snapshotDataKey)
		if ok && len(b) > 0 {
			snap.Data = append([]byte(nil), b...)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return snap, nil
}

// Checkpoint saves data as the snapshot of the log up to index, with confState as the configuration
// at that index. In the same transaction, it compacts the log up to compactTo, which is at most
// index; 0 compacts nothing. It also raises the stored commit index to index, because the Raft
// library refuses to start from an uncommitted snapshot.
//
// index must be in the log and applied. Checkpoint returns raft.ErrSnapOutOfDate if there is
// already a snapshot at that index or a later one.
func (s *Store) Checkpoint(index uint64, confState *raftpb.ConfState, data []byte, compactTo uint64) error {
	if index <= s.metadata.GetIndex() {
		return raft.ErrSnapOutOfDate
	}
	if index > s.lastIndex || compactTo > index {
		panic(fmt.Sprintf("BUG: snapshot at %d, compaction to %d, of a log that ends at %d", index, compactTo, s.lastIndex))
	}
	term, err := s.Term(index)
	if err != nil {
		return err
	}
	next := *s
	next.metadata = raftpb.EnsureSnapshotMetadata(&raftpb.SnapshotMetadata{Index: &index, Term: &term, ConfState: proto.CloneOf(confState)})
	err = s.env.Update(func(tx *storage.WriteTx) error {
		if err := next.putSnapshot(tx, data); err != nil {
			return err
		}
		if err := next.raiseCommit(tx, index); err != nil {
			return err
		}
		return next.compact(tx, compactTo)
	})
	if err != nil {
		return fmt.Errorf("write snapshot at %d: %w", index, err)
	}
	*s = next
	return nil
}

// installSnapshot replaces the log and the snapshot with snap, which is from another node or is the
// initial snapshot of a new node.
func (s *Store) installSnapshot(tx *storage.WriteTx, snap *raftpb.Snapshot) error {
	lastEntry := entryID{index: snap.GetMetadata().GetIndex(), term: snap.GetMetadata().GetTerm()}
	if storedIndex := s.metadata.GetIndex(); storedIndex != 0 && storedIndex >= lastEntry.index {
		return raft.ErrSnapOutOfDate
	}
	if s.lastIndex > s.compacted.index {
		if err := tx.Drop(logTree); err != nil {
			return err
		}
	}
	s.metadata = raftpb.EnsureSnapshotMetadata(proto.CloneOf(snap.GetMetadata()))
	s.compacted, s.lastIndex = lastEntry, lastEntry.index
	if err := s.putSnapshot(tx, snap.GetData()); err != nil {
		return err
	}
	return putState(tx, compactedKey, appendEntryID(nil, lastEntry))
}

// putSnapshot writes data as the latest snapshot, together with s.metadata, which the caller must
// have set.
func (s *Store) putSnapshot(tx *storage.WriteTx, data []byte) error {
	metadata, err := appendMetadata(nil, s.metadata)
	if err != nil {
		return err
	}
	if err := putState(tx, snapshotMetadataKey, metadata); err != nil {
		return err
	}
	return putState(tx, snapshotDataKey, data)
}

func (s *Store) raiseCommit(tx *storage.WriteTx, index uint64) error {
	if s.hardState.GetCommit() >= index {
		return nil
	}
	s.hardState = &raftpb.HardState{Term: new(s.hardState.GetTerm()), Vote: new(s.hardState.GetVote()), Commit: &index}
	return putState(tx, hardStateKey, appendHardState(nil, s.hardState))
}

// RaiseCommit durably raises the commit index to index. It writes nothing if the stored commit
// index is already that high.
func (s *Store) RaiseCommit(index uint64) error {
	if s.hardState.GetCommit() >= index {
		return nil
	}
	if index > s.lastIndex {
		return &CorruptError{What: "log", Reason: fmt.Sprintf("ends at %d, but entry %d was committed", s.lastIndex, index)}
	}
	next := *s
	if err := s.env.Update(func(tx *storage.WriteTx) error { return next.raiseCommit(tx, index) }); err != nil {
		return fmt.Errorf("write commit index %d: %w", index, err)
	}
	*s = next
	return nil
}

// IndexBeforeTail returns the index just before the tail of the log. The tail is the latest
// entries, up to entriesMax entries and bytesMax bytes in total.
func (s *Store) IndexBeforeTail(entriesMax int, bytesMax uint64) (before uint64, err error) {
	before = s.lastIndex
	err = s.env.View(func(tx *storage.ReadTx) error {
		log, ok := tx.Tree(logTree)
		if !ok {
			return nil
		}
		c, bytes := log.Cursor(), uint64(0)
		for ok := c.Last(); ok && entriesMax > 0; ok = c.Prev() {
			if bytes += uint64(len(c.Value())); bytes > bytesMax {
				break
			}
			before--
			entriesMax--
		}
		return c.Err()
	})
	return before, err
}

// compact deletes the entries up to and including index.
func (s *Store) compact(tx *storage.WriteTx, index uint64) error {
	if index <= s.compacted.index {
		return nil
	}
	term, err := readTerm(tx, index)
	if err != nil {
		return err
	}
	if err := deleteEntries(tx, s.compacted.index+1, index); err != nil {
		return err
	}
	s.compacted = entryID{index: index, term: term}
	return putState(tx, compactedKey, appendEntryID(nil, s.compacted))
}
