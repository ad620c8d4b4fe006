package docstore

import "github.com/rookerydb/rookery/internal/storage"

// verbUpdateExtensions identifies a write by UpdateExtensions.
const verbUpdateExtensions = "UpdateExtensions"

// UpdateExtensions changes the lists of attachments, counters and time series in a document's
// metadata. It is a write of the document, which gets a new etag, change vector and time, and a
// revision if the policy keeps them. It does not change the body, and loses to a concurrent change
// of the body (origin.go).
//
// The change callback receives the current lists. To change a list, it assigns a JSON array of its
// own, or nil for none. The assigned arrays must not be modified until UpdateExtensions returns.
// The current lists point into buffers that the next write reuses.
//
// If the document does not exist, it returns a *MissingDocumentError and writes nothing. After any
// other error, the caller must roll back tx.
func (s *Store) UpdateExtensions(tx *storage.WriteTx, id string, change func(*Extensions)) (Document, error) {
	return s.UpdateExtensionsFrom(tx, id, nil, change)
}

// UpdateExtensionsFrom is like UpdateExtensions, for a caller that has already changed counters or
// time series. previousSnapshot holds their earlier state, for the revision of the version that is
// replaced (see NeedsRevision). It is nil if no such revision is needed.
func (s *Store) UpdateExtensionsFrom(tx *storage.WriteTx, id string, previousSnapshot *Extensions, change func(*Extensions)) (Document, error) {
	if s.verbatim {
		return s.RewriteExtensions(tx, id, change)
	}
	w := s.startWrite(tx, verbUpdateExtensions, Any())
	w.previousSnapshot = previousSnapshot
	w.setID(id)
	w.needsOldBody = true
	w.load()
	w.requireDocument("")
	w.changeListsOnly(change)
	w.planRevision()
	w.savePreviousRevision(false)
	w.stamp()
	w.putRow()
	w.updateCounts()
	w.putRevision()
	w.putState()
	return w.finishPut()
}

// AllocateEtag allocates the next etag for a row of an extension, and returns it with the change
// vector of that write. The vector is valid until the store's next write.
func (s *Store) AllocateEtag(tx *storage.WriteTx) (etag int64, vector []byte, err error) {
	w := s.startWrite(tx, "AllocateEtag", Any())
	w.stamp()
	w.putState()
	etag, vector = w.state.etag, w.vector
	return etag, vector, w.finish()
}

// requireDocument fails the write unless the document exists and is not in conflict.
func (w *write) requireDocument(reason string) {
	if w.err == nil && w.conflicted {
		w.err = w.store.checkConflict(w.tx, w.id)
	}
	if w.err == nil && !w.exists {
		w.err = &MissingDocumentError{ID: w.id, Reason: reason}
	}
}

// requireRevisionSource fails the write if there is no document to make a revision of.
func (w *write) requireRevisionSource() {
	if w.err == nil && !w.exists && !w.conflicted {
		w.err = &MissingRevisionSourceError{ID: w.id}
	}
}

// changeLists applies change to the extension lists, and updates the flags to match.
func (w *write) changeLists(change func(*Extensions)) {
	if w.err == nil {
		change(&w.extensions)
		w.newFlags = w.newFlags&^(HasAttachments|HasCounters|HasTimeSeries) | w.extensions.Flags()
	}
}

// changeListsOnly changes the extension lists, and carries over the document's body, collection and
// dates.
func (w *write) changeListsOnly(change func(*Extensions)) {
	if w.changeLists(change); w.err != nil {
		return
	}
	w.collectionKey = append(w.collectionKey, w.oldCollectionKey...)
	w.input.data, w.dates = w.oldBody, w.oldDates
}
