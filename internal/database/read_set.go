package database

import (
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// ReadSet lists the data that a client read before it built a Batch. The Batch is applied only if
// all of it is unchanged, so the reads and the writes act as one atomic step.
//
// Documents are compared individually. A prefix or a collection counts as changed if any document
// in it was written or deleted after Since, the etag of the state that was read. That includes new
// documents, and documents that the client never saw.
type ReadSet struct {
	Documents   []ReadDocument
	Since       int64
	Prefixes    []string // ID prefixes
	Collections []string // AllDocuments means the whole database
}

// AllDocuments is the collection name that means all collections.
const AllDocuments = "@all_docs"

// ReadDocument is a document that was read, or found to be missing. Seen is the condition that
// holds as long as the document is as it was read.
type ReadDocument struct {
	ID   string
	Seen docstore.Expected
}

// ReadSetChangedError reports the parts of a read set that have changed. Nothing was written.
type ReadSetChangedError struct {
	Documents   []ChangedDocument // all documents that have changed
	Prefixes    []string
	Collections []string
}

// ChangedDocument is a document that has changed since it was read.
type ChangedDocument struct {
	ID           string
	Seen, Actual string // change vectors; empty if the document was, or is, missing
}

func (*ReadSetChangedError) Kind() fault.Kind { return fault.Conflict }

func (e *ReadSetChangedError) Error() string {
	var parts []string
	if n := len(e.Documents); n == 1 {
		parts = append(parts, fmt.Sprintf("document %q", e.Documents[0].ID))
	} else if n > 1 {
		parts = append(parts, fmt.Sprintf("document %q and %d more", e.Documents[0].ID, n-1))
	}
	for _, prefix := range e.Prefixes {
		parts = append(parts, fmt.Sprintf("documents under %q", prefix))
	}
	for _, name := range e.Collections {
		parts = append(parts, fmt.Sprintf("collection %q", name))
	}
	return "changed since it was read: " + strings.Join(parts, ", ") + ". Nothing was written; reload and retry"
}

// check returns a *ReadSetChangedError if anything in the read set has changed.
func (r *ReadSet) check(tx storage.Tx, store *docstore.Store) error {
	if mutation.Is(mutation.SkipReadSet) {
		return nil
	}
	var changedErr ReadSetChangedError
	for _, d := range r.Documents {
		same, actual, err := store.Matches(tx, d.ID, d.Seen)
		if err != nil {
			return err
		}
		if !same {
			changedErr.Documents = append(changedErr.Documents, ChangedDocument{ID: d.ID, Seen: d.Seen.Vector(), Actual: actual})
		}
	}
	last, err := store.LastEtag(tx)
	if err != nil {
		return err
	}
	// If Since is higher than the last etag, the database was replaced by an older copy, which
	// never had the state that was read.
	rolledBack := r.Since > last
	for _, prefix := range r.Prefixes {
		changed, err := store.ChangeFeed().PrefixChanged(tx, prefix, r.Since, prefixChangesMax)
		if err != nil {
			return err
		}
		if changed || rolledBack {
			changedErr.Prefixes = append(changedErr.Prefixes, prefix)
		}
	}
	for _, name := range r.Collections {
		changed, err := r.collectionChanged(tx, store, name)
		if err != nil {
			return err
		}
		if changed || rolledBack {
			changedErr.Collections = append(changedErr.Collections, name)
		}
	}
	if len(changedErr.Documents)+len(changedErr.Prefixes)+len(changedErr.Collections) > 0 {
		return &changedErr
	}
	return nil
}

// collectionChanged reports whether the named collection has changed since r.Since. For
// AllDocuments, every ID matches the empty prefix, so it is enough to scan one change.
func (r *ReadSet) collectionChanged(tx storage.Tx, store *docstore.Store, name string) (bool, error) {
	if strings.EqualFold(name, AllDocuments) {
		return store.ChangeFeed().PrefixChanged(tx, "", r.Since, 1)
	}
	return store.ChangeFeed().CollectionChanged(tx, name, r.Since)
}
