package feed

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// Source selects the changes that a task reads.
type Source struct {
	Collection string // case-insensitive; empty means all collections except @hilo and the tasks' own bookkeeping
	// Collections lists several distinct collections, as an alternative to Collection. A document
	// that moves between them does not count as having left.
	Collections []string
	NoSystem    bool // when reading all collections, skip system collections, whose names begin with @
	Deletes     bool // include documents that were deleted or have left the collection
	Revisions   bool // read revisions instead of documents; deletes are then always included

	// Counters and TimeSeries add rows that have an ExtensionChange. They cannot be combined with
	// Revisions.
	Counters, TimeSeries bool

	// PositionBytes limits the size of an encoded position. The minimum is 512; the default and
	// maximum is PositionBytesMax.
	PositionBytes int
}

// Row is the current version of a document, its deletion, or one of its revisions.
type Row struct {
	// Etag is local to this replica and identifies the row. Data and Extensions are valid until the
	// transaction ends.
	docstore.Document
	Deleted  bool               // the document was deleted or has left the source's collections; Data is nil
	Previous *docstore.Document // the preceding revision; nil for the first revision and after a delete
	// ExtensionChange is set if the change is to the document's counters or time series. Etag is
	// then the etag of that change, and no other row of the document supersedes it.
	ExtensionChange *ExtensionChange
	// Refetched indicates that the row came from Get. It then represents all rows of its document,
	// including the rows with an ExtensionChange.
	Refetched bool
}

// isAll reports whether s reads all collections.
func (s Source) isAll() bool { return s.Collection == "" && len(s.Collections) == 0 }

// collectionNames returns the collections of s. The empty name means all collections.
func (s Source) collectionNames() []string {
	if len(s.Collections) > 0 {
		return s.Collections
	}
	return []string{s.Collection}
}

// hasCollection reports whether s names the given collection.
func (s Source) hasCollection(collection string) bool {
	folded := docstore.FoldCase(collection)
	return slices.ContainsFunc(s.collectionNames(), func(name string) bool { return bytes.Equal(docstore.FoldCase(name), folded) })
}

// isInCollections reports whether the row of a step is in one of s.Collections.
func (s Source) isInCollections(doc *docstore.Step) bool {
	return slices.ContainsFunc(s.Collections, func(name string) bool { return doc.InCollection(string(docstore.FoldCase(name))) })
}

// watchedCollection returns the collection whose writes wake the cursor, or "" for all collections.
func (s Source) watchedCollection() string {
	if names := s.collectionNames(); len(names) == 1 {
		return names[0]
	}
	return ""
}

// needsWakeFilter reports whether watchedCollection also matches writes outside the source, which
// Await must then filter out. Such writes may be the task's own, and the task would otherwise wake
// itself.
func (s Source) needsWakeFilter() bool { return len(s.Collections) > 1 || s.isAll() && s.NoSystem }

func (s Source) positionBytes() int {
	if s.PositionBytes <= 0 {
		return PositionBytesMax
	}
	return min(max(s.PositionBytes, positionBytesMin), PositionBytesMax)
}

// includes reports whether a step belongs to the source.
func (s Source) includes(step *step) bool {
	doc := step.doc
	switch {
	case doc == nil, s.isAll() && (isInternal(doc) || s.NoSystem && doc.InSystemCollection()):
		return false
	case doc.Kind == docstore.StepMovedOut && len(s.Collections) > 1 && s.isInCollections(doc):
		// The document moved to another of the source's collections, and its step there supersedes
		// this one.
		return false
	}
	return s.Deletes || doc.Kind == docstore.StepWritten || doc.Kind == docstore.StepInConflict
}

// isInternal reports whether a step belongs to a collection that a source for all collections
// always omits.
func isInternal(doc *docstore.Step) bool {
	return doc.InCollection(docpolicy.HiLoCollection) || doc.IsBookkeeping()
}

// decode fills row from step. previous provides the memory for row.Previous.
func (s Source) decode(tx storage.Tx, store *bundle.Store, step *step, row *Row, previous *docstore.Document) (err error) {
	if row.Document, err = store.ChangeFeed().DecodeStep(tx, step.doc); err != nil {
		return err
	}
	row.Deleted, row.Previous, row.ExtensionChange = step.doc.Kind != docstore.StepWritten, nil, nil
	if step.doc.Kind == docstore.StepMovedOut {
		row.Collection = step.collection
	}
	if step.extension != nil {
		return decodeExtension(store, step, row)
	}
	if !s.Revisions {
		return nil
	}
	if row.Flags&docstore.DeleteRevision != 0 {
		row.Deleted, row.Data = true, nil
	}
	var ok bool
	if *previous, ok, err = store.Revisions().Previous(tx, &row.Document); ok && previous.Flags&docstore.DeleteRevision == 0 {
		row.Previous = previous
	}
	return err
}

// bookmarkKey returns the key under which each replica stores its bookmark for a task. epoch is the
// task's position.epoch. The key changes with the epoch and with the source.
func (s Source) bookmarkKey(epoch uint64) bundle.BookmarkKey {
	text := fmt.Appendf(nil, "%d %t %t %s", epoch, s.Deletes, s.Revisions, docstore.FoldCase(s.Collection))
	if len(s.Collections) > 0 || s.NoSystem || s.hasExtensions() {
		text = fmt.Appendf(text, "\x00%t %t %t", s.NoSystem, s.Counters, s.TimeSeries)
		for _, name := range s.Collections {
			text = append(append(text, 0), docstore.FoldCase(name)...)
		}
	}
	sum := sha256.Sum256(text)
	return bundle.BookmarkKey(sum[:])
}
