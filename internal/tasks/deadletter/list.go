package deadletter

import (
	"context"
	"iter"
	"strings"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// List gives access to the entries of one task in one database. It has no state, and is safe for
// concurrent use. The entries that it returns remain valid after the transaction ends.
type List struct {
	DB   *database.DB
	Task uint64
	// Script restricts the list to the entries of one script. If it is empty, the list contains all
	// entries of the task.
	Script string
}

func (l List) prefix() string { return scriptPrefix(l.Task, l.Script) }

// Get returns one entry.
func (l List) Get(tx storage.Tx, key Key) (Entry, bool, error) {
	id, err := findStoredID(tx, l.DB.Store(), l.Task, key)
	if err != nil {
		return Entry{}, false, err
	}
	d, ok, err := l.DB.Store().Get(tx, id)
	if err != nil || !ok {
		return Entry{}, false, err
	}
	e, ok := decode(l.Task, &d)
	return e, ok, nil
}

// IsEmpty reports whether the list has no entries. Any document with the list's ID prefix counts,
// even if it is not a valid entry. IsEmpty takes a single lookup, so a task can use it to avoid
// calling Get for each document of a batch.
func (l List) IsEmpty(tx storage.Tx) (bool, error) {
	for _, err := range l.documents(tx) {
		return false, err
	}
	return true, nil
}

// All yields the entries in a state, in no particular order. It does not read the entries of other
// tasks.
func (l List) All(tx storage.Tx, state State) iter.Seq2[Entry, error] {
	return l.decodeEntries(l.documents(tx), state)
}

// Since yields the entries that were written after an etag of this replica, oldest first, whether
// by the task's owner or by a user's List.Retry on any node. It does not report removals, so the
// caller should Get an entry again when it is due. Since has to scan past the entries of other
// tasks, so rather than starting at etag 0, the caller should start with All, and continue from the
// last etag of that snapshot.
func (l List) Since(tx storage.Tx, after int64) iter.Seq2[Entry, error] {
	return l.decodeEntries(l.DB.Store().InCollection(tx, Collection, after), AnyState)
}

// Await blocks until an entry of the task may have been written or removed after an etag of this
// replica, which may already be the case. It returns ctx.Err() or a *database.ClosedError if the
// wait ends early.
func (l List) Await(ctx context.Context, after int64) error {
	for {
		written, changed := l.DB.NextWrite(Collection), false
		err := l.DB.View(func(tx *storage.ReadTx) (err error) {
			if changed, err = l.mayHaveChanged(tx, after); err == nil {
				after, err = l.DB.Store().LastEtag(tx)
			}
			return err
		})
		if changed || err != nil {
			return err
		}
		select {
		case <-written:
		case <-ctx.Done():
			return ctx.Err()
		case <-l.DB.Closing():
			return &database.ClosedError{Name: l.DB.Name()}
		}
	}
}

// mayHaveChanged reports whether an entry has changed after an etag. It may return false positives.
func (l List) mayHaveChanged(tx storage.Tx, after int64) (bool, error) {
	store := l.DB.Store().Documents()
	if changed, err := store.ChangeFeed().CollectionChanged(tx, Collection, after); !changed || err != nil {
		return false, err
	}
	return store.ChangeFeed().PrefixChanged(tx, l.prefix(), after, changesScannedMax)
}

// documents yields all documents with the list's ID prefix, including any that are not valid
// entries.
func (l List) documents(tx storage.Tx) iter.Seq2[docstore.Document, error] {
	return l.DB.Store().ByPrefix(tx, docstore.PrefixQuery{Prefix: l.prefix()})
}

func (l List) decodeEntries(documents iter.Seq2[docstore.Document, error], state State) iter.Seq2[Entry, error] {
	prefix := l.prefix()
	return func(yield func(Entry, error) bool) {
		for d, err := range documents {
			if err != nil {
				yield(Entry{}, err)
				return
			}
			if !strings.HasPrefix(d.ID, prefix) || state != AnyState && peekState(&d) != state {
				continue
			}
			if e, ok := decode(l.Task, &d); ok && !yield(e, nil) {
				return
			}
		}
	}
}
