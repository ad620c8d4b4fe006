package clustertx

import (
	"cmp"
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// Guards holds the atomic guards of a set of documents, as of one index of the Raft log. A guard is
// a compare-exchange value per document, whose index is normally the Raft index of the last
// cluster-wide transaction that wrote the document.
//
// Clients see a guard as the RAFT entry of a change vector. They send it back with a write, to
// state which version of the document they have read. Callers must read the guards first and the
// documents afterwards, from DatabaseAt(Index), so that no document is older than its guard.
type Guards struct {
	Index uint64 // Raft index at which the guards were read

	clusterTxID string            // ID of the database's cluster-wide transactions in change vectors
	indexByKey  map[string]uint64 // Raft index of each existing guard, by the guard's key

	detachedKeys map[string]bool // see values.CompareExchange.IsDetachedGuard
	strictKeys   map[string]bool // see values.CompareExchange.IsStrictGuard

	usesWriteSets bool                // see values.UsesWriteSets
	strictVector  changevector.Vector // values.StrictLog.TransactionVector

	// logEpochStart is the first index of the Raft log's current epoch. Each recovery of the
	// cluster makes the log skip ahead to a new epoch (see state.IndexAfterRecovery), so entries
	// before this index may have been lost. These epochs are unrelated to the epochs of replicas.
	logEpochStart uint64
}

// Guards reads the guards of the documents with these IDs from this node's state, which may be
// stale. Cluster-wide sessions call Service.View instead, which is linearizable.
func (s *Service) Guards(name string, ids []string) (Guards, error) {
	d, ok := s.cluster.State().Database(name)
	if !ok {
		return Guards{}, &state.DatabaseMissingError{Name: name}
	}
	if err := s.checkReplicaIsComplete(d); err != nil {
		return Guards{}, err
	}
	g := Guards{clusterTxID: d.Topology.ClusterTransactionID, indexByKey: make(map[string]uint64, len(ids))}
	g.detachedKeys = map[string]bool{}
	g.strictKeys = map[string]bool{}
	// A single server raises its version with the first transaction.
	mayRaiseVersion := s.cluster.IsSingleNode() && cmp.Or(s.config.Cluster.VersionMax, state.NewestVersion) >= state.WritePathVersion
	g.usesWriteSets = values.UsesWriteSets(s.cluster.State(), d) || d.IsStrict() && mayRaiseVersion
	g.logEpochStart = state.EpochStart(s.cluster.State().Index)
	err := s.cluster.ViewValues(name, func(v *values.View) error {
		log, err := v.StrictLog()
		if err != nil {
			return err
		}
		if g.strictVector, err = changevector.Parse(log.TransactionVector); err != nil {
			return err
		}
		if g.Index, err = v.Index(); err != nil {
			return err
		}
		for _, id := range ids {
			if id == "" {
				continue
			}
			value, ok, err := v.Get(values.GuardKey(id))
			if err != nil {
				return err
			}
			if ok {
				g.indexByKey[values.GuardKey(id)] = value.Index
				g.detachedKeys[values.GuardKey(id)] = value.IsDetachedGuard()
				g.strictKeys[values.GuardKey(id)] = value.IsStrictGuard()
			}
		}
		return nil
	})
	return g, err
}

// Vector returns the change vector to send to a client for a document whose stored change vector is
// changeVector: the stored vector with the document's guard as its RAFT entry. That is normally
// changeVector itself, because ordinary writes keep the entry of the last cluster-wide transaction.
// It differs if the guard was recreated (see values.RestoreGuards), or if a user has changed or
// removed the guard directly.
func (g *Guards) Vector(id, changeVector string) string {
	v, err := changevector.Parse(changeVector)
	guardIndex := int64(g.indexByKey[values.GuardKey(id)])
	writtenIndex := v.Etag(docstore.ClusterTxTag, g.clusterTxID)
	// If writtenIndex > g.Index, the document was written after the guard was read.
	if err != nil || writtenIndex == guardIndex || writtenIndex > int64(g.Index) {
		return changeVector
	}
	// A transaction in a write set compares the stored vector, and adds no entry to it.
	isGuardImplied := g.usesWriteSets && !g.isAheadOf(id, v)
	if isGuardImplied || g.strictKeys[values.GuardKey(id)] || g.isOutdated(id, v) {
		return changeVector
	}
	if guardIndex != 0 {
		return v.With(docstore.ClusterTxTag, guardIndex, g.clusterTxID).String()
	}
	return slices.DeleteFunc(v, func(e changevector.Entry) bool {
		return e.Tag == docstore.ClusterTxTag && e.DatabaseID == g.clusterTxID
	}).String()
}

// ForMissingDocument returns the index of a missing document's leftover guard, as after an ordinary
// delete, and a change vector for recreating the document. ok is false if there is no guard.
func (g *Guards) ForMissingDocument(id string) (index uint64, changeVector string, ok bool) {
	index, ok = g.indexByKey[values.GuardKey(id)]
	if !ok {
		return 0, "", false
	}
	v := changevector.Vector{}.With(docstore.ClusterTxTag, int64(index), g.clusterTxID)
	if g.usesWriteSets && !g.strictKeys[values.GuardKey(id)] {
		// The deleted document may have had exactly this vector, and a session that has loaded it must
		// conflict. No document has an entry for position 0 of a transaction.
		v = v.With(docstore.OrderTag, int64(index)*docstore.ClusterTxWritesMax, g.clusterTxID)
	}
	return index, v.String(), true
}

// resolveExpectedGuards calls setExpectedGuards for the document writes in cmd, and recreates
// guards and retries until none is missing or outdated. loadedVectors holds the change vectors with
// which the caller loaded the documents. It returns a *StaleDocumentError if an ordinary write has
// changed a document since the caller read it.
//
// This check runs on this node before the transaction is committed. An ordinary write that happens
// between the check and the commit is overwritten.
func (s *Service) resolveExpectedGuards(ctx context.Context, cmd *values.Transaction, loadedVectors []string) error {
	if cmd.Unguarded || len(cmd.Documents) == 0 {
		return nil
	}
	ids := documentIDs(cmd.Documents)
	for {
		guards, err := s.Guards(cmd.Name, ids)
		if err != nil {
			return err
		}
		db, err := s.DatabaseAt(ctx, cmd.Name, guards.Index)
		if err != nil {
			return err
		}
		var toRecreate []values.MissingGuard
		err = db.View(func(tx *storage.ReadTx) (err error) {
			toRecreate, err = guards.setExpectedGuards(tx, db.Store().Documents(), cmd.Documents, loadedVectors)
			return err
		})
		if err != nil || len(toRecreate) == 0 {
			return err
		}
		// Another transaction may write the documents while the guards are being recreated, so the
		// next iteration reads both again.
		if err := values.RestoreGuards(ctx, cmd.Name, toRecreate, s.executor.ClusterAccess(db).Propose); err != nil {
			return err
		}
	}
}

// storedVersion is the stored state of a document ID. vector is the change vector of the document
// or of its tombstone, and is empty if the database has neither. exists is true only for a
// document.
type storedVersion struct {
	vector changevector.Vector
	exists bool
}

func loadVersion(tx storage.Tx, store *docstore.Store, id string) (storedVersion, error) {
	doc, exists, err := store.GetWithoutBody(tx, id)
	text := doc.ChangeVector
	if err == nil && !exists {
		var deleted docstore.Tombstone
		deleted, _, err = store.Tombstone(tx, id)
		text = deleted.ChangeVector
	}
	if err != nil {
		return storedVersion{}, err
	}
	vector, err := changevector.Parse(text)
	return storedVersion{vector: vector, exists: exists}, err
}

// setExpectedGuards sets the guard that each write expects. A delete without a loaded change vector
// accepts any guard. A put without one creates the document, and so expects no guard (index 0),
// except for a guard that an ordinary delete has left behind.
//
// It returns the documents whose guards are missing or outdated (see isOutdated). The caller must
// recreate these guards with values.RestoreGuards, and then call setExpectedGuards again.
func (g *Guards) setExpectedGuards(
	tx *storage.ReadTx, store *docstore.Store, writes []values.DocumentWrite, loadedVectors []string,
) (toRecreate []values.MissingGuard, err error) {
	if err := g.checkStrictWrites(tx, store); err != nil {
		return nil, err
	}
	for i := range writes {
		w := &writes[i]
		stored, err := loadVersion(tx, store, w.ID)
		if err != nil {
			return nil, err
		}
		guard := g.indexByKey[values.GuardKey(w.ID)]
		w.Guard = 0
		switch {
		case loadedVectors[i] == "" && w.Document == nil:
			w.AnyGuard = true
		case g.isOutdated(w.ID, stored.vector) && (stored.exists || guard != 0):
			toRecreate = append(toRecreate, values.MissingGuard{ID: w.ID, Index: guard})
		case loadedVectors[i] != "":
			if w.Guard, err = g.expectedGuard(w.ID, loadedVectors[i], stored); err != nil {
				return nil, err
			}
		case !stored.exists && g.clusterTxIndex(stored.vector) <= g.Index:
			// An ordinary delete leaves the guard behind, so expect it. If a transaction after
			// g.Index deleted the document, that transaction has removed the guard.
			w.Guard = guard
		}
	}
	return toRecreate, nil
}

// isOutdated reports whether the transaction that wrote the document version v is missing from the
// cluster's log, so that the document's guard does not reflect that transaction. This happens if
// the documents come from another database, or if replication delivered a transaction that a
// recovery of the cluster then lost.
//
// It also happens after a rollback, in which the server's files, including the Raft log, are
// replaced by an older copy (see ADR 0106). External replication can then bring back the documents
// of a transaction that the log has lost; see foreignTaggedIndex. The Raft index of that
// transaction may be beyond the end of the log, so even a recreated guard can have a lower index.
// In this case the indexes are therefore not compared, and only a missing guard counts as outdated.
func (g *Guards) isOutdated(id string, v changevector.Vector) bool {
	guardIndex, writtenIndex := g.indexByKey[values.GuardKey(id)], g.clusterTxIndex(v)
	if guardIndex == 0 && g.foreignTaggedIndex(v) > writtenIndex {
		return true
	}
	if writtenIndex == 0 {
		return guardIndex == 0 && g.isInherited(v)
	}
	return guardIndex < writtenIndex && writtenIndex < g.logEpochStart
}

// clusterTxIndex returns the index of this database's last transaction in v, or 0 if there is none.
func (g *Guards) clusterTxIndex(v changevector.Vector) uint64 {
	return uint64(v.Etag(docstore.ClusterTxTag, g.clusterTxID))
}

// foreignTaggedIndex returns the Raft index of the last transaction in v that this database
// committed, replicated to a database outside its group, and then received back from there.
// External replication gives the entry of such a transaction the tag changevector.ForeignRaftTag.
// foreignTaggedIndex returns 0 if v has no such entry.
func (g *Guards) foreignTaggedIndex(v changevector.Vector) uint64 {
	return uint64(v.Etag(changevector.ForeignRaftTag, g.clusterTxID))
}

// isInherited reports whether v has an entry for a cluster-wide transaction of another database,
// from whose backup this database was restored.
func (g *Guards) isInherited(v changevector.Vector) bool {
	return slices.ContainsFunc(v, func(e changevector.Entry) bool {
		return e.Tag == docstore.ClusterTxTag && e.DatabaseID != g.clusterTxID
	})
}

// expectedGuard returns the index of the guard that corresponds to loadedVector, the change vector
// with which the caller loaded a document. It returns a *StaleDocumentError if the document has
// changed in a way that the guard would not reveal. In particular, ordinary writes do not change
// the guard, so expectedGuard detects them by comparing the other entries of the stored and the
// loaded change vector.
func (g *Guards) expectedGuard(id, loadedVector string, stored storedVersion) (uint64, error) {
	stale := g.staleError(id, loadedVector, stored)
	loaded, err := changevector.Parse(loadedVector)
	if err != nil {
		return 0, stale // Clients can send any string, and an invalid change vector matches no document.
	}
	index := g.clusterTxIndex(loaded)
	order := changevector.Compare(g.withoutClusterTx(stored.vector), g.withoutClusterTx(loaded))
	if !stored.exists {
		// A transaction that deletes a document also removes its guard. If the caller expects no
		// guard either, comparing guards cannot detect the delete. The delete then shows only in
		// the tombstone or, for a document restored from a backup, in the absence of the document.
		deletedByClusterTx := g.clusterTxIndex(stored.vector) != 0 && (order == changevector.Equal || order == changevector.After)
		if index == 0 && (deletedByClusterTx || len(stored.vector) == 0 && g.isInherited(loaded)) {
			return 0, stale
		}
		if index == 0 && g.mayBeDeletedInWriteSet(loaded, stored.vector) {
			return 0, stale
		}
		// If a rollback (see isOutdated) has removed the deleting transaction from the log, the
		// guard is still in place. The caller has missed that delete if it has loaded a document,
		// rather than only the guard.
		loadedDocument := len(g.withoutClusterTx(loaded)) > 0
		if loadedDocument && g.foreignTaggedIndex(stored.vector) > max(index, g.foreignTaggedIndex(loaded)) {
			return 0, stale
		}
		return index, nil
	}
	// The document is stale if the stored version has writes that the loaded version lacks. A
	// stored version that is older is accepted: the caller has read from a node that is ahead of
	// this node.
	if order == changevector.After || order == changevector.Conflict {
		return 0, stale
	}
	// Queries and ordinary loads return the stored change vector, which does not contain the index
	// of a detached guard. If the caller has loaded the current version in that way, expect the
	// detached guard rather than the index in the vector.
	key := values.GuardKey(id)
	if g.detachedKeys[key] && index == g.clusterTxIndex(stored.vector) && index < g.indexByKey[key] {
		return g.indexByKey[key], nil
	}
	return index, nil
}

// withoutClusterTx returns a copy of v without the entries of this database's cluster-wide
// transactions.
func (g *Guards) withoutClusterTx(v changevector.Vector) changevector.Vector {
	return slices.DeleteFunc(slices.Clone(v), func(e changevector.Entry) bool {
		return changevector.IsTimestamp(e) || changevector.IsClusterTxEntry(e) && e.DatabaseID == g.clusterTxID
	})
}

// staleError returns the error for a document that has changed since it had loadedVector.
func (g *Guards) staleError(id, loadedVector string, stored storedVersion) *StaleDocumentError {
	loaded, _ := changevector.Parse(loadedVector) // An invalid vector has no index.
	stale := &StaleDocumentError{ID: id, Expected: loadedVector, ExpectedIndex: g.clusterTxIndex(loaded)}
	if stored.exists {
		stale.Actual, stale.ActualIndex = stored.vector.String(), g.clusterTxIndex(stored.vector)
	}
	return stale
}
