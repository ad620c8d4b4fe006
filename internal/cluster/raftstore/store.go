package raftstore

import (
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/rookerydb/rookery/internal/storage"
)

// Store is a Raft log in a storage environment. It implements raft.Storage. It is not safe for
// concurrent use.
type Store struct {
	env *storage.Env

	hardState *raftpb.HardState        // as stored; nil before the first Save
	metadata  *raftpb.SnapshotMetadata // metadata of the latest snapshot; never nil
	compacted entryID                  // the last compacted entry; the log starts after it
	identity  Identity                 // this node's identity; zero if none is stored
	lastIndex uint64                   // index of the last entry; compacted.index when the log is empty
}

var _ raft.Storage = (*Store)(nil)

// Open loads the bounds and the metadata of the log in env. The caller keeps ownership of env.
// Errors: *CorruptError, and storage errors.
func Open(env *storage.Env) (*Store, error) {
	s := &Store{env: env, metadata: raftpb.EnsureSnapshotMetadata(nil)}
	if err := env.View(func(tx *storage.ReadTx) error { return s.load(tx) }); err != nil {
		return nil, fmt.Errorf("open raft log: %w", err)
	}
	return s, nil
}

func (s *Store) load(tx storage.Tx) error {
	if err := s.loadState(tx); err != nil {
		return err
	}
	s.lastIndex = s.compacted.index
	return s.loadBounds(tx)
}

// loadBounds finds the last entry, and checks that the log starts right after the compaction point
// and has no gaps.
func (s *Store) loadBounds(tx storage.Tx) error {
	log, ok := tx.Tree(logTree)
	if !ok {
		return nil
	}
	c := log.Cursor()
	if !c.First() {
		return c.Err()
	}
	first, err := decodeKey(c.Key())
	if err != nil {
		return err
	}
	if first != s.compacted.index+1 {
		return &CorruptError{
			What: fmt.Sprintf("entry %d", s.compacted.index+1), Reason: fmt.Sprintf("is missing: the log begins at %d", first),
		}
	}
	if !c.Last() {
		return c.Err()
	}
	if s.lastIndex, err = decodeKey(c.Key()); err != nil {
		return err
	}
	if s.lastIndex-first+1 != log.Entries() {
		return &CorruptError{What: "log", Reason: fmt.Sprintf("has %d entries from %d to %d", log.Entries(), first, s.lastIndex)}
	}
	return nil
}

func (s *Store) loadState(tx storage.Tx) error {
	b, ok, err := stateValue(tx, hardStateKey)
	if err == nil && ok {
		s.hardState, err = decodeHardState(b)
	}
	if err != nil {
		return err
	}
	b, ok, err = stateValue(tx, compactedKey)
	if err == nil && ok {
		s.compacted, err = decodeEntryID(b)
	}
	if err != nil {
		return err
	}
	b, ok, err = stateValue(tx, snapshotMetadataKey)
	if err == nil && ok {
		s.metadata, err = decodeMetadata(b)
	}
	if err != nil {
		return err
	}
	b, ok, err = stateValue(tx, identityKey)
	if err == nil && ok {
		s.identity, err = decodeIdentity(b)
	}
	return err
}

// IsEmpty reports whether the store has no hard state, entries or snapshot, as on a new node.
func (s *Store) IsEmpty() bool {
	return s.hardState == nil && s.lastIndex == 0 && s.metadata.GetIndex() == 0 && len(s.metadata.GetConfState().GetVoters()) == 0
}

// HasLog reports whether the store has any entries or a snapshot. It is not the opposite of
// IsEmpty: a node that has joined a cluster can vote, and so store a hard state, before it has
// received entries or a snapshot.
func (s *Store) HasLog() bool { return s.lastIndex > 0 || s.metadata.GetIndex() > 0 }

// InitialState returns the hard state, and the configuration of the latest snapshot. Later
// configuration changes are applied again when the log is replayed.
func (s *Store) InitialState() (*raftpb.HardState, *raftpb.ConfState, error) {
	return s.hardState, s.metadata.GetConfState(), nil
}

// FirstIndex returns the index of the first entry that is not compacted. It never fails.
func (s *Store) FirstIndex() (uint64, error) { return s.compacted.index + 1, nil }

// LastIndex returns the index of the last entry. It never fails.
func (s *Store) LastIndex() (uint64, error) { return s.lastIndex, nil }

// Term returns the term of entry i, which may be the last compacted entry.
func (s *Store) Term(i uint64) (term uint64, err error) {
	switch {
	case i < s.compacted.index:
		return 0, raft.ErrCompacted
	case i == s.compacted.index:
		return s.compacted.term, nil
	case i > s.lastIndex:
		return 0, raft.ErrUnavailable
	}
	err = s.env.View(func(tx *storage.ReadTx) (err error) {
		term, err = readTerm(tx, i)
		return err
	})
	return term, err
}

func readTerm(tx storage.Tx, i uint64) (uint64, error) {
	log, ok := tx.Tree(logTree)
	if !ok {
		return 0, missingEntryError(i)
	}
	var key [8]byte
	b, ok, err := log.Get(appendKey(key[:0], i))
	if err != nil {
		return 0, err
	}
	if !ok {
		return 0, missingEntryError(i)
	}
	return entryTerm(b)
}

func missingEntryError(i uint64) error {
	return &CorruptError{What: fmt.Sprintf("entry %d", i), Reason: "is missing"}
}

// Entries returns as many of the entries from lo to hi-1 as fit in maxBytes, but at least one.
func (s *Store) Entries(lo, hi, maxBytes uint64) (list []*raftpb.Entry, err error) {
	switch {
	case lo <= s.compacted.index:
		return nil, raft.ErrCompacted
	case hi > s.lastIndex+1 || lo >= hi:
		return nil, raft.ErrUnavailable
	}
	err = s.env.View(func(tx *storage.ReadTx) (err error) {
		list, err = readEntries(tx, lo, hi, maxBytes)
		return err
	})
	return list, err
}

func readEntries(tx storage.Tx, lo, hi, maxBytes uint64) ([]*raftpb.Entry, error) {
	log, ok := tx.Tree(logTree)
	if !ok {
		return nil, missingEntryError(lo)
	}
	var list []*raftpb.Entry
	var bytes uint64
	c := log.Cursor()
	var key [8]byte
	for c.Seek(appendKey(key[:0], lo)); c.Valid() && lo < hi; c.Next() {
		if index, err := decodeKey(c.Key()); err != nil || index != lo {
			return nil, missingEntryError(lo)
		}
		e, err := decodeEntry(lo, c.Value())
		if err != nil {
			return nil, err
		}
		bytes += uint64(proto.Size(e))
		if len(list) > 0 && bytes > maxBytes {
			return list, nil
		}
		list = append(list, e)
		lo++
	}
	if err := c.Err(); err != nil {
		return nil, err
	}
	if lo < hi {
		return nil, missingEntryError(lo)
	}
	return list, nil
}
