package raftstore

import (
	"errors"
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/rookerydb/rookery/internal/storage"
)

// Batch holds the parts of a Ready that must be made durable. Each part is optional.
type Batch struct {
	HardState *raftpb.HardState
	Entries   []*raftpb.Entry  // entries that follow the stored entries, or overwrite their tail
	Snapshot  *raftpb.Snapshot // replaces the whole log
	Identity  *Identity        // this node's new identity
	// InTx runs in the same transaction, after the other parts are written.
	InTx func(tx *storage.WriteTx) error
}

// Save makes b durable in one transaction: first the snapshot, then the entries, then the hard
// state. The entries replace the stored log from their first index on. Entries that are already
// compacted are skipped.
//
// After an error, nothing has changed. Save returns raft.ErrSnapOutOfDate if the snapshot is not
// newer than the stored one. Other errors come from storage; after a *storage.DiskFullError, the
// same batch may be saved again.
func (s *Store) Save(b Batch) error {
	next := *s
	err := s.env.Update(func(tx *storage.WriteTx) error { return next.save(tx, b) })
	if err != nil {
		return err
	}
	*s = next
	return nil
}

// Replace deletes everything in the store, including the identity, the incarnations and the
// refusals, and saves b in its place, in one transaction.
func (s *Store) Replace(b Batch) error {
	next := Store{env: s.env, metadata: raftpb.EnsureSnapshotMetadata(nil)}
	err := s.env.Update(func(tx *storage.WriteTx) error {
		if err := errors.Join(tx.Drop(logTree), tx.Drop(stateTree)); err != nil {
			return err
		}
		return next.save(tx, b)
	})
	if err != nil {
		return fmt.Errorf("begin a new log: %w", err)
	}
	*s = next
	return nil
}

// SaveInTx is like Save, but writes in the caller's transaction and does not update s. The caller
// must reopen the store afterwards.
func (s *Store) SaveInTx(tx *storage.WriteTx, b Batch) error {
	next := *s
	return next.save(tx, b)
}

// save writes b and updates s. Callers call it on a copy, which they adopt after the commit.
func (s *Store) save(tx *storage.WriteTx, b Batch) error {
	if !raft.IsEmptySnap(b.Snapshot) {
		if err := s.installSnapshot(tx, b.Snapshot); err != nil {
			return fmt.Errorf("install snapshot: %w", err)
		}
	}
	if err := s.append(tx, b.Entries); err != nil {
		return fmt.Errorf("append to raft log: %w", err)
	}
	if b.Identity != nil {
		if err := s.putIdentity(tx, *b.Identity); err != nil {
			return err
		}
	}
	if !raft.IsEmptyHardState(b.HardState) {
		s.hardState = proto.CloneOf(b.HardState)
		if err := putState(tx, hardStateKey, appendHardState(nil, b.HardState)); err != nil {
			return err
		}
	}
	if b.InTx == nil {
		return nil
	}
	return b.InTx(tx)
}

// append writes entries, and deletes the stored entries that follow the last of them.
func (s *Store) append(tx *storage.WriteTx, entries []*raftpb.Entry) error {
	for len(entries) > 0 && entries[0].GetIndex() <= s.compacted.index {
		entries = entries[1:]
	}
	if len(entries) == 0 {
		return nil
	}
	first, last := entries[0].GetIndex(), entries[len(entries)-1].GetIndex()
	if first > s.lastIndex+1 || last-first != uint64(len(entries)-1) {
		panic(fmt.Sprintf("BUG: %d entries from %d to %d are not contiguous with index %d", len(entries), first, last, s.lastIndex))
	}
	if err := deleteEntries(tx, last+1, s.lastIndex); err != nil {
		return err
	}
	log, err := tx.WriteTree(logTree)
	if err != nil {
		return err
	}
	var key [8]byte
	var value []byte
	for _, e := range entries {
		value = appendEntry(value[:0], e)
		if err := log.Put(appendKey(key[:0], e.GetIndex()), value); err != nil {
			return err
		}
	}
	s.lastIndex = last
	return nil
}

// deleteEntries deletes the entries from first to last, inclusive. All of them must exist.
func deleteEntries(tx *storage.WriteTx, first, last uint64) error {
	if first > last {
		return nil
	}
	log, err := tx.WriteTree(logTree)
	if err != nil {
		return err
	}
	var key [8]byte
	for i := first; i <= last; i++ {
		ok, err := log.Delete(appendKey(key[:0], i))
		if err != nil {
			return err
		}
		if !ok {
			return missingEntryError(i)
		}
	}
	return nil
}

// putState sets key in stateTree to value.
func putState(tx *storage.WriteTx, key string, value []byte) error {
	tree, err := tx.WriteTree(stateTree)
	if err != nil {
		return err
	}
	return tree.Put([]byte(key), value)
}
