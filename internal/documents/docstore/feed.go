package docstore

import (
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// ChangeFeed reads the changes of a Store in etag order. It offers three levels of detail:
//   - whether anything has changed since an etag (changes_since.go);
//   - the latest change to each document of a collection (step.go);
//   - the undecoded rows of each table, which package bundle merges for replication and backups.
//
// It keeps no position: the caller passes the etag after which to continue.
type ChangeFeed struct{ store *Store }

// ChangeFeed returns the change feed of the store.
func (s *Store) ChangeFeed() ChangeFeed { return ChangeFeed{store: s} }

// DocumentRows returns the rows of the documents written after the given etag.
func (f ChangeFeed) DocumentRows(tx storage.Tx, after int64) (table.Sequence, error) {
	return f.store.documents.Sequence(tx, etagIndex, uint64(after)+1)
}

// TombstoneRows is like DocumentRows for tombstones.
func (f ChangeFeed) TombstoneRows(tx storage.Tx, after int64) (table.Sequence, error) {
	return f.store.tombstones.Sequence(tx, etagIndex, uint64(after)+1)
}

// RevisionRows is like DocumentRows for revisions.
func (f ChangeFeed) RevisionRows(tx storage.Tx, after int64) (table.Sequence, error) {
	return f.store.revisions.Table().Sequence(tx, etagIndex, uint64(after)+1)
}

// ConflictRows is like DocumentRows for conflicting versions.
func (f ChangeFeed) ConflictRows(tx storage.Tx, after int64) (table.Sequence, error) {
	return f.store.conflicts.Sequence(tx, etagIndex, uint64(after)+1)
}

// DecodeRow decodes the row of a document, tombstone, revision or conflicting version. The body
// is decompressed if necessary, and may otherwise point into a page.
func (f ChangeFeed) DecodeRow(tx storage.Tx, row *table.Row) (Document, error) {
	if row.Kind() == tombstoneKind {
		t, err := f.store.decodeTombstone(row)
		return Document{
			ID: t.ID, Etag: t.Etag, ChangeVector: t.ChangeVector, LastModified: t.DeletedAt, Collection: t.Collection, Flags: rowFlags(row),
		}, err
	}
	return f.store.decodeDocument(tx, row, "")
}

func rowFlags(row *table.Row) Flags {
	f, _, _ := docrow.DecodeFlags(row.Field(fieldFlags))
	return f
}
