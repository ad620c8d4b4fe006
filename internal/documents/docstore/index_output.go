package docstore

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/storage"
)

// DeleteIndexOutput deletes a document that an index has written, and reports whether it did. The
// tombstone is not replicated, because each replica's index deletes its own output. A user's
// document is deleted too, but only if it is in outputCollection, to which the index writes.
func (s *Store) DeleteIndexOutput(tx *storage.WriteTx, id, outputCollection string) (Tombstone, bool, error) {
	w := s.startDelete(tx, id, Any())
	switch {
	case w.exists && w.wasIndexOutput:
		w.newFlags |= Artificial | FromIndex
	case !w.exists || !bytes.Equal(w.oldCollectionKey, collectionKey(outputCollection)):
		return Tombstone{}, false, w.finish()
	}
	return w.delete()
}
