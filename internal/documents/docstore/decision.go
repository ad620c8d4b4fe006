package docstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// Decision is where a write was decided that every node of the cluster does by itself. The zero value is none. Such a write has no entry of the
// node in its change vector, and the time of the decision: it is the same everywhere, and copies that meet do not conflict.
type Decision struct {
	Index int64     // in the cluster's log
	ID    string    // of the database's decisions in change vectors, 22 characters of base64
	Nth   int       // among the documents of the decision, from 0, below DecidedWritesMax
	At    time.Time // when it was proposed

	// Base is the change vector of the document, or of its tombstone, on the node that proposed the
	// transaction. It is empty if that node had neither, and nil if it was not recorded.
	Base *string
}

// The tags of a decision's entries in change vectors. DecisionTag goes with the index. OrderTag tells documents of one decision from each
// other, as revisions are found by their change vector; it grows with the index too, and the first document does without.
const (
	DecisionTag = changevector.DecisionTag
	OrderTag    = changevector.OrderTag
)

// DecisionsUpTo returns the change vector that covers the cluster-wide transactions with the given
// ID up to and including index.
func DecisionsUpTo(id string, index int64) changevector.Vector {
	return changevector.Vector{}.With(DecisionTag, index, id).With(OrderTag, lastOrder(index), id)
}

// lastOrder returns the highest etag that OrderTag can have in the transaction at index.
func lastOrder(index int64) int64 { return (index+1)*DecidedWritesMax - 1 }

// appendDecided appends the change vector of a decided write over previous (empty: none).
func appendDecided(dst, previous []byte, d Decision) ([]byte, error) {
	v, err := changevector.Parse(string(previous))
	if err != nil {
		return dst, fmt.Errorf("stored change vector %q: %w", previous, err)
	}
	v = v.With(DecisionTag, d.Index, d.ID)
	if d.Nth > 0 {
		v = v.With(OrderTag, d.Index*DecidedWritesMax+int64(d.Nth), d.ID)
	}
	return append(dst, v.String()...), nil
}

// KnowsDecision tells whether what is here under an id has the effect of a decision already: another copy was quicker, and has sent it, maybe by way of another group.
func (s *Store) KnowsDecision(tx *storage.WriteTx, id string, d Decision) (bool, error) {
	w := s.startWrite(tx, "KnowsDecision", Any())
	w.lookFor(id)
	w.load()
	if w.err != nil || !w.exists && !w.wasDeleted || !bytes.Contains(w.previous, []byte(DecisionTag+":")) && !changevector.IsReceived(w.previous) {
		return false, w.done()
	}
	previous, err := changevector.Parse(string(w.previous))
	return err == nil && max(previous.Etag(DecisionTag, d.ID), previous.Etag(changevector.ForeignDecisionTag, d.ID)) >= d.Index, errors.Join(err, w.done())
}

// DeleteDecided is Delete for a decision: it expects nothing.
func (s *Store) DeleteDecided(tx *storage.WriteTx, id string, d Decision) (Tombstone, bool, error) {
	w := s.startDelete(tx, id, Any())
	w.decision = d
	return w.delete()
}

// CurrentVector returns the change vector of a document or of its tombstone, for Decision.Base. It
// returns nil if there is neither.
func (s *Store) CurrentVector(tx storage.Tx, id string) (changevector.Vector, error) {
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

// saveOverruled keeps the stored document as a conflict revision if a cluster-wide transaction
// replaces an ordinary write that its proposer had not seen. The new change vector contains that
// write, so replication would not notice the conflict.
func (w *write) saveOverruled() {
	if w.err != nil || w.decision.Base == nil || !w.exists || w.wasOutput || !w.store.isShared() {
		return
	}
	policy := w.store.conflictPolicy.Load()
	if policy.Disabled || containsText(*w.decision.Base, ordinaryWrites(w.previousOrigin().Vector).String()) {
		return
	}
	if w.readOldBody(); w.err != nil || bytes.Equal(w.oldBody, w.given.data) {
		return
	}
	flags, lists, _ := docrow.DecodeFlags(w.lists)
	w.keepVersion(&Version{Document: Document{
		ChangeVector: string(w.previous),
		LastModified: timeOf(int64(binary.BigEndian.Uint64(w.oldTicks[:]))),
		Flags:        flags,
		Extensions:   Extensions{Attachments: lists.Attachments},
		Data:         w.oldBody,
	}})
	w.newFlags |= HasRevisions
	w.hadRevisions = true
	if w.collectionPolicy() == nil {
		w.purge(policy)
	}
}

// LastDecision returns the index of the last decision of that id whose documents are in the store; 0: there was none. A store whose files came
// from elsewhere has decisions of another id, whose indexes say nothing here.
func (s *Store) LastDecision(tx storage.Tx, id string) (int64, error) {
	tree, ok := tx.Tree(storeTree)
	if !ok {
		return 0, nil
	}
	value, ok, err := tree.Get(decisionKey())
	if err != nil || !ok {
		return 0, err
	}
	if len(value) != 8+changevector.DatabaseIDBytes {
		return 0, &CorruptDocumentError{Where: storeTree, Key: string(decisionKey()), Why: fmt.Sprintf("it has %d bytes", len(value))}
	}
	if string(value[8:]) != id {
		return 0, nil
	}
	return int64(binary.BigEndian.Uint64(value)), nil
}

// SetLastDecision notes that all documents of d are in the store.
func (s *Store) SetLastDecision(tx *storage.WriteTx, d Decision) error {
	tree, err := tx.WriteTree(storeTree)
	if err != nil {
		return err
	}
	return tree.Put(decisionKey(), append(binary.BigEndian.AppendUint64(nil, uint64(d.Index)), d.ID...))
}

func decisionKey() []byte { return []byte("decision") }

// CheckPut returns why no store would take a document under an id that is complete, whatever it has; nil when it may. It is for who must
// know that before the write. Errors: *InvalidIDError, *InvalidDocumentError.
func CheckPut(id string, data jsondoc.Doc) error {
	if err := checkID(id); err != nil {
		return err
	}
	_, err := readGiven(id, data)
	return err
}

// CheckID returns why no document can have the id; nil when one can. The error is an *InvalidIDError.
func CheckID(id string) error { return checkID(id) }
