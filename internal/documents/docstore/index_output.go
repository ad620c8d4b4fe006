package docstore

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/storage"
)

// DeleteOutput deletes a document that an index has written, and reports whether it did. A document
// that a user has written under the same ID is kept, unless it is in collection, which the index
// owns. The index of each replica deletes its own output, so that tombstone is not replicated.
func (s *Store) DeleteOutput(tx *storage.WriteTx, id, collection string) (Tombstone, bool, error) {
	w := s.startDelete(tx, id, Any())
	switch {
	case w.exists && w.wasIndexOutput:
		w.newFlags |= Artificial | FromIndex
	case !w.exists || !bytes.Equal(w.oldCollectionKey, collectionKey(collection)):
		return Tombstone{}, false, w.finish()
	}
	return w.delete()
}
