package docstore

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// RewriteExtensions is like UpdateExtensions for changes from another replica. The document gets a
// new etag, so that readers of the change feed see the new lists. It keeps its change vector and
// time, and gets no revision. Every replica therefore derives the same result, and nothing has to
// be replicated back.
//
// It returns the errors of UpdateExtensions, and *InConflictError.
func (s *Store) RewriteExtensions(tx *storage.WriteTx, id string, change func(*Extensions)) (Document, error) {
	return s.rewrite(tx, id, func(w *write) { w.changeLists(change) })
}

// rewrite stores a document again under a new etag, modified only by change.
func (s *Store) rewrite(tx *storage.WriteTx, id string, change func(*write)) (Document, error) {
	w := s.startWrite(tx, "rewrite", Any())
	w.setID(id)
	w.needsOldBody = true
	w.load()
	w.requireDocument("")
	w.changeListsOnly(func(*Extensions) {})
	if w.err == nil {
		// Keep the flag docrow.Late, because peers may still lack the merged version that it marks.
		w.isMerged = docrow.HasAnyFlag(w.oldFlagsField, docrow.Late)
		flags, _, _ := docrow.DecodeFlags(w.oldFlagsField)
		w.newFlags |= flags &^ HasExtensions // an ordinary write would clear some of these flags
		change(w)
	}
	w.stampRewrite()
	w.putRow()
	w.updateCounts()
	w.putState()
	return w.finishPut()
}

// stampRewrite assigns a new etag, and keeps the document's change vector, time and origin.
func (w *write) stampRewrite() {
	if w.err != nil {
		return
	}
	w.state.etag++
	w.documentEtag = w.state.etag
	w.vector = append(w.vector, w.oldVector...)
	w.at = ticksToTime(int64(binary.BigEndian.Uint64(w.oldTicks[:])))
	w.ticksBytes = w.oldTicks
	w.origin = w.oldOrigin
	binary.BigEndian.PutUint64(w.etagBytes[:], uint64(w.state.etag))
	w.idBytes = append(w.idBytes[:0], w.id...)
}

// Exists reports whether a document with the given lower-case ID exists, in conflict or not. It
// does not read the body.
func (s *Store) Exists(tx storage.Tx, key []byte) (bool, error) {
	_, ok, err := s.documents.Get(tx, key)
	if err != nil || ok {
		return ok, err
	}
	n, err := loadInt64(tx, conflictCountsTree, key)
	return n > 0, err
}
