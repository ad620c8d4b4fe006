package btree

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// branchlessSearch is a binary search over key heads (see node.search) that probes as few entries
// as possible and has no branch that depends on a key. The CPU never mispredicts, and can overlap
// many such searches. A single one is slower than bisect, where speculation loads the next entry
// early; see BenchmarkLookups.
type branchlessSearch struct {
	p    *[page.SizeBytes]byte
	want uint64 // the head of the search key, after skip bytes
	skip int    // length of the prefix shared by all keys of the page
	// All entries before lo have smaller heads. The first entry that does not is in [lo,
	// lo+remaining].
	lo, remaining int
}

// begin starts a search for key among the entries of n from index from on. It returns false if an
// entry is malformed.
func (h *branchlessSearch) begin(n node, from int, key []byte) (ok bool) {
	count := n.count()
	h.p, h.lo, h.remaining = (*[page.SizeBytes]byte)(n), from, 0
	if count-from <= smallSearchMax {
		return true
	}
	skip, order, ok := n.commonPrefix(from, count, key)
	switch {
	case order < 0:
		h.lo = count
	case order == 0 && ok:
		h.skip, h.want, h.remaining = skip, keyHead(key[skip:]), count-from
	}
	return ok
}

// middle returns the index of the entry whose head the next step needs. remaining must be positive.
func (h *branchlessSearch) middle() int { return h.lo + h.remaining>>1 }

// step halves the remaining range, given the head of the middle entry. It does nothing if one entry
// remains.
func (h *branchlessSearch) step(middle uint64) {
	half := h.remaining >> 1
	h.lo += half & -boolToInt(middle < h.want)
	h.remaining -= half
}

// finish returns the same results as node.search, after the last step. It compares full keys to
// decide between equal heads.
func (h *branchlessSearch) finish(key []byte) (i int, found, ok bool) {
	n, lo := node(h.p[:]), h.lo
	if h.remaining == 0 {
		return n.bisect(lo, n.count(), key)
	}
	if lo += boolToInt(headAfter(h.p, lo, h.skip) < h.want); lo == n.count() {
		return lo, false, true
	}
	at, ok := n.keyAt(n.off(lo))
	if order := bytes.Compare(at, key); order >= 0 || !ok {
		return lo, order == 0, ok
	}
	return n.bisect(lo+1, n.count(), key)
}
