package docstore

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// A write preserves the version that it replaces. Usually that version became a revision when it
// was written. If not, because revisions were disabled then or the revision has since been removed,
// the write saves it now, with its original change vector and time.

// savePreviousRevision saves the stored document as a revision, unless that revision exists. If
// force is true, it does so regardless of the policy.
func (w *write) savePreviousRevision(force bool) {
	required := w.savesPrevious && !docrow.HasAnyFlag(w.oldFlagsField, Artificial)
	if w.err != nil || !w.exists || !force && !required {
		return
	}
	var saved bool
	w.revisionKey = etagKey(append(append(w.revisionKey[:0], w.key...), 0), w.oldEtag+1)
	if saved, w.err = w.store.hasRevision(w.tx, w.revisionKey, w.oldVector); saved || w.err != nil {
		return
	}
	if w.readOldBody(); w.err != nil {
		return
	}
	flags, extensions, _ := docrow.DecodeFlags(w.oldFlagsField)
	if !w.savesPrevious {
		flags |= docrow.Forced
	}
	r := revision{vector: w.oldVector, ticks: w.oldTicks, flags: flags, extensions: extensions, body: w.oldBody}
	if w.previousSnapshot != nil {
		r.isSnapshot, r.extensions.Counters, r.extensions.TimeSeries = true, w.previousSnapshot.Counters, w.previousSnapshot.TimeSeries
	}
	w.idBytes = append(w.idBytes[:0], w.id...)
	w.addRevision(r)
	w.newFlags |= HasRevisions
}

// readOldBody reads the body of the stored document, unless write.load has already read it.
func (w *write) readOldBody() {
	if len(w.oldBody) > 0 {
		return
	}
	row, ok, err := w.store.documents.Get(w.tx, w.key)
	if err == nil && ok {
		w.oldBody, err = w.store.appendBody(w.oldBody, w.tx, row.Field(fieldData))
	}
	w.err = err
}

// hasRevision reports whether a document has a put revision with the given change vector, or had
// one that was explicitly removed. It first tries likelyKey, where the document's own write stores
// the revision: the lower-case ID, a zero byte, and the etag after the document's (8 bytes).
func (s *Store) hasRevision(tx storage.Tx, likelyKey, vector []byte) (bool, error) {
	row, ok, err := s.revisions.Get(tx, likelyKey)
	if err != nil || ok && bytes.Equal(row.Field(fieldVector), vector) && !isDeleteRevision(&row) {
		return ok, err
	}
	if _, ok, err = s.findRevision(tx, likelyKey[:len(likelyKey)-9], vector, putRevisions); ok || err != nil {
		return ok, err
	}
	// a removed revision must not be created again
	return s.isRemoved(tx, likelyKey[:len(likelyKey)-9], vector, currentVersionTicks)
}

// isSavedOrRemoved reports whether the document's revision with the given change vector and type
// exists or was explicitly removed. It also returns true after an error.
func (w *write) isSavedOrRemoved(vector []byte, ticks int64, types revisionTypes) (found bool) {
	if _, found, w.err = w.store.findRevision(w.tx, w.key, vector, types); !found && w.err == nil {
		found, w.err = w.store.isRemoved(w.tx, w.key, vector, ticks)
	}
	return found || w.err != nil
}

// NeedsRevision reports whether the next write of d must first save its current version, because no
// revision of it exists.
func (s *Store) NeedsRevision(tx storage.Tx, d *Document) (bool, error) {
	if s.restoring || s.revisionPolicies.Load() == nil || d.Flags&Artificial != 0 || !s.revisionPolicy(collectionKey(d.Collection)).KeepsAny() {
		return false, nil
	}
	saved, err := s.hasRevision(tx, etagKey(rowKeyPrefix(d.ID), d.Etag+1), []byte(d.ChangeVector))
	return !saved, err
}

// EnsureRevision saves the current version of a document as a revision if its next write would save
// it, or regardless of the policy if force is true. It is for callers that change an extension and
// then always write the document. It does nothing if the document does not exist.
func (s *Store) EnsureRevision(tx *storage.WriteTx, id string, force bool) error {
	if !force && (s.restoring || s.revisionPolicies.Load() == nil) { // the common case
		return nil
	}
	w := s.startWrite(tx, "EnsureRevision", Any())
	w.setID(id)
	w.load()
	w.savesPrevious = w.err == nil && w.exists && s.revisionPolicy(w.oldCollectionKey).KeepsAny()
	etagBefore := w.state.etag
	if w.savePreviousRevision(force); w.state.etag > etagBefore {
		w.putState()
	}
	return w.finish()
}
