package docstore

import (
	"bytes"
	"iter"
	"slices"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/tally"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// A headReader loads the stored state of one ID. It copies all that it reads from pages, which the
// first change to the transaction invalidates, into buffers that the next load reuses.
type headReader struct {
	key []byte // the lower-case ID
	old version.Head
	// oldCounts is the change to the counts of the collection from removing the stored row.
	oldCounts     counts
	oldDictionary uint32 // the dictionary of the stored document; 0 for none

	rowBuffer, bodyBuffer []byte
}

// bodyLoading says whether a load includes the body of the document.
type bodyLoading bool

const (
	withBody    bodyLoading = true
	withoutBody bodyLoading = false
)

// read loads the stored document, or else its tombstone or its conflicting versions.
func (r *headReader) read(s *Store, tx storage.Tx, id string, loading bodyLoading) error {
	r.key = appendFolded(r.key[:0], id)
	r.old = version.Head{}
	r.old.ID = id
	r.oldCounts, r.oldDictionary = counts{}, 0
	row, found, err := s.headRow(tx, r.key)
	switch {
	case err != nil:
	case !found:
		err = r.readConflicts(s, tx)
	case row.Kind() == documentKind:
		return r.readDocument(s, tx, &row, loading)
	default:
		r.old.State = version.Tombstone
		r.rowBuffer = copyVersion(&r.old.Version, r.rowBuffer[:0], &row)
		r.old.Deleted = true
		r.oldCounts = counts{tombstones: -1, tombstoneBytes: -int64(row.FieldBytes())}
		if r.old.IsTentative() {
			r.old.AwaitsPurge, err = s.awaitsPurge(tx, &row)
		}
	}
	if err != nil {
		return err
	}
	return r.readHasHistory(s, tx)
}

// headRow returns the row of the document or the tombstone with the given lower-case ID.
func (s *Store) headRow(tx storage.Tx, key []byte) (table.Row, bool, error) {
	tableName := documentsTable
	row, found, err := s.documents.Get(tx, key)
	if err == nil && !found {
		tableName = tombstonesTable
		row, found, err = s.tombstones.Get(tx, key)
	}
	if found {
		err = docrow.CheckLengths(tableName, &row)
	}
	return row, found && err == nil, err
}

func (r *headReader) readDocument(s *Store, tx storage.Tx, row *table.Row, loading bodyLoading) error {
	r.old.State = version.Live
	r.rowBuffer = copyVersion(&r.old.Version, r.rowBuffer[:0], row)
	dictionary, savedBytes, err := inspectBody(row.Field(fieldData))
	r.oldDictionary = dictionary
	r.oldCounts = counts{documents: -1, documentBytes: -int64(row.FieldBytes()), savedBytes: -savedBytes}
	hasSchedule := docrow.HasAnyFlag(row.Field(fieldFlags), docrow.HasSchedule)
	if err == nil && (loading == withBody || hasSchedule) {
		err = r.copyBody(s, tx, row)
	}
	if err == nil && hasSchedule {
		r.old.Dates = version.ParseDates(r.old.Body)
	}
	return err
}

// readBody loads the body of a live document, unless it is loaded.
func (r *headReader) readBody(s *Store, tx storage.Tx) error {
	if r.old.Body != nil {
		return nil
	}
	row, found, err := s.documents.Get(tx, r.key)
	if !found {
		return err
	}
	return r.copyBody(s, tx, &row)
}

func (r *headReader) copyBody(s *Store, tx storage.Tx, row *table.Row) (err error) {
	r.bodyBuffer, err = s.appendBody(r.bodyBuffer[:0], tx, row.Field(fieldData))
	r.old.Body = r.bodyBuffer
	return err
}

func (r *headReader) readHasHistory(s *Store, tx storage.Tx) error {
	count, err := s.revisions.Count(tx, r.old.ID)
	r.old.HasHistory = count > 0
	return err
}

// readConflicts loads the conflicting versions. Usually no document is in conflict, and the tree of
// conflict counts does not even exist.
func (r *headReader) readConflicts(s *Store, tx storage.Tx) error {
	if n, err := tally.Load(tx, conflictCountsTree, r.key); err != nil || n == 0 {
		return err
	}
	versions, err := copyConflicts(s.conflicts.AscendPrefix(tx, "", docrow.KeyPrefix(r.old.ID)))
	if len(versions) > 0 {
		r.old.SetConflicts(versions)
	}
	return err
}

func copyConflicts(rows iter.Seq2[table.Row, error]) (versions []version.Version, err error) {
	for row, err := range rows {
		if err == nil {
			err = docrow.CheckLengths(conflictsTable, &row)
		}
		if err != nil {
			return nil, err
		}
		var v version.Version
		copyVersion(&v, nil, &row)
		if v.Deleted = len(row.Field(fieldData)) == 0; !v.Deleted {
			v.Body = bytes.Clone(row.Field(fieldData))
			v.Dates = version.ParseDates(v.Body)
		}
		versions = append(versions, v)
	}
	return versions, nil
}

// copyVersion sets the fields of v that documents, tombstones and conflicting versions share. It
// appends their bytes to buf, and returns it.
func copyVersion(v *version.Version, buf []byte, row *table.Row) []byte {
	copyField := func(field int) []byte {
		start := len(buf)
		buf = append(buf, row.Field(field)...)
		return slices.Clip(buf[start:])
	}
	flagsField := copyField(fieldFlags)
	v.ID = reuseOrCopyString(v.ID, row.Field(fieldID))
	v.Etag = docrow.Etag(row)
	v.Vector = copyField(fieldVector)
	v.Ticks = docrow.Ticks(row)
	v.Origin = docrow.ReadOrigin(flagsField)
	v.Flags = docrow.VersionFlags(flagsField)
	_, v.Lists, _ = docrow.DecodeFlags(flagsField)
	v.IsLate = docrow.HasAnyFlag(flagsField, docrow.Late)
	v.Collection = copyField(fieldCollection)
	v.CollectionKey = copyField(fieldCollectionKey)
	return buf
}
