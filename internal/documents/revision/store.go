package revision

import (
	"bytes"
	"fmt"
	"iter"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Documents is what a Store needs from the store of the documents.
type Documents interface {
	Config() *docpolicy.Config
	// Decode decodes a row, and decompresses its body.
	Decode(tx storage.Tx, row *table.Row) (docrow.Document, error)
	// HeadRow returns the row of the document or tombstone with the given lower-case ID.
	HeadRow(tx storage.Tx, lowerID []byte) (row table.Row, found bool, err error)
	IsInConflict(tx storage.Tx, lowerID []byte) (bool, error)
	KnownVector(tx storage.Tx) (changevector.Vector, error)
	// UpdateHistory runs fn as a write that changes only the history of a document.
	UpdateHistory(tx *storage.WriteTx, id string, fn func(*History) error) error
}

// Store stores the revisions of one database. The data is in the environment of the transaction that
// each method receives.
type Store struct {
	documents Documents
	revisions *table.Table
	removals  *table.Table
	now       func() time.Time
	history   History // reused by the writer
}

// New returns a store.
func New(documents Documents, now func() time.Time) *Store {
	return &Store{documents: documents, revisions: newRevisionsTable(), removals: newRemovalsTable(), now: now}
}

// Table returns the table of revisions, for the change feed, which reads it by etag and collection as
// it reads documents. The caller must not write to it.
func (s *Store) Table() *table.Table { return s.revisions }

// RemovalRows returns the rows of the removal records after the given etag.
func (s *Store) RemovalRows(tx storage.Tx, after int64) (table.Sequence, error) {
	return s.removals.Sequence(tx, etagIndex, uint64(after)+1)
}

// Row returns the row of the revision with the given etag.
func (s *Store) Row(tx storage.Tx, prefix []byte, etag int64) (table.Row, bool, error) {
	row, found, err := s.revisions.Get(tx, rowKey(prefix, etag))
	if found {
		err = docrow.CheckLengths(revisionsTable, &row)
	}
	return row, found && err == nil, err
}

// indexedRow is like Row, for a revision that must exist.
func (s *Store) indexedRow(tx storage.Tx, prefix []byte, etag int64) (table.Row, error) {
	row, found, err := s.Row(tx, prefix, etag)
	if err == nil && !found {
		err = &docrow.CorruptError{Where: orderTree, Key: string(prefix), Reason: fmt.Sprintf("revision %d is missing", etag)}
	}
	return row, err
}

// storedRows yields the revisions of a document in ascending order of etags. Like every sequence of
// this package, it ends at the first error.
func (s *Store) storedRows(tx storage.Tx, prefix []byte) iter.Seq2[table.Row, error] {
	return checkedRows(s.revisions.AscendPrefix(tx, "", prefix), prefix)
}

// lastStoredRows yields the revisions of a document up to an etag, in descending order of etags.
func (s *Store) lastStoredRows(tx storage.Tx, prefix []byte, etag int64) iter.Seq2[table.Row, error] {
	return checkedRows(s.revisions.DescendPrefixFrom(tx, "", prefix, rowKey(prefix, etag), 0), prefix)
}

// checkedRows yields rows as long as their keys start with prefix, and checks their fields.
func checkedRows(rows iter.Seq2[table.Row, error], prefix []byte) iter.Seq2[table.Row, error] {
	return func(yield func(table.Row, error) bool) {
		for row, err := range rows {
			if err == nil && !bytes.HasPrefix(row.Field(docrow.FieldKey), prefix) {
				return
			}
			if err == nil {
				err = docrow.CheckLengths(revisionsTable, &row)
			}
			if !yield(row, err) || err != nil {
				return
			}
		}
	}
}

func first[T any](items iter.Seq2[T, error]) (item T, found bool, err error) {
	for item, err := range items {
		return item, err == nil, err
	}
	return item, false, nil
}

func flagsOf(row *table.Row) docrow.Flags { return docrow.AllFlags(row.Field(docrow.FieldFlags)) }

func isDelete(row *table.Row) bool { return flagsOf(row)&docrow.DeleteRevision != 0 }

func vectorOf(row *table.Row) changevector.Vector { return parseVector(row.Field(docrow.FieldVector)) }

// parseVector parses a change vector that was validated before it was stored.
func parseVector(text []byte) changevector.Vector {
	v, _ := changevector.Parse(string(text))
	return v
}
