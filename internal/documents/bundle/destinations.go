package bundle

import (
	"iter"

	"github.com/rookerydb/rookery/internal/storage"
)

// destinationsTree has one record for each database outside the group that receives changes. Keys
// and records are opaque to this package; docs/internals/format/external-replication.md describes
// them.
const destinationsTree = "destinations"

// Destinations yields the destination records, which point into pages of tx. The sequence ends at
// the first error.
func (s *Store) Destinations(tx storage.Tx) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		tree, ok := tx.Tree(destinationsTree)
		if !ok {
			return
		}
		c := tree.Cursor()
		for ok := c.First(); ok; ok = c.Next() {
			if !yield(c.Value(), nil) {
				return
			}
		}
		if err := c.Err(); err != nil {
			yield(nil, err)
		}
	}
}

// SetDestination stores a destination record. A nil record removes it.
func (s *Store) SetDestination(tx *storage.WriteTx, key string, record []byte) error {
	tree, err := tx.WriteTree(destinationsTree)
	if err != nil {
		return err
	}
	if record == nil {
		_, err = tree.Delete([]byte(key))
		return err
	}
	return tree.Put([]byte(key), record)
}
