package clustertx

import (
	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// isCurrent reports whether loadedVector describes the stored state of a document in a strict
// database. An empty vector describes a missing document.
func (g *Guards) isCurrent(id, loadedVector string, stored storedVersion) bool {
	if !stored.exists {
		_, leftover, _ := g.ForMissingDocument(id)
		return loadedVector == "" || loadedVector == leftover
	}
	loaded, err := changevector.Parse(loadedVector)
	if err != nil || changevector.Compare(g.withoutClusterTx(stored.vector), g.withoutClusterTx(loaded)) != changevector.Equal {
		return false
	}
	loadedIndex, storedIndex := g.clusterTxIndex(loaded), g.clusterTxIndex(stored.vector)
	if loadedIndex == storedIndex {
		return !g.isAheadOf(id, stored.vector)
	}
	return loadedIndex > storedIndex && loadedIndex == g.indexByKey[values.GuardKey(id)]
}

// isAheadOf reports whether the guard of a document has changed since the version v was written, as
// it does when a user writes it directly.
func (g *Guards) isAheadOf(id string, v changevector.Vector) bool {
	key := values.GuardKey(id)
	return !g.detachedKeys[key] && g.indexByKey[key] > g.clusterTxIndex(v)
}

// checkStrictWrites returns a *database.IncompleteError if the replica lacks the documents of a
// transaction from a time when the database was strict. The log may have dropped its write set.
func (g *Guards) checkStrictWrites(tx storage.Tx, store *docstore.Store) error {
	if len(g.strictVector) == 0 {
		return nil
	}
	known, err := store.KnownVector(tx)
	if err == nil && !changevector.ContainsLocalWrites(known, g.strictVector) {
		return &database.IncompleteError{Required: g.strictVector, Known: known}
	}
	return err
}

// mayBeDeletedInWriteSet reports whether a transaction from a time when the database was strict may
// have deleted the loaded version of a missing document. It would have left an ordinary tombstone,
// which may have been purged.
func (g *Guards) mayBeDeletedInWriteSet(loaded, tombstone changevector.Vector) bool {
	if len(g.strictVector) == 0 {
		return false
	}
	return changevector.ContainsLocalWrites(g.strictVector, loaded) || changevector.Compare(tombstone, loaded) == changevector.After
}
