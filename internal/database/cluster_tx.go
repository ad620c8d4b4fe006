package database

import (
	"encoding/json"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// ApplyClusterTx writes the documents of one cluster-wide transaction, which is already committed
// and can no longer be rejected. It applies each transaction only once, because the store records
// the transaction's Raft log index together with the documents. Transactions must therefore be
// applied in the order of the Raft log.
type ApplyClusterTx struct {
	Tx     docstore.ClusterTx // identifies the transaction; Run sets Ordinal for each document
	Writes []ClusterTxWrite

	written bool // false if the transaction had already been applied here, or had arrived entirely by replication
}

// ClusterTxWrite is the put or delete of one document in a cluster-wide transaction.
type ClusterTxWrite struct {
	ID         string
	Data       jsondoc.Doc     // nil deletes the document
	SaveBefore bool            // as in docstore.Put
	Base       *string         // as in docstore.ClusterTx
	Serial     bool            // as in docstore.ClusterTx
	Version    json.RawMessage // a docstore.ClusterVersion, or nil
}

// Run implements Command. It does nothing if this replica has already applied the transaction. It
// skips each document for which replication has already delivered the result of the transaction
// from another replica.
func (c *ApplyClusterTx) Run(tx *storage.WriteTx, store *bundle.Store) error {
	lastApplied, err := store.LastClusterTx(tx, c.Tx.ID)
	c.written = lastApplied < c.Tx.Index || mutation.Is(mutation.ReapplyClusterTx)
	if err != nil || !c.written {
		return err
	}
	clusterTx := c.Tx
	// Replication may have delivered the whole transaction already, followed by deletes of its
	// documents whose tombstones have been purged. Writing the documents again would bring them
	// back.
	known, err := store.KnownVector(tx)
	if err != nil {
		return err
	}
	if known.Etag(docstore.ClusterTxTag, clusterTx.ID) >= clusterTx.Index {
		c.written = false
		return store.SetLastClusterTx(tx, clusterTx)
	}
	// A transaction may write a document twice, so all documents are checked before the first write.
	isPending := make([]bool, len(c.Writes))
	for i := range c.Writes {
		if w := &c.Writes[i]; w.Version == nil {
			clusterTx.Base = w.Base
			isApplied, err := store.HasClusterTx(tx, w.ID, &clusterTx)
			if err != nil {
				return err
			}
			isPending[i] = !isApplied
		}
	}
	for i := range c.Writes {
		clusterTx.Ordinal = i
		if err := c.Writes[i].run(tx, store, clusterTx, isPending[i]); err != nil {
			return err
		}
	}
	return store.SetLastClusterTx(tx, clusterTx)
}

func (w *ClusterTxWrite) run(tx *storage.WriteTx, store *bundle.Store, clusterTx docstore.ClusterTx, isPending bool) error {
	clusterTx.Base = w.Base
	clusterTx.Serial = w.Serial
	write := docstore.ClusterWrite{Tx: clusterTx, ID: w.ID, Data: w.Data, SaveBefore: w.SaveBefore, IsPending: isPending}
	if w.Version != nil {
		if err := json.Unmarshal(w.Version, &write.Version); err != nil {
			return fmt.Errorf("decode the version of %q in cluster-wide transaction %d: %w", w.ID, clusterTx.Index, err)
		}
	}
	return store.ApplyClusterWrite(tx, &write)
}

// SizeBytes implements Command.
func (c *ApplyClusterTx) SizeBytes() int {
	n := 0
	for i := range c.Writes {
		n += len(c.Writes[i].Data) + len(c.Writes[i].ID) + len(c.Writes[i].Version)
	}
	return n
}

// Traits implements Command.
func (c *ApplyClusterTx) Traits() Traits {
	const traits = Local | SkipsWriteGuard | Committed
	for i := range c.Writes {
		if c.Writes[i].Data != nil {
			return traits
		}
	}
	return traits | FreesSpace
}

// eachCommand yields ordinary commands that reproduce the effect of c in another database, for a
// recording (recorder.go). It returns false if yield has stopped it.
func (c *ApplyClusterTx) eachCommand(yield func(Command) bool) bool {
	if !c.written {
		return true
	}
	for _, w := range c.Writes {
		var cmd Command = &Delete{ID: w.ID}
		if w.Data != nil {
			cmd = &Put{In: docstore.Put{ID: w.ID, Data: w.Data, Separator: docstore.NoSeparator}, Out: PutResult{ID: w.ID}}
		}
		if !yield(cmd) {
			return false
		}
	}
	return true
}

// LastClusterTx returns the Raft log index of the last cluster-wide transaction that the database
// has applied, or 0 if there is none. id is the ID field of docstore.ClusterTx.
func (db *DB) LastClusterTx(id string) (index int64, err error) {
	err = db.View(func(tx *storage.ReadTx) error {
		index, err = db.store.LastClusterTx(tx, id)
		return err
	})
	return index, err
}
