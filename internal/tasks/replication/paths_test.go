package replication_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// The random IDs are made of only five characters, so that they often collide. The characters
// include both cases of a letter, one that sorts before "*" and some that sort after it.
func TestPaths_IntersectMatchesModel(t *testing.T) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(1, 1))
	randomID := func() (text string) {
		for range 1 + rng.IntN(3) {
			text += string("aAb!/"[rng.IntN(5)])
		}
		return text
	}
	randomPaths := func() (list []string, paths replication.Paths) {
		for range rng.IntN(5) {
			list = append(list, randomID()+strings.Repeat("*", rng.IntN(2)))
		}
		paths, err := replication.ParsePaths(list)
		must(t, err)
		return list, paths
	}
	modelAllows := func(list []string, id string) bool {
		return slices.ContainsFunc(list, func(path string) bool {
			prefix, isPrefix := strings.CutSuffix(strings.ToLower(path), "*")
			return strings.EqualFold(path, id) || isPrefix && strings.HasPrefix(strings.ToLower(id), prefix)
		})
	}
	for range 1000 {
		firstList, first := randomPaths()
		secondList, second := randomPaths()
		intersection, err := replication.ParsePaths(first.Intersect(second).List())
		must(t, err)
		for range 20 {
			if id := randomID(); first.Allows(id) != modelAllows(firstList, id) || intersection.Allows(id) != (modelAllows(firstList, id) && modelAllows(secondList, id)) {
				t.Fatalf("Allows(%q) differs from the model for paths %q and %q, whose intersection is %q", id, firstList, secondList, intersection.List())
			}
		}
	}
}

// The last two cases exceed docstore.IDBytesMax and PathsMax.
func TestParsePaths_RejectsInvalidPaths(t *testing.T) {
	t.Parallel()
	for _, list := range [][]string{{""}, {"a*b"}, {"a**"}, {strings.Repeat("a", 513)}, slices.Repeat([]string{"a"}, replication.PathsMax+1)} {
		if _, err := replication.ParsePaths(list); err == nil {
			t.Errorf("ParsePaths(%.20q...) succeeded, want an error", list[0])
		}
	}
}
