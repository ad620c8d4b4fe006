package bundle

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// positionsTree maps the ID of each other replica to this replica's position in that replica's
// change feed: two etags of 8 bytes, Position.Own and then Position.Relayed. Positions in the feeds
// of databases outside the group are stored here too, under keys that package replication derives.
const positionsTree = "replication"

// Position is how far one replica has received the change feed of another. Both values are etags of
// the sending replica.
type Position struct {
	Own     int64 // for the sender's own writes
	Relayed int64 // for writes that the sender relays from other replicas
}

// ReplicaPosition returns this replica's position in the change feed of another replica, or the
// zero Position if none is stored.
func (s *Store) ReplicaPosition(tx storage.Tx, replica string) (p Position, err error) {
	tree, ok := tx.Tree(positionsTree)
	if !ok {
		return p, nil
	}
	value, ok, err := tree.Get([]byte(replica))
	if err != nil || !ok {
		return p, err
	}
	if len(value) != 16 {
		return p, &docstore.CorruptDocumentError{Where: positionsTree, Key: replica, Reason: "it is not 16 bytes long"}
	}
	return Position{int64(binary.BigEndian.Uint64(value)), int64(binary.BigEndian.Uint64(value[8:]))}, nil
}

// SetReplicaPosition stores this replica's position in the change feed of another replica.
func (s *Store) SetReplicaPosition(tx *storage.WriteTx, replica string, p Position) error {
	tree, err := tx.WriteTree(positionsTree)
	if err != nil {
		return err
	}
	return tree.Put([]byte(replica), binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, uint64(p.Own)), uint64(p.Relayed)))
}

// HasReceived reports whether any position has been stored, that is, whether this replica has ever
// received anything from another replica or from a database outside the group.
func (s *Store) HasReceived(tx storage.Tx) bool {
	_, ok := tx.Tree(positionsTree)
	return ok
}
