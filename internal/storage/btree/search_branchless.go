package btree

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// branchlessSearch is a binary search over key heads (see node.search) that probes as few entries
// as possible and has no branch that depends on a key. The CPU never mispredicts, and can overlap
// many such searches. A single such search is slower than node.bisect, where speculation loads the
// next entry early; see BenchmarkLookups.
type branchlessSearch struct {
	data     *[page.SizeBytes]byte
	wantHead uint64 // the head of the search key, which starts after the shared prefix
	skip     int    // length of the prefix shared by all keys of the page
	// All entries before lo have heads smaller than wantHead. The first entry whose head is not
	// smaller is between lo and lo+remaining, inclusive.
	//
	// As a special case, remaining is 0 if heads are not used, because the page has few entries or
	// the search key lacks the page's common prefix. finish then searches by full keys, starting at
	// lo.
	lo, remaining int
}

// begin starts a search for key among the entries of n whose index is at least minIndex. It returns
// false if an entry is malformed.
func (s *branchlessSearch) begin(n node, minIndex int, key []byte) (ok bool) {
	count := n.slotCount()
	s.data, s.lo, s.remaining = (*[page.SizeBytes]byte)(n), minIndex, 0
	if count-minIndex <= smallSearchMax {
		return true
	}
	skip, order, ok := n.commonPrefix(minIndex, count, key)
	switch {
	case order < 0:
		s.lo = count
	case order == 0 && ok:
		s.skip, s.wantHead, s.remaining = skip, keyHead(key[skip:]), count-minIndex
	}
	return ok
}

// middle returns the index of the entry whose head the next step needs. remaining must be positive.
func (s *branchlessSearch) middle() int { return s.lo + s.remaining>>1 }

// step halves the remaining range, given the head of the middle entry. It does nothing if one entry
// remains. To avoid a branch, it turns the result of the comparison into a mask of all zeros or all
// ones.
func (s *branchlessSearch) step(middleHead uint64) {
	half := s.remaining >> 1
	s.lo += half & -boolToInt(middleHead < s.wantHead)
	s.remaining -= half
}

// finish returns the same results as node.search, after the last step. It compares full keys to
// decide between equal heads.
func (s *branchlessSearch) finish(key []byte) (i int, found, ok bool) {
	n, lo := node(s.data[:]), s.lo
	if s.remaining == 0 {
		return n.bisect(lo, n.slotCount(), key)
	}
	if lo += boolToInt(headAfter(s.data, lo, s.skip) < s.wantHead); lo == n.slotCount() {
		return lo, false, true
	}
	entryKey, ok := n.keyAt(n.off(lo))
	if order := bytes.Compare(entryKey, key); order >= 0 || !ok {
		return lo, order == 0, ok
	}
	return n.bisect(lo+1, n.slotCount(), key)
}
