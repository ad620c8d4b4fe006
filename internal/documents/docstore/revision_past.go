package docstore

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// A write keeps the state that it ends. Mostly that was made a revision when it was written. Else, because revisions were off then, or somebody has deleted it since, it
// becomes one now, with its own change vector and time.

// saveBefore makes a revision of the document as it was, unless there is one. wanted says that somebody asks for it, whatever the policy says.
func (w *write) saveBefore(wanted bool) {
	keeps := w.keepsPast && !docrow.Is(w.lists, Artificial)
	if w.err != nil || !w.exists || !wanted && !keeps {
		return
	}
	var saved bool
	w.revisionKey = etagKey(append(append(w.revisionKey[:0], w.key...), 0), w.oldEtag+1)
	if saved, w.err = w.store.isSaved(w.tx, w.revisionKey, w.previous); saved || w.err != nil {
		return
	}
	if w.readOldBody(); w.err != nil {
		return
	}
	flags, extensions, _ := docrow.DecodeFlags(w.lists)
	if !w.keepsPast {
		flags |= docrow.Forced
	}
	r := revision{vector: w.previous, ticks: w.oldTicks, flags: flags, extensions: extensions, body: w.oldBody}
	if w.was != nil {
		r.asKept, r.extensions.Counters, r.extensions.TimeSeries = true, w.was.Counters, w.was.TimeSeries
	}
	w.idBytes = append(w.idBytes[:0], w.id...)
	w.addRevision(r)
	w.newFlags |= HasRevisions
}

// readOldBody reads the body of the document that is there, where load had no reason to.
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

// isSaved says whether there is a revision of a document with this change vector. Mostly it was made by the same write, so that it has the next etag: usual is its key.
func (s *Store) isSaved(tx storage.Tx, usual, vector []byte) (bool, error) {
	row, ok, err := s.revisions.Get(tx, usual)
	if err != nil || ok && bytes.Equal(row.Field(fieldVector), vector) {
		return ok, err
	}
	if _, ok, err = s.savedAs(tx, usual[:len(usual)-9], vector); ok || err != nil {
		return ok, err
	}
	return s.isRemoved(tx, usual[:len(usual)-9], vector, present) // then it is not made again
}

// isKept tells whether there is a revision of the document with a change vector, or somebody has removed it.
func (w *write) isKept(vector []byte, ticks int64) (kept bool) {
	if len(vector) > keptVectorBytesMax && changevector.IsReceived(vector) {
		return true // it cannot be, and that must not stop replication
	}
	if _, kept, w.err = w.store.savedAs(w.tx, w.key, vector); !kept && w.err == nil {
		kept, w.err = w.store.isRemoved(w.tx, w.key, vector, ticks)
	}
	return kept || w.err != nil
}

// savedAs finds the revision of a document, by its lower-case id, with this change vector. Documents that the cluster has written together share one.
func (s *Store) savedAs(tx storage.Tx, id, vector []byte) (found *table.Row, ok bool, err error) {
	for row, err := range s.revisions.AscendPrefix(tx, vectorIndex, vector) {
		if err != nil {
			return nil, false, err
		}
		if bytes.Equal(row.Field(fieldVector), vector) && bytes.Equal(bytes.TrimSuffix(row.Field(fieldKey), []byte{0}), id) {
			return &row, true, nil
		}
	}
	if s.external.Load() || changevector.IsReceived(vector) {
		return s.savedVersion(tx, id, vector)
	}
	return nil, false, nil
}

// EndsUnsaved says whether the next write of d makes a revision of it as it is now, because there is none.
func (s *Store) EndsUnsaved(tx storage.Tx, d *Document) (bool, error) {
	if s.quiet || s.policies.Load() == nil || d.Flags&Artificial != 0 || !s.revisionPolicy(collectionKey(d.Collection)).keepsAny() {
		return false, nil
	}
	saved, err := s.isSaved(tx, etagKey(revisionKey(d.ID), d.Etag+1), []byte(d.ChangeVector))
	return !saved, err
}

// SaveState does what the next write of the document would do to keep its state, or, if wanted, what a put with SaveBefore would. It is for those who change what belongs to a document,
// and then, in any case, the document. Without a document it does nothing.
func (s *Store) SaveState(tx *storage.WriteTx, id string, wanted bool) error {
	if !wanted && (s.quiet || s.policies.Load() == nil) { // mostly
		return nil
	}
	w := s.startWrite(tx, "SaveState", Any())
	w.lookFor(id)
	w.load()
	w.keepsPast = w.err == nil && w.exists && s.revisionPolicy(w.oldCollectionKey).keepsAny()
	before := w.state.etag
	if w.saveBefore(wanted); w.state.etag > before {
		w.putState()
	}
	return w.done()
}
