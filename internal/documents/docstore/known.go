package docstore

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/storage"
)

// Keys under which the tree of the store has two vectors, as the text of a change vector.
var (
	knownKey   = []byte("known")   // what this copy has of what was written on others
	settledKey = []byte("settled") // what all copies have: nobody sends anything older any more
)

// Settled returns what every copy is known to have, and to have had when it sent what has come from it last. A tombstone of which all is in it is of no use any more: whatever else comes is newer.
func (s *Store) Settled(tx storage.Tx) (changevector.Vector, error) { return vectorAt(tx, settledKey) }

// Settle adds to that.
func (s *Store) Settle(tx *storage.WriteTx, v changevector.Vector) error {
	settled, err := s.Settled(tx)
	if err != nil {
		return err
	}
	return addVector(tx, settledKey, settled, v)
}

// Known returns up to which etag this copy has what was written on each: every write up to it, or a later state of the same thing.
func (s *Store) Known(tx storage.Tx) (changevector.Vector, error) {
	known, err := vectorAt(tx, knownKey)
	if err != nil {
		return nil, err
	}
	written, err := s.Written(tx)
	if err != nil || len(written) == 0 {
		return known, err
	}
	return changevector.Merge(known, written), nil
}

func vectorAt(tx storage.Tx, key []byte) (changevector.Vector, error) {
	tree, ok := tx.Tree(storeTree)
	if !ok {
		return nil, nil
	}
	text, ok, err := tree.Get(key)
	if err != nil || !ok {
		return nil, err
	}
	v, err := changevector.Parse(string(text))
	if err != nil {
		return nil, &CorruptDocumentError{Where: storeTree, Key: string(key), Why: fmt.Sprintf("it is no change vector: %v", err)}
	}
	return v, nil
}

// isKnown tells whether this copy has all writes in v, or had them.
func (s *Store) isKnown(tx storage.Tx, v changevector.Vector) (bool, error) {
	known, err := s.Known(tx)
	return err == nil && Contains(known, v), err
}

// Learn notes that this copy has all that v says. It never forgets anything.
func (s *Store) Learn(tx *storage.WriteTx, v changevector.Vector) error {
	known, err := vectorAt(tx, knownKey)
	if err != nil {
		return err
	}
	more, err := s.withoutOwnWrites(tx, v)
	if err != nil {
		return err
	}
	if err := s.succeed(tx, more); err != nil {
		return err
	}
	return addVector(tx, knownKey, known, more)
}

func addVector(tx *storage.WriteTx, key []byte, before, more changevector.Vector) error {
	merged := changevector.Merge(before, more)
	if changevector.Compare(merged, before) == changevector.Equal {
		return nil
	}
	tree, err := tx.WriteTree(storeTree)
	if err != nil {
		return err
	}
	return tree.Put(key, merged.AppendText(nil))
}
