package btree_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/storage/btree"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// InMemory and Prefetch make memPages and slicePages implement page.Prefetcher, without which
// GetMany finds nothing.
func (m *memPages) InMemory() bool                  { return true }
func (m *memPages) Prefetch([]page.Location) uint64 { return 0 }

func (s *slicePages) InMemory() bool { return true }

func (s *slicePages) Prefetch(locations []page.Location) (sink uint64) {
	for _, loc := range locations {
		sink += uint64(s.pages[loc.Page][0]) + uint64(s.pages[loc.Page][loc.Off])
	}
	return sink
}

// wantGetManyMatchesGet checks that GetMany returns the same values as Get. It may return nil only
// for missing keys and for values of 2000 bytes or more, which are near or above the length at
// which a value moves to an overflow run.
func wantGetManyMatchesGet(t fatalHelper, view btree.View, keys []string) {
	t.Helper()
	const shortBytes = 2000
	var l btree.Lookups
	for chunk := range slices.Chunk(keys, btree.LookupsMax) {
		for i, key := range chunk {
			l.Keys[i] = []byte(key)
		}
		l.Consecutive = len(keys)%2 == 0 // only a hint, so it must work for any keys
		view.GetMany(&l, len(chunk))
		for i, key := range chunk {
			want, ok, _ := view.Get([]byte(key))
			got := l.Values[i]
			if got == nil && ok && len(want) < shortBytes || got != nil && (!ok || string(got) != string(want)) {
				t.Fatalf("GetMany(%.40q) = %.40q; Get gives %.40q, %v", key, got, want, ok)
			}
		}
	}
}

// BenchmarkLookups is the worked example in docs/internals/engine-speed.md. It looks up the IDs of
// 25 query results with four successively optimized algorithms, in a tree that fits into the CPU
// cache and in one that does not. The first three look up one ID at a time, and "4-together" looks
// up all 25 with one call of GetMany.
func BenchmarkLookups(b *testing.B) {
	for _, idCount := range []int{20_000, 5_000_000} {
		b.Run(fmt.Sprint("ids=", idCount), func(b *testing.B) { benchLookups(b, idCount) })
	}
}

func benchLookups(b *testing.B, idCount int) {
	b.Helper()
	const idsPerQuery = 25
	tree := btree.New(&slicePages{pages: make([][]byte, 3)}, btree.State{})
	var key []byte
	for i := range idCount {
		key = fmt.Appendf(key[:0], "orders/%d-a", i)
		if err := tree.Put(key, []byte("12345678")); err != nil {
			b.Fatal(err)
		}
	}
	random, ids := rand.New(rand.NewPCG(1, 2)), make([][]byte, idsPerQuery<<14)
	for i := range ids {
		ids[i] = fmt.Appendf(nil, "orders/%d-a", random.IntN(idCount))
	}
	view := tree.View()
	var l btree.Lookups
	findAll := func(has func(id []byte) bool) func([][]byte) bool {
		return func(ids [][]byte) bool { return !slices.ContainsFunc(ids, func(id []byte) bool { return !has(id) }) }
	}
	for _, step := range []struct {
		name string
		find func(ids [][]byte) bool
	}{
		{"1-bisect", findAll(func(id []byte) bool { return view.Has(id, btree.ByWholeKeys, btree.ByWholeKeys) })},
		{"2-branchless", findAll(func(id []byte) bool { return view.Has(id, btree.ByBranchless, btree.ByBranchless) })},
		{"3-probes", findAll(func(id []byte) bool { return view.Has(id, btree.ByBranchless, btree.ByProbes) })},
		{"4-together", func(ids [][]byte) bool {
			view.GetMany(&l, copy(l.Keys[:], ids))
			return l.Values[0] != nil
		}},
	} {
		b.Run(step.name, func(b *testing.B) {
			for start := 0; b.Loop(); start = (start + idsPerQuery) % len(ids) {
				if !step.find(ids[start : start+idsPerQuery]) {
					b.Fatal("an ID is missing")
				}
			}
		})
	}
}
