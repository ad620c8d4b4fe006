package btree

import (
	"github.com/rookerydb/rookery/internal/storage/page"
)

// LookupsMax is how many keys GetMany takes at most: a page of query results, and about as many waits for memory as a processor has under way at once.
const LookupsMax = 32

// Lookups is what GetMany works with; the zero value is ready. It is large: keep one for many calls.
type Lookups struct {
	Keys   [LookupsMax][]byte
	Values [LookupsMax][]byte // lie in pages; see View.Get

	spots    [LookupsMax]page.Spot
	searches [LookupsMax]halving
	seen     uint64 // of what was touched: kept, or the loads would be optimised away
}

// GetMany is a shortcut for Get of l.Keys[:n]. Where it leaves a value nil, ask Get: the key is missing, its value is long, a page makes no sense, or pages do not lie in memory.
// It does not allocate.
//
// A search in a leaf that is not in the processor's cache waits for memory at each step. Here each step is taken for all keys before the next one, so that they wait together.
func (v View) GetMany(l *Lookups, n int) {
	clear(l.Values[:n])
	pages, ok := v.pages.(page.Toucher)
	if !ok || !pages.InMemory() || v.state.Root == 0 {
		return
	}
	for k := range n {
		l.spots[k] = page.Spot{Page: v.state.Root, Off: page.HeaderBytes}
	}
	for height := min(int(v.state.Depth), depthMax) - 1; height >= 0; height-- {
		if height == 0 {
			l.seen += pages.Touch(l.spots[:n])
		}
		l.halve(l.begin(v.pages, n, kindAt(height)), n)
		l.end(n, height == 0)
	}
}

// begin begins the search of each key in the page that it has come to, and returns the most entries that one of them has left. A search that goes no further has no page.
func (l *Lookups) begin(pages Reader, n int, kind page.Kind) (most int) {
	for k := range n {
		h := &l.searches[k]
		*h = halving{}
		if no := l.spots[k].Page; no != 0 {
			if p, err := load(pages, no, kind); err == nil {
				h.p = (*[page.SizeBytes]byte)(p)
			}
		}
	}
	if kind == page.Leaf {
		l.touchEnds(n)
	}
	for k := range n {
		h := &l.searches[k]
		if h.p != nil && !h.begin(h.p[:], one(kind == page.Branch), l.Keys[k]) {
			*h = halving{}
		}
		most = max(most, h.left)
	}
	return most
}

// touchEnds asks memory for the first and the last entry of each page.
func (l *Lookups) touchEnds(n int) {
	var seen uint64
	for k := range n {
		if p := l.searches[k].p; p != nil {
			leaf := node(p[:])
			seen += uint64(p[leaf.off(0)%page.SizeBytes]) + uint64(p[leaf.off(leaf.count()-1)%page.SizeBytes])
		}
	}
	l.seen += seen
}

// halve takes the steps of all searches in turn.
func (l *Lookups) halve(most, n int) {
	for ; most > 1; most -= most >> 1 {
		for k := range l.searches[:n] {
			if h := &l.searches[k]; h.left > 0 {
				h.step(headBehind(h.p, h.middle(), h.skip))
			}
		}
	}
}

// end leads each search to its child, or in a leaf to its value.
func (l *Lookups) end(n int, leaves bool) {
	for k := range n {
		h := &l.searches[k]
		if l.spots[k].Page = 0; h.p == nil {
			continue
		}
		p := node(h.p[:])
		i, found, ok := h.end(l.Keys[k])
		var pair Pair
		switch {
		case ok && !leaves:
			l.spots[k].Page, _ = p.child(i - one(!found)) // 0 when it is nonsense
		case ok && found && p.pair(p.off(i), &pair):
			l.Values[k] = pair.Value
		}
	}
}
