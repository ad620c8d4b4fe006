package bundle

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// ExternalBatch is a batch of changes from a database outside the group.
type ExternalBatch struct {
	Items []ValidatedItem
	// Peers lists the IDs of the replicas in this group. It is set for a sender that is not fully
	// trusted, and is nil otherwise. If it is set, the batch must not name a write by one of these
	// replicas, or a cluster-wide transaction, that this replica does not know. Writes by this
	// replica are checked in that way even if Peers is nil.
	Peers []string
	// TrimUnknown makes Receive remove such unknown writes from the change vectors, instead of
	// failing with an *UnknownWriteError. The caller sets it after it has waited in vain for the
	// writes to arrive.
	TrimUnknown bool
	// DeliveredEtag applies if replication also runs in the opposite direction. It is the etag up
	// to which the sender has received this replica's changes; see version.Sender.
	DeliveredEtag int64
}

// Receive is like Apply for a batch from outside the group. It adds an entry for this replica
// (changevector.ReceivedTag) to the change vector of every row that it writes. The group uses that
// entry to replicate and track the row. The sender's own entries never become part of this
// replica's known vector.
//
// It returns an *UnknownWriteError if the batch names an unknown write of this group, and an error
// of kind fault.TooLarge if the change vector of a row would name too many replicas. After an
// error, the caller must roll back tx.
func (s *Store) Receive(tx *storage.WriteTx, batch *ExternalBatch) error {
	startEtag, err := s.LastEtag(tx)
	if err != nil {
		return err
	}
	items, err := s.applyWriteBounds(tx, batch)
	if err != nil {
		return err
	}
	// Store the documents first, because a revision takes the change vector of the document version
	// that it preserves.
	for _, revisionPass := range [...]bool{false, true} {
		for i := range items {
			if item := &items[i]; revisionPass == (item.Kind == Revisions || item.Kind == RemovedRevisions) {
				item.sender.DeliveredEtag = batch.DeliveredEtag
				if err := s.receiveItem(tx, item, startEtag); err != nil {
					return fmt.Errorf("change of %q from another database: %w", item.DocumentID, err)
				}
			}
		}
	}
	last, err := s.LastEtag(tx)
	if err != nil || last == startEtag {
		return err
	}
	if err := s.checkVectorSizes(tx, startEtag); err != nil {
		return err
	}
	return s.AdvanceKnown(tx, changevector.Vector{}.With(changevector.ReceivedTag, last, s.WriterID()))
}

// receiveItem stores one item of an external batch. startEtag is the store's last etag before the
// batch. A HiLo document is not stored as it is: it only raises the maximum in the local HiLo
// document.
func (s *Store) receiveItem(tx *storage.WriteTx, validated *ValidatedItem, startEtag int64) error {
	if version.IsHiLo(validated.DocumentID) {
		return s.HiLo().Raise(tx, validated.ID, validated.Data)
	}
	// An item with isCleanup deletes extensions to complete a tentative delete of the document in
	// the sender's group. If the document exists here, that delete has lost to a concurrent write,
	// so the item is ignored.
	if validated.isCleanup {
		if exists, err := s.Exists(tx, foldID(validated.DocumentID)); err != nil || exists {
			return err
		}
	}
	nextEtag, err := s.NextEtag(tx)
	if err != nil {
		return err
	}
	writerID := s.WriterID()
	item, vector := validated.Item, validated.vector
	if !s.Config().StoresOrigins {
		item.DropOrigin()
	}
	if !mutation.Is(mutation.ReceiveUnmarked) {
		vector = vector.With(changevector.ReceivedTag, nextEtag, writerID)
	}
	if validated.Kind == Revisions {
		storedVector, ok, err := s.VectorForVersion(tx, validated.ID, validated.vector)
		if err != nil {
			return err
		}
		if ok {
			vector = storedVector
		}
		isOtherHolder := func(e changevector.Entry) bool {
			return e.Tag == changevector.HolderTag && !slices.Contains(validated.vector, e)
		}
		// Mark the revision as late if other replicas may know every write in its vector and still
		// lack it; see Change.IsLate. That is the case if it has taken the vector of a version that
		// was stored before this batch, or a vector with holder entries that the item itself did
		// not have.
		if vector.Etag(changevector.ReceivedTag, writerID) <= startEtag || slices.ContainsFunc(vector, isOtherHolder) {
			_, lists, _ := docrow.DecodeFlags(item.Row)
			item.Row = docrow.AppendFlags(nil, item.Flags|docrow.Late, lists)
		}
	}
	item.ChangeVector, item.external = vector.String(), true
	if validated.Kind == Revisions && len(item.ChangeVector) > ExternalVectorBytesMax && vector.Etag(changevector.ReceivedTag, writerID) >= nextEtag {
		return vectorTooLarge(validated.DocumentID)
	}
	if validated.Kind.isExtensionRow() {
		r, _, err := row.Decode(item.Row)
		if err != nil {
			return err
		}
		item.Row = replaceRowVector(validated.Kind, &r, item.ChangeVector)
	}
	return s.Apply(tx, &item, nil)
}

// checkVectorSizes returns an error of kind fault.TooLarge if a row written after the given etag
// has a change vector that exceeds ExternalEntriesMax or, except for counter and time series rows,
// ExternalVectorBytesMax.
func (s *Store) checkVectorSizes(tx storage.Tx, after int64) error {
	for c, err := range s.Feed(tx, after, NewKinds(Documents, Tombstones, Conflicts, Counters, TimeSeries, DeletedRanges)) {
		if err != nil {
			return err
		}
		if text := c.VectorText(); !c.Kind.isExtensionRow() && len(text) > ExternalVectorBytesMax ||
			bytes.Count(text, []byte{','}) >= ExternalEntriesMax {
			return vectorTooLarge(c.DocumentID())
		}
	}
	return nil
}

// vectorTooLarge returns the error for a document whose change vectors would name too many
// replicas.
func vectorTooLarge(id string) error {
	return fault.Errorf(fault.TooLarge,
		"too many replicas have written %q: change vectors are limited to %d bytes for a document, and for "+
			"counters or time series to %d entries. Have each database write its own documents, and exclude this one "+
			"with a path filter",
		id, ExternalVectorBytesMax, ExternalEntriesMax)
}
