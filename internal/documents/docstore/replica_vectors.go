package docstore

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/storage"
)

// The keys of two change vectors in the store tree. Both are stored as text.
var (
	knownKey   = []byte("known")   // the writes of other replicas that this replica has
	settledKey = []byte("settled") // the writes that all replicas have; nothing older will be sent again
)

// SettledVector returns the writes that every replica is known to have, and already had when it
// sent its last batch to this replica. A tombstone that the vector includes is no longer needed,
// because any version that arrives later is newer.
func (s *Store) SettledVector(tx storage.Tx) (changevector.Vector, error) {
	return loadVector(tx, settledKey)
}

// AdvanceSettled merges v into the settled vector.
func (s *Store) AdvanceSettled(tx *storage.WriteTx, v changevector.Vector) error {
	settled, err := s.SettledVector(tx)
	if err != nil {
		return err
	}
	return mergeStoredVector(tx, settledKey, settled, v)
}

// KnownVector returns, for each replica including this one, the etag up to which this replica has
// its writes. For every write up to that etag, this replica has either the write or a later state
// of the same item.
func (s *Store) KnownVector(tx storage.Tx) (changevector.Vector, error) {
	known, err := loadVector(tx, knownKey)
	if err != nil {
		return nil, err
	}
	written, err := s.WrittenVector(tx)
	if err != nil || len(written) == 0 {
		return known, err
	}
	return changevector.Merge(known, written), nil
}

func loadVector(tx storage.Tx, key []byte) (changevector.Vector, error) {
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
		return nil, &CorruptDocumentError{Where: storeTree, Key: string(key), Reason: fmt.Sprintf("invalid change vector: %v", err)}
	}
	return v, nil
}

// AdvanceKnown records that this replica has all writes in v. The known vector never decreases.
func (s *Store) AdvanceKnown(tx *storage.WriteTx, v changevector.Vector) error {
	known, err := loadVector(tx, knownKey)
	if err != nil {
		return err
	}
	added, err := s.withoutOwnWrites(tx, v)
	if err != nil {
		return err
	}
	if err := s.skipPredecessorEtags(tx, added); err != nil {
		return err
	}
	return mergeStoredVector(tx, knownKey, known, added)
}

func mergeStoredVector(tx *storage.WriteTx, key []byte, current, added changevector.Vector) error {
	merged := changevector.Merge(current, added)
	if changevector.Compare(merged, current) == changevector.Equal {
		return nil
	}
	tree, err := tx.WriteTree(storeTree)
	if err != nil {
		return err
	}
	return tree.Put(key, merged.AppendText(nil))
}

// AuthoredVector returns a change vector of all writes made in this store's files. Unlike
// WrittenVector, it includes the writes made under another replica's ID, for example before the
// files were restored from a backup, and the applied cluster-wide transactions.
func (s *Store) AuthoredVector(tx storage.Tx) (changevector.Vector, error) {
	st, err := readState(tx)
	if err != nil {
		return nil, err
	}
	authored, err := changevector.Parse(string(st.vector))
	tree, ok := tx.Tree(storeTree)
	if err != nil || !ok {
		return nil, err
	}
	value, ok, err := tree.Get(lastClusterTxKey())
	if err != nil || !ok {
		return authored, err
	}
	id := string(value[min(8, len(value)):])
	index, err := s.LastClusterTx(tx, id)
	if err != nil {
		return nil, err
	}
	return authored.With(ClusterTxTag, index, id).With(OrderTag, lastOrderEtag(index), id), nil
}
