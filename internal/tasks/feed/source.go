package feed

import (
	"crypto/sha256"
	"fmt"
	"iter"

	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// Source says what a task follows.
type Source struct {
	Collection string // in any casing. Empty: all but @hilo, @failed-deliveries and @queue-sinks
	Deletes    bool   // also documents that were deleted, or have left the collection
	Revisions  bool   // revisions in place of documents. Deletes are among them anyway
}

// Row is a document as it is now, its delete, or one of its revisions.
type Row struct {
	// Etag is that of this replica, and tells rows apart. Data and Extensions are valid until the transaction ends.
	docstore.Document
	Deleted  bool               // Data is nil
	Previous *docstore.Document // of a revision; nil for the first, and after a delete
}

// steps yields the steps after an etag, also those that has refuses.
func (s Source) steps(tx storage.Tx, store *bundle.Store, after int64) iter.Seq2[*docstore.Step, error] {
	if s.Revisions {
		return store.RevisionSteps(tx, s.Collection, after)
	}
	return store.Steps(tx, s.Collection, s.Deletes, after)
}

// has tells whether a step belongs to the source.
func (s Source) has(step *docstore.Step) bool {
	if s.Collection == "" && (step.IsIn(docstore.HiLoCollection) || step.IsIn(docstore.FailedDeliveriesCollection) || step.IsIn(docstore.QueueSinksCollection)) {
		return false
	}
	return s.Deletes || step.Kind == docstore.StepWritten
}

// decode fills a row. previous is memory for its Previous.
func (s Source) decode(tx storage.Tx, store *bundle.Store, step *docstore.Step, row *Row, previous *docstore.Document) (err error) {
	if row.Document, err = store.DocumentOfStep(tx, step); err != nil {
		return err
	}
	row.Deleted, row.Previous = step.Kind != docstore.StepWritten, nil
	if step.Kind == docstore.StepLeft {
		row.Collection = s.Collection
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
	sum := sha256.Sum256(fmt.Appendf(nil, "%d %t %t %s", epoch, s.Deletes, s.Revisions, docstore.Folded(s.Collection)))
	return bundle.BookmarkKey(sum[:])
}
