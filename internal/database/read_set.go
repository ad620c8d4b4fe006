package database

import (
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// ReadSet lists the data that a client read before it built a batch. The batch is applied only if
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

// ReadDocument is a document that was read, or found to be missing.
type ReadDocument struct {
	ID   string
	Seen docstore.Expected
}

// MovedError reports the parts of a read set that have changed. Nothing was written.
type MovedError struct {
	Documents   []MovedDocument // all documents that have changed
	Prefixes    []string
	Collections []string
}

// MovedDocument is a document that has changed since it was read.
type MovedDocument struct {
	ID           string
	Seen, Actual string // change vectors; empty if the document was, or is, missing
}

func (*MovedError) Kind() fault.Kind { return fault.Conflict }

func (e *MovedError) Error() string {
	var what []string
	if n := len(e.Documents); n == 1 {
		what = append(what, fmt.Sprintf("document %q", e.Documents[0].ID))
	} else if n > 1 {
		what = append(what, fmt.Sprintf("document %q and %d more", e.Documents[0].ID, n-1))
	}
	for _, prefix := range e.Prefixes {
		what = append(what, fmt.Sprintf("documents under %q", prefix))
	}
	for _, name := range e.Collections {
		what = append(what, fmt.Sprintf("collection %q", name))
	}
	return "changed since it was read: " + strings.Join(what, ", ") + ". Nothing was written; reload and retry"
}

// check returns a *ReadSetChangedError if anything in the read set has changed.
func (r *ReadSet) check(tx storage.Tx, store *docstore.Store) error {
	if mutation.Is(mutation.SkipReadSet) {
		return nil
	}
	var moved MovedError
	for _, d := range r.Documents {
		same, actual, err := store.Matches(tx, d.ID, d.Seen)
		if err != nil {
			return err
		}
		if !same {
			moved.Documents = append(moved.Documents, MovedDocument{ID: d.ID, Seen: d.Seen.Vector(), Actual: actual})
		}
	}
	last, err := store.LastEtag(tx)
	if err != nil {
		return err
	}
	// the database was replaced by an older copy, which never had the state that was read
	rolledBack := r.Since > last
	for _, prefix := range r.Prefixes {
		changed, err := store.ChangeFeed().PrefixChanged(tx, prefix, r.Since, prefixChangesMax)
		if err != nil {
			return err
		}
		if changed || rolledBack {
			moved.Prefixes = append(moved.Prefixes, prefix)
		}
	}
	for _, name := range r.Collections {
		changed, err := r.collectionChanged(tx, store, name)
		if err != nil {
			return err
		}
		if changed || rolledBack {
			moved.Collections = append(moved.Collections, name)
		}
	}
	if len(moved.Documents)+len(moved.Prefixes)+len(moved.Collections) > 0 {
		return &moved
	}
	return nil
}

func (r *ReadSet) collectionChanged(tx storage.Tx, store *docstore.Store, name string) (bool, error) {
	if strings.EqualFold(name, AllDocuments) {
		return store.ChangeFeed().PrefixChanged(tx, "", r.Since, 1)
	}
	return store.ChangeFeed().CollectionChanged(tx, name, r.Since)
}
