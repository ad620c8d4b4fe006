package docstore

import (
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// These methods give the change feed the undecoded rows of each table in etag order. Package bundle
// merges them.

// DocumentRows returns the rows of the documents written after the given etag.
func (s *Store) DocumentRows(tx storage.Tx, after int64) (table.Sequence, error) {
	return s.documents.Sequence(tx, etagIndex, uint64(after)+1)
}

// TombstoneRows is like DocumentRows for tombstones.
func (s *Store) TombstoneRows(tx storage.Tx, after int64) (table.Sequence, error) {
	return s.tombstones.Sequence(tx, etagIndex, uint64(after)+1)
}

// RevisionRows is like DocumentRows for revisions.
func (s *Store) RevisionRows(tx storage.Tx, after int64) (table.Sequence, error) {
	return s.revisions.Sequence(tx, etagIndex, uint64(after)+1)
}

// ConflictRows is like DocumentRows for conflicting versions.
func (s *Store) ConflictRows(tx storage.Tx, after int64) (table.Sequence, error) {
	return s.conflicts.Sequence(tx, etagIndex, uint64(after)+1)
}

// DocumentOfRow decodes the row of a document, tombstone, revision or conflicting version. The body
// is decompressed if necessary, and may otherwise point into a page.
func (s *Store) DocumentOfRow(tx storage.Tx, row *table.Row) (Document, error) {
	if row.Kind() == tombstoneKind {
		t, err := s.decodeTombstone(row)
		return Document{
			ID: t.ID, Etag: t.Etag, ChangeVector: t.ChangeVector, LastModified: t.DeletedAt, Collection: t.Collection, Flags: flagsOf(row),
		}, err
	}
	return s.decodeDocument(tx, row, "")
}

func flagsOf(row *table.Row) Flags {
	f, _, _ := docrow.DecodeFlags(row.Field(fieldFlags))
	return f
}
