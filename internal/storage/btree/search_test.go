package btree_test

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/storage/btree"
)

// A search first compares the heads of keys: eight bytes of each key, read as an integer. The
// generated keys cover every case that the search distinguishes: equal and different heads, keys
// shorter than a head, keys that are prefixes of others, trailing zero bytes, and both few and many
// keys per page.
func TestGet_FindsKeysOfEveryShape(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		prefix := rapid.SliceOfN(rapid.SampledFrom([]byte{0, 'a'}), 0, 20).Draw(t, "prefix")
		keyGen := rapid.Custom(func(t *rapid.T) string {
			n := rapid.IntRange(0, len(prefix)).Draw(t, "common")
			if rapid.IntRange(0, 3).Draw(t, "use full prefix") > 0 {
				n = len(prefix)
			}
			suffix := rapid.SliceOfN(rapid.SampledFrom([]byte{0, 1, 'a', 'b', 'z', 255}), 1, 12).Draw(t, "end")
			return string(append(bytes.Clone(prefix[:n]), suffix...))
		})
		keys := rapid.SliceOfNDistinct(keyGen, 1, 400, func(s string) string { return s }).Draw(t, "keys")
		tree := btree.New(newMemPages(), btree.State{})
		for _, key := range keys {
			if err := tree.Put([]byte(key), []byte(key)); err != nil {
				t.Fatal(err)
			}
		}
		slices.Sort(keys)
		view := tree.View()
		wantGetManyMatchesGet(t, view, append(slices.Clone(keys), keyGen.Draw(t, "missing")))
		for _, key := range append(slices.Clone(keys), keyGen.Draw(t, "another")) {
			index, want := slices.BinarySearch(keys, key)
			value, ok, err := view.Get([]byte(key))
			if err != nil || ok != want || ok && string(value) != key {
				t.Fatalf("get %q: got %q, %v, %v, want %v", key, value, ok, err, want)
			}
			c := view.Cursor()
			if found := c.Seek([]byte(key)); found != (index < len(keys)) || found && string(c.Key()) != keys[index] {
				t.Fatalf("seek %q: got %v, want position %d of %q", key, found, index, keys)
			}
		}
	})
}

// A scan in batches of any size returns the same entries as a scan entry by entry, in both
// directions.
func TestCursorNextBatch_MatchesNextAndPrev(t *testing.T) {
	tree := btree.New(newMemPages(), btree.State{})
	var want []string
	for i := range 3000 {
		key := fmt.Sprintf("key-%05d", i)
		value := key
		if i%500 == 7 {
			// stored in an overflow run, so NextBatch returns a nil value for it
			value = string(bytes.Repeat([]byte{'v'}, 9000))
		}
		mustPut(t, tree, key, value)
		if len(value) > 100 {
			value = ""
		}
		want = append(want, key+"="+value)
	}
	for _, size := range []int{1, 2, 63, 64} {
		for _, dir := range []int{1, -1} {
			batch, c := make([]btree.Pair, size), tree.View().Cursor()
			var got []string
			begin, step := c.First, c.Next
			if dir < 0 {
				begin, step = c.Last, c.Prev
			}
			for more := begin(); more; more = step() {
				for _, p := range batch[:c.NextBatch(batch, dir)] {
					got = append(got, string(p.Key)+"="+string(p.Value))
				}
			}
			if dir < 0 {
				slices.Reverse(got)
			}
			if err := c.Err(); err != nil || !slices.Equal(got, want) {
				t.Fatalf("batch size %d, direction %d: got %d entries, %v, want %d", size, dir, len(got), err, len(want))
			}
		}
	}
}
