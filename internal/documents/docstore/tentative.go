package docstore

import (
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Counters and time series replicate separately from their document, and deleting them cannot be
// undone. When the server deletes a document that peers also write, a newer version may exist on one
// of them and win. So the delete is tentative: it writes the tombstone, which hides the document's
// extensions, and leaves them stored. It is completed when every replica has the tombstone
// (PurgeTombstones), or when the document is created again.

// TentativeDeleteEtag returns the etag of the document's tombstone if it is tentative, else 0.
func (s *Store) TentativeDeleteEtag(tx storage.Tx, id string) (etag int64, err error) {
	row, ok, err := s.tombstones.Get(tx, appendFolded(nil, id))
	if err != nil || !ok || !docrow.ReadOrigin(row.Field(fieldFlags)).Tentative {
		return 0, err
	}
	return docrow.Etag(&row), nil
}

// CompleteDelete deletes the counters and time series that a tentative delete has left, and the
// revisions if the policy has PurgeOnDelete. It does nothing for any other document. Attachments
// are kept as long as the tombstone is.
func (s *Store) CompleteDelete(tx *storage.WriteTx, id string) error {
	w, err := s.startWriteOf(tx, id, withoutBody)
	defer w.release()
	if err != nil || !w.old.IsTentative() {
		return err
	}
	if err := w.completeDelete(); err != nil {
		return err
	}
	return w.saveEtags()
}

func (w *write) completeDelete() error {
	if err := w.changeExtensions(version.DeleteExtensions); err != nil || !w.old.AwaitsPurge {
		return err
	}
	return w.history().Purge()
}

// Remains describes what is left of a tentatively deleted document besides its tombstone.
type Remains struct {
	// DeletePending is true if the delete has yet to be completed.
	DeletePending bool
	// Unsettled is true if a replica or a consumer of the change feed may lack one of the rows. The
	// rows may then belong to a new document that has not arrived yet.
	Unsettled bool
}

// inspectRemains returns what is left of the document of a tombstone. isSettled reports whether
// every replica and every consumer of the change feed has received a given row.
func (s *Store) inspectRemains(tx storage.Tx, tombstone *table.Row, isSettled RowFilter) (r Remains, err error) {
	if !docrow.ReadOrigin(tombstone.Field(fieldFlags)).Tentative {
		return r, nil
	}
	key := tombstone.Field(fieldKey)
	if s.extensionStore != nil {
		if r, err = s.extensionStore.Remains(tx, key, isSettled); err != nil {
			return r, err
		}
	}
	if awaitsPurge, err := s.awaitsPurge(tx, tombstone); !awaitsPurge || err != nil {
		return r, err
	}
	n, err := s.revisions.Count(tx, string(key))
	r.DeletePending = r.DeletePending || n > 0
	return r, err
}

// awaitsPurge reports whether the completion of a tentative delete removes the history. A delete that
// has a revision was made before the policy had PurgeOnDelete, and keeps the history as a final one does.
func (s *Store) awaitsPurge(tx storage.Tx, tombstone *table.Row) (bool, error) {
	if !s.Config().PurgesOnDelete(tombstone.Field(fieldCollectionKey)) {
		return false, nil
	}
	hasRevision, err := s.revisions.EndsWithDelete(tx, string(tombstone.Field(fieldKey)), docrow.Ticks(tombstone))
	return !hasRevision, err
}

// RowFilter tests a row by its etag and the text of its change vector.
type RowFilter func(etag int64, vector []byte) (bool, error)
