package deadletter

import (
	"errors"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// Record is the command with which the owner of a task records the outcome of a batch. It must
// commit before the task's position is saved. It is idempotent.
type Record struct {
	Task uint64
	// Remove lists the entries whose documents were delivered or no longer exist. A key without an
	// entry costs one lookup.
	Remove []Key
	Put    []Entry // each replaces the entry with the same key
}

// Run removes the entries in c.Remove, and then writes the entries in c.Put.
func (c *Record) Run(tx *storage.WriteTx, store *bundle.Store) error {
	for _, key := range c.Remove {
		if err := deleteEntry(tx, store, c.Task, key); err != nil {
			return err
		}
	}
	for i := range c.Put {
		in, err := c.preparePut(tx, store, &c.Put[i])
		if err == nil {
			err = putReplacingStray(tx, store, in)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// preparePut returns the write for e. If the same version of the document fails again, the write
// only updates its entry, and is marked with the source version.Job. Such a write loses the
// conflict if a user has concurrently retried or discarded the entry on another replica. The
// failure of a new version is not marked, because it must not be lost that way.
func (c *Record) preparePut(tx storage.Tx, store *bundle.Store, e *Entry) (docstore.Put, error) {
	in, err := newPut(tx, store, c.Task, e)
	if err != nil {
		return in, err
	}
	d, ok, err := store.Get(tx, in.ID)
	if _, inConflict := errors.AsType[*docstore.InConflictError](err); inConflict {
		return in, nil
	}
	if ok {
		old, ok := decode(c.Task, &d)
		if ok && old.ChangeVector == e.ChangeVector && old.Input == e.Input {
			in.Source = version.Job
		}
	}
	return in, err
}

// SizeBytes estimates the size of the writes.
func (c *Record) SizeBytes() int {
	n := len(c.Remove) * entryOverheadBytes
	for i := range c.Put {
		e := &c.Put[i]
		n += entryOverheadBytes + len(e.ID) + len(e.ChangeVector) + len(e.OrderingKey) + len(e.Input) + len(e.Origin) +
			min(len(e.Error), ErrorBytesMax)
	}
	return n
}

// Traits implements database.Command.
func (c *Record) Traits() database.Traits { return database.Ordinary }

// entryOverheadBytes is the approximate size of an entry without its strings.
const entryOverheadBytes = 256

func putEntry(tx *storage.WriteTx, store *bundle.Store, task uint64, e *Entry) error {
	in, err := newPut(tx, store, task, e)
	if err != nil {
		return err
	}
	return putReplacingStray(tx, store, in)
}

func deleteEntry(tx *storage.WriteTx, store *bundle.Store, task uint64, key Key) error {
	id, err := findStoredID(tx, store, task, key)
	if err == nil {
		_, _, err = store.Delete(tx, id, docstore.Any())
	}
	return err
}

func newPut(tx storage.Tx, store *bundle.Store, task uint64, e *Entry) (docstore.Put, error) {
	id, err := findStoredID(tx, store, task, e.Key())
	if err != nil {
		return docstore.Put{}, err
	}
	data, err := e.encode()
	return docstore.Put{ID: id, Data: data, SkipUnchanged: true, Separator: docstore.NoSeparator}, err
}

// putReplacingStray writes an entry, even if a stray document, one of another collection, has the
// entry's ID.
func putReplacingStray(tx *storage.WriteTx, store *bundle.Store, in docstore.Put) error {
	_, err := store.Put(tx, in)
	// A document of another collection has this ID. Replace it, or it would block the task forever.
	if _, mismatch := errors.AsType[*docstore.CollectionMismatchError](err); mismatch {
		if _, _, err = store.Delete(tx, in.ID, docstore.Any()); err == nil {
			_, err = store.Put(tx, in)
		}
	}
	return err
}
