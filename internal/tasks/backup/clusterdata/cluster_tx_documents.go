package clusterdata

import (
	"bytes"
	"context"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// scanRowsMax bounds the rows that one read transaction of scanClusterTxDocuments visits.
const scanRowsMax = 65_536

// scanClusterTxDocuments calls visit for each document and tombstone of db that a cluster-wide
// transaction has written, with its change vector. For a tombstone, visit gets an empty id.
func scanClusterTxDocuments(ctx context.Context, db *database.DB, visit func(id string, v changevector.Vector)) error {
	var after int64
	scan := func(tx *storage.ReadTx) (more bool, err error) {
		rows := 0
		for c, err := range db.Store().Feed(tx, after, bundle.NewKinds(bundle.Documents, bundle.Tombstones)) {
			if err != nil {
				return false, err
			}
			if rows++; rows > scanRowsMax {
				return true, nil
			}
			after = c.Etag
			if !bytes.Contains(c.VectorText(), []byte(docstore.ClusterTxTag+":")) {
				continue
			}
			v, err := changevector.Parse(string(c.VectorText()))
			if err != nil {
				return false, err
			}
			if c.Kind == bundle.Documents {
				visit(c.DocumentID(), v)
			} else {
				visit("", v)
			}
		}
		return false, nil
	}
	for more := true; more && ctx.Err() == nil; {
		err := db.View(func(tx *storage.ReadTx) (err error) {
			more, err = scan(tx)
			return err
		})
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

// GuardDocuments gives an atomic guard to each document of db that a cluster-wide transaction has
// written. It is for backups that do not list their guards.
func GuardDocuments(ctx context.Context, c Cluster, db *database.DB) error {
	record, err := c.Record()
	if err != nil {
		return err
	}
	var guards []values.MissingGuard
	err = scanClusterTxDocuments(ctx, db, func(id string, _ changevector.Vector) {
		if id != "" {
			guards = append(guards, values.MissingGuard{ID: id})
		}
	})
	if err != nil {
		return err
	}
	return values.RestoreGuards(ctx, record.Name, guards, c.Propose)
}

// inventory records which cluster-wide transactions the restored documents contain.
type inventory struct {
	// A cluster-wide transaction appears in a change vector as an entry with the tag
	// docstore.ClusterTxTag, the database's ID for such transactions (head.DecisionID), and the
	// transaction's Raft log index. newest holds the highest such index for each ID. There are
	// several IDs if the original was itself restored.
	newest changevector.Vector
	// newerDocuments lists the documents and tombstones that were written by a transaction whose
	// Raft log index is higher than head.Index. The cluster data does not reflect those
	// transactions.
	newerDocuments []writtenDocument
}

// writtenDocument is a document with the Raft log index of the last cluster-wide transaction that
// wrote it.
type writtenDocument struct {
	id    string // empty for a tombstone
	index uint64
}

// takeInventory fills a.inventory from the change vectors of the restored documents and tombstones.
func (a *applier) takeInventory(ctx context.Context) error {
	return scanClusterTxDocuments(ctx, a.DB, func(id string, v changevector.Vector) {
		for _, e := range v {
			if e.Tag != docstore.ClusterTxTag {
				continue
			}
			if e.Etag > a.inventory.newest.Etag(e.Tag, e.DatabaseID) {
				a.inventory.newest = changevector.Merge(a.inventory.newest, docstore.ClusterTxsUpTo(e.DatabaseID, e.Etag))
			}
			if e.DatabaseID == a.head.DecisionID && uint64(e.Etag) > a.head.Index {
				a.inventory.newerDocuments = append(a.inventory.newerDocuments, writtenDocument{id: id, index: uint64(e.Etag)})
			}
		}
	})
}

// restoreGuards restores the atomic guards. Like all restored compare-exchange values, they get new
// Raft log indexes in this cluster.
func (a *applier) restoreGuards(ctx context.Context) error {
	if !a.head.Guards {
		return GuardDocuments(ctx, a.Cluster, a.DB)
	}
	var guards []values.MissingGuard
	for _, e := range a.sortedEntries(guardKind) {
		guards = append(guards, values.MissingGuard{ID: e.Key})
	}
	return values.RestoreGuards(ctx, a.databaseName, guards, a.Cluster.Propose)
}

// markTransactionsKnown adds the original's cluster-wide transactions to the change vector of what
// the database is known to contain. Replicas keep a tombstone until they all know every entry of
// its change vector. No further transactions will arrive under the original's ID, so without this
// step the tombstones of those transactions would never be purged.
func (a *applier) markTransactionsKnown(ctx context.Context) error {
	if a.MayHaveOlderNodes {
		return nil
	}
	known := a.inventory.newest
	last, err := a.DB.LastClusterTx(a.head.DecisionID)
	if last > 0 {
		known = changevector.Merge(known, docstore.ClusterTxsUpTo(a.head.DecisionID, last))
	}
	if err != nil || len(known) == 0 {
		return err
	}
	return a.DB.Do(ctx, &database.AdvanceKnown{Vector: known})
}
