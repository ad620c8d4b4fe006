package clustertx

import (
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/planted"
)

// Snapshot is a read transaction with the guards of the documents that a cluster-wide session
// loads.
type Snapshot struct {
	DB     *database.DB
	Tx     *storage.ReadTx
	Guards Guards
}

// View is a linearizable read of the documents with these IDs. It calls read once, with a snapshot
// that has every cluster-wide transaction committed before the call, and in which these documents
// show each transaction completely or not at all. holding is as in database.DB.ViewBy.
//
// Errors: those of cluster.Cluster.Barrier and Node.Database, *IncompleteReplicaError, and that of
// read.
func (s *Service) View(ctx context.Context, name string, ids []string, holding *database.Holding, read func(Snapshot) error) error {
	ctx, cancel := context.WithTimeout(ctx, s.config.Cluster.OperationTimeout)
	defer cancel()
	// Replication can bring a document ahead of the log, without the rest of its transaction. The next round applies the log that far. An index
	// that is still ahead then is none of this log (the cluster was recovered), and must not be waited for again.
	var awaited uint64
	for {
		if !planted.Is(planted.StaleLoad) {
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
		var ahead uint64
		err = db.ViewBy(holding, "", func(tx *storage.ReadTx) (err error) {
			v := Snapshot{DB: db, Tx: tx, Guards: guards}
			if ahead, err = v.aheadOfLog(ids); err != nil || ahead > awaited {
				return err
			}
			return read(v)
		})
		if err != nil || ahead <= awaited {
			return err
		}
		awaited = ahead
	}
}

// aheadOfLog returns the newest transaction that has written one of the documents, and that the snapshot may have only a part of; 0 if there is none.
func (v *Snapshot) aheadOfLog(ids []string) (ahead uint64, err error) {
	if len(ids) < 2 {
		return 0, nil
	}
	store := v.DB.Store().Documents()
	applied, err := store.LastDecision(v.Tx, v.Guards.id)
	if err != nil {
		return 0, err
	}
	for _, id := range ids {
		index, err := v.Guards.writtenAt(v.Tx, store, id)
		if err != nil {
			return 0, err
		}
		if index > max(uint64(applied), v.Guards.Index) {
			ahead = max(ahead, index)
		}
		v.Tx.Forget()
	}
	return ahead, nil
}

// writtenAt returns the index of the last cluster-wide transaction that has put or deleted a document; 0 if none has.
func (g *Guards) writtenAt(tx *storage.ReadTx, store *docstore.Store, id string) (uint64, error) {
	if id == "" {
		return 0, nil
	}
	doc, ok, err := store.Get(tx, id)
	vector := doc.ChangeVector
	if err == nil && !ok {
		var deleted docstore.Tombstone
		deleted, _, err = store.Tombstone(tx, id)
		vector = deleted.ChangeVector
	}
	if err != nil {
		if fault.Of(err) == fault.Conflict {
			return 0, nil // the load reports it
		}
		return 0, err
	}
	v, err := changevector.Parse(vector)
	return uint64(v.Etag(docstore.DecisionTag, g.id)), err
}

// checkComplete refuses a replica that is being filled. It may lack documents whose guards it knows, and a session would overwrite them unseen.
func (s *Service) checkComplete(d *state.Database) error {
	if tag := s.cluster.Tag(); slices.Contains(d.Topology.Promotables, tag) {
		return &IncompleteReplicaError{Name: d.Name, Tag: tag}
	}
	if _, leaves := d.Topology.Leaves(s.cluster.Tag()); leaves { // it may never have been filled, and stays open for a moment
		return &replica.ElsewhereError{Name: d.Name, Nodes: d.Topology.Members}
	}
	return nil
}
