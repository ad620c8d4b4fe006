package docstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// ClusterTx identifies one write of a cluster-wide transaction. Every replica applies it from the
// Raft log. The write adds no entry for the node to the change vector, and has the time of the
// transaction, so it causes no conflict when the replicas also send it to each other.
type ClusterTx struct {
	Index   int64     // the transaction's index in the Raft log
	ID      string    // the database ID (22 characters of base64) in the vector entries; all transactions share it
	Ordinal int       // the document's zero-based position in the transaction, below ClusterTxWritesMax
	At      time.Time // when the transaction was proposed

	// Base is the change vector of the document, or of its tombstone, on the node that proposed the
	// transaction. It is empty if that node had neither, and nil if it was not recorded. It may
	// also contain the timestamp of the transaction; see Store.ClusterTxBase.
	Base *string
	// Serial is set if all replicas apply the same writes before this one, as in a strict database.
	// The result may then depend on the stored version.
	Serial bool
}

// The tags of a cluster-wide transaction's entries in change vectors. The etag of ClusterTxTag is
// the log index. OrderTag distinguishes the documents of one transaction, because revisions are
// looked up by change vector. Its etag is Index*ClusterTxWritesMax + Ordinal, and the first
// document has no such entry.
const (
	ClusterTxTag = changevector.RaftTag
	OrderTag     = changevector.TransactionTag
)

// ClusterTxsUpTo returns the change vector that covers a database's cluster-wide transactions up to
// and including the given Raft index. id is their ClusterTx.ID.
func ClusterTxsUpTo(id string, index int64) changevector.Vector {
	return changevector.Vector{}.With(ClusterTxTag, index, id).With(OrderTag, lastOrderEtag(index), id)
}

// lastOrderEtag returns the highest etag of OrderTag in the transaction with this Raft index.
func lastOrderEtag(index int64) int64 { return (index+1)*ClusterTxWritesMax - 1 }

// currentVector returns the change vector of a document or of its tombstone, for ClusterTx.Base. It
// returns nil if there is neither.
func (s *Store) currentVector(tx storage.Tx, id string) (changevector.Vector, error) {
	key := appendFolded(nil, id)
	row, ok, err := s.documents.Get(tx, key)
	if err == nil && !ok {
		row, ok, err = s.tombstones.Get(tx, key)
	}
	if err != nil || !ok {
		return nil, err
	}
	return changevector.Parse(string(row.Field(fieldVector)))
}

// LastClusterTx returns the Raft index of the last cluster-wide transaction that the store has
// applied. It returns 0 if there is none, or if its ClusterTx.ID is not id: the files then came
// from another database, whose Raft indexes are meaningless here.
func (s *Store) LastClusterTx(tx storage.Tx, id string) (int64, error) {
	tree, ok := tx.Tree(storeTree)
	if !ok {
		return 0, nil
	}
	value, ok, err := tree.Get(lastClusterTxKey())
	if err != nil || !ok {
		return 0, err
	}
	if len(value) != 8+changevector.DatabaseIDBytes {
		return 0, &CorruptDocumentError{Where: storeTree, Key: string(lastClusterTxKey()), Reason: fmt.Sprintf("it has %d bytes", len(value))}
	}
	if string(value[8:]) != id {
		return 0, nil
	}
	return int64(binary.BigEndian.Uint64(value)), nil
}

// SetLastClusterTx records that all writes of clusterTx have been applied.
func (s *Store) SetLastClusterTx(tx *storage.WriteTx, clusterTx ClusterTx) error {
	tree, err := tx.WriteTree(storeTree)
	if err != nil {
		return err
	}
	return tree.Put(lastClusterTxKey(), append(binary.BigEndian.AppendUint64(nil, uint64(clusterTx.Index)), clusterTx.ID...))
}

func lastClusterTxKey() []byte { return []byte("decision") }

// origin returns the origin of the write. It names only the transaction, because the change vector
// also contains the entries of the replaced version, which can differ between replicas.
func (c *ClusterTx) origin() Origin {
	vector := changevector.Vector{}.With(ClusterTxTag, c.Index, c.ID)
	if timestamp := timestampOf(c.commonEntries()); timestamp != 0 {
		vector = vector.With(changevector.ForeignRaftTag, timestamp, changevector.TimestampID)
	}
	return Origin{Vector: vector.String(), Ticks: timeToTicks(c.At)}
}

// PutInWriteSet is Put for a cluster-wide transaction in a strict database. As in an available one,
// the collection may change, and SaveBefore needs no document.
func (s *Store) PutInWriteSet(tx *storage.WriteTx, in Put) (Document, error) {
	in.Source = version.OrderedClusterTx
	put := func(completesMove bool) (Document, error) {
		w, err := s.startPut(tx, &in)
		defer w.release()
		if err == nil && !completesMove {
			err = w.checkExpected("Put", in.Expected)
		}
		if err != nil {
			return Document{}, err
		}
		w.request.CompletesMove = completesMove
		return w.commitDocument()
	}
	d, err := put(false)
	if _, isMove := errors.AsType[*CollectionMismatchError](err); !isMove {
		return d, err
	}
	if _, _, err := s.Delete(tx, in.ID, Any()); err != nil {
		return Document{}, err
	}
	return put(true)
}
