package docstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// ClusterTx identifies the cluster-wide transaction that a write belongs to. The zero value means
// an ordinary write.
//
// Every node applies such a write independently. The write adds no entry for the node to the change
// vector, and has the time of the transaction. It is therefore identical on all replicas, and
// causes no conflict when they replicate it. For the exceptions, see stampClusterTxVector.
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

// stampClusterTxVector sets the change vector of a write in a cluster-wide transaction.
func (w *write) stampClusterTxVector() {
	v, err := changevector.Parse(string(w.oldVector))
	if err != nil {
		w.err = fmt.Errorf("stored change vector %q: %w", w.oldVector, err)
		return
	}
	if w.store.addsEntryToClusterTx() || w.clusterTx.replacesUnseenTransaction(v) {
		v = v.With(w.store.tag, w.state.etag, w.store.WriterID())
	}
	w.vector = changevector.Merge(v, w.clusterTx.commonEntries()).AppendText(w.vector)
}

// addsEntryToClusterTx reports whether cluster-wide writes also get this replica's entry in their
// change vectors. They do if it is the sole replica and replicates externally. Its Raft log may be
// rolled back with its files, so that Raft indexes are reused. Only the epoch in that entry then
// shows other databases that a write is new (docs/internals/adr/0106).
func (s *Store) addsEntryToClusterTx() bool {
	return s.hasExternalPeers.Load() && !s.hasOtherReplicas.Load()
}

// HasClusterTx reports whether the stored document or tombstone already includes clusterTx. That
// happens when another replica applied the transaction first and replicated the result, possibly
// through another group.
//
// If the document is in conflict, it reports whether a conflicting version has superseded the
// result of clusterTx. The result itself does not count, so that the transaction still resolves the
// conflict.
func (s *Store) HasClusterTx(tx *storage.WriteTx, id string, clusterTx ClusterTx) (bool, error) {
	w := s.startWrite(tx, "HasClusterTx", Any())
	w.setID(id)
	w.load()
	if w.err == nil && w.conflicted {
		isSuperseded := slices.ContainsFunc(w.candidates(), func(c candidate) bool {
			included := s.lastIncludedClusterTx(c.vector, &clusterTx)
			// An ordinary write on top of the result includes the same index, but has another time.
			return included > clusterTx.Index || included == clusterTx.Index && timeToTicks(c.At) != timeToTicks(clusterTx.At)
		})
		return isSuperseded, w.finish()
	}
	if w.err != nil || !w.exists && !w.wasDeleted ||
		!bytes.Contains(w.oldVector, []byte(ClusterTxTag+":")) && !changevector.IsReceived(w.oldVector) {
		return false, w.finish()
	}
	previous, err := changevector.Parse(string(w.oldVector))
	return err == nil && s.lastIncludedClusterTx(previous, &clusterTx) >= clusterTx.Index, errors.Join(err, w.finish())
}

// lastIncludedClusterTx returns the index of the last transaction that a version includes from the
// Raft log of clusterTx, or 0.
func (s *Store) lastIncludedClusterTx(version changevector.Vector, clusterTx *ClusterTx) int64 {
	applied := version.Etag(ClusterTxTag, clusterTx.ID)
	// A transaction of this cluster has ForeignRaftTag if it came back through another group. Such
	// an entry may be from before a rollback of the Raft log, in which case the version lacks the
	// timestamp of clusterTx. A sole replica always applies a transaction before it can come back.
	if !s.addsEntryToClusterTx() && timestampOf(version) >= timestampOf(clusterTx.commonEntries()) {
		applied = max(applied, version.Etag(changevector.ForeignRaftTag, clusterTx.ID))
	}
	return applied
}

// DeleteInClusterTx is like Delete for a cluster-wide transaction. It has no precondition.
func (s *Store) DeleteInClusterTx(tx *storage.WriteTx, id string, clusterTx ClusterTx) (Tombstone, bool, error) {
	w := s.startDelete(tx, id, Any())
	w.clusterTx = clusterTx
	return w.delete()
}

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

// saveOverwrittenVersion keeps the stored document as a conflict revision if a cluster-wide
// transaction replaces an ordinary write that its proposer had not seen. The new change vector
// contains that write, so replication would not notice the conflict.
func (w *write) saveOverwrittenVersion() {
	if w.err != nil || w.clusterTx.Base == nil || !w.exists || w.wasIndexOutput || !w.store.hasPeers() {
		return
	}
	policy := w.store.conflictPolicy.Load()
	if policy.Disabled || containsVectorText(*w.clusterTx.Base, ordinaryWrites(w.previousOrigin().Vector).String()) {
		return
	}
	if w.readOldBody(); w.err != nil || bytes.Equal(w.oldBody, w.input.data) {
		return
	}
	flags, lists, _ := docrow.DecodeFlags(w.oldFlagsField)
	w.saveVersion(&Version{Document: Document{
		ChangeVector: string(w.oldVector),
		LastModified: ticksToTime(int64(binary.BigEndian.Uint64(w.oldTicks[:]))),
		Flags:        flags,
		Extensions:   Extensions{Attachments: lists.Attachments},
		Data:         w.oldBody,
	}})
	w.newFlags |= HasRevisions
	w.hadRevisions = true
	if w.collectionPolicy() == nil {
		w.purgeRevisions(policy)
	}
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

// CheckPut validates a document and its complete ID without consulting the store, for example
// before a cluster-wide transaction is proposed. It returns an *InvalidIDError or an
// *InvalidDocumentError if every store would reject the document.
func CheckPut(id string, data jsondoc.Doc) error {
	if err := checkID(id); err != nil {
		return err
	}
	_, err := parseInput(id, data)
	return err
}

// ReadCollection returns the collection in which Put would store a document, or "" for none.
func ReadCollection(id string, data jsondoc.Doc) (string, error) {
	input, err := parseInput(id, data)
	return string(input.collection), err
}

// CheckID returns an *InvalidIDError if id is not a valid document ID.
func CheckID(id string) error { return checkID(id) }
