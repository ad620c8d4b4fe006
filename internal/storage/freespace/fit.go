package freespace

import "github.com/rookerydb/rookery/internal/base/mutation"

// Fit searches the first totalCells cells for the best free run of at least n cells close to
// nearCell, and returns the run's first cell. It returns false if no run is long enough.
//
// For locality, Fit searches upward from the start of the word that contains nearCell, and searches
// downward only if that finds nothing. To limit fragmentation it prefers the run that leaves the
// fewest cells unused, but not at any distance: a run that leaves w cells unused is chosen unless a
// tighter run is found at most w words from the starting point. An exact fit is chosen immediately.
//
// This rule bounds the cost of the search. Each candidate run must waste more cells than the number
// of words passed so far, or it would have ended the search. The d-th word therefore holds at most
// 64/(n+d) candidates, which adds up to a few hundred per span. Words without a candidate are read
// only once.
func Fit(cells Cells, totalCells, n, nearCell int) (cell int, ok bool) {
	best, _, ok := fit(cells, totalCells, n, nearCell)
	return best.Start, ok
}

// fit implements Fit. It returns the whole run and the number of words that it read.
func fit(cells Cells, totalCells, n, nearCell int) (best Run, wordsRead int, ok bool) {
	if n > totalCells {
		return Run{}, 0, false
	}
	origin := min(nearCell, totalCells) / wordBits * wordBits
	above := Runs{Cells: cells, Pos: origin, Total: totalCells}
	best, ok = bestFitAbove(&above, n)
	if ok {
		return best, above.WordsRead, true
	}
	// A run that straddles origin has fewer than n cells at or above origin; otherwise the upward
	// search would have found it. Starting the downward search at origin+n therefore includes the
	// whole of such a run.
	below := RunsBack{Cells: cells, Pos: min(totalCells, origin+n)}
	best, ok = bestFitBelow(&below, n, origin)
	return best, above.WordsRead + below.WordsRead, ok
}

// bestFitAbove returns the best run of at least n cells at or after runs.Pos, by the rule that Fit
// describes. Each tighter run that it finds reduces the distance that remains to be searched.
//
// The branch for mutation.AllocateShortRun is a deliberate bug for mutation testing. A normal build
// never takes it.
func bestFitAbove(runs *Runs, n int) (best Run, found bool) {
	origin, limitCell := runs.Pos, runs.end()
	for {
		wanted := n
		if mutation.Is(mutation.AllocateShortRun) && n > 1 {
			wanted = n - 1
		}
		run, ok := runs.next(wanted, limitCell)
		if !ok {
			return best, found
		}
		if found && run.Count >= best.Count {
			continue
		}
		best, found = run, true
		if run.Count <= n {
			return best, true
		}
		limitCell = min(limitCell, origin+(run.Count-n+1)*wordBits)
	}
}

// bestFitBelow is like bestFitAbove, but searches downward, and measures distances from the
// origin cell.
func bestFitBelow(runs *RunsBack, n, origin int) (best Run, found bool) {
	limitCell := 0
	for {
		run, ok := runs.next(n, limitCell)
		if !ok {
			return best, found
		}
		if found && run.Count >= best.Count {
			continue
		}
		best, found = run, true
		if run.Count == n {
			return best, true
		}
		limitCell = max(limitCell, origin-(run.Count-n+1)*wordBits)
	}
}
