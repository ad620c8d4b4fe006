package btree_test

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/storage/btree"
)

// anyCursor is implemented by both Cursor and FixedCursor.
type anyCursor interface {
	First() bool
	Last() bool
	Next() bool
	Prev() bool
	Skip(n, dir int) bool
	Valid() bool
	Err() error
}

// Skip ends where repeated single steps would, in both directions, in multi-level trees with gaps.
func TestSkip_MatchesRepeatedSteps(t *testing.T) {
	tree, fixed := btree.New(newMemPages(), btree.State{}), btree.NewFixed(newMemPages(), btree.FixedState{ValueBytes: 64})
	const entries = 20_000
	for i := range entries {
		i = i * 7919 % entries // insert out of order, so that leaves get gaps
		mustPut(t, tree, fmt.Sprintf("key-%06d", i), "value")
		if err := fixed.Put(uint64(i), make([]byte, 64)); err != nil {
			t.Fatal(err)
		}
	}
	rapid.Check(t, func(t *rapid.T) {
		start, n := rapid.IntRange(0, entries-1).Draw(t, "begin"), rapid.OneOf(rapid.IntRange(0, 300), rapid.IntRange(0, 2*entries)).Draw(t, "n")
		dir := rapid.SampledFrom([]int{1, -1}).Draw(t, "direction")
		want := start + n*dir
		checkSkip := func(c anyCursor, currentKey func() string, keyName func(int) string) {
			t.Helper()
			found := c.Skip(n, dir)
			if inside := want >= 0 && want < entries; found != inside || c.Valid() != inside || c.Err() != nil || inside && currentKey() != keyName(want) {
				t.Fatalf("Skip by %d from entry %d = %v, %v, want %v at key %s", n*dir, start, found, c.Err(), inside, keyName(want))
			}
			if found {
				return
			}
			stepBack, edge := c.Prev, entries-1
			if dir < 0 {
				stepBack, edge = c.Next, 0
			}
			if !stepBack() || currentKey() != keyName(edge) {
				t.Fatalf("cannot step back after skipping past the end")
			}
		}
		c, fixedCursor := tree.View().Cursor(), fixed.View().Cursor()
		c.Seek(fmt.Appendf(nil, "key-%06d", start))
		fixedCursor.Seek(uint64(start))
		checkSkip(&c, func() string { return string(c.Key()) }, func(i int) string { return fmt.Sprintf("key-%06d", i) })
		checkSkip(&fixedCursor, func() string { return fmt.Sprint(fixedCursor.Key()) }, func(i int) string { return fmt.Sprint(i) })
	})
}
