package docstore

import (
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// ExtensionUpdate describes a change to the lists of attachments, counters and time series in a
// document's metadata.
type ExtensionUpdate struct {
	// Source is version.Extension, version.ImportedExtension or version.RestoredExtension. The last
	// keeps the document's change vector, so each replica derives the same result and sends nothing.
	Source version.Source
	// Previous is for a caller that has already changed counters or time series. It holds their
	// earlier state if the replaced version needs a revision (see NeedsRevision), and is nil otherwise.
	Previous *Extensions
}

// UpdateExtensions writes a document with changed extension lists. It does not change the body, and
// loses to a concurrent change of the body.
//
// The change callback receives the current lists. To change a list, it assigns a JSON array of its
// own, or nil for none. The assigned arrays must not be modified until UpdateExtensions returns.
// The current lists point into buffers that the next write reuses.
//
// After a *MissingDocumentError or an *InConflictError, nothing was written. After any other error,
// the caller must roll back tx.
func (s *Store) UpdateExtensions(tx *storage.WriteTx, id string, update ExtensionUpdate, change func(*Extensions)) (Document, error) {
	w, err := s.startUpdate(tx, update.Source, id)
	defer w.release()
	if err != nil {
		return Document{}, err
	}
	w.previousSnapshot = update.Previous
	change(&w.request.Lists)
	return w.commitDocument()
}

// GetWithoutBody is like Get, but leaves Data nil, and so never decompresses.
func (s *Store) GetWithoutBody(tx storage.Tx, id string) (Document, bool, error) {
	row, ok, err := s.findRow(tx, id)
	if !ok {
		return Document{}, false, err
	}
	d, err := s.decodeWithoutBody(&row, id)
	return d, err == nil, err
}

// HasRevisionPolicy reports whether writes to a collection may create revisions. Only the writer may
// call it.
func (s *Store) HasRevisionPolicy(collection string) bool {
	return s.writerConfig().RevisionPolicy(collectionKey(collection)) != nil
}

// startUpdate starts a write that keeps the body of a document, which must be live.
func (s *Store) startUpdate(tx *storage.WriteTx, source version.Source, id string) (*write, error) {
	w, err := s.startWriteOf(tx, id, withBody)
	switch {
	case err != nil:
		return w, err
	case w.old.State == version.InConflict:
		return w, s.checkConflict(tx, id)
	case w.old.State != version.Live:
		return w, &MissingDocumentError{ID: id}
	}
	w.request = version.Request{Source: source, Operation: version.KeepBody, ID: id, Lists: w.old.Lists}
	return w, nil
}

// AllocateEtag allocates the next etag for a row of an extension, and returns it with the change
// vector of that write. The vector is valid until the store's next write.
func (s *Store) AllocateEtag(tx *storage.WriteTx) (etag int64, vector []byte, err error) {
	w, err := s.startWrite(tx)
	defer w.release()
	if err != nil {
		return 0, nil, err
	}
	w.state.etag++
	if w.vectorField, err = s.appendVector(w.vectorField[:0], nil, w.state.etag); err != nil {
		return 0, nil, err
	}
	return w.state.etag, w.vectorField, w.putState()
}
