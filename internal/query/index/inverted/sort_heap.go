package inverted

import (
	"bytes"
	"cmp"
	"iter"
	"slices"

	"github.com/rookerydb/rookery/internal/base/invariant"
)

// sortEntry is a row with its sort key.
type sortEntry struct {
	head uint64 // the first eight bytes of key as an integer, for fast comparisons
	key  []byte
	row  uint32
}

func (e *sortEntry) compare(b *sortEntry) int {
	if e.head != b.head {
		return cmp.Compare(e.head, b.head)
	}
	return cmp.Or(bytes.Compare(e.key, b.key), cmp.Compare(e.row, b.row))
}

// heapRowsMax returns the number of rows that one pass over all matches keeps when there are too
// many to keep all. A caller that takes more rows causes another pass. The number is small in test
// builds with invariant.Enabled, to exercise the later passes.
func heapRowsMax() int {
	if invariant.Enabled {
		return 8
	}
	return 1 << 15
}

// sortHeap is a min-heap of rows. After the sort key of each row has been computed, a caller pays
// only for the rows that it pops.
type sortHeap []sortEntry

// sortByHeap yields rows in the order o, by computing the sort key of each row.
func (s *searcher) sortByHeap(rows rowSet, o ordering) iter.Seq2[uint32, error] {
	return func(yield func(uint32, error) bool) {
		var last *sortEntry
		for remaining := rows.count; remaining > 0; {
			h, err := s.buildHeap(last, rows, o)
			if err != nil {
				yield(0, err)
				return
			}
			for remaining -= len(h); len(h) > 0; {
				next := h.pop()
				if last = &next; !yield(next.row, nil) {
					return
				}
			}
		}
	}
}

// buildHeap makes one pass over rows, and returns a heap of the first rows that sort after last, or
// of the first rows overall if last is nil.
//
// To bound memory, buildHeap drops the larger half whenever it has collected twice heapRowsMax
// rows. The heap ends up with heapRowsMax rows, or with all remaining rows if there are fewer. The
// exception is a first pass that never had to drop rows: it keeps them all, so that no second pass
// is needed.
func (s *searcher) buildHeap(last *sortEntry, rows rowSet, o ordering) (sortHeap, error) {
	rowsMax := heapRowsMax()
	h := make(sortHeap, 0, min(rows.count, 2*rowsMax))
	var arena []byte
	var cutoff *sortEntry // the largest row kept so far; rows that sort after it are not needed in this pass
	err := s.visitKeys(rows, o, func(row uint32, key []byte) {
		next := sortEntry{termHead(key), key, row}
		if last != nil && next.compare(last) <= 0 || cutoff != nil && next.compare(cutoff) > 0 {
			return
		}
		arena, next.key = copyToArena(arena, key)
		if h = append(h, next); len(h) == 2*rowsMax {
			h = h.smallest(rowsMax)
			arena, cutoff = nil, &sortEntry{}
			for i := range h { // compact the arena, releasing the keys of dropped rows
				arena, h[i].key = copyToArena(arena, h[i].key)
			}
			*cutoff = h[len(h)-1]
		}
	})
	if err != nil {
		return nil, err
	}
	if len(h) > rowsMax && (last != nil || cutoff != nil) {
		h = h.smallest(rowsMax)
	}
	for i := len(h)/2 - 1; i >= 0; i-- {
		h.siftDown(i)
	}
	return h, nil
}

// copyToArena appends key to the arena and returns the copy. Earlier copies stay valid if the arena
// is reallocated.
func copyToArena(arena, key []byte) (_, copied []byte) {
	start := len(arena)
	arena = append(arena, key...)
	return arena, arena[start:len(arena):len(arena)]
}

// smallest sorts h and returns its first n rows.
func (h sortHeap) smallest(n int) sortHeap {
	slices.SortFunc(h, func(a, b sortEntry) int { return a.compare(&b) })
	return h[:n]
}

// pop removes and returns the smallest row.
func (h *sortHeap) pop() sortEntry {
	old := *h
	first, last := old[0], len(old)-1
	old[0] = old[last]
	*h = old[:last]
	h.siftDown(0)
	return first
}

// siftDown restores the heap order below index i.
func (h sortHeap) siftDown(i int) {
	for {
		smallest := i
		for child := 2*i + 1; child <= 2*i+2 && child < len(h); child++ {
			if h[child].compare(&h[smallest]) < 0 {
				smallest = child
			}
		}
		if smallest == i {
			return
		}
		h[i], h[smallest] = h[smallest], h[i]
		i = smallest
	}
}
