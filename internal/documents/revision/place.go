package revision

import (
	"cmp"
	"math"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// This file finds the keys of revisions that are not stored together with their version: those of a
// replaced document, of the loser of a conflict, from a dump, or from an earlier release.

// lineage holds what decides whether one revision descends from another.
type lineage struct {
	vector   changevector.Vector
	isDelete bool
}

func lineageOf(row *table.Row) lineage {
	return lineage{vector: vectorOf(row), isDelete: isDelete(row)}
}

func (r *Revision) lineage() lineage {
	return lineage{vector: parseVector(r.Vector), isDelete: r.Flags&docrow.DeleteRevision != 0}
}

// isAncestorOf reports whether other includes all writes of l, and more. The delete revision of a
// pair also counts as an ancestor of its put revision; see lookup.go.
func (l lineage) isAncestorOf(other lineage) bool {
	order := changevector.CompareVersions(l.vector, other.vector)
	return order == changevector.Before || order == changevector.Equal && l.isDelete && !other.isDelete
}

// relatives holds the stored revisions between which a version belongs.
type relatives struct {
	ancestor    Key     // the key of the newest ancestor; zero if there is none
	descendants []entry // newest first
}

// findRelatives searches the newest revisions for the relatives of a version.
func (h *History) findRelatives(own lineage) (found relatives, err error) {
	seen := 0
	for row, err := range h.store.ordered(h.tx, h.prefix, newestFirst) {
		if seen++; err != nil || seen > relativesMax {
			return found, err
		}
		switch other := lineageOf(&row.Row); {
		case other.isAncestorOf(own):
			found.ancestor = row.key
			return found, nil
		case own.isAncestorOf(other):
			found.descendants = append(found.descendants, entry{key: row.key, etag: docrow.Etag(&row.Row)})
		}
	}
	return found, nil
}

// place returns k, moved as far as necessary to lie after the ancestor and before the descendants.
func (r relatives) place(k Key) Key {
	k = k.After(r.ancestor)
	if n := len(r.descendants); n > 0 && k.Compare(r.descendants[n-1].key) >= 0 {
		k = r.descendants[n-1].key
		k.Ticks--
	}
	return k
}

// placeCurrent raises the key of the stored document's revision above the others. The exception are
// its descendants, which can arrive before the document does.
func (h *History) placeCurrent(r *Revision) error {
	found, err := h.findRelatives(r.lineage())
	if err == nil && len(found.descendants) == 0 {
		found.ancestor, err = keyBefore(h.tx, h.prefix, keyAfterAll())
	}
	r.Key = found.place(r.Key)
	return err
}

// placeAmongRelatives moves the key of r after its ancestors, and before its descendants.
func (h *History) placeAmongRelatives(r *Revision) error {
	found, err := h.findRelatives(r.lineage())
	r.Key = found.place(r.Key)
	return err
}

// placeAfterEarlierDelete raises Key.ClusterTx of a loser to that of the newest delete before its
// time. If the tombstone was purged, the change vector of a recreated document lacks the cluster-wide
// transactions of its history, and would sort before them. The loser stays before the transaction to
// which it has lost, which winnerTx identifies.
func (h *History) placeAfterEarlierDelete(r *Revision, winnerTx int64) error {
	if h.cfg.HasOtherReplicas && !h.cfg.ReplicatesRetention {
		return nil // Replicas of earlier releases derive the order from the change vector.
	}
	seen := 0
	for row, err := range h.store.ordered(h.tx, h.prefix, newestFirst) {
		if seen++; err != nil || seen > relativesMax || row.key.ClusterTx <= r.Key.ClusterTx {
			return err
		}
		hasWon := r.Key.ClusterTx < winnerTx && winnerTx <= row.key.ClusterTx
		if !hasWon && isDelete(&row.Row) && row.key.compareTimes(r.Key) < 0 {
			r.Key.ClusterTx = row.key.ClusterTx
			break
		}
	}
	return nil
}

// placeByTime orders a revision by the times of its key, or else by its own time, as far as its
// relatives allow. It takes Key.ClusterTx from the first revision that is later, or from the newest.
func (h *History) placeByTime(r *Revision) error {
	newest, err := keyBefore(h.tx, h.prefix, keyAfterAll())
	if err != nil {
		return err
	}
	r.Key = cmp.Or(r.Key, KeyAt(r.Ticks))
	low, high := int64(0), newest.ClusterTx
	for low < high {
		middle := low + (high-low)/2
		last, err := keyBefore(h.tx, h.prefix, Key{ClusterTx: middle + 1, Rank: math.MinInt64})
		if err != nil {
			return err
		}
		if last.IsZero() || last.compareTimes(r.Key) < 0 {
			low = middle + 1
		} else {
			high = last.ClusterTx
		}
	}
	r.Key.ClusterTx = high
	return h.placeAmongRelatives(r)
}
