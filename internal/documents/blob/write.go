package blob

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/documents/blob/blobrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// Begin starts an upload and returns its stream number.
func (s *Store) Begin(tx *storage.WriteTx) (Number, error) {
	tree, err := tx.WriteTree(stateTree)
	if err != nil {
		return 0, err
	}
	next := Number(1)
	value, ok, err := tree.Get([]byte(nextNumberKey))
	if err != nil {
		return 0, err
	}
	if ok {
		if len(value) != 8 {
			return 0, &CorruptError{Where: stateTree, Reason: "stored number has an invalid length"}
		}
		next = Number(binary.BigEndian.Uint64(value))
	}
	if err := tree.Put([]byte(nextNumberKey), (next + 1).key()); err != nil {
		return 0, err
	}
	return next, s.markUnreferenced(tx, next, streamUpload)
}

// WriteChunk stores the chunk with the given zero-based index in upload n, replacing any chunk with
// that index. Every chunk except the last must be ChunkBytes long. It returns an *UploadError if n
// is not an active upload.
func (s *Store) WriteChunk(tx *storage.WriteTx, n Number, index int, content []byte) error {
	invariant.Assert(len(content) > 0 && len(content) <= ChunkBytes && index >= 0, "chunk %d has %d bytes, want a non-negative index and 1 to ChunkBytes bytes", index, len(content))
	if err := s.checkUpload(tx, n); err != nil {
		return err
	}
	return s.chunks.Put(tx, [][]byte{blobrow.FieldChunkKey: n.chunkKey(index), blobrow.FieldChunkData: content})
}

// Finish ends upload n and turns it into a blob with the given hash and length and one reference.
// If that blob already exists, Finish adds a reference to it, and the upload becomes garbage. It
// returns an *UploadError if n is not an active upload.
//
// Finish trusts that the hash and the length match the chunks. Check detects a mismatch.
func (s *Store) Finish(tx *storage.WriteTx, n Number, h Hash, length int64) (Blob, error) {
	if err := s.checkUpload(tx, n); err != nil {
		return Blob{}, err
	}
	b, ok, err := s.Get(tx, h)
	if err != nil {
		return Blob{}, err
	}
	if ok {
		b.References++
		if err := s.markUnreferenced(tx, n, streamGarbage); err != nil {
			return Blob{}, err
		}
		return b, s.blobs.Put(tx, b.fields())
	}
	b = Blob{Hash: h, Length: length, References: 1, Number: n}
	if err := s.unmarkUnreferenced(tx, n); err != nil {
		return Blob{}, err
	}
	return b, s.blobs.Put(tx, b.fields())
}

// Abandon marks upload n as garbage. It returns an *UploadError if n is not an active upload.
func (s *Store) Abandon(tx *storage.WriteTx, n Number) error {
	if err := s.checkUpload(tx, n); err != nil {
		return err
	}
	return s.markUnreferenced(tx, n, streamGarbage)
}

// Retain adds a reference to a blob. It returns a *MissingError if the blob does not exist.
func (s *Store) Retain(tx *storage.WriteTx, h Hash) (Blob, error) {
	b, ok, err := s.Get(tx, h)
	if err != nil {
		return Blob{}, err
	}
	if !ok {
		return Blob{}, &MissingError{Hash: h}
	}
	b.References++
	return b, s.blobs.Put(tx, b.fields())
}

// Release drops a reference to a blob. Dropping the last one deletes the blob and marks its chunks
// as garbage. It returns a *MissingError if the blob does not exist.
func (s *Store) Release(tx *storage.WriteTx, h Hash) error {
	b, ok, err := s.Get(tx, h)
	if err != nil {
		return err
	}
	if !ok {
		return &MissingError{Hash: h}
	}
	if b.References--; b.References > 0 {
		return s.blobs.Put(tx, b.fields())
	}
	if _, err := s.blobs.Delete(tx, h[:]); err != nil {
		return err
	}
	return s.markUnreferenced(tx, b.Number, streamGarbage)
}

// markUnreferenced records stream n as unreferenced, in the state streamUpload or streamGarbage.
func (s *Store) markUnreferenced(tx *storage.WriteTx, n Number, state byte) error {
	tree, err := tx.WriteTree(unreferencedTree)
	if err != nil {
		return err
	}
	return tree.Put(n.key(), []byte{state})
}

func (s *Store) unmarkUnreferenced(tx *storage.WriteTx, n Number) error {
	tree, err := tx.WriteTree(unreferencedTree)
	if err != nil {
		return err
	}
	_, err = tree.Delete(n.key())
	return err
}

// checkUpload returns an *UploadError if n is not an active upload.
func (s *Store) checkUpload(tx storage.Tx, n Number) error {
	if tree, ok := tx.Tree(unreferencedTree); ok {
		state, ok, err := tree.Get(n.key())
		if err != nil {
			return err
		}
		if ok && isUpload(state) {
			return nil
		}
	}
	return &UploadError{Number: n}
}
