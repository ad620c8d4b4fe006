package bundle

import (
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/storage"
)

// ChunkBytes is the size of the chunks in which contents are stored. The parts of an upload that
// are written in advance must be whole chunks.
const ChunkBytes = blob.ChunkBytes

// Content is a fully read stream that is ready to be attached. All of it except Rest may have been
// written in advance, in earlier transactions. Hash and Length describe the whole stream.
type Content struct {
	Number blob.Number // the upload with the chunks written in advance; 0 if there are none
	Chunks int         // the number of chunks written in advance
	Rest   []byte      // the bytes that are still to be written
	Hash   blob.Hash
	Length int64
}

// WriteChunks writes data as the next part of c's upload, which it begins if necessary, and returns
// the updated c. Every part except the last must consist of whole chunks. To retry a call, pass the
// same c again.
func (s *Store) WriteChunks(tx *storage.WriteTx, c Content, data []byte) (_ Content, err error) {
	if c.Number == 0 {
		if c.Number, err = s.blobs.Begin(tx); err != nil {
			return c, err
		}
	}
	for len(data) > 0 {
		n := min(len(data), ChunkBytes)
		if err := s.blobs.WriteChunk(tx, c.Number, c.Chunks, data[:n]); err != nil {
			return c, err
		}
		c.Chunks++
		data = data[n:]
	}
	return c, nil
}

// storeContent stores c as a blob and takes a reference for the caller. If nothing was written in
// advance and the blob already exists, it writes no chunks.
func (s *Store) storeContent(tx *storage.WriteTx, c Content) error {
	if c.Number == 0 {
		_, exists, err := s.blobs.Get(tx, c.Hash)
		if err != nil {
			return err
		}
		if exists {
			_, err = s.blobs.Retain(tx, c.Hash)
			return err
		}
	}
	c, err := s.WriteChunks(tx, c, c.Rest)
	if err != nil {
		return err
	}
	s.mayHaveGarbage = true // the upload becomes garbage if the blob already exists
	_, err = s.finishUpload(tx, c.Number, c.Hash, c.Length)
	return err
}

func (s *Store) finishUpload(tx *storage.WriteTx, n blob.Number, h blob.Hash, length int64) (blob.Blob, error) {
	b, err := s.blobs.Finish(tx, n, h, length)
	if err == nil && b.Number == n && s.createdBlobs != nil {
		*s.createdBlobs = append(*s.createdBlobs, b)
	}
	return b, err
}

// RecordCreatedBlobsTo makes writes append the blobs that they create to list. A nil list ends that. Only
// the writer may call it.
func (s *Store) RecordCreatedBlobsTo(list *[]blob.Blob) { s.createdBlobs = list }

// Blobs returns the blob store, for reading contents and cleaning up garbage.
func (s *Store) Blobs() *blob.Store { return s.blobs }

// TakeGarbageFlag reports whether a write since the last call may have left garbage for
// blob.Store.Clean, for example by releasing the last reference to a blob. It resets that flag.
// Only the writer may call it.
func (s *Store) TakeGarbageFlag() bool {
	released := s.mayHaveGarbage
	s.mayHaveGarbage = false
	return released
}
