package blob

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/documents/blob/blobrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Store stores the blobs of one environment. It is stateless: all data is in the transaction that
// each method receives.
type Store struct {
	blobs, chunks *table.Table
}

// New returns a store.
func New() *Store { return &Store{blobs: newBlobsTable(), chunks: newChunksTable()} }

// Number identifies a stream. The chunks of the stream are stored under it. Numbers start at 1, so
// callers can use 0 for "no stream".
type Number uint64

func (n Number) key() []byte { return binary.BigEndian.AppendUint64(nil, uint64(n)) }

func (n Number) chunkKey(index int) []byte {
	return blobrow.AppendChunkKey(nil, uint64(n), uint32(index))
}

// Blob describes one stored blob. Length is its size in bytes, References is its reference count,
// and Number is the stream that holds its chunks.
type Blob struct {
	Hash       Hash
	Length     int64
	References int64
	Number     Number
}

// Chunks returns the number of chunks in b.
func (b *Blob) Chunks() int { return int((b.Length + ChunkBytes - 1) / ChunkBytes) }

// fields returns the row fields of b.
func (b *Blob) fields() [][]byte {
	buf := make([]byte, 0, 3*8+len(b.Hash))
	for _, n := range [...]uint64{uint64(b.Number), uint64(b.Length), uint64(b.References)} {
		buf = binary.BigEndian.AppendUint64(buf, n)
	}
	buf = append(buf, b.Hash[:]...)
	return [][]byte{fieldNumber: buf[:8], fieldLength: buf[8:16], fieldReferences: buf[16:24], fieldHash: buf[24:]}
}

// decodeRow decodes and validates a row of the blobs table.
func decodeRow(row *table.Row) (Blob, error) {
	for _, f := range [...]int{fieldNumber, fieldLength, fieldReferences} {
		if len(row.Field(f)) != 8 {
			return Blob{}, &CorruptError{Where: blobsTable, Reason: "stored number has an invalid length"}
		}
	}
	if len(row.Field(fieldHash)) != len(Hash{}) {
		return Blob{}, &CorruptError{Where: blobsTable, Reason: "invalid hash length"}
	}
	b := Blob{
		Hash: Hash(row.Field(fieldHash)), Number: Number(binary.BigEndian.Uint64(row.Field(fieldNumber))),
		Length:     int64(binary.BigEndian.Uint64(row.Field(fieldLength))),
		References: int64(binary.BigEndian.Uint64(row.Field(fieldReferences))),
	}
	if b.Length < 0 || b.References < 1 || b.Number == 0 {
		return Blob{}, &CorruptError{Where: blobsTable, Hash: b.Hash.String(), Reason: "invalid length, reference count or blob number"}
	}
	return b, nil
}

// Stats holds the counts of a store.
type Stats struct {
	Blobs        int64 // distinct contents
	Unreferenced int64 // uploads and garbage streams
}

// Stats returns the counts. They are stored, so Stats does not scan.
func (s *Store) Stats(tx storage.Tx) Stats {
	stats := Stats{Blobs: int64(s.blobs.Count(tx))}
	if tree, ok := tx.Tree(unreferencedTree); ok {
		stats.Unreferenced = int64(tree.Entries())
	}
	return stats
}
