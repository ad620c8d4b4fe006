package database

import (
	"errors"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/planted"
)

// ApplyClusterTx writes the documents of one cluster-wide transaction, which the cluster has
// already committed and which can no longer be rejected. It applies each transaction only once,
// because the store records the log index together with the documents. Transactions must therefore
// be applied in index order.
type Decided struct {
	Decision docstore.Decision // identifies the transaction; Run sets Nth for each document
	Writes   []DecidedWrite

	written bool // false if the transaction had already been applied
}

// ClusterTxWrite is the put or delete of one document in a cluster-wide transaction.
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
	// Replication may have delivered the whole transaction already, followed by deletes of its
	// documents whose tombstones have been purged. Writing the documents again would bring them
	// back.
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

// run writes the document. If an ordinary write has meanwhile put it into another collection, run
// deletes that document first.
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

// eachCommand yields ordinary commands that reproduce the effect of c in another database.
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

// LastClusterTx returns the index of the last cluster-wide transaction that the database has
// applied, or 0 if there is none. id is the ID field of docstore.Decision.
func (db *DB) LastDecision(id string) (index int64, err error) {
	err = db.View(func(tx *storage.ReadTx) error {
		index, err = db.store.LastDecision(tx, id)
		return err
	})
	return index, err
}
