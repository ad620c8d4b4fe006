package database

import (
	"errors"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/planted"
)

// Decided writes the documents of one cluster-wide transaction, which was decided before and cannot be refused any more. It does so once: the
// store remembers the index with them. So transactions have to come in the order of their indexes.
type Decided struct {
	Decision docstore.Decision // of the transaction; Nth is set for each document
	Writes   []DecidedWrite

	written bool // else they were there already
}

// DecidedWrite is one document of it.
type DecidedWrite struct {
	ID         string
	Data       jsondoc.Doc // nil deletes the document
	SaveBefore bool        // as in docstore.Put
	Base       *string     // as in docstore.Decision
}

// Run implements Command.
func (c *Decided) Run(tx *storage.WriteTx, store *bundle.Store) error {
	last, err := store.LastDecision(tx, c.Decision.ID)
	c.written = last < c.Decision.Index || planted.Is(planted.DecideTwice)
	if err != nil || !c.written {
		return err
	}
	at := c.Decision
	// Replication may have delivered the whole transaction already, and later deletes of its documents
	// whose tombstones are gone. Writing the documents again would bring them back.
	replicated, err := store.Known(tx)
	if err != nil {
		return err
	}
	if replicated.Etag(docstore.DecisionTag, at.ID) >= at.Index {
		c.written = false
		return store.SetLastDecision(tx, at)
	}
	known := make([]bool, len(c.Writes))
	for i, w := range c.Writes {
		if known[i], err = store.KnowsDecision(tx, w.ID, at); err != nil {
			return err
		}
	}
	for i, w := range c.Writes {
		if at.Nth = i; known[i] {
			continue
		}
		if err := w.run(tx, store, at); err != nil {
			return err
		}
	}
	return store.SetLastDecision(tx, at)
}

// run writes the document. One that is in another collection by now, which only an ordinary write can have done, gives way.
func (w *DecidedWrite) run(tx *storage.WriteTx, store *bundle.Store, at docstore.Decision) error {
	at.Base = w.Base
	if w.Data == nil {
		_, _, err := store.DeleteDecided(tx, w.ID, at)
		return err
	}
	put := docstore.Put{ID: w.ID, Data: w.Data, SaveBefore: w.SaveBefore, Decision: at, Separator: docstore.NoSeparator}
	_, err := store.Put(tx, put)
	if _, moved := errors.AsType[*docstore.CollectionMismatchError](err); moved {
		if _, _, err = store.DeleteDecided(tx, w.ID, at); err == nil {
			_, err = store.Put(tx, put)
		}
	}
	return err
}

// SizeBytes implements Command.
func (c *Decided) SizeBytes() int {
	n := 0
	for i := range c.Writes {
		n += len(c.Writes[i].Data) + len(c.Writes[i].ID)
	}
	return n
}

// singles yields commands that do what c did in another database, where nothing was decided.
func (c *Decided) singles(yield func(Command) bool) bool {
	if !c.written {
		return true
	}
	for _, w := range c.Writes {
		var cmd Command = &Delete{ID: w.ID}
		if w.Data != nil {
			cmd = &Put{In: docstore.Put{ID: w.ID, Data: w.Data, Separator: docstore.NoSeparator}, Out: Written{ID: w.ID}}
		}
		if !yield(cmd) {
			return false
		}
	}
	return true
}

// LastDecision returns the index of the last cluster-wide transaction whose documents are in the database; 0: there was none. id is that of
// docstore.Decision.
func (db *DB) LastDecision(id string) (index int64, err error) {
	err = db.View(func(tx *storage.ReadTx) error {
		index, err = db.store.LastDecision(tx, id)
		return err
	})
	return index, err
}
