package bundle

import (
	"errors"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// PurgeCounts holds the number of deletion markers of each kind that PurgeTombstones removed.
type PurgeCounts struct {
	docstore.PurgeCounts
	DeletedRanges    int // deleted ranges of time series
	RemovedRevisions int
}

// PurgeLimits holds the etags up to which deletion markers may be purged. There are two limits
// because a change feed consumer that is overdue no longer delays the purging of tombstones, but
// still delays the purging of the other markers.
type PurgeLimits struct {
	Tombstones int64 // for tombstones of documents
	Ranges     int64 // for deleted ranges of time series and records of removed revisions
}

// PurgeLimitsAt returns limits that use one etag for all kinds of markers.
func PurgeLimitsAt(etag int64) PurgeLimits { return PurgeLimits{etag, etag} }

// HasPurgeable reports whether PurgeTombstones would remove anything.
func (s *Store) HasPurgeable(tx storage.Tx, limits PurgeLimits) (bool, error) {
	canPurge, err := s.PurgeFilter(tx)
	if err != nil {
		return false, err
	}
	if has, err := s.series.HasPurgeableRanges(tx, limits.Ranges, canPurge); err != nil || has {
		return has, err
	}
	if has, err := s.Revisions().HasPurgeableRemovals(tx, limits.Ranges, canPurge); err != nil || has {
		return has, err
	}
	return s.Store.HasPurgeable(tx, limits.Tombstones)
}

// CountDeletionMarkers counts the tombstones, records of removed revisions and deleted time series
// ranges that were written after the given etag.
func (s *Store) CountDeletionMarkers(tx storage.Tx, after int64) (int64, error) {
	tombstones, err := s.CountTombstones(tx, after)
	if err != nil {
		return 0, err
	}
	revisions, err := s.Revisions().CountRemovals(tx, after)
	if err != nil {
		return 0, err
	}
	ranges, err := s.series.CountDeletedRanges(tx, after)
	return tombstones + revisions + ranges, err
}

// PurgeTombstones removes the deletion markers within limits, at most batchMax of each kind. See
// docstore.Store.PurgeTombstones.
func (s *Store) PurgeTombstones(tx *storage.WriteTx, limits PurgeLimits, batchMax int) (counts PurgeCounts, err error) {
	canPurge, err := s.PurgeFilter(tx)
	if err != nil {
		return PurgeCounts{}, err
	}
	if counts.PurgeCounts, err = s.Store.PurgeTombstones(tx, limits.Tombstones, batchMax); err == nil {
		counts.DeletedRanges, err = s.series.PurgeRanges(tx, limits.Ranges, batchMax, canPurge)
	}
	if err == nil {
		counts.RemovedRevisions, err = s.Revisions().PurgeRemovals(tx, limits.Ranges, batchMax, canPurge)
	}
	return counts, err
}

// OnTombstonePurged removes what is left of a deleted document: its hidden attachments, its deleted
// counters, and the names that were recorded for time series whose segments never arrived.
func (s *Store) OnTombstonePurged(tx *storage.WriteTx, key []byte) error {
	if err := errors.Join(s.OnDocumentRecreated(tx, key), s.counters.PurgeDeleted(tx, key)); err != nil {
		return err
	}
	return s.series.DropPendingNames(tx, key)
}
