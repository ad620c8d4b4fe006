package docstore

import (
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// ExtensionStore stores the attachments, counters and time series of documents in its own tables.
// The document store calls it in the middle of a write, so it must not call the store's writing
// methods. Its arguments are valid only until it returns. key is always a lower-case document ID.
type ExtensionStore interface {
	// OnDocumentDeleted is called when a document with the extension lists e is deleted. It is
	// called for every document, because one without lists may still have records of earlier
	// extensions. Deletes that must be replicated take their etags from stamps. stamps is nil if
	// the document was deleted on another replica, which replicates those deletes itself.
	OnDocumentDeleted(tx *storage.WriteTx, key []byte, e Extensions, stamps Stamper) error
	// ExistingExtensions returns the lists of the counters and time series that are already stored
	// for a document that is about to be created. Other replicas may have sent them before the
	// document, or added them concurrently with the delete of an earlier document. The result does
	// not include attachments.
	ExistingExtensions(tx storage.Tx, key []byte) (Extensions, error)
	// AttachmentList returns the list of the attachments stored under this lower-case ID, or nil.
	AttachmentList(tx storage.Tx, key []byte) ([]byte, error)
	// Remains reports the state of the counters and time series that a tentative delete has left
	// under key. isSettled reports whether all replicas and feed consumers have received a row.
	Remains(tx storage.Tx, key []byte, isSettled RowFilter) (Remains, error)
	// OnDocumentRecreated is called when a local write recreates a deleted document without
	// attachments. Attachments that other replicas had added to the deleted document are no longer
	// needed.
	OnDocumentRecreated(tx *storage.WriteTx, key []byte) error
	// OnTombstonePurged is called when a document's tombstone is purged. The records of its deleted
	// extensions can be removed with it.
	OnTombstonePurged(tx *storage.WriteTx, key []byte) error
	// Snapshot returns the lists e as a revision stores them, with the current values of the counters
	// and the summaries of the time series.
	Snapshot(tx storage.Tx, key []byte, e Extensions) (Extensions, error)
	// OnRevisionAdded is called when a revision is made of a document that has at least one
	// extension list in e. It returns the lists to store in the revision's metadata, and how many
	// etags, after the revision's own, to reserve for the extensions that the revision preserves.
	OnRevisionAdded(tx *storage.WriteTx, key []byte, e Extensions) (kept Extensions, etags int64, err error)
	// OnRevisionRemoved is called when a revision is removed. e is the value that OnRevisionAdded
	// returned for it.
	OnRevisionRemoved(tx *storage.WriteTx, e Extensions) error
}

// Stamper allocates etags in the middle of a write.
type Stamper interface {
	// NextStamp returns the next etag, and the change vector of a write with that etag.
	NextStamp() (etag int64, vector []byte, err error)
}

// NextStamp allocates an etag for an extension row within the write.
func (w *write) NextStamp() (etag int64, vector []byte, err error) {
	w.state.etag++
	vector, err = w.store.appendVector(nil, nil, w.state.etag)
	return w.state.etag, vector, err
}

// changeExtensions passes the effect of a change to the extension store.
func (w *write) changeExtensions(effect version.ExtensionEffect) error {
	extensions := w.store.extensionStore
	if extensions == nil {
		return nil
	}
	switch effect {
	case version.DeleteExtensions:
		return extensions.OnDocumentDeleted(w.tx, w.key, w.old.Lists, w)
	case version.DeleteAttachments:
		return extensions.OnDocumentDeleted(w.tx, w.key, w.old.Lists, nil)
	case version.DeleteHiddenAttachments:
		return extensions.OnDocumentRecreated(w.tx, w.key)
	default:
		return nil
	}
}

// inheritLists gives the request the lists of the stored document. A new document gets the counters
// and time series that are already stored, unless they go with the tentative delete that it replaces.
func (d *draft) inheritLists(tx storage.Tx) error {
	req := &d.request
	req.Lists = d.old.Lists
	completesDelete := d.old.IsTentative() && !req.KeepsHiddenExtensions
	if d.old.State == version.Live || d.store.extensionStore == nil || completesDelete {
		return nil
	}
	found, err := d.store.extensionStore.ExistingExtensions(tx, d.key)
	req.Lists.Counters, req.Lists.TimeSeries = found.Counters, found.TimeSeries
	return err
}
