package docrow

import (
	"encoding/binary"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// Document is a stored document.
type Document struct {
	ID           string // in the casing that it was created with
	Etag         int64
	ChangeVector string
	LastModified time.Time // UTC, with a precision of 100 ns
	Flags        Flags
	Extensions   Extensions // may point into a page, like Data
	Collection   string     // in the casing that the collection was created with; EmptyCollection if there is none
	// Data is the body, including the client's metadata but not the server's. It may point into a
	// page, and is then valid only until the transaction ends or writes. Copy it to keep it.
	Data jsondoc.Doc
}

// Tombstone records the deletion of a document, so that consumers of the change feed can see it.
type Tombstone struct {
	ID           string
	Etag         int64
	ChangeVector string
	DeletedAt    time.Time // UTC, with a precision of 100 ns
	Collection   string
	IsRedundant  bool // see Redundant
}

// Decode decodes a document row that has passed Problem. Data is the body as stored, and is not
// validated.
func Decode(r *row.Row) Document {
	flags, extensions, _ := DecodeFlags(r.Field(FieldFlags))
	return Document{
		ID:           string(r.Field(FieldID)),
		Etag:         Etag(r),
		ChangeVector: string(r.Field(FieldVector)),
		LastModified: TicksToTime(int64(binary.BigEndian.Uint64(r.Field(FieldTime)))),
		Flags:        flags,
		Extensions:   extensions,
		Collection:   string(r.Field(FieldCollection)),
		Data:         jsondoc.Doc(r.Field(FieldData)),
	}
}

// Etag returns the etag of a document or tombstone row that has passed Problem.
func Etag(r *row.Row) int64 { return int64(binary.BigEndian.Uint64(r.Field(FieldEtag))) }

// Ticks returns the time of a row that has passed Problem.
func Ticks(r *row.Row) int64 { return int64(binary.BigEndian.Uint64(r.Field(FieldTime))) }

// FieldBytes returns the size of a row with the given fields, without its header.
func FieldBytes(fields [][]byte) (n int64) {
	for _, f := range fields {
		n += int64(len(f))
	}
	return n
}
