package bundle

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// positionsTree has, by the ids of other copies, up to which of their etags this one has what they sent: first of their own writes, then of those that they pass on. 8 bytes each.
const positionsTree = "replication"

// Position is how far one copy has come in the change feed of another.
type Position struct {
	Own     int64 // of what was written there
	Relayed int64 // of what it has from others
}

// PositionOf returns how far this copy has come in the feed of another one.
func (s *Store) PositionOf(tx storage.Tx, replica string) (p Position, err error) {
	tree, ok := tx.Tree(positionsTree)
	if !ok {
		return p, nil
	}
	value, ok, err := tree.Get([]byte(replica))
	if err != nil || !ok {
		return p, err
	}
	if len(value) != 16 {
		return p, &docstore.CorruptDocumentError{Where: positionsTree, Key: replica, Why: "it does not have 16 bytes"}
	}
	return Position{int64(binary.BigEndian.Uint64(value)), int64(binary.BigEndian.Uint64(value[8:]))}, nil
}

// SetPosition notes how far this copy has come.
func (s *Store) SetPosition(tx *storage.WriteTx, replica string, p Position) error {
	tree, err := tx.WriteTree(positionsTree)
	if err != nil {
		return err
	}
	return tree.Put([]byte(replica), binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, uint64(p.Own)), uint64(p.Relayed)))
}

// HasReceived tells whether another copy has ever sent anything to this one.
func (s *Store) HasReceived(tx storage.Tx) bool {
	_, ok := tx.Tree(positionsTree)
	return ok
}
