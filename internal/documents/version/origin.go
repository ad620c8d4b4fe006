package version

import (
	"bytes"
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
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

// The minimum number of ticks (100 ns) by which each kind of write outranks the version before it.
// A change of the extension lists adds none. A user's write adds enough to outrank every version
// that the server may derive from the previous one, even if the local clock is behind.
const (
	automaticTicks  = 1
	resolutionTicks = 3 // more than a refresh and an expiration of one of the conflicting versions
	userTicks       = 100
)

// EffectiveOrigin returns the stored origin of v, or else v itself.
func (v *Version) EffectiveOrigin() docrow.Origin {
	if v.Origin.IsZero() {
		return docrow.Origin{Vector: string(v.Vector), Ticks: v.Ticks}
	}
	return v.Origin
}

// rankTicks returns the time by which v competes with concurrent versions.
func (v *Version) rankTicks() int64 {
	if v.Origin.IsZero() {
		return v.Ticks
	}
	return v.Origin.Ticks
}

// HistoryTicks returns the time by which a revision of v is ordered, if it is saved later than v. It
// is the rank, except that an imported version keeps its place among the imported revisions.
func (v *Version) HistoryTicks() int64 { return min(v.rankTicks(), v.Ticks) }

// highestRankTicks returns the highest rank of the versions that a write on top of h replaces.
func (h *Head) highestRankTicks() int64 {
	if h.State != InConflict {
		return h.rankTicks()
	}
	highest := int64(math.MinInt64)
	for i := range h.Conflicts {
		highest = max(highest, h.Conflicts[i].rankTicks())
	}
	return highest
}

func originOf(v *docrow.Version) docrow.Origin {
	return cmp.Or(v.Origin, docrow.Origin{Vector: v.ChangeVector, Ticks: docrow.TimeToTicks(v.LastModified)})
}

// RankTime returns the time by which v competes with concurrent versions.
func RankTime(v *docrow.Version) time.Time { return docrow.TicksToTime(originOf(v).Ticks) }

// IsObsolete reports whether the writer of other had seen the user's write that v derives from,
// and the reverse is not true.
func IsObsolete(v, other *docrow.Version) bool {
	return changevector.IncludesWritesText(other.ChangeVector, originOf(v).Vector) &&
		!changevector.IncludesWritesText(v.ChangeVector, originOf(other).Vector)
}

// LocalOrigin returns the change vector to look up in the known or settled vector, to decide
// whether a delete came after a version. That is o.Vector if the version's origin o was written in
// this group, and else the version's own vector. Without the origin, a derived version from a
// replica that missed the delete would look new, and bring the missing document back.
func LocalOrigin(o docrow.Origin, vector changevector.Vector) changevector.Vector {
	origin, err := changevector.Parse(o.Vector)
	origin = slices.DeleteFunc(origin, changevector.IsTimestamp)
	if err != nil || len(origin) == 0 || origin.HasExternalTag() {
		return vector
	}
	return origin
}

// userRankMin returns the lowest rank that a user's write on top of old may have. There is no limit
// if no peer can have the replaced version.
func userRankMin(old *Head, cfg *docpolicy.Config) int64 {
	switch {
	case old.State == Missing || !cfg.HasPeers():
		return math.MinInt64
	case cfg.StoresOrigins:
		return old.highestRankTicks() + userTicks
	}
	return old.highestRankTicks() + 1
}

// monotonicTicks returns the time for a write at now. If peers also accept writes, the time is later
// than the previous version's, whatever the clock shows. A write that ranked below the version that
// it replaces would make the winner depend on the order in which versions reach a replica.
func monotonicTicks(old *Head, now int64, cfg *docpolicy.Config) int64 {
	if old.State == Missing || !cfg.HasPeers() {
		return now
	}
	return max(now, old.Ticks+1, userRankMin(old, cfg))
}

// setRank sets the origin of a local write whose time is set, and the rank of its revision.
func (c *Change) setRank(old *Head, req *Request, cfg *docpolicy.Config) {
	r := rules[req.Source].rank
	canDerive := old.State == Live && !old.isIndexOutput() // Peers have never seen the output of an index.
	var origin docrow.Origin
	switch {
	case r == rankAboveOrigin && old.State == InConflict:
		origin = resolutionOrigin(old, c.Body)
		c.RevisionRank = origin.Ticks
	case r == rankAboveOrigin && canDerive:
		origin = old.EffectiveOrigin()
		origin.Ticks += automaticTicks
		c.RevisionRank = old.HistoryTicks() + automaticTicks
	case r == rankOfOrigin && canDerive:
		origin = old.EffectiveOrigin()
		c.RevisionRank = old.HistoryTicks()
	case cfg.StoresOrigins && c.Ticks < userRankMin(old, cfg):
		// An import keeps the document's old time, but the user wrote it now.
		c.ownOriginTicks = monotonicTicks(old, req.Now, cfg)
	}
	if cfg.StoresOrigins {
		c.Origin = origin
		c.Origin.Tentative = c.Deleted && !origin.IsZero() && cfg.HasConcurrentWriters()
	}
}

// resolutionOrigin returns the origin of the server's resolution of a conflict: the origin of the
// version that it picked, or the origins of all versions if it made a new body.
func resolutionOrigin(old *Head, body jsondoc.Doc) docrow.Origin {
	var all, picked string
	for _, v := range old.Conflicts {
		vector := v.EffectiveOrigin().Vector
		all = mergeVectorTexts(all, vector)
		if bytes.Equal(v.Body, body) {
			picked = mergeVectorTexts(picked, vector)
		}
	}
	return docrow.Origin{Vector: cmp.Or(picked, all), Ticks: old.highestRankTicks() + resolutionTicks}
}
