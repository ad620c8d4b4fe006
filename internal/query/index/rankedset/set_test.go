package rankedset

import (
	"maps"
	"slices"
	"strconv"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// sampleKeys returns keys of every height, so that a small set has fences on all levels.
func sampleKeys() (keys []string) {
	missing := [topLevel + 1]int{80, 20, 8, 4}
	for i := 0; missing[topLevel] > 0; i++ {
		key := strconv.Itoa(i)
		if h := height([]byte(key)); missing[h] > 0 {
			missing[h]--
			keys = append(keys, key)
		}
	}
	slices.Reverse(keys) // rapid prefers the first values
	return keys
}

func TestSet_MatchesModel(t *testing.T) {
	keys := rapid.SampledFrom(sampleKeys())
	rapid.Check(t, func(t *rapid.T) {
		env, model := storagetest.NewEnv(t), map[string]bool{}
		defer env.MustClose(t)
		for range 20 {
			var changes []Change
			for _, key := range rapid.SliceOf(keys).Draw(t, "removed") {
				changes = append(changes, Change{Key: []byte(key), Remove: true})
				delete(model, key)
			}
			for _, key := range rapid.SliceOf(keys).Draw(t, "added") {
				changes = append(changes, Change{Key: []byte(key)})
				model[key] = true
			}
			slices.Reverse(changes)
			env.MustUpdate(t, func(tx *storage.WriteTx) error {
				tree, err := tx.WriteTree("set")
				if err != nil {
					return err
				}
				return Apply(tree, changes)
			})

			from, to := keys.Draw(t, "from"), keys.Draw(t, "to")
			want := slices.DeleteFunc(slices.Sorted(maps.Keys(model)), func(key string) bool { return key < from || key >= to })
			env.MustView(t, func(tx storage.Tx) {
				tree, _ := tx.Tree("set")
				wantRange(t, Open(tree), []byte(from), []byte(to), want)
			})
		}
	})
}

func wantRange(t *rapid.T, s Set, from, to []byte, want []string) {
	if err := s.Check(); err != nil {
		t.Fatal(err)
	}
	if got, err := s.Count(from, to); got != len(want) || err != nil {
		t.Fatalf("Count = %d, %v; want %d", got, err, len(want))
	}
	for _, reverse := range []bool{false, true} {
		keys := s.Iterate(from, to, reverse)
		for _, key := range append(want, "") {
			if got, err := keys.Next(); string(got) != key || err != nil {
				t.Fatalf("Next = %q, %v; want %q", got, err, key)
			}
		}
		slices.Reverse(want)
	}
}
