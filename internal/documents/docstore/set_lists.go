package docstore

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// SetLists is Extend for what came from another replica: the document gets a new etag, so that those who follow the store see the new lists, but keeps its change vector and time, and no revision is
// made. All replicas make the same of the same, and nothing has to be sent back.
//
// Errors are those of Extend, and *InConflictError.
func (s *Store) SetLists(tx *storage.WriteTx, id string, change func(*Extensions)) (Document, error) {
	return s.rewrite(tx, id, func(w *write) { w.changeLists(change) })
}

// rewrite stores a document as it is, but for what change does to it.
func (s *Store) rewrite(tx *storage.WriteTx, id string, change func(*write)) (Document, error) {
	w := s.startWrite(tx, "SetLists", Any())
	w.lookFor(id)
	w.keepsBody = true
	w.load()
	w.needDocument("")
	w.extend(func(*Extensions) {})
	if w.err == nil {
		w.isJoined = docrow.Is(w.lists, docrow.Late) // others may still lack what two versions became
		flags, _, _ := docrow.DecodeFlags(w.lists)
		w.newFlags |= flags &^ HasExtensions // a write would forget some of them
		change(w)
	}
	w.stampAgain()
	w.putRow()
	w.count()
	w.putState()
	return w.document()
}

// stampAgain gives the write an etag, and else what the document had.
func (w *write) stampAgain() {
	if w.err != nil {
		return
	}
	w.state.etag++
	w.stamped = w.state.etag
	w.vector = append(w.vector, w.previous...)
	w.at = timeOf(int64(binary.BigEndian.Uint64(w.oldTicks[:])))
	w.ticks = w.oldTicks
	w.origin = w.oldOrigin
	binary.BigEndian.PutUint64(w.etag[:], uint64(w.state.etag))
	w.idBytes = append(w.idBytes[:0], w.id...)
}

// Exists says whether there is a document with this lower-case id, in conflict or not. It reads no body.
func (s *Store) Exists(tx storage.Tx, key []byte) (bool, error) {
	_, ok, err := s.documents.Get(tx, key)
	if err != nil || ok {
		return ok, err
	}
	n, err := countOf(tx, conflictCountsTree, key)
	return n > 0, err
}
