package docstore

import (
	"encoding/binary"
	"time"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// The stored types, which package docrow defines.
type (
	// Document is one stored document.
	Document = docrow.Document
	// Tombstone records that a document was deleted, so that replicas and other readers learn of
	// the delete.
	Tombstone = docrow.Tombstone
	// Flags describe which extensions a document has and where it came from.
	Flags = docrow.Flags
	// Extensions holds a document's lists of attachments, counters and time series.
	Extensions = docrow.Extensions
	// Origin identifies the user's write that a version derives from.
	Origin = docrow.Origin
)

// The flags. Their values are part of the on-disk format.
const (
	HasRevisions           = docrow.HasRevisions
	Revision               = docrow.Revision
	DeleteRevision         = docrow.DeleteRevision
	HasAttachments         = docrow.HasAttachments
	HasCounters            = docrow.HasCounters
	HasTimeSeries          = docrow.HasTimeSeries
	Conflicted             = docrow.Conflicted
	Resolved               = docrow.Resolved
	FromReplication        = docrow.FromReplication
	FromClusterTransaction = docrow.FromClusterTransaction
	Reverted               = docrow.Reverted
	Artificial             = docrow.Artificial
	FromIndex              = docrow.FromIndex
	Archived               = docrow.Archived
)

// HasExtensions is the mask of the flags that indicate extension lists.
const HasExtensions = docrow.HasExtensions

// EmptyCollection is the collection of documents that do not name one.
const EmptyCollection = docrow.EmptyCollection

// ParseFlags parses the value of @flags. It ignores unknown names.
func ParseFlags(text string) Flags { return docrow.ParseFlags(text) }

// timeToTicks and ticksToTime convert between a time and its stored form.
func timeToTicks(t time.Time) int64     { return docrow.TimeToTicks(t) }
func ticksToTime(ticks int64) time.Time { return docrow.TicksToTime(ticks) }

// decodeDocument decodes a row that was read in tx. If the row's ID equals knownID, it reuses that
// string. A compressed body is decompressed into newly allocated memory.
func (s *Store) decodeDocument(tx storage.Tx, row *table.Row, knownID string) (Document, error) {
	return s.decodeDocumentInto(nil, tx, row, knownID)
}

// decodeDocumentInto is like decodeDocument, but decompresses into buf if it is large enough.
func (s *Store) decodeDocumentInto(buf []byte, tx storage.Tx, row *table.Row, knownID string) (Document, error) {
	d, err := s.decodeWithoutBody(row, knownID)
	if err == nil {
		d.Data, err = s.plainBody(buf, tx, row.Field(fieldData))
	}
	if err != nil {
		return Document{}, err
	}
	return d, nil
}

// decodeWithoutBody is like decodeDocumentInto, but leaves Data nil.
func (s *Store) decodeWithoutBody(row *table.Row, knownID string) (Document, error) {
	if err := docrow.CheckLengths(documentsTable, row); err != nil {
		return Document{}, err
	}
	flags, extensions, _ := docrow.DecodeFlags(row.Field(fieldFlags))
	return Document{
		ID:           reuseOrCopyString(knownID, row.Field(fieldID)),
		Etag:         int64(binary.BigEndian.Uint64(row.Field(fieldEtag))),
		ChangeVector: string(row.Field(fieldVector)),
		LastModified: ticksToTime(int64(binary.BigEndian.Uint64(row.Field(fieldTime)))),
		Flags:        flags,
		Extensions:   extensions,
		Collection:   s.names.intern(row.Field(fieldCollection)),
	}, nil
}

func (s *Store) decodeTombstone(row *table.Row) (Tombstone, error) {
	if err := docrow.CheckLengths(tombstonesTable, row); err != nil {
		return Tombstone{}, err
	}
	return Tombstone{
		ID:           string(row.Field(fieldID)),
		Etag:         int64(binary.BigEndian.Uint64(row.Field(fieldEtag))),
		ChangeVector: string(row.Field(fieldVector)),
		DeletedAt:    ticksToTime(int64(binary.BigEndian.Uint64(row.Field(fieldTime)))),
		Collection:   s.names.intern(row.Field(fieldCollection)),
		IsRedundant:  docrow.HasAnyFlag(row.Field(fieldFlags), docrow.Redundant),
	}, nil
}

// reuseOrCopyString returns b as a string, reusing knownID to avoid an allocation if it equals b.
func reuseOrCopyString(knownID string, b []byte) string {
	if knownID == string(b) {
		return knownID
	}
	return string(b)
}
