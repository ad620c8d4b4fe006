package bundle

import (
	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/planted"
)

// Census is a part of the documents that another copy of the database has: all with ids behind After, up to Upto.
type Census struct {
	After, Upto string   // lower-case ids; an empty Upto is the end
	IDs         []string // sorted
	Vectors     []string `json:",omitempty"` // change vectors in the order of IDs; earlier builds send none
}

// TakeCensus deletes the documents that were deleted while this copy was away, and returns how many. Of them all is settled, and the other copy does not have them.
func (s *Store) TakeCensus(tx *storage.WriteTx, c *Census, settled changevector.Vector) (int, error) {
	outdated, err := s.Outdated(tx, c.After, c.Upto, c.IDs, c.Vectors, settled)
	if err != nil || planted.Is(planted.ReturnDeleted) {
		return 0, err
	}
	for _, d := range outdated {
		item := Item{Kind: Tombstones, ID: d.ID, ChangeVector: changevector.Merge(settled, d.Vector).String(), Ticks: docrow.TicksOf(d.LastModified) + 1, Collection: d.Collection}
		if err := s.Apply(tx, &item, nil); err != nil {
			return 0, err
		}
		if d.Recreated {
			continue // The new document may have some of the counters. A Probe finds the others.
		}
		if err := s.dropSettledCounters(tx, foldID(d.ID), settled); err != nil {
			return 0, err
		}
	}
	return len(outdated), nil
}

// dropSettledCounters forgets the counters of a deleted document, unless this copy has changed them since.
func (s *Store) dropSettledCounters(tx *storage.WriteTx, key []byte, settled changevector.Vector) error {
	for c, err := range s.counters.Known(tx, key) {
		if err != nil {
			return err
		}
		vector, err := changevector.Parse(c.ChangeVector)
		if err != nil || !docstore.Contains(settled, vector) {
			return err
		}
	}
	return s.counters.Drop(tx, key)
}
