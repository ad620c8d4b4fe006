package freespace

import "math/bits"

// RunsBack iterates over the free runs of a bitmap in descending order, reading one word at a time.
// It is a plain value: a copy continues from the same position. Runs iterates in the opposite
// direction.
type RunsBack struct {
	Cells        Cells
	Pos          int  // the cells before this one remain to be examined; a value past the end means all cells
	UnknownStart bool // Cells is a suffix of a bitmap whose start is unknown
	WordsRead    int  // words read so far, a measure of the cost of the search
}

// Next returns the next maximal run. If UnknownStart is set, a run that reaches the start of Cells
// is not returned, because it might continue.
func (r *RunsBack) Next() (Run, bool) { return r.next(1, 0) }

// next returns the next run of at least n cells. It considers only runs whose last word ends after
// limitCell, but follows such a run to its start. It reads each word once, and a second time if a
// returned run begins in that word.
func (r *RunsBack) next(n, limitCell int) (Run, bool) {
	openEnd := noRun // end (exclusive) of the run that extends into the next lower word
	r.Pos = min(r.Pos, r.Cells.words()*wordBits)
	i := (r.Pos+wordBits-1)/wordBits - 1
	for ; i >= 0 && (openEnd != noRun || (i+1)*wordBits > limitCell); i-- {
		free, wordStart := r.freeBits(i), i*wordBits
		if free == 0 && openEnd == noRun {
			continue
		}
		if openEnd != noRun {
			if free == allFree {
				continue
			}
			start := wordStart + wordBits - bits.LeadingZeros64(^free)
			if run := (Run{start, openEnd - start}); run.Count >= n {
				r.Pos = start
				return run, true
			}
			// this word was read only to find the start of the run
			if openEnd = noRun; wordStart+wordBits <= limitCell {
				break
			}
		}
		if starts := runStarts(n, free); starts != 0 {
			end := bits.Len64(starts) + n - 1
			count := bits.LeadingZeros64(^(free << (wordBits - end)))
			if count < end {
				r.Pos = wordStart + end - count
				return Run{r.Pos, count}, true
			}
			openEnd = wordStart + end
		} else if count := bits.TrailingZeros64(^free); count > 0 {
			openEnd = wordStart + count
		}
	}
	r.Pos = (i + 1) * wordBits
	if openEnd == noRun || r.UnknownStart || openEnd < n {
		return Run{}, false
	}
	return Run{0, openEnd}, true
}

// freeBits returns word i with a bit set for each free cell, excluding the cells at or after Pos.
func (r *RunsBack) freeBits(i int) uint64 {
	r.WordsRead++
	free := ^r.Cells.word(i)
	if excess := (i+1)*wordBits - r.Pos; excess > 0 {
		free = free << excess >> excess
	}
	return free
}

// FinderBack splits the free runs of a bitmap into non-overlapping pieces of PieceCells cells, in
// descending order. It starts at the end of each run and skips the remainder. It is a plain value:
// a copy continues from the same position. Finder works in the opposite direction.
type FinderBack struct {
	Runs       RunsBack
	PieceCells int // cells per piece, at least 1
	rest       Run // remainder of the run being split
}

// Next returns the first cell of the next piece, or false if there are no more pieces.
func (f *FinderBack) Next() (cell int, ok bool) {
	if f.rest.Count < f.PieceCells {
		if f.rest, ok = f.Runs.next(f.PieceCells, 0); !ok {
			return 0, false
		}
	}
	f.rest.Count -= f.PieceCells
	return f.rest.end(), true
}
