package btree_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/storage/btree"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// The entries are small and similar in size, so that leaves are split in half, filled through gaps,
// emptied and merged. Puts and deletes randomly follow a Get of the same key or of another one,
// because the tree reuses the result of the last Get.
func TestTree_MatchesMapWithManyEntriesOnAPage(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		pages := newMemPages()
		tree, model := btree.New(pages, btree.State{}), map[string]string{}
		random := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 1))
		keyCount := rapid.SampledFrom([]int{300, 3000, 30000}).Draw(t, "keys")
		key := func() string { return fmt.Sprintf("%05d", random.IntN(keyCount)) }
		for range rapid.IntRange(1, 6).Draw(t, "phases") {
			deletes := rapid.IntRange(0, 10).Draw(t, "deletes per ten operations")
			for range rapid.IntRange(1, 800).Draw(t, "operations") {
				k := key()
				if random.IntN(2) == 0 {
					wantValue(t, tree, model, k)
				}
				if random.IntN(10) == 0 {
					wantValue(t, tree, model, key())
				}
				if random.IntN(10) < deletes {
					_, want := model[k]
					if got, err := tree.Delete([]byte(k)); err != nil || got != want {
						t.Fatalf("delete %s: got %v, %v, want %v", k, got, err, want)
					}
					delete(model, k)
					continue
				}
				model[k] = "value"[:random.IntN(6)]
				if err := tree.Put([]byte(k), []byte(model[k])); err != nil {
					t.Fatal(err)
				}
			}
			wantScansMatchModel(t, tree.View(), model)
			for err := range btree.Check(tree.View(), nil) {
				t.Fatal(err)
			}
		}
	})
}

func wantValue(t *rapid.T, tree *btree.Tree, model map[string]string, key string) {
	want, wantFound := model[key]
	value, ok, err := tree.Get([]byte(key))
	if err != nil || ok != wantFound || string(value) != want {
		t.Fatalf("get %s: got %q, %v, %v, want %q, %v", key, value, ok, err, want, wantFound)
	}
}

// wantScansMatchModel compares a forward and a backward scan with the model.
func wantScansMatchModel(t *rapid.T, view btree.View, model map[string]string) {
	var want, forward, backward []string
	for k, v := range model {
		want = append(want, k+"="+v)
	}
	slices.Sort(want)
	c := view.Cursor()
	for ok := c.First(); ok; ok = c.Next() {
		forward = append(forward, string(c.Key())+"="+string(c.Value()))
	}
	for ok := c.Last(); ok; ok = c.Prev() {
		backward = append(backward, string(c.Key())+"="+string(c.Value()))
	}
	slices.Reverse(backward)
	if c.Err() != nil || !slices.Equal(forward, want) || !slices.Equal(backward, want) || view.Entries() != uint64(len(want)) {
		t.Fatalf("forward scan has %d entries, backward scan %d, Entries() = %d, want %d (error: %v)", len(forward), len(backward), view.Entries(), len(want), c.Err())
	}
}

// Random inserts shift few slots, so the journaled difference is close to the size of the entry.
// Without gaps, it would be four times as large.
func TestPut_RandomKeysChangeFewBytes(t *testing.T) {
	pages := newMemPages()
	tree := btree.New(pages, btree.State{})
	random := rand.New(rand.NewPCG(1, 2))
	put := func(n int) {
		for range n {
			if err := tree.Put(fmt.Appendf(nil, "%016x", random.Uint64()), []byte("12345678")); err != nil {
				t.Fatal(err)
			}
		}
	}
	put(10000)
	total, puts := 0, 1000
	before := map[page.No][]byte{}
	for range puts {
		pages.commit(t)
		put(1)
		for no := range pages.writable {
			total += changedBytes(before[no], pages.runs[no])
			before[no] = bytes.Clone(pages.runs[no])
		}
		// true only in the first iteration, which saves the pages that its put did not copy
		if len(before) < len(pages.runs) {
			for no, run := range pages.runs {
				before[no] = bytes.Clone(run)
			}
		}
	}
	if mean := total / puts; mean > 80 {
		t.Errorf("a put changes %d bytes on average, want at most 80", mean)
	}
}

// changedBytes counts the bytes in which two versions of a page differ. before is nil for a new
// page.
func changedBytes(before, after []byte) (n int) {
	for i, b := range after {
		if before == nil && b != 0 || before != nil && b != before[i] {
			n++
		}
	}
	return n
}

// A Put or Delete may reuse the result of the immediately preceding Get, but of no earlier one. The
// tree starts with 2000 even keys, so key/3000 exists and key/3001 does not.
func TestPut_ReusesOnlyTheLastLookup(t *testing.T) {
	operations := map[string]func(tree *btree.Tree, pages *memPages, key string){
		"get":    func(tree *btree.Tree, _ *memPages, key string) { _, _, _ = tree.Get([]byte(key)) },
		"put":    func(tree *btree.Tree, _ *memPages, key string) { mustPut(t, tree, key, "new") },
		"delete": func(tree *btree.Tree, _ *memPages, key string) { _, _ = tree.Delete([]byte(key)) },
		"failing get": func(tree *btree.Tree, pages *memPages, _ string) {
			pages.failCountdown = 2 // fail on the page below the root
			if _, _, err := tree.Get([]byte("key/0001")); err == nil {
				t.Fatal("Get succeeded, want the injected error")
			}
			pages.failCountdown = 0
		},
	}
	wantEntryCount := func(key string, want uint64, steps ...string) {
		t.Helper()
		pages := newMemPages()
		tree := btree.New(pages, btree.State{})
		for i := range 2000 {
			mustPut(t, tree, fmt.Sprintf("key/%04d", 2*i), "old")
		}
		for _, step := range steps {
			operations[step](tree, pages, key)
		}
		if got := tree.State().Entries; got != want {
			t.Errorf("%s %v: %d entries, want %d", key, steps, got, want)
		}
		wantValid(t, pages, tree.State())
	}
	wantEntryCount("key/3001", 2001, "get", "put")
	wantEntryCount("key/3001", 2001, "get", "put", "put")
	wantEntryCount("key/3001", 2000, "get", "put", "delete")
	wantEntryCount("key/3001", 2000, "get", "delete")
	wantEntryCount("key/3000", 2000, "get", "put")
	wantEntryCount("key/3000", 1999, "get", "delete")
	wantEntryCount("key/3000", 1999, "get", "delete", "delete")
	wantEntryCount("key/3000", 2000, "get", "delete", "put")
	wantEntryCount("key/3001", 2001, "get", "failing get", "put")
	wantEntryCount("key/3000", 1999, "get", "failing get", "delete")
}

// A gap may duplicate the slot of an entry that has an overflow run. Check, Drop and every other
// walk must count that run only once.
func TestDrop_FreesOverflowRunOnceDespiteGaps(t *testing.T) {
	pages := newMemPages()
	tree := btree.New(pages, btree.State{})
	for i := range 300 {
		// the longest values need overflow runs
		mustPut(t, tree, fmt.Sprintf("key/%04d", i), strings.Repeat("v", 40*(i%100)))
	}
	for i := range 300 {
		if i%100 != 99 && i%3 > 0 {
			mustDelete(t, tree, fmt.Sprintf("key/%04d", i))
		}
	}
	wantValid(t, pages, tree.State())
	if err := btree.Drop(pages, tree.State()); err != nil {
		t.Fatal(err)
	}
	if leaked := len(pages.runs); leaked > 0 {
		t.Errorf("%d pages and runs are left after Drop, want 0", leaked)
	}
}
