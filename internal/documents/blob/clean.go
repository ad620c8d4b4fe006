package blob

import (
	"bytes"
	"encoding/binary"
	"iter"

	"github.com/rookerydb/rookery/internal/documents/blob/blobrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// UnreferencedStream is a stream that is not a blob: an upload or garbage.
type UnreferencedStream struct {
	Number Number
	// Upload is true if Begin has started the stream and neither Finish nor Abandon has ended it,
	// which includes an upload that a crash has interrupted. Otherwise the stream is marked as
	// garbage.
	Upload bool
	// HoldKey is set for an upload that Store.Hold protects.
	HoldKey string
}

// UnreferencedStreams yields the streams that are not blobs, in ascending order of their numbers.
// The sequence ends at the first error.
func (s *Store) UnreferencedStreams(tx storage.Tx) iter.Seq2[UnreferencedStream, error] {
	return func(yield func(UnreferencedStream, error) bool) {
		tree, ok := tx.Tree(unreferencedTree)
		if !ok {
			return
		}
		c := tree.Cursor()
		for ok := c.First(); ok; ok = c.Next() {
			if len(c.Key()) != 8 || (len(c.Value()) != 1 && !isHeld(c.Value())) {
				yield(UnreferencedStream{}, &CorruptError{Where: unreferencedTree, Reason: "invalid entry length"})
				return
			}
			n := Number(binary.BigEndian.Uint64(c.Key()))
			if !yield(UnreferencedStream{Number: n, Upload: isUpload(c.Value()), HoldKey: string(c.Value()[1:])}, nil) {
				return
			}
		}
		if err := c.Err(); err != nil {
			yield(UnreferencedStream{}, err)
		}
	}
}

// Clean removes the chunks of an unreferenced stream, and then the stream itself. It removes at
// most chunksMax chunks, to keep the transaction small. It returns the number of chunks removed and
// whether the stream is completely removed. If n is a blob, is held or does not exist, Clean does nothing
// and reports done.
func (s *Store) Clean(tx *storage.WriteTx, n Number, chunksMax int) (removed int, done bool, err error) {
	if tree, ok := tx.Tree(unreferencedTree); !ok {
		return 0, true, nil
	} else if state, ok, err := tree.Get(n.key()); err != nil || !ok || isHeld(state) {
		return 0, true, err
	}
	for ; ; removed++ {
		key, found, err := s.firstChunk(tx, n)
		if err != nil {
			return removed, false, err
		}
		if !found {
			return removed, true, s.unmarkUnreferenced(tx, n)
		}
		if removed == chunksMax {
			return removed, false, nil
		}
		if _, err := s.chunks.Delete(tx, key); err != nil {
			return removed, false, err
		}
	}
}

// firstChunk returns the key of the first stored chunk of stream n.
func (s *Store) firstChunk(tx storage.Tx, n Number) (key []byte, found bool, err error) {
	for row, err := range s.chunks.AscendPrefix(tx, "", n.key()) {
		if err != nil {
			return nil, false, err
		}
		return bytes.Clone(row.Field(blobrow.FieldChunkKey)), true, nil
	}
	return nil, false, nil
}
