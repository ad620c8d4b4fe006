package blobrow

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// Each chunk of a stream is one row, whose header has the row kind ChunkKind (see
// table.Schema.Kind):
//
//	field  bytes  content
//	    0     12  stream number (8 bytes) and chunk index (4 bytes), big-endian
//	    1      …  data: ChunkBytes bytes, or fewer in the last chunk
const (
	ChunkKind = 4

	FieldChunkKey  = 0
	FieldChunkData = 1
	ChunkFields    = 2
)

// ChunkBytes is the number of content bytes in one chunk row. It leaves 128 bytes for the key and
// the headers, so that the row fills 32 pages of 8 KiB.
const ChunkBytes = 32*8192 - 128

// Chunk is one chunk of a stream. Data points into the row that it was decoded from.
type Chunk struct {
	Number uint64 // the stream number
	Index  uint32 // the zero-based position in the stream
	Data   []byte
}

// AppendChunkKey appends the key of the chunk with the given stream number and index.
func AppendChunkKey(dst []byte, number uint64, index uint32) []byte {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(dst, number), index)
}

// DecodeChunk decodes a row of kind ChunkKind, and reports whether the row is valid.
func DecodeChunk(r *row.Row) (c Chunk, ok bool) {
	if r.Fields() != ChunkFields || len(r.Field(FieldChunkKey)) != 12 {
		return c, false
	}
	key := r.Field(FieldChunkKey)
	c = Chunk{Number: binary.BigEndian.Uint64(key), Index: binary.BigEndian.Uint32(key[8:]), Data: r.Field(FieldChunkData)}
	return c, len(c.Data) > 0 && len(c.Data) <= ChunkBytes
}

// Hash is the SHA-256 hash of a blob's content.
type Hash [sha256.Size]byte

// String returns the hash in the form that clients use: 44 characters of base64.
func (h Hash) String() string { return base64.StdEncoding.EncodeToString(h[:]) }

// ParseHash parses the output of Hash.String, and reports whether text is valid.
func ParseHash(text string) (h Hash, ok bool) {
	b, err := base64.StdEncoding.Strict().DecodeString(text)
	if err != nil || len(b) != len(h) {
		return h, false
	}
	return Hash(b), true
}
