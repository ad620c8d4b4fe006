package blob_test

import (
	"crypto/sha256"
	"encoding/binary"
	"io"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// chunkTable and blobTable define the tables as docs/internals/format/blob.md describes them.
func chunkTable() *table.Table {
	return table.New(table.Schema{Name: "blob-chunks", Kind: 4, Fields: 2, Primary: table.Index{Name: "place", Fields: []int{0}}})
}

func blobTable() *table.Table {
	return table.New(table.Schema{
		Name: "blobs", Kind: 5, Fields: 4, Primary: table.Index{Name: "hash", Fields: []int{0}},
		Indexes: []table.Index{{Name: "number", Fields: []int{1}, Uint64: true}},
	})
}

func encodeNumber(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

func chunkKey(n uint64, index uint32) []byte {
	return binary.BigEndian.AppendUint32(encodeNumber(n), index)
}

// Check detects corruption written directly to the tables. Each case damages a blob of two chunks
// with stream number 1. The second argument of wantDetected is true if the blob can still be read
// without an error, which is possible because a read does not verify the hash.
//
// The tree "blob-loose" lists the unreferenced streams, in state 0 (upload) or 1 (garbage). The
// fields of a blob row are the hash, the stream number, the length and the reference count.
func TestCheck_DetectsCorruption(t *testing.T) {
	data := randomContent(1, blob.ChunkBytes+10)
	h := blob.Hash(sha256.Sum256(data))
	wantDetected := func(name string, readable bool, corrupt func(tx *storage.WriteTx) error) {
		t.Helper()
		env, s := storagetest.NewEnv(t), blob.New()
		defer env.MustClose(t)
		must(t, env.Update(func(tx *storage.WriteTx) error {
			n, err := s.Begin(tx)
			must(t, err)
			must(t, s.WriteChunk(tx, n, 0, data[:blob.ChunkBytes]))
			must(t, s.WriteChunk(tx, n, 1, data[blob.ChunkBytes:]))
			_, err = s.Finish(tx, n, h, int64(len(data)))
			must(t, err)
			for problem := range s.Check(tx) {
				t.Fatalf("Check before the corruption: %v", problem)
			}
			return corrupt(tx)
		}))
		must(t, env.View(func(tx *storage.ReadTx) error {
			found := 0
			for problem := range s.Check(tx) {
				if fault.Of(problem) != fault.Corrupt {
					t.Errorf("%s: got %v, want it to be of kind corrupt", name, problem)
				}
				found++
			}
			if found == 0 {
				t.Errorf("%s: Check found no problem", name)
			}
			r, err := s.Open(tx, h)
			if err == nil {
				_, err = io.Copy(io.Discard, r)
			}
			if (err == nil) != readable {
				t.Errorf("%s: read error = %v, want an error if and only if the case is marked unreadable", name, err)
			}
			return nil
		}))
	}
	putChunk := func(key, data []byte) func(tx *storage.WriteTx) error {
		return func(tx *storage.WriteTx) error { return chunkTable().Put(tx, [][]byte{key, data}) }
	}
	wantDetected("a chunk with another content", true, putChunk(chunkKey(1, 0), randomContent(2, blob.ChunkBytes)))
	wantDetected("a chunk that is too short", false, putChunk(chunkKey(1, 0), data[:100]))
	wantDetected("a chunk past the end", true, putChunk(chunkKey(1, 2), data[:1]))
	wantDetected("a chunk of an unknown stream", true, putChunk(chunkKey(9, 0), data[:1]))
	wantDetected("a missing chunk", false, func(tx *storage.WriteTx) error {
		_, err := chunkTable().Delete(tx, chunkKey(1, 1))
		return err
	})
	wantDetected("a blob whose number is garbage too", true, func(tx *storage.WriteTx) error {
		tree, err := tx.WriteTree("blob-loose")
		must(t, err)
		return tree.Put(encodeNumber(1), []byte{1})
	})
	wantDetected("an unreferenced stream with an invalid state", true, func(tx *storage.WriteTx) error {
		tree, err := tx.WriteTree("blob-loose")
		must(t, err)
		return tree.Put(encodeNumber(5), []byte{7})
	})
	wantDetected("a blob without references", false, func(tx *storage.WriteTx) error {
		return blobTable().Put(tx, [][]byte{h[:], encodeNumber(1), encodeNumber(uint64(len(data))), encodeNumber(0)})
	})
	wantDetected("a length that is too short", true, func(tx *storage.WriteTx) error {
		return blobTable().Put(tx, [][]byte{h[:], encodeNumber(1), encodeNumber(blob.ChunkBytes), encodeNumber(1)})
	})
}
