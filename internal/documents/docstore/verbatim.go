package docstore

import (
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// Restoring a logical backup, which holds documents instead of pages, fills a store that has no
// other writers. Unlike an import, it writes verbatim: it keeps change vectors and flags regardless
// of what is stored, and no policy creates or removes revisions. Only the etags are new.

// PutVerbatim stores a document exactly as it appears in a backup. It ends a conflict without
// saving revisions. Of d.Extensions it uses only the attachment list, and derives the other lists
// from the stored extensions.
//
// It returns an *InvalidIDError, *InvalidDocumentError or InvalidRevisionVector for invalid input.
// After any error, the caller must roll back tx.
func (s *Store) PutVerbatim(tx *storage.WriteTx, d *Document) error {
	identity := RestoredRevision{ID: d.ID, ChangeVector: d.ChangeVector}
	if err := identity.Check(); err != nil {
		return err
	}
	w, err := s.startWriteOf(tx, d.ID, withoutBody)
	defer w.release()
	v := version.Version{ID: d.ID, Vector: []byte(d.ChangeVector), Ticks: timeToTicks(d.LastModified), Flags: d.Flags}
	if err == nil {
		err = w.setContent(tx, &v, d.Data, d.Collection)
	}
	if err == nil && !v.Deleted {
		w.request.KeepsHiddenExtensions = true
		err = w.inheritLists(tx)
		v.Lists = w.request.Lists
		v.Lists.Attachments = d.Extensions.Attachments
	}
	if err != nil {
		return err
	}
	return w.commitVerbatim(&v)
}

// PutTombstoneVerbatim stores a tombstone exactly as it appears in a backup, even if the document
// does not exist. The caller must remove the document's extensions. The errors are the same as for
// PutVerbatim.
func (s *Store) PutTombstoneVerbatim(tx *storage.WriteTx, t *Tombstone) error {
	if err := version.CheckCollectionName(t.ID, []byte(t.Collection)); err != nil {
		return err
	}
	return s.PutVerbatim(tx, &Document{ID: t.ID, ChangeVector: t.ChangeVector, LastModified: t.DeletedAt, Collection: t.Collection})
}

// commitVerbatim makes v the head under a new etag. That is no new write, and creates no revision.
func (w *write) commitVerbatim(v *version.Version) error {
	w.request = version.Request{Source: version.Backup, Given: v, Lists: v.Lists}
	return w.commit()
}
