package docstore

import "slices"

// KeptConflicts says which documents stay in conflict when another copy has written a version without knowing of the one that is here. Otherwise the latest one wins. It must not be changed once a store has it.
type KeptConflicts struct {
	All         bool
	Collections []string // in any casing
}

// SetKeptConflicts replaces that; nil keeps none.
func (s *Store) SetKeptConflicts(k *KeptConflicts) {
	if k != nil {
		folded := &KeptConflicts{All: k.All}
		for _, name := range k.Collections {
			folded.Collections = append(folded.Collections, string(collectionKey(name)))
		}
		k = folded
	}
	s.kept.Store(k)
}

// keepsConflict tells whether two versions both stay. What the cluster has decided, and numbers that were given out, have an order of their own.
func (w *write) keepsConflict(in Incoming, p *plan) bool {
	k := w.store.kept.Load()
	if k == nil || p.same || p.mine.deleted && p.others.deleted || p.mine.decision != p.others.decision || p.mine.hiLo+p.others.hiLo > 0 || p.areBookkeeping() {
		return false
	}
	return k.All || slices.Contains(k.Collections, string(p.mine.collection)) || slices.Contains(k.Collections, string(p.others.collection))
}
