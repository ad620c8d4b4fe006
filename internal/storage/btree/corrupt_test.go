package btree_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage/btree"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// exerciseTree calls every operation on a tree that may be corrupt. None of them may panic or hang.
func exerciseTree(t testing.TB, pages *memPages, state btree.State, key []byte) {
	t.Helper()
	view := btree.NewView(pages, state)
	for err := range btree.Check(view, nil) {
		if fault.Of(err) != fault.Corrupt && !errors.Is(err, errNoSuchPage) {
			t.Fatalf("Check yielded %v, want only corruption or a missing page", err)
		}
	}
	if err := btree.Dump(io.Discard, view); err != nil {
		t.Fatal(err)
	}
	_, _, _ = view.Get(key)
	view.GetMany(&btree.Lookups{Consecutive: true, Keys: [btree.LookupsMax][]byte{key, []byte("0"), []byte("z")}}, 3)
	c := view.Cursor()
	for ok := c.First(); ok; ok = c.Next() {
		_ = c.Value()
	}
	for ok := c.Last(); ok; ok = c.Prev() {
	}
	for ok := c.Seek(key); ok && c.Err() == nil; ok = c.Next() {
	}
	tree := btree.New(pages, state)
	for i := range 40 {
		_ = tree.Put(append(slices.Clip(key), byte(i)), make([]byte, i*i*3))
		_, _ = tree.Delete(key)
		if c := tree.View().Cursor(); c.First() {
			_, _ = tree.Delete(append([]byte(nil), c.Key()...))
		}
	}
	_ = btree.Drop(pages, tree.State())
}

func exerciseFixedTree(t testing.TB, pages *memPages, state btree.FixedState, key uint64) {
	t.Helper()
	view := btree.NewFixedView(pages, state)
	for err := range btree.CheckFixed(view, nil) {
		if fault.Of(err) != fault.Corrupt && !errors.Is(err, errNoSuchPage) {
			t.Fatalf("Check yielded %v, want only corruption or a missing page", err)
		}
	}
	if err := btree.DumpFixed(io.Discard, view); err != nil {
		t.Fatal(err)
	}
	_, _, _ = view.Get(key)
	c := view.Cursor()
	for ok := c.First(); ok; ok = c.Next() {
	}
	for ok := c.Last(); ok; ok = c.Prev() {
	}
	for ok := c.Seek(key); ok; ok = c.Next() {
	}
	tree := btree.NewFixed(pages, state)
	for i := range uint64(40) {
		_ = tree.Put(key+i, make([]byte, state.ValueBytes))
		_, _ = tree.Delete(key)
		if c := tree.View().Cursor(); c.First() {
			_, _ = tree.Delete(c.Key())
		}
	}
	_ = btree.DropFixed(pages, tree.State())
}

// splitIntoPages splits data into at most eight pages, numbered from 3 like the pages that memPages
// allocates. It sets each page's number, and maps its kind byte, at offset 8, to one of kinds.
func splitIntoPages(data []byte, kinds ...page.Kind) *memPages {
	pages := newMemPages()
	for len(data) > 0 && pages.next < 11 {
		p := make([]byte, page.SizeBytes)
		data = data[copy(p, data):]
		binary.LittleEndian.PutUint64(p, uint64(pages.next))
		p[8] = byte(kinds[int(p[8])%len(kinds)])
		pages.runs[pages.next] = p
		pages.next++
	}
	return pages
}

// fuzzSeed returns the concatenated pages of a small tree, numbered as in splitIntoPages. Its root
// is page 5, which the first split allocates.
func fuzzSeed(f *testing.F) []byte {
	f.Helper()
	pages := newMemPages()
	tree := btree.New(pages, btree.State{})
	for i := range 300 {
		if err := tree.Put([]byte(fmt.Sprintf("key/%04d", i*7%300)), make([]byte, i%60)); err != nil {
			f.Fatal(err)
		}
	}
	return concatPages(pages)
}

