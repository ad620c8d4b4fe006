package bundle

import (
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// LargeDocumentHook reports puts of large documents. The zero value reports nothing.
type LargeDocumentHook struct {
	AboveBytes int64
	// Notify runs in the write transaction, which may still be rolled back. It must not block.
	Notify func(id, collection string, sizeBytes int)
}

// SetLargeDocumentHook sets the hook. It must be called before the first write.
func (s *Store) SetLargeDocumentHook(hook LargeDocumentHook) { s.largeDocuments = hook }

// Put is docstore.Store.Put, followed by the LargeDocumentHook.
func (s *Store) Put(tx *storage.WriteTx, in docstore.Put) (docstore.Document, error) {
	d, err := s.Store.Put(tx, in)
	if hook := &s.largeDocuments; int64(in.DataBytes()) > hook.AboveBytes && hook.Notify != nil && err == nil {
		hook.Notify(d.ID, d.Collection, in.DataBytes())
	}
	return d, err
}
