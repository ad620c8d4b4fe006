package docstore

import (
	"bytes"
	"cmp"
	"crypto/sha256"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// rank decides which of two concurrent versions wins. No write lowers the rank of a document, so
// the winner is the greatest of all versions, in whatever order they are compared.
type rank struct {
	isIndexOutput bool  // an index wrote the version; it is never replicated, and loses to any other
	clusterTx     int64 // orders the versions by their cluster-wide transactions; see clusterTxRanks
	hiLo          int64 // the highest number that a HiLo document has issued; numbers must not be issued twice
	origin        Origin
	deleted       bool

	body       jsondoc.Doc
	collection []byte
	ticks      int64 // the time of the version itself

	derived  bool // the version is not a user's write itself, and stores the Origin that it derives from
	obsolete bool // the version is derived from a write that the other version's change vector includes
}

// newRank returns the rank of a version, without the fields that depend on the other version.
func newRank(in *IncomingVersion, collectionKey []byte) rank {
	return rank{
		hiLo:       hiLoMaxIssued(in.ID, in.Data),
		origin:     effectiveOrigin(in.Origin, in.ChangeVector, timeToTicks(in.At)),
		deleted:    in.Data == nil,
		body:       in.Data,
		collection: collectionKey,
		ticks:      timeToTicks(in.At),
		derived:    !in.Origin.IsZero(),
	}
}

// completeRanks sets the fields that depend on the change vectors of both concurrent versions.
func (s *Store) completeRanks(a, b *rank, vectorA, vectorB changevector.Vector) {
	a.clusterTx, b.clusterTx = s.clusterTxRanks(vectorA, vectorB)
	a.obsolete = a.derived && a.isOriginIn(vectorB)
	b.obsolete = b.derived && b.isOriginIn(vectorA)
}

func (r *rank) isOriginIn(vector changevector.Vector) bool {
	origin, err := changevector.Parse(r.origin.Vector)
	return err == nil && includesWrites(vector, origin)
}

func (r *rank) hasSameContent(other *rank) bool {
	if r.deleted || other.deleted {
		return r.deleted == other.deleted
	}
	return bytes.Equal(r.body, other.body) && bytes.Equal(r.collection, other.collection)
}

// compare orders two versions; the greater one wins. If all else is equal, the hashes of the bodies
// decide, which is arbitrary but the same on every replica. An older build, which knows no origins,
// picks the same winner if it is given origin.Ticks as the version's time.
func (r *rank) compare(other *rank) int {
	c := cmp.Or(
		compareBools(other.isIndexOutput, r.isIndexOutput),
		cmp.Compare(r.clusterTx, other.clusterTx),
		cmp.Compare(r.hiLo, other.hiLo),
		cmp.Compare(r.origin.Ticks, other.origin.Ticks),
		compareBools(r.deleted, other.deleted),
	)
	if c != 0 {
		return c
	}
	if !r.hasSameContent(other) {
		a, b := sha256.Sum256(r.body), sha256.Sum256(other.body)
		return cmp.Or(bytes.Compare(a[:], b[:]), bytes.Compare(r.collection, other.collection))
	}
	return cmp.Or(cmp.Compare(r.ticks, other.ticks), compareBools(r.origin.Tentative, other.origin.Tentative))
}

// supersedes reports whether r replaces other without a conflict: other is the output of an index,
// or it is obsolete and does not outrank r.
func (r *rank) supersedes(other *rank) bool {
	return other.isIndexOutput || other.obsolete && r.compare(other) >= 0
}

// mergeRanks returns the time and the origin of the version that a and b merge into.
func mergeRanks(a, b *rank) (ticks int64, origin Origin) {
	same := a.hasSameContent(b)
	if a.compare(b) < 0 {
		a, b = b, a
	}
	if !a.derived && !b.derived {
		if same {
			return max(a.ticks, b.ticks), Origin{}
		}
		return a.ticks, Origin{}
	}
	origin = a.origin
	if same {
		origin.Vector = mergeVectorTexts(a.origin.Vector, b.origin.Vector)
	}
	return a.ticks, origin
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
