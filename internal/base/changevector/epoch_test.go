package changevector_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/changevector"
)

const (
	replicaOne = "OneOneOneOneOneOneOneA"
	replicaTwo = "TwoTwoTwoTwoTwoTwoTwoA"

	epochEtagMax = 12
)

// epochIDs returns the IDs of two replicas and of several epochs of each. The IDs at even indexes
// belong to replicaOne, and the others to replicaTwo.
func epochIDs() []string {
	random := rand.New(rand.NewPCG(1, 2))
	ids := []string{replicaOne, replicaTwo}
	for range changevector.EpochsMax + 3 {
		ids = append(ids, changevector.NewEpochID(replicaOne, random), changevector.NewEpochID(replicaTwo, random))
	}
	return ids
}

func drawEpochEntry(t *rapid.T) changevector.Entry {
	id := rapid.SampledFrom(epochIDs()).Draw(t, "id")
	return changevector.Entry{Tag: "A", Etag: rapid.Int64Range(1, epochEtagMax).Draw(t, "etag"), DatabaseID: id}
}

func drawEpochVector(t *rapid.T) (v changevector.Vector) {
	for range rapid.IntRange(0, 20).Draw(t, "entries") {
		e := drawEpochEntry(t)
		v = v.With(e.Tag, e.Etag, e.DatabaseID)
	}
	return v
}

// withDisjointEtags gives each epoch of v its own range of etags, as the epochs of a real replica have.
func withDisjointEtags(v changevector.Vector) changevector.Vector {
	ids := epochIDs()
	for i, e := range v {
		v[i].Etag += int64(slices.Index(ids, e.DatabaseID)) * epochEtagMax
	}
	return v
}

// containsVector reports whether outer includes all writes of inner.
func containsVector(outer, inner changevector.Vector) bool {
	order := changevector.Compare(inner, outer)
	return order == changevector.Before || order == changevector.Equal
}

func TestNewEpochID_BelongsToItsReplica(t *testing.T) {
	ids := epochIDs()
	for i, a := range ids {
		if _, err := changevector.Parse("A:1-" + a); err != nil {
			t.Error(err)
		}
		for j, b := range ids {
			if got, want := changevector.SameReplica(a, b), i%2 == j%2; got != want {
				t.Errorf("SameReplica(%s, %s) = %v, want %v", a, b, got, want)
			}
		}
	}
}

// A merged vector has at most EpochsMax+1 entries of a replica: EpochsMax epochs, and the replica's
// own ID.
func TestMerge_WithEpochsIsCommutativeAssociativeAndBounded(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a, b, c := drawEpochVector(t), drawEpochVector(t), drawEpochVector(t)
		merged := changevector.Merge(a, b)
		if !slices.Equal(merged, changevector.Merge(b, a)) {
			t.Fatal("Merge is not commutative")
		}
		if !slices.Equal(changevector.Merge(merged, c), changevector.Merge(a, changevector.Merge(b, c))) {
			t.Fatal("Merge is not associative")
		}
		if !containsVector(merged, a) || !containsVector(merged, b) {
			t.Fatalf("Merge() = %v, want it to contain both vectors", merged)
		}
		if n := len(merged.ReplicaEntries("A", replicaOne)); n > changevector.EpochsMax+1 {
			t.Fatalf("Merge() = %v with %d entries of one replica, want at most EpochsMax+1", merged, n)
		}
	})
}

func TestIntersect_KeepsImpliedEpochs(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		draw := func() changevector.Vector { return withDisjointEtags(drawEpochVector(t)).Compact() }
		common := draw()
		a, b := changevector.Merge(common, draw()), changevector.Merge(common, draw())
		intersection := changevector.Intersect(a, b)
		if !slices.Equal(intersection, changevector.Intersect(b, a)) {
			t.Fatal("Intersect is not commutative")
		}
		if !containsVector(a, intersection) || !containsVector(b, intersection) {
			t.Fatalf("Intersect() = %v, want both vectors to contain it", intersection)
		}
		if got := changevector.Intersect(a, common); !slices.Equal(got, common) {
			t.Fatalf("Intersect(%v, %v) = %v, want the second vector, which the first contains", a, common, got)
		}
	})
}

func TestIncludes_AgreesWithCompare(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		v, e := drawEpochVector(t), drawEpochEntry(t)
		if got, want := v.Includes(e), containsVector(v, changevector.Vector{e}); got != want {
			t.Fatalf("Includes = %v, want %v", got, want)
		}
	})
}

// To exclude a write, the test lowers the vector to the etag just before that write.
func TestLower_ExcludesWritesAfterEachLimit(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		v := drawEpochVector(t)
		excluded := rapid.SliceOfN(rapid.Custom(drawEpochEntry), 1, 4).Draw(t, "excluded")
		lowered := v
		for _, e := range excluded {
			e.Etag--
			lowered = lowered.CapAt(e)
		}
		if !containsVector(v, lowered) || slices.ContainsFunc(excluded, lowered.Includes) {
			t.Fatalf("lowering %v gave %v, want a contained vector that includes none of the excluded entries", v, lowered)
		}
	})
}
