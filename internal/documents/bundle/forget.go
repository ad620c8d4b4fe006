package bundle

import (
	"errors"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// PurgeCounts holds the number of deletion markers of each kind that PurgeTombstones removed.
type Traces struct {
	docstore.Traces
	DeletedRanges    int // deleted ranges of time series
	RemovedRevisions int
}

// PurgeLimits holds the etags up to which deletion markers may be purged.
type Upto struct {
	Tombstones int64 // for tombstones of documents
	Ranges     int64 // for deleted ranges of time series and records of removed revisions
}

// PurgeLimitsAt returns limits that use one etag for all kinds of markers.
func UptoEtag(etag int64) Upto { return Upto{etag, etag} }

// HasPurgeable reports whether PurgeTombstones would remove anything.
func (s *Store) HasTraces(tx storage.Tx, upto Upto) (bool, error) {
	may, err := s.Forgettable(tx)
	if err != nil {
		return false, err
	}
	if has, err := s.series.HasForgettable(tx, upto.Ranges, may); err != nil || has {
		return has, err
	}
	if has, err := s.HasForgettableRemoved(tx, upto.Ranges, may); err != nil || has {
		return has, err
	}
	return s.Store.HasTraces(tx, upto.Tombstones)
}

// CountDeletionMarkers counts the tombstones, records of removed revisions and deleted time series
// ranges that were written after the given etag.
func (s *Store) CountTraces(tx storage.Tx, after int64) (int64, error) {
	tombstones, err := s.CountTombstones(tx, after)
	if err != nil {
		return 0, err
	}
	revisions, err := s.CountRemoved(tx, after)
	if err != nil {
		return 0, err
	}
	ranges, err := s.series.CountDeletedRanges(tx, after)
	return tombstones + revisions + ranges, err
}

// PurgeTombstones removes the deletion markers within limits, at most batchMax of each kind. See
// docstore.Store.Forget.
func (s *Store) Forget(tx *storage.WriteTx, upto Upto, most int) (done Traces, err error) {
	may, err := s.Forgettable(tx)
	if err != nil {
		return Traces{}, err
	}
	if done.Traces, err = s.Store.Forget(tx, upto.Tombstones, most); err == nil {
		done.DeletedRanges, err = s.series.ForgetRanges(tx, upto.Ranges, most, may)
	}
	if err == nil {
		done.RemovedRevisions, err = s.ForgetRemoved(tx, upto.Ranges, most, may)
	}
	return done, err
}

// OnTombstonePurged removes the hidden attachments of a deleted document, and the records of its
// deleted counters and time series.
func (s *Store) Vanished(tx *storage.WriteTx, key []byte) error {
	if err := errors.Join(s.Revived(tx, key), s.counters.Forget(tx, key)); err != nil {
		return err
	}
	return s.series.ForgetNames(tx, key)
}