// concatPages concatenates the pages in page number order.
func concatPages(pages *memPages) []byte {
	var data []byte
	for no := page.No(3); no < pages.next; no++ {
		data = append(data, pages.runs[no]...)
	}
	return data
}

// FuzzTree checks that no operation panics, hangs or reads out of bounds, whatever the pages
// contain. So that an input gets past the check of the page kind, it is run three times: with only
// leaves, with only branches, and with a mix of all kinds.
func FuzzTree(f *testing.F) {
	f.Add([]byte{}, uint8(1), uint8(3), []byte("k"))
	f.Add(fuzzSeed(f), uint8(2), uint8(5), []byte("key/0100"))
	f.Fuzz(func(t *testing.T, data []byte, depth, root uint8, key []byte) {
		for _, kinds := range [][]page.Kind{{page.Leaf}, {page.Branch}, {page.Branch, page.Leaf, page.Overflow}} {
			state := btree.State{Root: page.No(root), Depth: depth, Entries: 10, LeafPages: 2}
			exerciseTree(t, splitIntoPages(data, kinds...), state, key)
		}
	})
}

// FuzzFixedTree is FuzzTree for fixed-size trees.
func FuzzFixedTree(f *testing.F) {
	pages := newMemPages()
	tree := btree.NewFixed(pages, btree.FixedState{ValueBytes: 8})
	for i := range uint64(1200) {
		if err := tree.Put(i, make([]byte, 8)); err != nil {
			f.Fatal(err)
		}
	}
	f.Add(concatPages(pages), uint8(2), uint8(5), uint8(8), uint64(600))
	f.Fuzz(func(t *testing.T, data []byte, depth, root, valueBytes uint8, key uint64) {
		for _, kinds := range [][]page.Kind{{page.FixedLeaf}, {page.FixedBranch}, {page.FixedBranch, page.FixedLeaf}} {
			state := btree.State{Root: page.No(root), Depth: depth, Entries: 10, LeafPages: 2}
			exerciseFixedTree(t, splitIntoPages(data, kinds...), btree.FixedState{State: state, ValueBytes: valueBytes % 65}, key)
		}
	})
}

// FuzzState checks that decoding never panics, and that a decoded state encodes to the same bytes.
func FuzzState(f *testing.F) {
	f.Add(btree.AppendFixedState(nil, btree.FixedState{
		Root: 0x0102030405060708, Depth: 3, Entries: 4, LeafPages: 5, BranchPages: 6, OverflowPages: 7,
		ValueBytes: 8,
	}))
	f.Fuzz(func(t *testing.T, data []byte) {
		s, rest, err := btree.DecodeFixedState(data)
		if err != nil {
			if fault.Of(err) != fault.Corrupt {
				t.Fatal(err)
			}
			return
		}
		if got := append(btree.AppendFixedState(nil, s), rest...); string(got) != string(data) {
			t.Fatalf("decoded %x as %+v, which encodes to different bytes", data, s)
		}
	})
}

// TestTree_DoesNotPanicOnCorruptPages corrupts random bytes of a real three-level tree, which
// covers far more than the fuzz seeds do in a unit test run.
func TestTree_DoesNotPanicOnCorruptPages(t *testing.T) {
	const seed = 7
	random := rand.New(rand.NewPCG(seed, seed))
	rounds := 300
	if testing.Short() {
		rounds = 50
	}
	for round := range rounds {
		pages := newMemPages()
		tree := btree.New(pages, btree.State{})
		for i := range 60 {
			mustPut(t, tree, fmt.Sprintf("%0900d", i*7%60), strings.Repeat("v", i*50))
		}
		if tree.State().Depth < 3 {
			t.Fatal("test setup produced a tree with fewer than 3 levels, want at least 3")
		}
		for range 1 + round%4 {
			no := page.No(3 + random.IntN(int(pages.next)-3))
			if p, ok := pages.runs[no]; ok {
				offset := 8 + random.IntN(200) // header and slots
				if random.IntN(2) == 0 {
					offset = random.IntN(page.SizeBytes)
				}
				p[offset] ^= byte(1 + random.IntN(255))
			}
		}
		exerciseTree(t, pages, tree.State(), []byte(fmt.Sprintf("%0900d", random.IntN(60))))
	}
}

