package revision

import (
	"bytes"
	"encoding/binary"
	"iter"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/tally"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// A revision is read as a docrow.Document. Etag is the revision's own, while ChangeVector and
// LastModified belong to the version that it preserves. IDs are case-insensitive, and every sequence
// ends at the first error.

// List yields the revisions of a document, newest first.
func (s *Store) List(tx storage.Tx, id string) iter.Seq2[docrow.Document, error] {
	return s.decode(tx, func(yield func(table.Row, error) bool) {
		for row, err := range s.ordered(tx, docrow.KeyPrefix(id), newestFirst) {
			if !yield(row.Row, err) {
				return
			}
		}
	})
}

// Since yields the revisions of all documents with etags above etag, in the order of their etags.
func (s *Store) Since(tx storage.Tx, etag int64) iter.Seq2[docrow.Document, error] {
	return s.decode(tx, s.revisions.Ascend(tx, etagIndex, appendEtag(nil, etag+1)))
}

func (s *Store) decode(tx storage.Tx, rows iter.Seq2[table.Row, error]) iter.Seq2[docrow.Document, error] {
	return func(yield func(docrow.Document, error) bool) {
		for row, err := range rows {
			var d docrow.Document
			if err == nil {
				d, err = s.documents.Decode(tx, &row)
			}
			if !yield(d, err) || err != nil {
				return
			}
		}
	}
}

func (s *Store) decodeFound(tx storage.Tx, row *table.Row) (docrow.Document, bool, error) {
	d, err := s.documents.Decode(tx, row)
	return d, err == nil, err
}

// Count returns the number of revisions of a document. It reads one record.
func (s *Store) Count(tx storage.Tx, id string) (int64, error) {
	var buf [128]byte // Longer IDs are allocated on the heap.
	return tally.Load(tx, countsTree, docrow.AppendFolded(buf[:0], id))
}

// Stats returns the number of revisions in a collection, and the size of their rows without headers.
func (s *Store) Stats(tx storage.Tx, collection string) (count, sizeBytes int64, err error) {
	value, err := lookup(tx, collectionsTree, docrow.AppendFolded(nil, collection))
	if err != nil || value == nil {
		return 0, 0, err
	}
	if len(value) != 16 {
		return 0, 0, &docrow.CorruptError{Where: collectionsTree, Key: collection, Reason: "invalid record length"}
	}
	return int64(binary.BigEndian.Uint64(value)), int64(binary.BigEndian.Uint64(value[8:])), nil
}

// Collections returns the lower-case names of the collections that have revisions, in order.
func (s *Store) Collections(tx storage.Tx) (names []string, _ error) {
	tree, ok := tx.Tree(collectionsTree)
	if !ok {
		return nil, nil
	}
	c := tree.Cursor()
	for ok := c.First(); ok; ok = c.Next() {
		names = append(names, string(c.Key()))
	}
	return names, c.Err()
}

// ByVector returns the revision with the given change vector, or with an alias of it. Of a pair, it
// returns the put revision.
func (s *Store) ByVector(tx storage.Tx, changeVector string) (docrow.Document, bool, error) {
	for vector := range withAliases([]byte(changeVector)) {
		for row, err := range s.rowsWithVector(tx, nil, vector) {
			if err != nil {
				return docrow.Document{}, false, err
			}
			if isDelete(&row) {
				put, isPaired, err := s.findPartner(tx, &row)
				if err != nil {
					return docrow.Document{}, false, err
				}
				if isPaired {
					row = *put
				}
			}
			return s.decodeFound(tx, &row)
		}
	}
	return docrow.Document{}, false, nil
}

// Before returns the document's newest revision that was written at or before the given time. It
// scans the headers of all later revisions.
func (s *Store) Before(tx storage.Tx, id string, at time.Time) (docrow.Document, bool, error) {
	for row, err := range s.ordered(tx, docrow.KeyPrefix(id), newestFirst) {
		if err != nil {
			return docrow.Document{}, false, err
		}
		if docrow.Ticks(&row.Row) <= docrow.TimeToTicks(at) {
			return s.decodeFound(tx, &row.Row)
		}
	}
	return docrow.Document{}, false, nil
}

// AsOf is like Before, but returns the oldest remaining revision if the earlier ones were removed.
// It returns false if the document has no revisions, or was created later.
func (s *Store) AsOf(tx storage.Tx, id string, at time.Time) (docrow.Document, bool, error) {
	if d, found, err := s.Before(tx, id, at); found || err != nil {
		return d, found, err
	}
	oldest, found, err := first(s.ordered(tx, docrow.KeyPrefix(id), oldestFirst))
	if !found || flagsOf(&oldest.Row)&docrow.FirstRevision != 0 {
		return docrow.Document{}, false, err
	}
	return s.decodeFound(tx, &oldest.Row)
}

// Previous returns the last revision stored before r whose version r descends from.
func (s *Store) Previous(tx storage.Tx, r *docrow.Document) (docrow.Document, bool, error) {
	vector := parseVector([]byte(r.ChangeVector))
	skipped := 0
	for row, err := range s.lastStoredRows(tx, docrow.KeyPrefix(r.ID), r.Etag-1) {
		if skipped++; err != nil || skipped > relativesMax {
			return docrow.Document{}, false, err
		}
		if changevector.CompareVersions(vectorOf(&row), vector) == changevector.Before {
			return s.decodeFound(tx, &row)
		}
	}
	return docrow.Document{}, false, nil
}

// Bin yields the delete revisions with etags up to etag that end the history of a deleted document,
// in descending order of etags.
func (s *Store) Bin(tx storage.Tx, etag int64) iter.Seq2[docrow.Document, error] {
	return s.decode(tx, func(yield func(table.Row, error) bool) {
		tree, ok := tx.Tree(deletesTree)
		if !ok {
			return
		}
		c := tree.Cursor()
		from := appendEtag(nil, etag)
		for ok := c.Seek(from) && bytes.Equal(c.Key(), from) || c.Err() == nil && c.Prev(); ok; ok = c.Prev() {
			row, isInBin, err := s.loadFinalDelete(tx, c.Value(), c.Key())
			if (isInBin || err != nil) && !yield(row, err) {
				return
			}
		}
		if err := c.Err(); err != nil {
			yield(table.Row{}, err)
		}
	})
}

// loadFinalDelete returns a delete revision, if its document does not exist, is not in conflict, and
// has no newer revision.
func (s *Store) loadFinalDelete(tx storage.Tx, prefix, etag []byte) (table.Row, bool, error) {
	head, found, err := s.documents.HeadRow(tx, lowerID(prefix))
	if err != nil || found && head.Kind() == docrow.DocumentKind {
		return table.Row{}, false, err
	}
	if isInConflict, err := s.documents.IsInConflict(tx, lowerID(prefix)); isInConflict || err != nil {
		return table.Row{}, false, err
	}
	newest, found, err := first(s.ordered(tx, prefix, newestFirst))
	return newest.Row, found && bytes.Equal(newest.Field(docrow.FieldEtag), etag), err
}

// EndsWithDelete reports whether a document's newest revision records a delete with the given time.
func (s *Store) EndsWithDelete(tx storage.Tx, id string, ticks int64) (bool, error) {
	newest, found, err := first(s.ordered(tx, docrow.KeyPrefix(id), newestFirst))
	return found && isDelete(&newest.Row) && docrow.Ticks(&newest.Row) == ticks, err
}

// Ref identifies a revision among those of its document. The change vector alone does not; see
// lookup.go.
type Ref struct {
	ChangeVector string
	IsDelete     bool
}

func refOf(row *table.Row) Ref {
	return Ref{ChangeVector: string(row.Field(docrow.FieldVector)), IsDelete: isDelete(row)}
}

// Refs yields references to a document's revisions up to an etag, without reading their bodies.
func (s *Store) Refs(tx storage.Tx, id string, upto int64) iter.Seq2[Ref, error] {
	return func(yield func(Ref, error) bool) {
		for row, err := range s.storedRows(tx, docrow.KeyPrefix(id)) {
			if err != nil {
				yield(Ref{}, err)
				return
			}
			if docrow.Etag(&row) > upto || !yield(refOf(&row), nil) {
				return
			}
		}
	}
}

// Header describes a revision without its body.
type Header struct {
	ID           string
	Collection   string
	Etag         int64
	LastModified time.Time
	// IsLate indicates that the revision may have been stored long after LastModified; see
	// docrow.Late.
	IsLate bool
}

// Headers yields the headers of all revisions with etags up to etag, newest first. The
// sequence ends at the first error.
func (s *Store) Headers(tx storage.Tx, etag int64) iter.Seq2[Header, error] {
	return func(yield func(Header, error) bool) {
		for row, err := range s.revisions.Descend(tx, etagIndex, appendEtag(nil, etag)) {
			if err == nil {
				err = docrow.CheckLengths(revisionsTable, &row)
			}
			if err != nil {
				yield(Header{}, err)
				return
			}
			header := Header{
				ID: string(row.Field(docrow.FieldID)), Collection: string(row.Field(docrow.FieldCollection)), Etag: docrow.Etag(&row),
				LastModified: docrow.TicksToTime(docrow.Ticks(&row)), IsLate: docrow.HasAnyFlag(row.Field(docrow.FieldFlags), docrow.Late),
			}
			if !yield(header, nil) {
				return
			}
		}
	}
}

// IsLastAfter reports whether header describes the revision that was stored last among the
// document's revisions that are later than the given time, and have etags up to etag.
func (s *Store) IsLastAfter(tx storage.Tx, header Header, at time.Time, etag int64) (bool, error) {
	for row, err := range s.lastStoredRows(tx, docrow.KeyPrefix(header.ID), etag) {
		if err != nil || docrow.TicksToTime(docrow.Ticks(&row)).After(at) {
			return err == nil && docrow.Etag(&row) == header.Etag, err
		}
	}
	return false, nil
}

// IDs yields the lower-case IDs of the documents that have revisions, starting after
// the given ID. The sequence ends at the first error.
func (s *Store) IDs(tx storage.Tx, after string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		tree, ok := tx.Tree(countsTree)
		if !ok {
			return
		}
		c := tree.Cursor()
		for ok := c.Seek(append([]byte(after), 0)); ok; ok = c.Next() {
			if !yield(string(c.Key()), nil) {
				return
			}
		}
		if err := c.Err(); err != nil {
			yield("", err)
		}
	}
}

// ConflictStats returns the number and the total row size of the revisions that were saved
// from conflicts. It scans all revisions, and aborts if checkCanceled returns an error.
func (s *Store) ConflictStats(tx storage.Tx, checkCanceled func() error) (count, sizeBytes int64, err error) {
	for row, err := range s.revisions.Ascend(tx, etagIndex, appendEtag(nil, 0)) {
		if err == nil {
			err = checkCanceled()
		}
		if err != nil {
			return 0, 0, err
		}
		if docrow.HasAnyFlag(row.Field(docrow.FieldFlags), docrow.Conflicted) {
			count++
			sizeBytes += int64(len(row.Bytes()))
		}
	}
	return count, sizeBytes, nil
}
