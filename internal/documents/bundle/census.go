package bundle

import (
	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// Census is one part of another replica's list of documents. If a replica was disconnected for so
// long that the others purged tombstones without it, it uses a census to find the missed deletes.
// The part covers the IDs in the range (After, Upto]. Replicas exchange it as JSON.
type Census struct {
	After, Upto string   // lower-case IDs; an empty Upto means no upper bound
	IDs         []string // sorted
	Vectors     []string `json:",omitempty"` // change vectors in the order of IDs; older builds send none
}

// DeleteOutdated deletes a document that docstore.Store.FindOutdated has returned. If the writes of a
// document are all settled, the other replica once had it. So the document was deleted if that replica
// now lacks it, or has an unrelated new document under its ID.
//
// The real tombstone has been purged, so DeleteOutdated applies a substitute. The substitute
// supersedes the document: its change vector is the merge of the document's vector and the settled
// vector, and its time is one tick (100 ns) after the document's.
func (s *Store) DeleteOutdated(tx *storage.WriteTx, d *docstore.OutdatedDocument, settled changevector.Vector) error {
	if mutation.Is(mutation.KeepDeletedOnStaleReplica) {
		return nil
	}
	item := Item{
		Kind: Tombstones, ID: d.ID, ChangeVector: changevector.Merge(settled, d.Vector).String(),
		Ticks: docrow.TimeToTicks(d.LastModified) + 1, Collection: d.Collection,
	}
	// If the other replica has created the document again, it may still have some of the counters,
	// so they cannot all be dropped. The counters that were deleted are found separately; see Probe.
	if err := s.Apply(tx, &item, nil); err != nil || d.Recreated {
		return err
	}
	return s.dropSettledCounters(tx, foldID(d.ID), settled)
}

// dropSettledCounters removes the counters of a deleted document, unless this replica has changes
// to them that are not settled.
func (s *Store) dropSettledCounters(tx *storage.WriteTx, key []byte, settled changevector.Vector) error {
	for c, err := range s.counters.AllWithDeleted(tx, key) {
		if err != nil {
			return err
		}
		vector, err := changevector.Parse(c.ChangeVector)
		if err != nil || !changevector.ContainsLocalWrites(settled, vector) {
			return err
		}
	}
	return s.counters.Drop(tx, key)
}
