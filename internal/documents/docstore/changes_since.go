package docstore

import (
	"bytes"
	"iter"
	"math"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Matches reports whether a document matches expected. If not, it also returns the actual change
// vector, which is empty for a missing document. The change vector of a document in conflict is the
// merge of all its versions.
func (s *Store) Matches(tx storage.Tx, id string, expected Expected) (ok bool, actual string, err error) {
	var buf [128]byte // longer IDs are allocated on the heap
	row, found, err := s.documents.Get(tx, appendFolded(buf[:0], id))
	switch {
	case err != nil:
		return false, "", err
	case !found:
		vector, err := s.conflictVector(tx, id)
		return err == nil && expected.matches(vector), string(vector), err
	case expected.matches(row.Field(fieldVector)):
		return true, "", nil
	}
	return false, string(row.Field(fieldVector)), nil
}

// CollectionChanged reports whether a document was written to the collection, deleted from it or
// moved out of it after the given etag. The name is case-insensitive. If tombstones after that etag
// may have been purged, it reports true. It reads at most one row of each table.
func (s *Store) CollectionChanged(tx storage.Tx, collection string, after int64) (bool, error) {
	purged, err := s.PurgedEtag(tx)
	if err != nil || after < purged {
		return err == nil, err
	}
	return s.HasChangesSince(tx, collection, after, after)
}

// HasChangesSince reports whether a collection has documents written after one etag, or removed
// after another. An empty collection name means all documents. It reads at most one row of each
// table.
func (s *Store) HasChangesSince(tx storage.Tx, collection string, writtenAfter, removedAfter int64) (bool, error) {
	for _, err := range s.rowsIn(tx, collection, writtenAfter) {
		return err == nil, err
	}
	for _, err := range s.RemovedDocuments(tx, collection, removedAfter) {
		return err == nil, err
	}
	return false, nil
}

// CountChangesSince counts the changes that HasChangesSince looks for, up to limit of each kind.
func (s *Store) CountChangesSince(
	tx storage.Tx, collection string, writtenAfter, removedAfter, limit int64,
) (documents, removed int64, err error) {
	for _, err := range s.rowsIn(tx, collection, writtenAfter) {
		if documents++; err != nil || documents == limit {
			if err != nil {
				return 0, 0, err
			}
			break
		}
	}
	for _, err := range s.RemovedDocuments(tx, collection, removedAfter) {
		if removed++; err != nil || removed == limit {
			return documents, removed, err
		}
	}
	return documents, removed, nil
}

// rowsIn yields the rows of a collection's documents that were written after the given etag, oldest
// first. An empty collection name means all documents.
func (s *Store) rowsIn(tx storage.Tx, collection string, after int64) iter.Seq2[table.Row, error] {
	switch {
	case collection != "":
		return inCollection(s.documents, tx, collection, after)
	case after == math.MaxInt64:
		return func(func(table.Row, error) bool) {}
	}
	return s.documents.Ascend(tx, etagIndex, etagKey(nil, after+1))
}

// PrefixChanged reports whether a document with the given case-insensitive ID prefix was written,
// deleted or put into conflict after the given etag. It scans all changes since that etag. It
// reports true if there are more than limit of them, or if some may have been purged.
func (s *Store) PrefixChanged(tx storage.Tx, prefix string, after int64, limit int) (bool, error) {
	purged, err := s.PurgedEtag(tx)
	if err != nil || after < purged {
		return err == nil, err
	}
	key := appendFolded(nil, prefix)
	for _, t := range []*table.Table{s.documents, s.tombstones, s.conflicts} {
		for row, err := range t.Ascend(tx, etagIndex, etagKey(nil, after+1)) {
			if err != nil {
				return false, err
			}
			if limit--; limit < 0 || bytes.HasPrefix(row.Field(fieldKey), key) {
				return true, nil
			}
		}
	}
	return false, nil
}
