package docstore

import (
	"bytes"
	"encoding/binary"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
)

// Some writes give a document a new change vector although no user changed its body: a new counter
// name, an attachment, a refresh, an expiration, the result of a conflict script. They may run on a
// replica that lacks the newest version. Such a derived version stores its Origin, and competes
// with concurrent versions as the user's write that it derives from (docs/internals/adr/0105).
//
// Invariant: every write has at least the rank of the versions that it replaces. Concurrent
// versions are decided by rank alone, so the winner is the maximum of all versions in whatever
// order they are compared. Origin.Vector never picks a winner. It only shows that the loser is
// obsolete (see IsObsolete), and so needs neither a conflict nor a revision.
//
// Example: replica A writes version U1 at 10:00 and U2 at 10:01. B, which has only U1, adds a new
// counter at 10:02. B's version ranks at 10:00 and loses to U2, whose change vector contains U1.

// Origin identifies the user's write that a version derives from.
type Origin = docrow.Origin

// The minimum number of ticks (100 ns) by which each kind of write outranks the version before it.
// A change of the extension lists adds none. A user's write adds enough to outrank every version
// that the server may derive from the previous one, even if the local clock is behind.
const (
	automaticTicks  = 1
	resolutionTicks = 3 // more than a refresh and an expiration of one of the conflicting versions
	userTicks       = 100
)

// SetStoresOrigins sets whether writes store origins. Builds before cluster version 6 cannot read
// rows that have one.
func (s *Store) SetStoresOrigins(enabled bool) { s.storesOrigins.Store(enabled) }

// StoresOrigins reports whether writes store origins.
func (s *Store) StoresOrigins() bool { return s.storesOrigins.Load() }

// effectiveOrigin returns the stored origin of a version, or else the version itself.
func effectiveOrigin(stored Origin, vector string, ticks int64) Origin {
	if stored.IsZero() {
		return Origin{Vector: vector, Ticks: ticks}
	}
	return stored
}

// RankTime returns the time by which v competes with concurrent versions.
func RankTime(v *Version) time.Time { return ticksToTime(versionOrigin(v).Ticks) }

func versionOrigin(v *Version) Origin {
	return effectiveOrigin(v.Origin, v.ChangeVector, timeToTicks(v.LastModified))
}

// IsObsolete reports whether the writer of other had seen the user's write that v derives from,
// and the reverse is not true.
func IsObsolete(v, other *Version) bool {
	return containsVectorText(other.ChangeVector, versionOrigin(v).Vector) &&
		!containsVectorText(v.ChangeVector, versionOrigin(other).Vector)
}

// containsVectorText reports whether the first change vector includes all writes in the second.
func containsVectorText(superset, subset string) bool {
	a, errA := changevector.Parse(superset)
	b, errB := changevector.Parse(subset)
	return errA == nil && errB == nil && includesWrites(a, b)
}

// mergeVectorTexts merges two change vectors that are known to be valid.
func mergeVectorTexts(a, b string) string {
	x, _ := changevector.Parse(a)
	y, _ := changevector.Parse(b)
	return changevector.Merge(x, y).String()
}

// localOrigin returns the change vector to look up in the known or settled vector, to decide
// whether a delete came after a version. That is o.Vector if the version's origin o was written in
// this group, and else the version's own vector. Without the origin, a derived version from a
// replica that missed the delete would look new, and bring the missing document back.
func localOrigin(o Origin, vector changevector.Vector) changevector.Vector {
	origin, err := changevector.Parse(o.Vector)
	origin = slices.DeleteFunc(origin, IsTimestamp)
	if err != nil || len(origin) == 0 || origin.HasExternalTag() {
		return vector
	}
	return origin
}

// loadRank records the time and the origin of a row that the write replaces. For conflicting
// versions, it keeps the highest times.
func (w *write) loadRank(flags, timeField []byte) {
	ticks := int64(binary.BigEndian.Uint64(timeField))
	rankTicks := ticks
	if w.oldOrigin = docrow.ReadOrigin(flags); !w.oldOrigin.IsZero() {
		rankTicks = w.oldOrigin.Ticks
	}
	if w.conflicted {
		ticks = max(ticks, int64(binary.BigEndian.Uint64(w.oldTicks[:])))
		rankTicks = max(rankTicks, w.oldRankTicks)
	}
	binary.BigEndian.PutUint64(w.oldTicks[:], uint64(ticks))
	w.oldRankTicks = rankTicks
}

