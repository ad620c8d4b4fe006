package btree

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// halving is a search by heads that looks at as few entries as there can be, and has no branch that depends on a key: the processor guesses nothing wrong, and can
// work on many of them at once. Alone it is slower than bisect, whose guesses load the next entry early; see BenchmarkLookups.
type halving struct {
	p    *[page.SizeBytes]byte
	want uint64 // the head of the key, behind skip
	skip int    // bytes that all keys of the page have in common
	// Entries before lo have lower heads; the first one that has not is one of the next left, or behind them.
	lo, left int
}

// begin readies h for key, among the entries of n from position from on. It is false when an entry is nonsense.
func (h *halving) begin(n node, from int, key []byte) (ok bool) {
	count := n.count()
	h.p, h.lo, h.left = (*[page.SizeBytes]byte)(n), from, 0
	if count-from <= fewEntries {
		return true
	}
	skip, order, ok := n.alike(from, count, key)
	switch {
	case order < 0:
		h.lo = count
	case order == 0 && ok:
		h.skip, h.want, h.left = skip, head(key[skip:]), count-from
	}
	return ok
}

// middle is the entry whose head step wants to see. Some must be left.
func (h *halving) middle() int { return h.lo + h.left>>1 }

// step halves what is left; with one entry left it changes nothing.
func (h *halving) step(middle uint64) {
	half := h.left >> 1
	h.lo += half & -one(middle < h.want)
	h.left -= half
}

// end returns what search does, after the last step. Whole keys decide among those with equal heads.
func (h *halving) end(key []byte) (i int, found, ok bool) {
	n, lo := node(h.p[:]), h.lo
	if h.left == 0 {
		return n.bisect(lo, n.count(), key)
	}
	if lo += one(headBehind(h.p, lo, h.skip) < h.want); lo == n.count() {
		return lo, false, true
	}
	at, ok := n.keyAt(n.off(lo))
	if order := bytes.Compare(at, key); order >= 0 || !ok {
		return lo, order == 0, ok
	}
	return n.bisect(lo+1, n.count(), key)
}
