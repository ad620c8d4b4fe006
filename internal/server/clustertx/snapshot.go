package clustertx

import (
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/storage"
)

// Snapshot is a read transaction with the guards of the documents that a cluster-wide session
// loads.
type Snapshot struct {
	DB     *database.DB
	Tx     *storage.ReadTx
	Guards Guards
}

// View performs a linearizable read of the documents with the given IDs. It calls read once, with a
// snapshot that contains every cluster-wide transaction committed before the call, and in which
// these documents show each transaction either completely or not at all. The argument hold tracks
// the snapshot, as in database.DB.ViewWithHold.
//
// View returns the errors of cluster.Cluster.Barrier, Node.Database and read, or an error of kind
// fault.Unavailable.
//
// The deliberate bug mutation.StaleLoad skips the barrier, so that tests can show that they detect
// stale reads.
func (s *Service) View(ctx context.Context, name string, ids []string, hold *database.SnapshotHold, read func(Snapshot) error) error {
	ctx, cancel := context.WithTimeout(ctx, s.config.Cluster.OperationTimeout)
	defer cancel()
	// Replication can deliver a document ahead of the Raft log, without the rest of its
	// transaction. In that case the loop runs again, which applies the log up to that transaction;
	// awaited is the transaction's Raft index. If that index is still ahead of the log in the next
	// iteration, it does not belong to this log, because the cluster was recovered, and must not be
	// waited for again.
	var awaited uint64
	for {
		if !mutation.Is(mutation.StaleLoad) {
			if err := s.cluster.Barrier(ctx); err != nil {
				return err
			}
		}
		guards, err := s.Guards(name, ids)
		if err != nil {
			return err
		}
		db, err := s.DatabaseAt(ctx, name, guards.Index)
		if err != nil {
			return err
		}
		var aheadIndex uint64
		err = db.ViewWithHold(hold, "", func(tx *storage.ReadTx) (err error) {
			if err := guards.checkStrictWrites(tx, db.Store().Documents()); err != nil {
				return err
			}
			snapshot := Snapshot{DB: db, Tx: tx, Guards: guards}
			if aheadIndex, err = snapshot.indexAheadOfLog(ids); err != nil || aheadIndex > awaited {
				return err
			}
			return read(snapshot)
		})
		if err != nil || aheadIndex <= awaited {
			return err
		}
		awaited = aheadIndex
	}
}

// indexAheadOfLog returns the Raft index of the newest transaction that wrote one of the documents
// and arrived by replication before this node applied it from the log. The snapshot may contain
// only part of such a transaction. It returns 0 if there is none. It also returns 0 for a single
// document, which cannot show only a part of a transaction.
func (s *Snapshot) indexAheadOfLog(ids []string) (aheadIndex uint64, err error) {
	if len(ids) < 2 {
		return 0, nil
	}
	store := s.DB.Store().Documents()
	applied, err := store.LastClusterTx(s.Tx, s.Guards.clusterTxID)
	if err != nil {
		return 0, err
	}
	for _, id := range ids {
		index, err := s.Guards.lastWriteIndex(s.Tx, store, id)
		if err != nil {
			return 0, err
		}
		if index > max(uint64(applied), s.Guards.Index) {
			aheadIndex = max(aheadIndex, index)
		}
		s.Tx.ReleasePages()
	}
	return aheadIndex, nil
}

// lastWriteIndex returns the index of the last cluster-wide transaction that has put or deleted a
// document, or 0 if there is none.
func (g *Guards) lastWriteIndex(tx *storage.ReadTx, store *docstore.Store, id string) (uint64, error) {
	if id == "" {
		return 0, nil
	}
	doc, ok, err := store.GetWithoutBody(tx, id)
	vector := doc.ChangeVector
	if err == nil && !ok {
		var deleted docstore.Tombstone
		deleted, _, err = store.Tombstone(tx, id)
		vector = deleted.ChangeVector
	}
	if err != nil {
		if fault.Of(err) == fault.Conflict {
			return 0, nil // the conflict is reported when the document is loaded
		}
		return 0, err
	}
	v, err := changevector.Parse(vector)
	return uint64(v.Etag(docstore.ClusterTxTag, g.clusterTxID)), err
}

// CheckComplete returns an error if the replica may lack documents because of its role in d.
func (rep *Replica) CheckComplete(d *state.Database) error {
	return rep.service.checkReplicaIsComplete(d)
}

// checkReplicaIsComplete returns an error if this node's replica is a promotable, which is still
// receiving the documents, or has left the group. Such a replica may lack documents whose guards
// it knows, and a session would overwrite them without having read them.
func (s *Service) checkReplicaIsComplete(d *state.Database) error {
	tag := s.cluster.Tag()
	if slices.Contains(d.Topology.Promotables, tag) {
		return fault.Errorf(fault.Unavailable,
			"the replica of database %q on node %s is still being filled: use another node", d.Name, tag)
	}
	// A leaving replica stays open briefly, and may never have been filled completely.
	if _, isLeaving := d.Topology.LeavingReplica(tag); isLeaving || d.IsStrict() && !d.Topology.Has(tag) {
		return &replica.NotHostedError{Name: d.Name, Nodes: d.Topology.Members}
	}
	return nil
}
