package deadletter

import (
	"errors"

	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// Record is the command with which the owner of a task notes what became of a batch. It has to be done before the position is saved. Doing it again changes nothing.
type Record struct {
	Task   uint64
	Remove []Key   // delivered after all, or gone; one without an entry costs a lookup
	Put    []Entry // each replaces the entry with its key
}

// Run implements database.Command.
func (c *Record) Run(tx *storage.WriteTx, store *bundle.Store) error {
	for _, key := range c.Remove {
		if _, _, err := store.Delete(tx, storedID(c.Task, key), docstore.Any()); err != nil {
			return err
		}
	}
	for i := range c.Put {
		if err := put(tx, store, c.Task, &c.Put[i]); err != nil {
			return err
		}
	}
	return nil
}

// SizeBytes implements database.Command.
func (c *Record) SizeBytes() int {
	n := len(c.Remove) * entryBytes
	for i := range c.Put {
		e := &c.Put[i]
		n += entryBytes + len(e.ID) + len(e.ChangeVector) + len(e.OrderingKey) + len(e.Input) + len(e.Origin) + min(len(e.Error), ErrorBytesMax)
	}
	return n
}

// entryBytes is about what an entry takes without its texts.
const entryBytes = 256

func put(tx *storage.WriteTx, store *bundle.Store, task uint64, e *Entry) error {
	data, err := e.encode()
	if err != nil {
		return err
	}
	in := docstore.Put{ID: storedID(task, e.Key()), Data: data, SkipUnchanged: true, Separator: docstore.NoSeparator}
	_, err = store.Put(tx, in)
	if _, taken := errors.AsType[*docstore.CollectionMismatchError](err); taken { // a stray document under this ID must not stop the task for good
		if _, _, err = store.Delete(tx, in.ID, docstore.Any()); err == nil {
			_, err = store.Put(tx, in)
		}
	}
	return err
}