// TestCheck_FindsDamage injects one fault at a time into a valid tree, and expects Check to
// describe it. The cases edit raw bytes: the 2-byte slots start at offset 64, after the page
// header, and each entry starts with the 2-byte lengths of its key and value.
func TestCheck_FindsDamage(t *testing.T) {
	wantReported := func(want string, damage func(pages *memPages, state *btree.State)) {
		t.Helper()
		pages := newMemPages()
		tree := btree.New(pages, btree.State{})
		for i := range 1000 {
			mustPut(t, tree, fmt.Sprintf("key/%06d", i), strings.Repeat("v", i%40*100))
		}
		state := tree.State()
		wantValid(t, pages, state)
		damage(pages, &state)
		var got []string
		for err := range btree.Check(btree.NewView(pages, state), nil) {
			if _, ok := errors.AsType[*btree.CorruptError](err); !ok {
				t.Errorf("got %v, want *CorruptError", err)
			}
			got = append(got, err.Error())
		}
		if !strings.Contains(strings.Join(got, "\n"), want) {
			t.Errorf("got errors %q, want one that contains %q", got, want)
		}
	}
	firstLeaf := func(pages *memPages) []byte { // Page 3 is the first page that memPages allocates.
		return pages.runs[3]
	}
	swapSlots := func(p []byte, i, j int) {
		a, b := 64+2*i, 64+2*j
		p[a], p[a+1], p[b], p[b+1] = p[b], p[b+1], p[a], p[a+1]
	}
	wantReported("out of order", func(p *memPages, _ *btree.State) { swapSlots(firstLeaf(p), 0, 1) })
	wantReported("out of the page's bounds", func(p *memPages, _ *btree.State) { firstLeaf(p)[64], firstLeaf(p)[65] = 0xFF, 0xFF })
	wantReported("header says", func(p *memPages, _ *btree.State) { page.SetDeadBytes(firstLeaf(p), page.DeadBytes(firstLeaf(p))+1) })
	wantReported("out of bounds", func(p *memPages, _ *btree.State) { page.SetLower(firstLeaf(p), 63) })
	wantReported("has the number", func(p *memPages, _ *btree.State) { page.Init(firstLeaf(p), 4, page.Leaf) })
	wantReported("is a bitmap page, not a leaf page", func(p *memPages, _ *btree.State) { page.Init(firstLeaf(p), 3, page.Bitmap) })
	wantReported("state says 1001 entries", func(_ *memPages, s *btree.State) { s.Entries++ })
	wantReported("overflow pages", func(_ *memPages, s *btree.State) { s.OverflowPages-- })
	wantReported("impossible depth", func(_ *memPages, s *btree.State) { s.Depth = 0 })
	wantReported("does not match its entry", func(p *memPages, _ *btree.State) {
		for _, run := range p.runs {
			if page.KindOf(run) == page.Overflow {
				page.SetOverflowBytes(run, page.OverflowBytes(run)-1)
				return
			}
		}
	})
	wantReported("above the range", func(p *memPages, s *btree.State) {
		root := p.runs[s.Root] // make the first child pointer equal to the second
		off := func(i int) int { return int(binary.LittleEndian.Uint16(root[64+2*i:])) }
		child := func(i int) []byte {
			offset := off(i) + 4 + int(binary.LittleEndian.Uint16(root[off(i):]))
			return root[offset : offset+8]
		}
		copy(child(0), child(1))
	})
}

