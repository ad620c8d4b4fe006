package feed

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// Source says what a task follows.
type Source struct {
	Collection string // in any casing. Empty: all but @hilo and the bookkeeping of tasks
	// Collections are several different ones, in the place of Collection. A document that moves between them has not left.
	Collections []string
	NoSystem    bool // of all collections, those of the server are left out: their names begin with @
	Deletes     bool // also documents that were deleted, or have left the collection
	Revisions   bool // revisions in place of documents. Deletes are among them anyway

	// Counters and TimeSeries add rows that have a Part. They do not go with Revisions.
	Counters, TimeSeries bool

	// PositionBytes bounds the text of a position, to 512 at least. Default and most: PositionBytesMax.
	PositionBytes int
}

// Row is a document as it is now, its delete, or one of its revisions.
type Row struct {
	// Etag is that of this replica, and tells rows apart. Data and Extensions are valid until the transaction ends.
	docstore.Document
	Deleted  bool               // Data is nil
	Previous *docstore.Document // of a revision; nil for the first, and after a delete
	// Part is set if it is counters or a time series of the document that have changed. Etag is that of this change then. No other row of the document stands for it.
	Part *Part
	// Again says that the row is from Get, where it stands for all rows of its document, also those with a Part.
	Again bool
}

// isAll tells whether it names no collection.
func (s Source) isAll() bool { return s.Collection == "" && len(s.Collections) == 0 }

// followed returns the collections; the empty name stands for all.
func (s Source) followed() []string {
	if len(s.Collections) > 0 {
		return s.Collections
	}
	return []string{s.Collection}
}

// names tells whether a collection is one of those that it names.
func (s Source) names(collection string) bool {
	folded := docstore.Folded(collection)
	return slices.ContainsFunc(s.followed(), func(name string) bool { return bytes.Equal(docstore.Folded(name), folded) })
}

// holds tells whether the row of a step is in one of Collections.
func (s Source) holds(doc *docstore.Step) bool {
	return slices.ContainsFunc(s.Collections, func(name string) bool { return doc.IsIn(string(docstore.Folded(name))) })
}

// bell returns the collection whose writes are waited for.
func (s Source) bell() string {
	if names := s.followed(); len(names) == 1 {
		return names[0]
	}
	return ""
}

// isPicky tells whether the bell also rings for writes that a task must not be woken by: those may be its own.
func (s Source) isPicky() bool { return len(s.Collections) > 1 || s.isAll() && s.NoSystem }

func (s Source) positionBytes() int {
	if s.PositionBytes <= 0 {
		return PositionBytesMax
	}
	return min(max(s.PositionBytes, positionBytesMin), PositionBytesMax)
}

// has tells whether a step belongs to the source.
func (s Source) has(step *step) bool {
	doc := step.doc
	switch {
	case doc == nil, s.isAll() && (isOfServer(doc) || s.NoSystem && doc.IsInSystem()):
		return false
	case doc.Kind == docstore.StepLeft && len(s.Collections) > 1 && s.holds(doc): // its step in the other collection stands for this one
		return false
	}
	return s.Deletes || doc.Kind == docstore.StepWritten || doc.Kind == docstore.StepInConflict
}

func isOfServer(doc *docstore.Step) bool {
	return doc.IsIn(docstore.HiLoCollection) || doc.IsBookkeeping()
}

// decode fills a row. previous is memory for its Previous.
func (s Source) decode(tx storage.Tx, store *bundle.Store, step *step, row *Row, previous *docstore.Document) (err error) {
	if row.Document, err = store.DocumentOfStep(tx, step.doc); err != nil {
		return err
	}
	row.Deleted, row.Previous, row.Part = step.doc.Kind != docstore.StepWritten, nil, nil
	if step.doc.Kind == docstore.StepLeft {
		row.Collection = step.collection
	}
	if step.part != nil {
		return decodePart(store, step, row)
	}
	if !s.Revisions {
		return nil
	}
	if row.Flags&docstore.DeleteRevision != 0 {
		row.Deleted, row.Data = true, nil
	}
	var ok bool
	if *previous, ok, err = store.PreviousRevision(tx, &row.Document); ok && previous.Flags&docstore.DeleteRevision == 0 {
		row.Previous = previous
	}
	return err
}

// bookmark returns the key under which replicas note how far a position has come in their own feed. A restart or another source has another one.
func (s Source) bookmark(epoch uint64) bundle.BookmarkKey {
	text := fmt.Appendf(nil, "%d %t %t %s", epoch, s.Deletes, s.Revisions, docstore.Folded(s.Collection))
	if len(s.Collections) > 0 || s.NoSystem || s.hasParts() {
		text = fmt.Appendf(text, "\x00%t %t %t", s.NoSystem, s.Counters, s.TimeSeries)
		for _, name := range s.Collections {
			text = append(append(text, 0), docstore.Folded(name)...)
		}
	}
	sum := sha256.Sum256(text)
	return bundle.BookmarkKey(sum[:])
}
