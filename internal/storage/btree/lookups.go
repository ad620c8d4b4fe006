package btree

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// LookupsMax is the maximum number of keys for GetMany. It is about the number of results that a
// client fetches with one query, and about the number of cache misses that a CPU can have in
// flight.
const LookupsMax = 32

// Lookups holds the keys, results and working memory of GetMany. The zero value is ready for use.
// It is large, so reuse it across calls.
type Lookups struct {
	Keys   [LookupsMax][]byte
	Values [LookupsMax][]byte // these point into pages; see View.Get
	// Consecutive is a hint that most keys of the tree are consecutive big-endian numbers.
	Consecutive bool

	// the page that each key's descent has reached; page 0 if the descent has ended or failed
	locations [LookupsMax]page.Location
	// each key's search within that page
	searches [LookupsMax]branchlessSearch
	sink     uint64 // result of prefetch loads, stored so that they are not optimized away
}

// GetMany is a fast path that looks up l.Keys[:n] and stores the results in l.Values. It does not
// allocate. If it leaves a value nil, the caller must fall back to Get: the key is missing, its
// value is in an overflow run, a page is malformed, or the view's Reader is not a page.Prefetcher
// with its pages in memory.
//
// A search in a leaf that is not in the CPU cache stalls on memory at every step. GetMany performs
// each step for all keys before the next one, so that their cache misses overlap.
func (v View) GetMany(l *Lookups, n int) {
	clear(l.Values[:n])
	pages, ok := v.pages.(page.Prefetcher)
	if !ok || !pages.InMemory() || v.state.Root == 0 {
		return
	}
	for k := range n {
		l.locations[k] = page.Location{Page: v.state.Root, Off: page.HeaderBytes}
	}
	for height := min(int(v.state.Depth), depthMax) - 1; height >= 0; height-- {
		if height == 0 {
			l.sink += pages.Prefetch(l.locations[:n])
		}
		l.runSteps(l.beginSearches(v.pages, n, kindAtHeight(height)), n)
		l.finishSearches(n, height == 0)
	}
}

// beginSearches starts the search for each key in the page that the key has reached, and returns
// the largest number of entries that any search has to consider. If a page is unreadable or
// malformed, it abandons the search for that key by leaving branchlessSearch.data nil.
func (l *Lookups) beginSearches(pages Reader, n int, kind page.Kind) (remainingMax int) {
	for k := range n {
		search := &l.searches[k]
		*search = branchlessSearch{}
		if no := l.locations[k].Page; no != 0 {
			if p, err := load(pages, no, kind); err == nil {
				search.data = (*[page.SizeBytes]byte)(p)
			}
		}
	}
	if kind == page.Leaf {
		if l.Consecutive {
			l.predictSlots(n)
		}
		l.prefetchEnds(n)
	}
	for k := range n {
		search := &l.searches[k]
		if search.data != nil && !search.begin(search.data[:], boolToInt(kind == page.Branch), l.Keys[k]) {
			*search = branchlessSearch{}
		}
		remainingMax = max(remainingMax, search.remaining)
	}
	return remainingMax
}

// predictSlots ends the search for each key that is in the slot that its distance from the leaf's
// first key predicts. Each of the three loops loads memory that the next one needs.
func (l *Lookups) predictSlots(n int) {
	const prefetchBytes, cacheLineBytes = 256, 64
	var offsets [LookupsMax]int
	for k := range n {
		if p := l.searches[k].data; p != nil {
			l.sink += uint64(p[node(p[:]).off(0)%page.SizeBytes])
		}
	}
	for k, key := range l.Keys[:n] {
		if l.searches[k].data == nil {
			continue
		}
		leaf := node(l.searches[k].data[:])
		first, ok := leaf.keyAt(leaf.off(0))
		if !ok || len(first) != len(key) || len(key) == 0 {
			continue
		}
		if slot := int(key[len(key)-1] - first[len(key)-1]); slot < leaf.slotCount() {
			offsets[k] = leaf.off(slot)
			for i := 0; i < prefetchBytes; i += cacheLineBytes {
				l.sink += uint64(leaf[(offsets[k]+i)%page.SizeBytes])
			}
		}
	}
	for k, off := range offsets[:n] {
		var pair Pair
		if off != 0 && node(l.searches[k].data[:]).readPair(off, &pair) && bytes.Equal(pair.Key, l.Keys[k]) {
			l.Values[k], l.searches[k].data = pair.Value, nil
		}
	}
}

// prefetchEnds prefetches the first and last entry of each page, from which branchlessSearch.begin
// computes the common prefix.
func (l *Lookups) prefetchEnds(n int) {
	var sink uint64
	for k := range n {
		if p := l.searches[k].data; p != nil {
			leaf := node(p[:])
			sink += uint64(p[leaf.off(0)%page.SizeBytes]) + uint64(p[leaf.off(leaf.slotCount()-1)%page.SizeBytes])
		}
	}
	l.sink += sink
}

// runSteps runs the first n searches until each has at most one entry left, interleaving their
// steps. remainingMax is the size of the largest range to search, which determines the number of
// rounds.
func (l *Lookups) runSteps(remainingMax, n int) {
	for ; remainingMax > 1; remainingMax -= remainingMax >> 1 {
		for k := range l.searches[:n] {
			if search := &l.searches[k]; search.remaining > 0 {
				search.step(headAfter(search.data, search.middle(), search.skip))
			}
		}
	}
}

// finishSearches resolves each search to a child page or, in a leaf, to its value.
func (l *Lookups) finishSearches(n int, atLeaves bool) {
	for k := range n {
		search := &l.searches[k]
		if l.locations[k].Page = 0; search.data == nil {
			continue
		}
		p := node(search.data[:])
		i, found, ok := search.finish(l.Keys[k])
		var pair Pair
		switch {
		case ok && !atLeaves:
			l.locations[k].Page, _ = p.child(i - boolToInt(!found)) // 0 if the entry is malformed
		case ok && found && p.readPair(p.off(i), &pair):
			l.Values[k] = pair.Value
		}
	}
}
