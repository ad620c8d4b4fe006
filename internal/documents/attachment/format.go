package attachment

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// The on-disk format of attachments, also described in docs/internals/format/attachment.md.
// Integers are big-endian.
//
//	field  bytes  content
//	    0  2…769  lower-case document ID, then a zero byte
//	    1  1…768  lower-case name; fields 0 and 1 are the primary key
//	    2  1…512  name as given
//	    3      8  etag
//	    4      …  change vector as text
//	    5  0…512  content type
//	    6     32  hash of the content
//	    7      8  length of the content
//
// The state tree has one key, "held". Its value (8 bytes) is the number of references that
// revisions hold. A missing key means 0.
const (
	rowsTable = "attachments"
	// rowKind marks the rows of this table on disk; see table.Schema.Kind.
	rowKind = 6

	fieldDocument    = 0
	fieldNameKey     = 1
	fieldName        = 2
	fieldEtag        = 3
	fieldVector      = 4
	fieldContentType = 5
	fieldHash        = 6
	fieldLength      = 7
	rowFields        = 8

	etagIndex = "etag"

	stateTree       = "attachment-state"
	revisionRefsKey = "held"
)

func newRowsTable() *table.Table {
	return table.New(table.Schema{
		Name: rowsTable, Kind: rowKind, Fields: rowFields,
		Primary: table.Index{Name: "name", Fields: []int{fieldDocument, fieldNameKey}},
		Indexes: []table.Index{{Name: etagIndex, Fields: []int{fieldEtag}, Uint64: true}},
	})
}

// CopyParts returns the tables and trees that storage.Copy needs to copy the store into another
// environment. The contents are not included; blob.CopyParts lists their tables.
func CopyParts() []storage.Part {
	return []storage.Part{newRowsTable().Part(), storage.TreePart(stateTree)}
}

// documentKey returns field 0 of a document's attachment rows. The zero byte ends the ID, so that a
// prefix search does not find the rows of a longer ID.
func documentKey(documentID []byte) []byte {
	return append(append(make([]byte, 0, len(documentID)+1), documentID...), 0)
}

// encodeFields returns the row fields of a.
func encodeFields(a *Attachment, documentID []byte) [][]byte {
	return [][]byte{
		fieldDocument: documentKey(documentID), fieldNameKey: docrow.AppendFolded(nil, a.Name), fieldName: []byte(a.Name),
		fieldEtag: binary.BigEndian.AppendUint64(nil, uint64(a.Etag)), fieldVector: []byte(a.ChangeVector),
		fieldContentType: []byte(a.ContentType), fieldHash: a.Hash[:], fieldLength: binary.BigEndian.AppendUint64(nil, uint64(a.Length)),
	}
}

// decodeRow decodes an attachment row.
func decodeRow(row *table.Row) (Attachment, error) {
	if len(row.Field(fieldEtag)) != 8 || len(row.Field(fieldLength)) != 8 || len(row.Field(fieldHash)) != len(blob.Hash{}) {
		return Attachment{}, corruptRow(row, "invalid field length")
	}
	return Attachment{
		Name: string(row.Field(fieldName)), ContentType: string(row.Field(fieldContentType)),
		Hash: blob.Hash(row.Field(fieldHash)), Length: int64(binary.BigEndian.Uint64(row.Field(fieldLength))),
		Etag: int64(binary.BigEndian.Uint64(row.Field(fieldEtag))), ChangeVector: string(row.Field(fieldVector)),
	}, nil
}

func corruptRow(row *table.Row, reason string) error {
	return &CorruptError{Where: rowsTable, Key: string(row.Field(fieldDocument)) + string(row.Field(fieldNameKey)), Reason: reason}
}
