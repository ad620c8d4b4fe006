package docstore

import (
	"bytes"
	"encoding/binary"
	"iter"
	"math"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/revision"
	"github.com/rookerydb/rookery/internal/documents/tally"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// A reader that follows a collection sees one step for each document: the latest change to that
// document in the collection. Steps are not decoded, so skipping one is cheap.

// StepKind describes what happened to the document.
type StepKind uint8

// The kinds of steps.
const (
	StepWritten StepKind = iota // the row is the document, or a revision
	StepDeleted                 // the row is its tombstone
	// StepMovedOut means that the document moved to another collection. The row is its document or
	// tombstone there; there is no row if the document is in conflict.
	StepMovedOut
	// StepInConflict means that the row is one of the document's conflicting versions. Only
	// ConflictStep returns this kind.
	StepInConflict
)

// Step is the latest change to a document in a collection. It points into a page.
type Step struct {
	Kind StepKind
	Etag int64

	id     string // the document ID of a StepMovedOut, which may have no row
	row    table.Row
	hasRow bool
}

// Vector returns the change vector as text, or nil if there is no row.
func (s *Step) Vector() []byte { return s.field(fieldVector) }

// Flags returns the flags of the row.
func (s *Step) Flags() Flags { return docrow.AllFlags(s.field(fieldFlags)) }

// Time returns when the row was written, or the zero time if there is no row.
func (s *Step) Time() time.Time {
	if !s.hasRow {
		return time.Time{}
	}
	return ticksToTime(int64(binary.BigEndian.Uint64(s.row.Field(fieldTime))))
}

// InCollection reports whether the row is in the collection with the given lower-case name.
func (s *Step) InCollection(lowerName string) bool {
	key := s.field(fieldCollectionKey)
	return len(key) == len(lowerName)+1 && string(key[:len(lowerName)]) == lowerName
}

// InSystemCollection reports whether the row is in a system collection: one whose name starts with
// "@", other than EmptyCollection.
func (s *Step) InSystemCollection() bool {
	key := s.field(fieldCollectionKey)
	return len(key) > 0 && key[0] == '@' && !s.InCollection(docrow.EmptyCollection)
}

// IsBookkeeping reports whether the row is in a collection in which tasks store their state.
func (s *Step) IsBookkeeping() bool { return docpolicy.IsBookkeepingKey(s.field(fieldCollectionKey)) }

func (s *Step) field(i int) []byte {
	if !s.hasRow {
		return nil
	}
	return s.row.Field(i)
}

// setRow makes s the step for row. tableName is used in errors.
func (s *Step) setRow(kind StepKind, tableName string, row *table.Row) error {
	if err := docrow.CheckLengths(tableName, row); err != nil {
		return err
	}
	s.Kind, s.Etag, s.row, s.hasRow = kind, docrow.Etag(row), *row, true
	return nil
}

// removalReadAhead is the number of removed documents that Steps reads ahead.
const removalReadAhead = 64

// Steps yields the steps of a collection after the given etag, in etag order. An empty collection
// name means all documents. Deletes and departures are included only if withRemoved is true. The
// yielded Step is reused for the next one. The sequence ends at the first error.
func (f ChangeFeed) Steps(tx storage.Tx, collection string, withRemoved bool, after int64) iter.Seq2[*Step, error] {
	return func(yield func(*Step, error) bool) {
		removals := removalSteps{store: f.store, tx: tx, collection: collection, after: after, more: withRemoved}
		var step Step
		for row, err := range f.rowsSince(tx, collection, after) {
			if err == nil {
				err = step.setRow(StepWritten, documentsTable, &row)
			}
			if err != nil {
				yield(nil, err)
				return
			}
			if !removals.yieldBefore(step.Etag, yield) || !yield(&step, nil) {
				return
			}
		}
		removals.yieldBefore(math.MaxInt64, yield)
	}
}

// removalSteps buffers the deletes and departures that Steps has not yielded yet.
type removalSteps struct {
	store      *Store
	tx         storage.Tx
	collection string
	pending    []RemovedDocument
	after      int64 // the etag up to which removals have been read into pending
	more       bool  // more may follow after that etag
}

// yieldBefore yields the removals below etag. It returns false if the iteration must stop.
func (s *removalSteps) yieldBefore(etag int64, yield func(*Step, error) bool) bool {
	for {
		if len(s.pending) == 0 && s.more {
			if err := s.fill(); err != nil {
				yield(nil, err)
				return false
			}
		}
		if len(s.pending) == 0 || s.pending[0].Etag >= etag {
			return true
		}
		removed := s.pending[0]
		s.pending = s.pending[1:]
		step, ok, err := s.store.ChangeFeed().DocumentStep(s.tx, s.collection, removed.ID)
		if err != nil {
			yield(nil, err)
			return false
		}
		// Skip the removal if the document has returned to the collection since.
		if ok && step.Kind != StepWritten && step.Etag == removed.Etag && !yield(&step, nil) {
			return false
		}
	}
}

func (s *removalSteps) fill() error {
	for removed, err := range s.store.RemovedDocuments(s.tx, s.collection, s.after) {
		if err != nil {
			return err
		}
		if s.pending, s.after = append(s.pending, removed), removed.Etag; len(s.pending) == removalReadAhead {
			return nil
		}
	}
	s.more = false
	return nil
}

// DocumentStep returns the step of one document in a collection. A document in conflict has no step
// as long as all its versions are in that collection.
func (f ChangeFeed) DocumentStep(tx storage.Tx, collection, id string) (step Step, ok bool, err error) {
	key, wantKey := appendFolded(nil, id), collectionKey(collection)
	kind, tableName := StepWritten, documentsTable
	row, found, err := f.store.documents.Get(tx, key)
	if err == nil && !found {
		kind, tableName = StepDeleted, tombstonesTable
		row, found, err = f.store.tombstones.Get(tx, key)
	}
	if err == nil && found {
		err = step.setRow(kind, tableName, &row)
	}
	if inCollectionNow := found && bytes.Equal(step.field(fieldCollectionKey), wantKey); err != nil || inCollectionNow || collection == "" {
		return step, found && err == nil, err
	}
	step.Kind, step.id = StepMovedOut, id
	if step.Etag, err = tally.Load(tx, lastDeparturesTree, append(bytes.Clone(wantKey), key...)); err != nil || step.Etag == 0 || found {
		return step, step.Etag != 0, err
	}
	ok = true
	for row, err := range f.store.conflicts.AscendPrefix(tx, "", append(key, 0)) {
		if ok = err == nil && !bytes.Equal(row.Field(fieldCollectionKey), wantKey); ok || err != nil {
			return step, ok, err
		}
	}
	return step, ok, nil
}

// ConflictStep returns a step without a body for a document in conflict. It uses the document's
// first version in the collection, or in any collection if the name is empty.
func (f ChangeFeed) ConflictStep(tx storage.Tx, collection, id string) (step Step, ok bool, err error) {
	for row, err := range f.store.conflicts.AscendPrefix(tx, "", append(appendFolded(nil, id), 0)) {
		if err != nil {
			return step, false, err
		}
		if collection == "" || bytes.Equal(row.Field(fieldCollectionKey), collectionKey(collection)) {
			err = step.setRow(StepInConflict, conflictsTable, &row)
			return step, err == nil, err
		}
	}
	return step, false, nil
}

// RevisionSteps is like Steps for revisions. Every revision is a step.
func (f ChangeFeed) RevisionSteps(tx storage.Tx, collection string, after int64) iter.Seq2[*Step, error] {
	return func(yield func(*Step, error) bool) {
		rows := f.store.revisions.Table().Ascend(tx, etagIndex, etagKey(nil, after+1))
		if collection != "" {
			rows = collectionRows(f.store.revisions.Table(), tx, collection, after)
		}
		var step Step
		for row, err := range rows {
			if err == nil {
				err = step.setRow(StepWritten, revisionsTable, &row)
			}
			if !yield(&step, err) || err != nil {
				return
			}
		}
	}
}

// RevisionStep returns the step of a document's revision. It finds the revision by etag if that is
// positive. Otherwise it finds it by changeVector among the given types, because a delete revision
// and a put revision can share a vector.
func (f ChangeFeed) RevisionStep(
	tx storage.Tx, id string, etag int64, changeVector string, types revision.Types,
) (step Step, ok bool, err error) {
	row := new(table.Row)
	if etag > 0 {
		*row, ok, err = f.store.revisions.Row(tx, docrow.KeyPrefix(id), etag)
	} else {
		row, ok, err = f.store.revisions.Find(tx, docrow.KeyPrefix(id), []byte(changeVector), types)
	}
	if err == nil && ok {
		err = step.setRow(StepWritten, revisionsTable, row)
	}
	return step, ok && err == nil, err
}

// DecodeStep decodes a step. Only a StepWritten has a body, which may point into a page. A step
// without a row gets a change vector made up from its etag and this replica's ID.
func (f ChangeFeed) DecodeStep(tx storage.Tx, step *Step) (Document, error) {
	switch {
	case step.Kind == StepWritten:
		return f.store.decodeDocument(tx, &step.row, "")
	case !step.hasRow:
		tag, id := f.store.LastWriter()
		return Document{ID: step.id, Etag: step.Etag, ChangeVector: changevector.Vector{}.With(tag, step.Etag, id).String()}, nil
	}
	return Document{
		ID: string(step.field(fieldID)), Etag: step.Etag, ChangeVector: string(step.Vector()), LastModified: step.Time(),
		Collection: f.store.names.intern(step.field(fieldCollection)),
	}, nil
}

// CountChanges counts the documents after the given etag, and the tombstones too if withRemoved is
// true. If revisions is true, it counts the revisions instead. It reads no rows, and may stop at
// about limit.
func (f ChangeFeed) CountChanges(tx storage.Tx, collection string, withRemoved, revisions bool, after, limit int64) (total int64, err error) {
	tables := []*table.Table{f.store.documents}
	if revisions {
		tables[0] = f.store.revisions.Table()
	} else if withRemoved {
		tables = append(tables, f.store.tombstones)
	}
	key := collectionKey(collection)
	for _, t := range tables {
		var n int64
		if collection == "" {
			n, err = t.CountFrom(tx, etagIndex, uint64(after)+1)
		} else {
			n, err = t.CountPrefix(tx, collectionIndex, key, etagKey(bytes.Clone(key), after+1), limit)
		}
		if err != nil {
			return 0, err
		}
		total += n
	}
	return total, nil
}
