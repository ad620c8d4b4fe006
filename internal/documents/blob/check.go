package blob

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"io"
	"iter"

	"github.com/rookerydb/rookery/internal/documents/blob/blobrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Check reads every blob and yields an error for each inconsistency: content that does not match
// its hash, a chunk that belongs to no stream, or a stream that is both a blob and unreferenced. It
// cannot verify the reference counts, because only the caller knows what holds the references.
func (s *Store) Check(tx storage.Tx) iter.Seq[error] {
	return func(yield func(error) bool) {
		for _, t := range [...]*table.Table{s.blobs, s.chunks} {
			for err := range t.Check(tx) {
				if !yield(err) {
					return
				}
			}
		}
		streams, ok := s.checkBlobs(tx, yield)
		if ok && s.checkUnreferenced(tx, streams, yield) {
			s.checkChunks(tx, streams, yield)
		}
	}
}

// checkBlobs verifies every blob and returns their stream numbers. ok is false if yield has stopped
// the iteration.
func (s *Store) checkBlobs(tx storage.Tx, yield func(error) bool) (streams map[Number]bool, ok bool) {
	streams = map[Number]bool{}
	for row, err := range s.blobs.Ascend(tx, "", nil) {
		if err != nil {
			return streams, true // the table's Check has reported the error
		}
		b, err := decodeRow(&row)
		if err == nil {
			streams[b.Number] = true
			err = s.checkContent(tx, b)
		}
		if err != nil && !yield(err) {
			return streams, false
		}
	}
	return streams, true
}

// checkContent verifies the hash and the length of one blob.
func (s *Store) checkContent(tx storage.Tx, b Blob) error {
	h := sha256.New()
	r := Reader{store: s, tx: tx, blob: b}
	if _, err := io.Copy(h, &r); err != nil {
		return err
	}
	if Hash(h.Sum(nil)) != b.Hash {
		return r.corruptError("content hash mismatch")
	}
	if _, hasExtraChunk, err := s.chunks.Get(tx, b.Number.chunkKey(b.Chunks())); err != nil || hasExtraChunk {
		if err == nil {
			err = r.corruptError("it has more chunks than its length requires")
		}
		return err
	}
	return nil
}

// checkUnreferenced verifies the unreferenced streams and adds their numbers to streams, which
// holds the stream numbers of all blobs on entry. It returns false if yield has stopped the
// iteration.
func (s *Store) checkUnreferenced(tx storage.Tx, streams map[Number]bool, yield func(error) bool) bool {
	tree, ok := tx.Tree(unreferencedTree)
	if !ok {
		return true
	}
	c := tree.Cursor()
	for ok := c.First(); ok; ok = c.Next() {
		isValid := isHeld(c.Value()) || len(c.Value()) == 1 && c.Value()[0] <= streamGarbage
		if len(c.Key()) != 8 || !isValid {
			if !yield(&CorruptError{Where: unreferencedTree, Reason: fmt.Sprintf("invalid entry %x with value %x", c.Key(), c.Value())}) {
				return false
			}
			continue
		}
		n := Number(binary.BigEndian.Uint64(c.Key()))
		if streams[n] && !yield(&CorruptError{Where: unreferencedTree, Reason: fmt.Sprintf("number %d is also used by a blob", n)}) {
			return false
		}
		streams[n] = true
	}
	if err := c.Err(); err != nil {
		return yield(err)
	}
	return true
}

// checkChunks reports chunks whose stream number is not in streams. A valid key has 12 bytes: the
// stream number and the chunk index.
func (s *Store) checkChunks(tx storage.Tx, streams map[Number]bool, yield func(error) bool) {
	for row, err := range s.chunks.Ascend(tx, "", nil) {
		if err != nil {
			return
		}
		key := row.Field(blobrow.FieldChunkKey)
		if len(key) == 12 && streams[Number(binary.BigEndian.Uint64(key))] {
			continue
		}
		if !yield(&CorruptError{Where: chunksTable, Reason: fmt.Sprintf("chunk %x is orphaned", key)}) {
			return
		}
	}
}
