package freespace

import "math/bits"

// RunsBack iterates over the free runs of a bitmap in descending order, reading one word at a time.
// It is a plain value: a copy continues from the same position. Runs iterates in the opposite
// direction.
type RunsBack struct {
	Cells     Cells
	At        int  // the cells before this one remain to be examined; a value past the end means all cells
	Open      bool // Cells is a suffix of a bitmap whose start is unknown
	WordsRead int  // words read so far, a measure of the cost of the search
}

// Next returns the next maximal run. If UnknownStart is set, a run that reaches the start of Cells
// is not returned, because it might continue.
func (r *RunsBack) Next() (Run, bool) { return r.next(1, 0) }

// next returns the next run of at least n cells that ends in a word above cell limit. It reads each
// word once, and a second time if a returned run begins in that word.
func (r *RunsBack) next(n, limit int) (Run, bool) {
	open := noRun // end (exclusive) of the run that extends into the next lower word
	r.At = min(r.At, r.Cells.words()*wordBits)
	i := (r.At+wordBits-1)/wordBits - 1
	for ; i >= 0 && (open != noRun || (i+1)*wordBits > limit); i-- {
		free, first := r.freeBits(i), i*wordBits
		if free == 0 && open == noRun {
			continue
		}
		if open != noRun {
			if free == allFree {
				continue
			}
			start := first + wordBits - bits.LeadingZeros64(^free)
			if run := (Run{start, open - start}); run.Count >= n {
				r.At = start
				return run, true
			}
			if open = noRun; first+wordBits <= limit { // this word was read only to find the start of the run
				break
			}
		}
		if starts := runStarts(n, free); starts != 0 {
			end := bits.Len64(starts) + n - 1
			count := bits.LeadingZeros64(^(free << (wordBits - end)))
			if count < end {
				r.At = first + end - count
				return Run{r.At, count}, true
			}
			open = first + end
		} else if count := bits.TrailingZeros64(^free); count > 0 {
			open = first + count
		}
	}
	r.At = (i + 1) * wordBits
	if open == noRun || r.Open || open < n {
		return Run{}, false
	}
	return Run{0, open}, true
}

// freeBits returns word i with a bit set for each free cell, excluding the cells at or after Pos.
func (r *RunsBack) freeBits(i int) uint64 {
	r.WordsRead++
	free := ^r.Cells.word(i)
	if excess := (i+1)*wordBits - r.At; excess > 0 {
		free = free << excess >> excess
	}
	return free
}

// FinderBack splits the free runs of a bitmap into non-overlapping pieces of PieceCells cells, in
// descending order. It starts at the end of each run and skips the remainder. It is a plain value:
// a copy continues from the same position. Finder works in the opposite direction.
type FinderBack struct {
	Runs RunsBack
	N    int // cells per piece, at least 1
	rest Run // remainder of the run being split
}

// Next returns the first cell of the next piece, or false if there are no more pieces.
func (f *FinderBack) Next() (cell int, ok bool) {
	if f.rest.Count < f.N {
		if f.rest, ok = f.Runs.next(f.N, 0); !ok {
			return 0, false
		}
	}
	f.rest.Count -= f.N
	return f.rest.end(), true
}
