package docstore

import "slices"

// KeptConflicts selects the documents that go into conflict when another replica sends a concurrent
// version. For all other documents, the latest version wins. It must not be modified after it is
// passed to a store.
type KeptConflicts struct {
	All         bool
	Collections []string // case-insensitive
}

// SetKeptConflicts sets which conflicts the store keeps. nil keeps none.
func (s *Store) SetKeptConflicts(k *KeptConflicts) {
	if k != nil {
		folded := &KeptConflicts{All: k.All}
		for _, name := range k.Collections {
			folded.Collections = append(folded.Collections, string(collectionKey(name)))
		}
		k = folded
	}
	s.keptConflicts.Store(k)
}

// keepsConflict reports whether two concurrent versions are both kept as a conflict. Cluster-wide
// transactions and HiLo documents have their own order, so they are always resolved automatically.
func (w *write) keepsConflict(in IncomingVersion, decision *applyDecision) bool {
	k := w.store.keptConflicts.Load()
	if k == nil || decision.sameContent || decision.local.deleted && decision.remote.deleted || decision.local.clusterTx != decision.remote.clusterTx ||
		decision.local.hiLo+decision.remote.hiLo > 0 || decision.areBookkeeping() {
		return false
	}
	return k.All || slices.Contains(k.Collections, string(decision.local.collection)) ||
		slices.Contains(k.Collections, string(decision.remote.collection))
}