func TestCheck_FindsKeyThatBelongsToNextLeaf(t *testing.T) {
	pages := newMemPages()
	tree := btree.New(pages, btree.State{})
	for key := 'a'; key <= 'z'; key++ {
		// four entries per leaf, and separators are full keys
		mustPut(t, tree, string(key), strings.Repeat("v", 2000))
	}
	leaf := pages.runs[3]
	lastSlotOff := page.Lower(leaf) - 2
	// increment the last key, which follows 4 bytes of lengths, so that it equals the first key of
	// the next leaf
	leaf[int(binary.LittleEndian.Uint16(leaf[lastSlotOff:]))+4]++
	var got []error
	for err := range btree.Check(tree.View(), nil) {
		got = append(got, err)
	}
	if len(got) != 1 || !strings.Contains(got[0].Error(), "above the range") {
		t.Errorf("got %v, want one error about the range", got)
	}
}

// TestCheckFixed_FindsDamage injects one fault at a time into a valid fixed-size tree, and expects
// CheckFixed to describe it. Page 3 is the first leaf. It holds 508 keys of 8 bytes each, starting
// at offset 64.
func TestCheckFixed_FindsDamage(t *testing.T) {
	wantReported := func(want string, damage func(pages *memPages, state *btree.FixedState)) {
		t.Helper()
		pages := newMemPages()
		tree := btree.NewFixed(pages, btree.FixedState{ValueBytes: 8})
		for i := range uint64(2000) {
			if err := tree.Put(i, make([]byte, 8)); err != nil {
				t.Fatal(err)
			}
		}
		state := tree.State()
		wantFixedValid(t, pages, state)
		damage(pages, &state)
		var got []string
		for err := range btree.CheckFixed(btree.NewFixedView(pages, state), nil) {
			got = append(got, err.Error())
		}
		if len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("got errors %q, want one that contains %q", got, want)
		}
	}
	keyBytes := func(p []byte, i int) []byte { return p[64+8*i : 72+8*i] }
	wantReported("out of order", func(p *memPages, _ *btree.FixedState) { copy(keyBytes(p.runs[3], 7), keyBytes(p.runs[3], 6)) })
	// Make the first leaf's range start after its first key.
	wantReported("out of order", func(p *memPages, s *btree.FixedState) {
		copy(keyBytes(p.runs[s.Root], 0), keyBytes(p.runs[3], 1))
	})
	// Make the first leaf's range exclude its last key.
	wantReported("above the range", func(p *memPages, s *btree.FixedState) {
		copy(keyBytes(p.runs[s.Root], 1), keyBytes(p.runs[3], 507))
	})
	wantReported("out of bounds", func(p *memPages, _ *btree.FixedState) { page.SetUpper(p.runs[3], 8000) })
	wantReported("state says 2001 entries", func(_ *memPages, s *btree.FixedState) { s.Entries++ })
	wantReported("impossible depth", func(_ *memPages, s *btree.FixedState) { s.Depth = 0 })
	wantReported("not a fixed leaf page", func(p *memPages, _ *btree.FixedState) { page.Init(p.runs[3], 3, page.Leaf) })
}

func TestDump_PrintsPagesAndEntries(t *testing.T) {
	tree := btree.New(newMemPages(), btree.State{})
	mustPut(t, tree, "b", "two")
	mustPut(t, tree, "a", strings.Repeat("x", 9000))
	var text strings.Builder
	if err := btree.Dump(&text, tree.View()); err != nil {
		t.Fatal(err)
	}
	want := `tree: depth 1, 2 entries, 1 leaf, 0 branch, 2 overflow pages
  leaf 3: 2 entries, 29 bytes used, 0 dead
    "a" = 9000 bytes in run 4
    "b" = "two"
`
	if got := text.String(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	fixed := btree.NewFixed(newMemPages(), btree.FixedState{ValueBytes: 2})
	if err := fixed.Put(7, []byte{0xAB, 0xCD}); err != nil {
		t.Fatal(err)
	}
	text.Reset()
	if err := btree.DumpFixed(&text, fixed.View()); err != nil {
		t.Fatal(err)
	}
	want = `fixed-size tree: depth 1, 1 entries of 2 bytes, 1 leaf, 0 branch pages
  fixed leaf 3: 1 of 812 entries
    7 = abcd
`
	if got := text.String(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
