package version

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
)

// rank decides which of two concurrent versions wins. No write lowers the rank of a document, so
// the winner is the greatest of all versions, in whatever order they are compared.
type rank struct {
	*Version
	vector    changevector.Vector
	clusterTx int64 // orders the versions by their cluster-wide transactions; see clusterTxRanks
	hiLo      int64 // the highest number that a HiLo document has issued; numbers must not be issued twice
	obsolete  bool  // the writer of the other version had seen the user's write behind this one
}

// newRanks returns the ranks of two concurrent versions.
func newRanks(x, y *Version, cfg *docpolicy.Config) (a, b rank) {
	a = rank{Version: x, vector: parseVector(x.Vector), hiLo: HiLoMaxIssued(x.ID, x.Body)}
	b = rank{Version: y, vector: parseVector(y.Vector), hiLo: HiLoMaxIssued(y.ID, y.Body)}
	a.clusterTx, b.clusterTx = clusterTxRanks(a.vector, b.vector, cfg)
	a.obsolete = a.wasSeenBy(&b)
	b.obsolete = b.wasSeenBy(&a)
	return a, b
}

// wasSeenBy reports whether the writer of other had seen the origin of r. The origin of a
// cluster-wide write that keeps attachments names writes that its change vector lacks.
func (r *rank) wasSeenBy(other *rank) bool {
	return r.isOriginIn(changevector.Merge(other.vector, parseVector(other.Origin.Vector)))
}

// isOriginIn reports whether vector includes the user's write that r is or derives from.
func (r *rank) isOriginIn(vector changevector.Vector) bool {
	origin := parseVector(r.EffectiveOrigin().Vector)
	isRaftEntry := func(e changevector.Entry) bool { return e.Tag == changevector.RaftTag }
	const keptAttachments = docrow.FromClusterTransaction | docrow.HasAttachments
	if r.Flags&keptAttachments == keptAttachments && !r.Origin.IsZero() && slices.ContainsFunc(origin, isRaftEntry) {
		// The transaction identifies the write. The other entries are those of the replaced version.
		origin = slices.DeleteFunc(origin, func(e changevector.Entry) bool { return !isRaftEntry(e) && e.Tag != changevector.ForeignRaftTag })
	}
	return changevector.IncludesWrites(vector, origin)
}

func (v *Version) isIndexOutput() bool { return v.Flags&docrow.FromIndex != 0 }

func (r *rank) hasSameContent(other *rank) bool {
	if r.Deleted || other.Deleted {
		return r.Deleted == other.Deleted
	}
	return bytes.Equal(r.Body, other.Body) && bytes.Equal(r.CollectionKey, other.CollectionKey)
}

// compare orders two versions; the greater one wins. If all else is equal, the hashes of the bodies
// decide, which is arbitrary but the same on every replica. An older build, which knows no origins,
// picks the same body if it is given the time of the origin as the version's time.
func (r *rank) compare(other *rank) int {
	c := cmp.Or(
		compareBools(other.isIndexOutput(), r.isIndexOutput()),
		cmp.Compare(r.clusterTx, other.clusterTx),
		cmp.Compare(r.hiLo, other.hiLo),
		cmp.Compare(r.rankTicks(), other.rankTicks()),
		compareBools(r.Deleted, other.Deleted),
	)
	if c != 0 {
		return c
	}
	if !r.hasSameContent(other) {
		a, b := sha256.Sum256(r.Body), sha256.Sum256(other.Body)
		return cmp.Or(bytes.Compare(a[:], b[:]), bytes.Compare(r.CollectionKey, other.CollectionKey))
	}
	return cmp.Or(
		cmp.Compare(r.Ticks, other.Ticks),
		compareBools(r.Origin.Tentative, other.Origin.Tentative),
		// Fewer flags win, because a derived version with the same time can only have lost some.
		cmp.Compare(other.ownFlags(), r.ownFlags()),
		cmp.Compare(r.ID, other.ID),
	)
}

// ownFlags returns the flags that v has on every replica.
func (v *Version) ownFlags() docrow.Flags {
	return v.Flags.WithHistory(false) &^ (docrow.HasExtensions | docrow.Conflicted)
}

// supersedes reports whether r replaces other without a conflict: other is the output of an index,
// or it is obsolete and does not outrank r.
func (r *rank) supersedes(other *rank) bool {
	return other.isIndexOutput() || other.obsolete && r.compare(other) >= 0
}

// mergeVersions returns the winner under the merged change vector.
func mergeVersions(winner, loser *rank) Version {
	merged := *winner.Version
	merged.Vector = mergeStates(winner.vector, loser.vector).AppendText(nil)
	if winner.Origin.IsZero() && loser.Origin.IsZero() {
		return merged
	}
	merged.Origin = winner.EffectiveOrigin()
	if winner.hasSameContent(loser) {
		merged.Origin.Vector = mergeVectorTexts(merged.Origin.Vector, loser.EffectiveOrigin().Vector)
	}
	return merged
}

// clusterTxRanks returns values that order two change vectors by their cluster-wide transactions.
// The log indexes of different clusters cannot be compared, but their sum grows with each
// transaction and is the same in all groups. The sum includes the timestamp of the last transaction,
// if it has one, so the later of two such transactions normally wins. Timestamps are ignored if
// neither vector has a transaction from outside the group, because the indexes are then exact.
//
// A restored database also has indexes of two logs, and the original's may be higher. But builds
// before cluster version 6 compare only the highest index, and all replicas must pick the same
// winner, so such a database uses the sum only from that version on (StoresOrigins is then true).
func clusterTxRanks(a, b changevector.Vector, cfg *docpolicy.Config) (rankA, rankB int64) {
	if !cfg.StoresOrigins && !a.HasExternalTag() && !b.HasExternalTag() || mutation.Is(mutation.CompareForeignRaftIndexes) {
		return highestClusterTxIndex(a), highestClusterTxIndex(b)
	}
	useTimestamps := changevector.HasForeignClusterTx(a) || changevector.HasForeignClusterTx(b)
	isIgnored := func(e changevector.Entry) bool {
		return e.Tag != changevector.ForeignRaftTag || changevector.IsTimestamp(e) && !useTimestamps
	}
	return slices.DeleteFunc(a.Version(), isIgnored).Sum(), slices.DeleteFunc(b.Version(), isIgnored).Sum()
}

func highestClusterTxIndex(v changevector.Vector) (index int64) {
	for _, e := range v {
		if e.Tag == changevector.RaftTag {
			index = max(index, e.Etag)
		}
	}
	return index
}

func compareBools(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	default:
		return -1
	}
}
