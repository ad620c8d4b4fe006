package blob

import (
	"github.com/rookerydb/rookery/internal/documents/blob/blobrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// The on-disk format of blobs, also described in docs/internals/format/blob.md. Integers are
// big-endian.
//
// The blobs table:
//
//	field  bytes  content
//	    0     32  SHA-256 of the content (primary key)
//	    1      8  stream number
//	    2      8  length of the content
//	    3      8  reference count, at least 1
//
// The rows of the chunks table are defined in package blobrow. Field 0 is their primary key.
//
// The tree of unreferenced streams, "blob-loose", maps a stream number (8 bytes) to one byte: 0 for
// an upload, 1 for garbage. The state tree has one key, "next", whose value (8 bytes) is the next
// stream number to assign. A missing key means 1.
const (
	blobsTable       = "blobs"
	chunksTable      = "blob-chunks"
	unreferencedTree = "blob-loose"
	stateTree        = "blob-state"
	nextNumberKey    = "next"

	// blobKind marks the rows of the blobs table on disk; see table.Schema.Kind.
	blobKind = 5

	fieldHash       = 0
	fieldNumber     = 1
	fieldLength     = 2
	fieldReferences = 3
	blobFields      = 4
)

// The states of an unreferenced stream.
const (
	streamUpload  = 0
	streamGarbage = 1
	streamHeld    = 2 // an upload; the key of Store.Hold follows
)

// ChunkBytes is the number of content bytes in one chunk row.
const ChunkBytes = blobrow.ChunkBytes

// Hash is the SHA-256 hash of a blob's content.
type Hash = blobrow.Hash

// ParseHash parses the output of Hash.String, and reports whether text is valid.
func ParseHash(text string) (Hash, bool) { return blobrow.ParseHash(text) }

func newBlobsTable() *table.Table {
	return table.New(table.Schema{
		Name: blobsTable, Kind: blobKind, Fields: blobFields,
		Primary: table.Index{Name: "hash", Fields: []int{fieldHash}},
		Indexes: []table.Index{{Name: numberIndex, Fields: []int{fieldNumber}, Uint64: true}},
	})
}

// numberIndex is the name of the index of the blobs table by stream number.
const numberIndex = "number"

// newChunksTable returns the table of chunks. Its primary index, "place", orders them by stream
// number and then by chunk index.
func newChunksTable() *table.Table {
	return table.New(table.Schema{
		Name: chunksTable, Kind: blobrow.ChunkKind, Fields: blobrow.ChunkFields,
		Primary: table.Index{Name: "place", Fields: []int{blobrow.FieldChunkKey}},
	})
}

// CopyParts returns the tables and trees that storage.Copy needs to copy the store into another
// environment.
func CopyParts() []storage.Part {
	return []storage.Part{newBlobsTable().Part(), newChunksTable().Part(), storage.TreePart(unreferencedTree), storage.TreePart(stateTree)}
}
