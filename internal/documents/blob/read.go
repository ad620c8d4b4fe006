package blob

import (
	"errors"
	"fmt"
	"io"
	"iter"

	"github.com/rookerydb/rookery/internal/documents/blob/blobrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// Get returns the blob with the given hash, and reports whether it exists.
func (s *Store) Get(tx storage.Tx, h Hash) (Blob, bool, error) {
	row, ok, err := s.blobs.Get(tx, h[:])
	if err != nil || !ok {
		return Blob{}, false, err
	}
	b, err := decodeRow(&row)
	return b, err == nil, err
}

// All yields every blob, in hash order. The sequence ends at the first error.
func (s *Store) All(tx storage.Tx) iter.Seq2[Blob, error] {
	return func(yield func(Blob, error) bool) {
		for row, err := range s.blobs.Ascend(tx, "", nil) {
			var b Blob
			if err == nil {
				b, err = decodeRow(&row)
			}
			if !yield(b, err) || err != nil {
				return
			}
		}
	}
}

// Open returns a reader positioned at the start of a blob. The reader is valid until tx ends. Open
// returns a *MissingError if the blob does not exist.
func (s *Store) Open(tx storage.Tx, h Hash) (*Reader, error) {
	b, ok, err := s.Get(tx, h)
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, &MissingError{Hash: h}
	}
	return &Reader{store: s, tx: tx, blob: b}, nil
}

// Chunk returns the chunk of b with the given zero-based index. The result points into a page of
// tx. A caller can use Chunk to read a blob across many transactions, provided that it keeps Clean
// from being called for the blob's stream in the meantime.
func (s *Store) Chunk(tx storage.Tx, b Blob, index int64) ([]byte, error) {
	r := Reader{store: s, tx: tx, blob: b, off: index * ChunkBytes}
	return r.chunk()
}

// Reader reads one blob directly from the pages of a transaction, without a buffer. It is not safe
// for concurrent use.
type Reader struct {
	store *Store
	tx    storage.Tx
	blob  Blob
	off   int64
}

// Blob returns the blob that r reads.
func (r *Reader) Blob() Blob { return r.blob }

// Read reads from the current chunk. It returns a *CorruptError if that chunk is missing or has the
// wrong length.
func (r *Reader) Read(p []byte) (int, error) {
	if r.off >= r.blob.Length {
		return 0, io.EOF
	}
	if len(p) == 0 {
		return 0, nil
	}
	chunk, err := r.chunk()
	if err != nil {
		return 0, err
	}
	n := copy(p, chunk)
	r.off += int64(n)
	return n, nil
}

// WriteTo writes the remaining chunks to w directly from their pages, without copying them.
func (r *Reader) WriteTo(w io.Writer) (written int64, err error) {
	for r.off < r.blob.Length {
		chunk, err := r.chunk()
		if err != nil {
			return written, err
		}
		n, err := w.Write(chunk)
		written += int64(n)
		r.off += int64(n)
		if err != nil {
			return written, err
		}
	}
	return written, nil
}

// chunk returns the bytes from the current offset to the end of its chunk.
func (r *Reader) chunk() ([]byte, error) {
	index, from := int(r.off/ChunkBytes), r.off%ChunkBytes
	row, ok, err := r.store.chunks.Get(r.tx, r.blob.Number.chunkKey(index))
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, r.corruptError(fmt.Sprintf("chunk %d is missing", index))
	}
	content := row.Field(blobrow.FieldChunkData)
	if want := min(ChunkBytes, r.blob.Length-int64(index)*ChunkBytes); int64(len(content)) != want {
		return nil, r.corruptError(fmt.Sprintf("chunk %d has %d bytes, not %d", index, len(content), want))
	}
	return content[from:], nil
}

func (r *Reader) corruptError(reason string) error {
	return &CorruptError{Where: chunksTable, Hash: r.blob.Hash.String(), Reason: reason}
}

// Seek sets the offset of the next read. Seeking past the end is allowed; Read then returns io.EOF.
func (r *Reader) Seek(offset int64, whence int) (_ int64, err error) {
	r.off, err = r.blob.SeekFrom(r.off, offset, whence)
	return r.off, err
}

// SeekFrom returns the new offset of a reader that is at the offset current, following the rules of
// io.Seeker for offset and whence. On error it returns current.
func (b Blob) SeekFrom(current, offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += current
	case io.SeekEnd:
		offset += b.Length
	}
	if offset < 0 {
		return current, errors.New("seek to a negative position")
	}
	return offset, nil
}
