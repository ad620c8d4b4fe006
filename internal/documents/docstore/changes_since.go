package docstore

import (
	"bytes"
	"iter"
	"math"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// CollectionChanged reports whether a document was written to the collection, deleted from it or
// moved out of it after the given etag. The name is case-insensitive. If tombstones after that etag
// may have been purged, it reports true. It reads at most one row of each table.
func (f ChangeFeed) CollectionChanged(tx storage.Tx, collection string, after int64) (bool, error) {
	purged, err := f.store.PurgedEtag(tx)
	if err != nil || after < purged {
		return err == nil, err
	}
	return f.HasChangesSince(tx, collection, after, after)
}

// HasChangesSince reports whether a collection has documents that were written after the etag
// writtenAfter, or removed after the etag removedAfter. An empty collection name means all
// documents. It reads at most one row of each table.
func (f ChangeFeed) HasChangesSince(tx storage.Tx, collection string, writtenAfter, removedAfter int64) (bool, error) {
	for _, err := range f.rowsSince(tx, collection, writtenAfter) {
		return err == nil, err
	}
	for _, err := range f.store.RemovedDocuments(tx, collection, removedAfter) {
		return err == nil, err
	}
	return false, nil
}

// CountChangesSince counts the changes that HasChangesSince looks for, up to limit of each kind.
func (f ChangeFeed) CountChangesSince(
	tx storage.Tx, collection string, writtenAfter, removedAfter, limit int64,
) (documents, removed int64, err error) {
	if documents, err = f.countWrittenSince(tx, collection, writtenAfter, limit); err != nil {
		return 0, 0, err
	}
	for _, err := range f.store.RemovedDocuments(tx, collection, removedAfter) {
		if removed++; err != nil || removed == limit {
			return documents, removed, err
		}
	}
	return documents, removed, nil
}

// countWrittenSince counts the rows of rowsSince, up to limit. For one collection, it reads only the
// index. For all documents, CountChanges would not stop at the limit.
func (f ChangeFeed) countWrittenSince(tx storage.Tx, collection string, after, limit int64) (count int64, err error) {
	if collection != "" && after < math.MaxInt64 {
		count, err = f.CountChanges(tx, collection, false, false, after, limit)
		return min(count, limit), err
	}
	for _, err := range f.rowsSince(tx, collection, after) {
		if count++; err != nil || count == limit {
			return count, err
		}
	}
	return count, nil
}

// rowsSince yields the rows of a collection's documents that were written after the given etag,
// oldest first. An empty collection name means all documents.
func (f ChangeFeed) rowsSince(tx storage.Tx, collection string, after int64) iter.Seq2[table.Row, error] {
	switch {
	case collection != "":
		return collectionRows(f.store.documents, tx, collection, after)
	case after == math.MaxInt64:
		return func(func(table.Row, error) bool) {}
	}
	return f.store.documents.Ascend(tx, etagIndex, etagKey(nil, after+1))
}

// PrefixChanged reports whether a document with the given case-insensitive ID prefix was written,
// deleted or put into conflict after the given etag. It scans all changes since that etag. It
// reports true if there are more than limit of them, or if some may have been purged.
func (f ChangeFeed) PrefixChanged(tx storage.Tx, prefix string, after int64, limit int) (bool, error) {
	purged, err := f.store.PurgedEtag(tx)
	if err != nil || after < purged {
		return err == nil, err
	}
	key := appendFolded(nil, prefix)
	for _, t := range []*table.Table{f.store.documents, f.store.tombstones, f.store.conflicts} {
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
