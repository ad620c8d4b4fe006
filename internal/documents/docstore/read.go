package docstore

import (
	"bytes"
	"encoding/binary"
	"iter"
	"math"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/tally"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Get returns the document with the given case-insensitive ID. Its Data points into a page, and is
// valid until tx ends or writes.
//
// Get allocates the change vector, and also the ID if its stored casing differs from id. It returns
// an *InConflictError if the document is in conflict. Other errors are a *CorruptDocumentError or
// come from the packages storage and table.
func (s *Store) Get(tx storage.Tx, id string) (Document, bool, error) {
	row, ok, err := s.findRow(tx, id)
	if !ok {
		return Document{}, false, err
	}
	d, err := s.decodeDocument(tx, &row, id)
	return d, err == nil, err
}

// findRow returns the row of a document. ok is false if there is none, and after an error.
func (s *Store) findRow(tx storage.Tx, id string) (row table.Row, ok bool, err error) {
	var buf [128]byte // longer IDs are allocated on the heap
	row, ok, err = s.documents.Get(tx, appendFolded(buf[:0], id))
	if err == nil && !ok {
		err = s.checkConflict(tx, id)
	}
	return row, ok && err == nil, err
}

// DocumentEtag is like Get, but returns only the etag, or 0 if the document does not exist.
func (s *Store) DocumentEtag(tx storage.Tx, id string) (int64, error) {
	row, ok, err := s.findRow(tx, id)
	if !ok {
		return 0, err
	}
	if err := docrow.CheckLengths(documentsTable, &row); err != nil {
		return 0, err
	}
	return docrow.Etag(&row), nil
}

// StoredID returns id in the casing that its document was created with, or unchanged if the
// document does not exist. It does not read the body.
func (s *Store) StoredID(tx storage.Tx, id string) (string, error) {
	row, ok, err := s.documents.Get(tx, appendFolded(nil, id))
	if err != nil || !ok {
		return id, err
	}
	if err := docrow.CheckLengths(documentsTable, &row); err != nil {
		return id, err
	}
	return reuseOrCopyString(id, row.Field(fieldID)), nil
}

// Tombstone returns the tombstone with the given case-insensitive ID.
func (s *Store) Tombstone(tx storage.Tx, id string) (Tombstone, bool, error) {
	row, ok, err := s.tombstones.Get(tx, appendFolded(nil, id))
	if err != nil || !ok {
		return Tombstone{}, false, err
	}
	t, err := s.decodeTombstone(&row)
	return t, err == nil, err
}

// Since yields the documents written after etag, oldest first. It yields at most limit documents; 0
// means no limit. The sequence ends at the first error.
func (s *Store) Since(tx storage.Tx, etag int64, limit int) iter.Seq2[Document, error] {
	return func(yield func(Document, error) bool) {
		if etag == math.MaxInt64 {
			return
		}
		n := 0
		for d, err := range s.decodeDocuments(tx, s.documents.Ascend(tx, etagIndex, etagKey(nil, etag+1))) {
			n++
			if !yield(d, err) || n == limit {
				return
			}
		}
	}
}

// Newest yields all documents, newest first. The sequence ends at the first error.
func (s *Store) Newest(tx storage.Tx) iter.Seq2[Document, error] { return s.NewestSkipping(tx, "", 0) }

// NewestSkipping yields the documents of a collection, newest first, after skipping the given
// number. The name is case-insensitive, and an empty name means all documents. Skipping a million
// documents takes a few milliseconds. The sequence ends at the first error.
func (s *Store) NewestSkipping(tx storage.Tx, collection string, skip int) iter.Seq2[Document, error] {
	if collection == "" {
		return s.decodeDocuments(tx, s.documents.DescendWithOffset(tx, etagIndex, nil, skip))
	}
	key := collectionKey(collection)
	last := etagKey(bytes.Clone(key), math.MaxInt64)
	return s.decodeDocuments(tx, s.documents.DescendPrefixFrom(tx, collectionIndex, key, last, skip))
}

// InCollection yields the documents of a collection that were written after afterEtag, oldest
// first. The name is case-insensitive. The sequence ends at the first error.
func (s *Store) InCollection(tx storage.Tx, collection string, afterEtag int64) iter.Seq2[Document, error] {
	return s.decodeDocuments(tx, collectionRows(s.documents, tx, collection, afterEtag))
}

// Tombstones yields the tombstones written after afterEtag, oldest first. The sequence ends at the
// first error.
func (s *Store) Tombstones(tx storage.Tx, afterEtag int64) iter.Seq2[Tombstone, error] {
	if afterEtag == math.MaxInt64 {
		return func(func(Tombstone, error) bool) {}
	}
	return s.decodeTombstones(s.tombstones.Ascend(tx, etagIndex, etagKey(nil, afterEtag+1)))
}

// TombstonesInCollection is like Tombstones for one collection. The name is case-insensitive.
func (s *Store) TombstonesInCollection(tx storage.Tx, collection string, afterEtag int64) iter.Seq2[Tombstone, error] {
	return s.decodeTombstones(collectionRows(s.tombstones, tx, collection, afterEtag))
}

// Stats holds the counts of the whole store.
type Stats struct {
	Documents, Tombstones int64
	Revisions             int64
	Conflicts             int64  // documents in conflict
	Versions              int64  // conflicting versions of those documents
	LastEtag              int64  // the etag of the last write, including deletes; 0 if there was none
	LastDocumentEtag      int64  // the etag of the newest existing document; 0 if there is none
	ChangeVector          string // the change vector of the database; it lacks the writes of other replicas
}

// Stats returns the counts. They are stored, so Stats does not scan.
func (s *Store) Stats(tx storage.Tx) (Stats, error) {
	st, err := readState(tx)
	if err != nil {
		return Stats{}, err
	}
	stats := Stats{
		Documents: int64(s.documents.Count(tx)), Tombstones: int64(s.tombstones.Count(tx)),
		Revisions: int64(s.revisions.Table().Count(tx)), Versions: int64(s.conflicts.Count(tx)),
		LastEtag: st.etag, ChangeVector: string(st.vector),
	}
	if tree, ok := tx.Tree(conflictCountsTree); ok {
		stats.Conflicts = int64(tree.Entries())
	}
	last, err := s.documents.LastNumber(tx, etagIndex, nil)
	stats.LastDocumentEtag = int64(last)
	return stats, err
}

func (s *Store) decodeDocuments(tx storage.Tx, rows iter.Seq2[table.Row, error]) iter.Seq2[Document, error] {
	return func(yield func(Document, error) bool) {
		for row, err := range rows {
			var d Document
			if err == nil {
				d, err = s.decodeDocument(tx, &row, "")
			}
			if !yield(d, err) || err != nil {
				return
			}
		}
	}
}

func (s *Store) decodeTombstones(rows iter.Seq2[table.Row, error]) iter.Seq2[Tombstone, error] {
	return func(yield func(Tombstone, error) bool) {
		for row, err := range rows {
			var t Tombstone
			if err == nil {
				t, err = s.decodeTombstone(&row)
			}
			if !yield(t, err) || err != nil {
				return
			}
		}
	}
}

// collectionRows yields the rows of one collection after the given etag, in etag order.
func collectionRows(t *table.Table, tx storage.Tx, collection string, afterEtag int64) iter.Seq2[table.Row, error] {
	if afterEtag == math.MaxInt64 {
		return func(func(table.Row, error) bool) {}
	}
	key := collectionKey(collection)
	return t.AscendPrefixFrom(tx, collectionIndex, key, etagKey(bytes.Clone(key), afterEtag+1))
}

// collectionKey returns the lower-case collection name, followed by a zero byte.
func collectionKey(name string) []byte { return docrow.KeyPrefix(name) }

// etagKey appends an etag in the encoding of table keys. It treats a negative etag as 0.
func etagKey(dst []byte, etag int64) []byte {
	return binary.BigEndian.AppendUint64(dst, uint64(max(0, etag)))
}

// Exists reports whether a document with the given lower-case ID exists, in conflict or not. It
// does not read the body.
func (s *Store) Exists(tx storage.Tx, key []byte) (bool, error) {
	_, ok, err := s.documents.Get(tx, key)
	if err != nil || ok {
		return ok, err
	}
	n, err := tally.Load(tx, conflictCountsTree, key)
	return n > 0, err
}
