package freespace

import "math/bits"

// Run is a range of consecutive free cells: Start and the Count-1 cells after it. A cell is the bit
// of one page in a bitmap; see Cells.
type Run struct{ Start, Count int }

// end returns the first cell after the run.
func (r Run) end() int { return r.Start + r.Count }

// noRun marks that no run is open, that is, none extends from the previous word into the current
// one.
const noRun = -1

// Runs iterates over the free runs of a bitmap in ascending order, reading one word at a time. It
// is a plain value: a copy continues from the same position. RunsBack iterates in the opposite
// direction.
type Runs struct {
	Cells Cells
	Pos   int // next cell to examine
	// Total is the number of cells in the bitmap. If it exceeds the number of cells in Cells, only
	// those are examined. It is 0 if Cells is a prefix of a bitmap of unknown length.
	Total     int
	WordsRead int // words read so far, a measure of the cost of the search
}

// Next returns the next maximal run. If the length of the bitmap is unknown (Total is 0), a run
// that reaches the end of Cells is not returned, because it might continue.
func (r *Runs) Next() (Run, bool) { return r.next(1, r.end()) }

// next returns the next run of at least n cells. It considers only runs whose first word starts
// before limitCell, but follows such a run to its end. It reads each word once, and a second time
// if a returned run ends in that word.
//
// openStart is the first cell of the run that extends from the previous word into the current one,
// or noRun.
func (r *Runs) next(n, limitCell int) (Run, bool) {
	end, openStart := r.end(), noRun
	i := r.Pos / wordBits
	for ; i*wordBits < end && (openStart != noRun || i*wordBits < limitCell); i++ {
		free, wordStart := r.freeBits(i, end), i*wordBits
		if free == 0 && openStart == noRun {
			continue
		}
		if openStart != noRun {
			if free == allFree {
				continue
			}
			if run := (Run{openStart, wordStart + bits.TrailingZeros64(^free) - openStart}); run.Count >= n {
				r.Pos = run.end()
				return run, true
			}
			if openStart = noRun; wordStart >= limitCell { // this word was read only to find the end of the run
				break
			}
		}
		if starts := runStarts(n, free); starts != 0 {
			start := bits.TrailingZeros64(starts)
			count := bits.TrailingZeros64(^(free >> start))
			if start+count < wordBits {
				r.Pos = wordStart + start + count
				return Run{wordStart + start, count}, true
			}
			openStart = wordStart + start
		} else if count := bits.LeadingZeros64(^free); count > 0 {
			openStart = wordStart + wordBits - count
		}
	}
	r.Pos = min(i*wordBits, end)
	if openStart == noRun || r.Total == 0 || end-openStart < n {
		return Run{}, false
	}
	return Run{openStart, end - openStart}, true
}

// end returns the number of cells to examine.
func (r *Runs) end() int {
	if all := r.Cells.words() * wordBits; r.Total == 0 || r.Total > all {
		return all
	}
	return r.Total
}

// freeBits returns word i with a bit set for each free cell, excluding the cells before Pos and
// those at or after end.
func (r *Runs) freeBits(i, end int) uint64 {
	r.WordsRead++
	free, wordStart := ^r.Cells.word(i), i*wordBits
	if wordStart < r.Pos {
		free = free >> (r.Pos - wordStart) << (r.Pos - wordStart)
	}
	if excess := wordStart + wordBits - end; excess > 0 {
		free = free << excess >> excess
	}
	return free
}

// allFree is the result of freeBits for a word whose cells are all free.
const allFree = ^uint64(0)

// runStarts returns the bits at which n consecutive free cells begin within one word. The argument
// free has a bit set for each free cell.
//
// The loop keeps the invariant that a bit is set only if at least k consecutive free cells start
// there. ANDing the word with itself shifted by k bits doubles k, so the loop takes about log2(n)
// iterations.
func runStarts(n int, free uint64) uint64 {
	if n > wordBits {
		return 0
	}
	for k := 1; k < n; {
		step := min(k, n-k)
		free &= free >> step
		k += step
	}
	return free
}

// Finder splits the free runs of a bitmap into non-overlapping pieces of PieceCells cells, in
// ascending order, and skips the remainder of each run. It is a plain value: a copy continues from
// the same position. FinderBack works in the opposite direction.
type Finder struct {
	Runs       Runs
	PieceCells int // cells per piece, at least 1
	rest       Run // remainder of the run being split
}

// Next returns the first cell of the next piece, or false if there are no more pieces.
func (f *Finder) Next() (cell int, ok bool) {
	if f.rest.Count < f.PieceCells {
		if f.rest, ok = f.Runs.next(f.PieceCells, f.Runs.end()); !ok {
			return 0, false
		}
	}
	cell = f.rest.Start
	f.rest = Run{Start: cell + f.PieceCells, Count: f.rest.Count - f.PieceCells}
	return cell, true
}
