package docstore

import (
	"bytes"
	"encoding/binary"
	"iter"
	"time"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// A revision is read as a Document. Etag is the revision's own, while ChangeVector and LastModified
// belong to the version that it preserves. Its flags include Revision, and DeleteRevision if it
// records a delete. The body of a delete revision contains only the collection.

// Revisions yields the revisions of a document, newest first; revision_order.go defines that order.
// The ID is case-insensitive. The sequence ends at the first error.
func (s *Store) Revisions(tx storage.Tx, id string) iter.Seq2[Document, error] {
	return s.decodeDocuments(tx, s.historyRows(tx, id))
}

// RevisionCount returns the number of revisions of a document. It reads one record.
func (s *Store) RevisionCount(tx storage.Tx, id string) (int64, error) {
	return loadInt64(tx, revisionCountsTree, appendFolded(nil, id))
}

// RevisionStats returns the number of revisions in a collection, and the size of their rows without
// headers.
func (s *Store) RevisionStats(tx storage.Tx, collection string) (count, sizeBytes int64, err error) {
	tree, ok := tx.Tree(revisionCollectionsTree)
	if !ok {
		return 0, 0, nil
	}
	value, ok, err := tree.Get(appendFolded(nil, collection))
	if err != nil || !ok {
		return 0, 0, err
	}
	if len(value) != 16 {
		return 0, 0, &CorruptDocumentError{Where: revisionCollectionsTree, Key: collection, Reason: "invalid record length"}
	}
	return int64(binary.BigEndian.Uint64(value)), int64(binary.BigEndian.Uint64(value[8:])), nil
}

// RevisionByVector returns the revision with the given change vector. If a delete revision and a
// put revision of a document share the vector, it returns the put revision.
func (s *Store) RevisionByVector(tx storage.Tx, changeVector string) (Document, bool, error) {
	vector := []byte(changeVector)
	for row, err := range s.revisions.AscendPrefix(tx, vectorIndex, vector) {
		if err != nil {
			return Document{}, false, err
		}
		if !bytes.Equal(row.Field(fieldVector), vector) {
			continue
		}
		put, isPaired, err := s.findPairedPut(tx, &row)
		if err != nil {
			return Document{}, false, err
		}
		if isPaired {
			row = *put
		}
		d, err := s.decodeDocument(tx, &row, "")
		return d, err == nil, err
	}
	return Document{}, false, nil
}

// RevisionBefore returns the document's newest revision that was written at or before the given
// time. It scans all later revisions.
func (s *Store) RevisionBefore(tx storage.Tx, id string, at time.Time) (Document, bool, error) {
	for d, err := range s.Revisions(tx, id) {
		if err != nil || !d.LastModified.After(at) {
			return d, err == nil, err
		}
	}
	return Document{}, false, nil
}

// RevisionsSince yields the revisions of all documents with etags above etag, oldest first. The
// sequence ends at the first error.
func (s *Store) RevisionsSince(tx storage.Tx, etag int64) iter.Seq2[Document, error] {
	return s.decodeDocuments(tx, s.revisions.Ascend(tx, etagIndex, etagKey(nil, etag+1)))
}

// DeletedDocuments yields the delete revisions with etags up to etag, newest first. It omits
// documents that have been created again. The sequence ends at the first error.
func (s *Store) DeletedDocuments(tx storage.Tx, etag int64) iter.Seq2[Document, error] {
	return func(yield func(Document, error) bool) {
		tree, ok := tx.Tree(deleteRevisionsTree)
		if !ok {
			return
		}
		newestEtags := map[string]int64{}
		c := tree.Cursor()
		from := etagKey(nil, etag)
		for ok := c.Seek(from) && bytes.Equal(c.Key(), from) || c.Err() == nil && c.Prev(); ok; ok = c.Prev() {
			d, found, err := s.loadDeleteRevision(tx, c.Key(), c.Value(), newestEtags)
			if (found || err != nil) && (!yield(d, err) || err != nil) {
				return
			}
		}
		if err := c.Err(); err != nil {
			yield(Document{}, err)
		}
	}
}

// loadDeleteRevision returns the delete revision with the given etag and key, if the document does
// not exist and has no newer revision.
//
// With peers, finding the newest revision sorts the whole history. newestEtags therefore caches the
// result by key, for documents that have a superseded delete revision and may have many more.
func (s *Store) loadDeleteRevision(tx storage.Tx, etag, key []byte, newestEtags map[string]int64) (Document, bool, error) {
	if newest, ok := newestEtags[string(key)]; ok && !bytes.Equal(etagKey(nil, newest), etag) {
		return Document{}, false, nil
	}
	_, recreated, err := s.documents.Get(tx, bytes.TrimSuffix(key, []byte{0}))
	if err != nil || recreated {
		return Document{}, false, err
	}
	row, ok, err := s.revisions.Get(tx, append(bytes.Clone(key), etag...))
	if err != nil || !ok {
		return Document{}, false, err
	}
	d, err := s.decodeDocument(tx, &row, "")
	if err != nil {
		return Document{}, false, err
	}
	for newest, err := range s.historyRows(tx, d.ID) {
		if err != nil || docrow.Etag(&newest) == d.Etag {
			return d, err == nil, err
		}
		if len(newestEtags) == newestEtagsMax {
			clear(newestEtags)
		}
		newestEtags[string(key)] = docrow.Etag(&newest)
		return Document{}, false, nil
	}
	return d, true, nil
}

// rowKeyPrefix returns the key prefix of a document's rows in the revisions and conflicts tables:
// the lower-case ID, followed by a zero byte.
func rowKeyPrefix(id string) []byte { return append(appendFolded(nil, id), 0) }

// loadInt64 returns the first number (a count or an etag) under key in the named tree, or 0.
func loadInt64(tx storage.Tx, name string, key []byte) (int64, error) {
	tree, ok := tx.Tree(name)
	if !ok {
		return 0, nil
	}
	value, ok, err := tree.Get(key)
	if err != nil || !ok {
		return 0, err
	}
	if len(value) < 8 {
		return 0, &CorruptDocumentError{Where: name, Key: string(key), Reason: "truncated record"}
	}
	return int64(binary.BigEndian.Uint64(value)), nil
}