// replacesReplicated reports whether the write replaces a version that other replicas may have.
func (w *write) replacesReplicated() bool {
	return (w.exists || w.wasDeleted || w.conflicted) && w.store.hasPeers()
}

// rankTicksMin returns the lowest rank that a user's write may have if replacesReplicated is true.
func (w *write) rankTicksMin() int64 {
	if w.store.storesOrigins.Load() {
		return w.oldRankTicks + userTicks
	}
	return w.oldRankTicks + 1
}

// previousOrigin returns the origin of the document or tombstone that the write replaces.
func (w *write) previousOrigin() Origin {
	return effectiveOrigin(w.oldOrigin, string(w.oldVector), w.oldRankTicks)
}

// stampOrigin sets the origin of a write whose change vector and time are set.
func (w *write) stampOrigin() {
	if !w.store.storesOrigins.Load() {
		return
	}
	canDerive := w.exists && !w.wasIndexOutput // other replicas have never seen the output of an index
	switch {
	case w.clusterTx.Index != 0:
		w.origin = w.clusterTxOrigin()
	case w.automatic && w.conflicted:
		w.origin = w.resolutionOrigin()
	case w.automatic && canDerive:
		w.origin = w.previousOrigin()
		w.origin.Ticks += automaticTicks
	case (w.verb == verbUpdateExtensions || w.verb == verbSave) && canDerive:
		w.origin = w.previousOrigin()
	case w.replacesReplicated() && timeToTicks(w.at) < w.rankTicksMin():
		// An import keeps the document's old time, but the user wrote it now.
		w.origin = Origin{Vector: string(w.vector), Ticks: timeToTicks(w.monotonicTime(w.store.now()))}
	}
	w.origin.Tentative = w.automatic && w.verb == verbDelete && !w.origin.IsZero() && w.store.hasPeers()
}

// clusterTxOrigin returns the origin of a cluster-wide write. The origin names only the
// transaction, because the write's change vector also contains the entries of the version that it
// replaces, which can differ between replicas. It is zero if the vector has no ordinary writes.
func (w *write) clusterTxOrigin() Origin {
	if w.store.addsEntryToClusterTx() || len(ordinaryWrites(string(w.vector))) == 0 {
		return Origin{}
	}
	vector := changevector.Vector{}.With(ClusterTxTag, w.clusterTx.Index, w.clusterTx.ID)
	if timestamp := timestampOf(w.clusterTx.commonEntries()); timestamp != 0 {
		vector = vector.With(changevector.ForeignRaftTag, timestamp, timestampID)
	}
	return Origin{Vector: vector.String(), Ticks: timeToTicks(w.at)}
}

// ordinaryWrites parses a change vector, and omits this cluster's cluster-wide transactions.
func ordinaryWrites(text string) changevector.Vector {
	v, _ := changevector.Parse(text)
	return slices.DeleteFunc(v, IsClusterTxEntry)
}

// resolutionOrigin returns the origin of the server's resolution of a conflict: the origin of the
// version that it picked, or the origins of all versions if it made a new body.
func (w *write) resolutionOrigin() Origin {
	var allOrigins, pickedOrigins string
	for v, err := range w.store.decodeVersions(w.tx, w.versions()) {
		if w.err = err; err != nil {
			return Origin{}
		}
		vector := versionOrigin(&v).Vector
		allOrigins = mergeVectorTexts(allOrigins, vector)
		if bytes.Equal(v.Data, w.input.data) {
			pickedOrigins = mergeVectorTexts(pickedOrigins, vector)
		}
	}
	if pickedOrigins == "" {
		pickedOrigins = allOrigins
	}
	return Origin{Vector: pickedOrigins, Ticks: w.oldRankTicks + resolutionTicks}
}
