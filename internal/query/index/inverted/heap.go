package inverted

import (
	"bytes"
	"cmp"
	"iter"
	"slices"

	"github.com/rookerydb/rookery/internal/base/invariant"
)

// sortEntry is a row with its sort key.
type sorted struct {
	head uint64 // the first bytes of key, for fast comparisons
	key  []byte
	row  uint32
}

func (a *sorted) compare(b *sorted) int {
	if a.head != b.head {
		return cmp.Compare(a.head, b.head)
	}
	return cmp.Or(bytes.Compare(a.key, b.key), cmp.Compare(a.row, b.row))
}

// heapRowsMax is the number of rows that are sorted in one pass. A caller that takes more rows
// causes another pass over all matches. The limit is small in tests, to exercise that often.
func heapRowsMax() int {
	if invariant.Enabled {
		return 8
	}
	return 1 << 15
}

// sortHeap is a min-heap of rows. After the sort key of each row has been computed, a caller pays
// only for the rows that it pops.
type heap []sorted

// sortByHeap yields rows in the order o, by computing the sort key of each row.
func (s *search) heaped(rows set, o ordering) iter.Seq2[uint32, error] {
	return func(yield func(uint32, error) bool) {
		var last *sorted
		for left := rows.count; left > 0; {
			h, err := s.heapBehind(last, rows, o)
			if err != nil {
				yield(0, err)
				return
			}
			for left -= len(h); len(h) > 0; {
				next := h.pop()
				if last = &next; !yield(next.row, nil) {
					return
				}
			}
		}
	}
}

// heapAfter returns a heap of the first rows that sort after last, or the first rows overall if
// last is nil. It has at least heapRowsMax rows, if that many remain.
func (s *search) heapBehind(last *sorted, rows set, o ordering) (heap, error) {
	rowsMax := heapRowsMax()
	h := make(heap, 0, min(rows.count, 2*rowsMax))
	var arena, key []byte
	var most *sorted // rows that sort after it are not needed in this pass
	for row := range rows.all() {
		var err error
		if key, err = s.appendKey(key[:0], row, o); err != nil {
			return nil, err
		}
		next := sorted{headOf(key), key, row}
		if last != nil && next.compare(last) <= 0 || most != nil && next.compare(most) > 0 {
			continue
		}
		arena, next.key = keep(arena, key)
		if h = append(h, next); len(h) == 2*rowsMax {
			h = h.first(rowsMax)
			arena, most = nil, &sorted{}
			for i := range h { // compact the arena, releasing the keys of dropped rows
				arena, h[i].key = keep(arena, h[i].key)
			}
			*most = h[len(h)-1]
		}
	}
	if len(h) > rowsMax && (last != nil || most != nil) {
		h = h.first(rowsMax)
	}
	for i := len(h)/2 - 1; i >= 0; i-- {
		h.sink(i)
	}
	return h, nil
}

// copyToArena appends key to the arena and returns the copy. Earlier copies stay valid if the arena
// is reallocated.
func keep(arena, key []byte) (_, kept []byte) {
	start := len(arena)
	arena = append(arena, key...)
	return arena, arena[start:len(arena):len(arena)]
}

// smallest sorts h and returns its first n rows.
func (h heap) first(n int) heap {
	slices.SortFunc(h, func(a, b sorted) int { return a.compare(&b) })
	return h[:n]
}

// pop removes and returns the smallest row.
func (h *heap) pop() sorted {
	old := *h
	first, last := old[0], len(old)-1
	old[0] = old[last]
	*h = old[:last]
	h.sink(0)
	return first
}

// siftDown restores the heap order below index i.
func (h heap) sink(i int) {
	for {
		least := i
		for child := 2*i + 1; child <= 2*i+2 && child < len(h); child++ {
			if h[child].compare(&h[least]) < 0 {
				least = child
			}
		}
		if least == i {
			return
		}
		h[i], h[least] = h[least], h[i]
		i = least
	}
}
