package bundle

import (
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// AttachmentList returns the list of the attachments stored under a lower-case ID, hidden or not.
func (s *Store) AttachmentList(tx storage.Tx, key []byte) ([]byte, error) {
	return s.attachments.List(tx, key)
}

// Remains inspects the counters and time series that are stored for a tentatively deleted document.
// If isSettled returns false for any of their rows, it sets only r.Unsettled. Otherwise it sets
// r.DeletePending if a counter or a time series has yet to be deleted.
func (s *Store) Remains(tx storage.Tx, key []byte, isSettled docstore.RowFilter) (r docstore.Remains, err error) {
	for c, err := range s.counters.AllWithDeleted(tx, key) {
		if err != nil {
			return r, err
		}
		if settled, err := isSettled(c.Etag, []byte(c.ChangeVector)); err != nil || !settled {
			return docstore.Remains{Unsettled: true}, err
		}
		r.DeletePending = r.DeletePending || c.Parts.Live()
	}
	for row, err := range s.series.RowVersions(tx, key) {
		if err != nil {
			return r, err
		}
		if settled, err := isSettled(row.Etag, row.Vector); err != nil || !settled {
			return docstore.Remains{Unsettled: true}, err
		}
	}
	for _, err := range s.series.Records(tx, key) {
		r.DeletePending = true
		return r, err
	}
	return r, nil
}

// markCleanup sets docrow.Cleanup on an item for another cluster if the item completes a tentative
// delete. Such an item is a deleted range, a removed revision, or a counter group without live
// counters, and was written after the tombstone of the tentative delete. This group cannot know
// whether the delete has lost in the other cluster, so the receiver decides whether to apply the
// item.
func (s *Store) markCleanup(tx storage.Tx, c *Change, item *Item) error {
	if c.Kind != Counters && c.Kind != DeletedRanges && c.Kind != RemovedRevisions {
		return nil
	}
	deleteEtag, err := s.TentativeDeleteEtag(tx, c.DocumentID())
	if err != nil || deleteEtag == 0 || c.Etag < deleteEtag {
		return err
	}
	if c.Kind == Counters {
		for counter, err := range s.counters.CountersInRow(&c.Row) {
			if err != nil || counter.Parts.Live() {
				return err
			}
		}
	}
	item.Flags |= docrow.Cleanup
	return nil
}
