package freespace_test

import (
	"math/rand/v2"
	"testing"

	"github.com/rookerydb/rookery/internal/storage/freespace"
	"pgregory.net/rapid"
)

// naiveFit applies the rule of Fit to a list of all runs. The search starts at the first cell of
// the word that contains near. It considers the runs of at least n cells above that cell in
// ascending order and, only if there is none, the runs below it in descending order.
//
// A run wastes its cells in excess of n. A run that wastes fewer cells replaces the best run so far
// if its distance from the start of the search, in words, does not exceed the number of cells that
// the best run wastes.
func naiveFit(cells freespace.Cells, total, n, near int) (int, bool) {
	type candidate struct{ start, waste, distance int }
	from := min(near, total) / 64 * 64
	best, found := candidate{}, false
	offer := func(c candidate) {
		if c.waste >= 0 && (!found || c.waste < best.waste && c.distance <= best.waste) {
			best, found = c, true
		}
	}
	for _, run := range naiveRuns(cells, total) {
		if skipped := max(from-run.Start, 0); skipped < run.Count {
			start, count := run.Start+skipped, run.Count-skipped
			offer(candidate{start, count - n, (start - from) / 64})
		}
	}
	if found {
		return best.start, true
	}
	for _, run := range naiveRunsBack(cells, total, false) {
		if run.Start < from {
			offer(candidate{run.Start, run.Count - n, max(from-run.Start-run.Count, 0) / 64})
		}
	}
	return best.start, found
}

func TestFit_MatchesNaiveImplementation(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		cells := drawCells(t)
		total := rapid.IntRange(0, len(cells)*8).Draw(t, "total")
		n := rapid.IntRange(1, 100).Draw(t, "n")
		near := rapid.IntRange(0, total+10).Draw(t, "near")
		want, wantOK := naiveFit(cells, total, n, near)
		if got, ok := freespace.Fit(cells, total, n, near); got != want || ok != wantOK {
			t.Fatalf("Fit(%d near %d of %d) = %d, %v; want %d, %v", n, near, total, got, ok, want, wantOK)
		}
	})
}

// The span starts with three free runs of 10 cells. Each call of wantFit gives the number of cells,
// the preferred position, and the expected first cell.
func TestFit_TradesTightnessAgainstDistance(t *testing.T) {
	cells := allBusyCells(freespace.SpanPages)
	for _, cell := range []int{100, 5000, 60_000} {
		markFree(cells, cell, 10)
	}
	wantFit := func(n, near, want int) {
		t.Helper()
		if got, ok := freespace.Fit(cells, freespace.SpanPages, n, near); !ok || got != want {
			t.Errorf("Fit(%d near %d) = %d, %v; want %d", n, near, got, ok, want)
		}
	}
	wantFit(10, 65_000, 60_000)
	wantFit(8, 65_000, 60_000)
	wantFit(8, 20_000, 60_000) // the upward search comes first
	markFree(cells, 59_900, 8)
	wantFit(8, 60_100, 59_900) // tighter, and not much farther away
	wantFit(8, 65_000, 60_000) // from here, the tighter run is too far away
	markFree(cells, 50_000, 7)
	wantFit(7, 60_100, 59_900)
}

// A run that turns out to be too short can lead the search into a word beyond the distance limit.
// Runs that begin in that word must not become candidates.
//
// The run at 129 wastes four cells, which limits the search to the words before cell 320. The run
// at 262 is one cell too short, and the search must read the word at 320 to find its end. The exact
// fit at 321 begins in that word.
func TestFit_IgnoresRunsBeyondDistanceLimit(t *testing.T) {
	cells := allBusyCells(384)
	markFree(cells, 129, 63)
	markFree(cells, 262, 58)
	markFree(cells, 321, 59)
	if got, ok := freespace.Fit(cells, 380, 59, 0); !ok || got != 129 {
		t.Errorf("Fit(59 near 0) = %d, %v; want 129", got, ok)
	}
}

// The only free run, cells 60 to 67, straddles the word boundary at 64. An upward search that
// starts at that boundary sees only the last four cells, and returns 64 if they suffice. Every
// other search must find the whole run at 60.
func TestFit_FindsRunsStraddlingStartPosition(t *testing.T) {
	cells := allBusyCells(256)
	markFree(cells, 60, 8)
	for near := range 256 {
		for n := 1; n <= 8; n++ {
			if got, ok := freespace.Fit(cells, 256, n, near); !ok || got != 60 && got != 64 {
				t.Errorf("Fit(%d near %d) = %d, %v; want 60 or 64", n, near, got, ok)
			}
		}
		if got, ok := freespace.Fit(cells, 256, 9, near); ok {
			t.Errorf("Fit(9 near %d) = %d, want none", near, got)
		}
	}
}

// wordsReadMax bounds the number of word reads of one search in a span. The search reads every word
// once, but it may read the run at the preferred position twice, upward and downward, and that run
// can be as long as the span: hence the factor 2. The 450 allows for one more read per run that is
// long enough; the comment of Fit explains why a search meets only a few hundred such runs.
const wordsReadMax = 2*freespace.SpanPages/64 + 1 + 450

func TestFit_ReadsBoundedNumberOfWords(t *testing.T) {
	worst := 0
	checkCost := func(name string, cells freespace.Cells, n, near int) {
		t.Helper()
		_, wordsRead, _ := freespace.FitWithCost(cells, freespace.SpanPages, n, near)
		if worst = max(worst, wordsRead); wordsRead > wordsReadMax {
			t.Errorf("%s: Fit(%d near %d) read %d words, want at most %d", name, n, near, wordsRead, wordsReadMax)
		}
	}
	positions := []int{0, 1, 64, 1000, freespace.SpanPages / 2, freespace.SpanPages - 65, freespace.SpanPages}
	for _, n := range []int{1, 2, 3, 8, 63, 64, 65, 1000, freespace.SpanPages} {
		for _, near := range positions {
			checkCost("all free", make(freespace.Cells, freespace.SpanPages/8), n, near)
			checkCost("all busy", allBusyCells(freespace.SpanPages), n, near)
			checkCost("every other cell free", alternatingCells(), n, near)
			checkCost("worst case upward", worstCaseCells(n, near, 1), n, near)
			checkCost("worst case downward", worstCaseCells(n, near, -1), n, near)
		}
	}
	random := rand.New(rand.NewPCG(3, 4))
	for range 60 {
		cells := make(freespace.Cells, freespace.SpanPages/8)
		density := random.IntN(9)
		for i := range cells {
			for bit := range 8 {
				if random.IntN(8) < density {
					cells[i] |= 1 << bit
				}
			}
		}
		checkCost("random", cells, 1+random.IntN(70), random.IntN(freespace.SpanPages))
	}
	t.Logf("at most %d words in one search, of %d in a span", worst, freespace.SpanPages/64)
	if worst < freespace.SpanPages/64 {
		t.Error("no search scanned the whole span")
	}
}

// allBusyCells returns n busy cells.
func allBusyCells(n int) freespace.Cells {
	cells := make(freespace.Cells, n/8)
	for i := range cells {
		cells[i] = 0xFF
	}
	return cells
}

// alternatingCells returns a span in which every other cell is free.
func alternatingCells() freespace.Cells {
	cells := make(freespace.Cells, freespace.SpanPages/8)
	for i := range cells {
		cells[i] = 0x55
	}
	return cells
}

// markFree marks the n cells starting at cell as free.
func markFree(cells freespace.Cells, cell, n int) {
	for i := cell; i < cell+n; i++ {
		cells[i/8] &^= 1 << (i % 8)
	}
}

// worstCaseCells returns a span on which Fit performs worst. The free runs lie above near if
// direction is 1, and below it if direction is -1. Each run wastes just enough cells for the search
// to continue, and the runs are packed as densely as that allows.
func worstCaseCells(n, near, direction int) freespace.Cells {
	cells := allBusyCells(freespace.SpanPages)
	from := near / 64 * 64
	if direction > 0 {
		for pos := from; ; {
			count := n + (pos-from)/64 + 1
			if pos+count >= freespace.SpanPages {
				return cells
			}
			markFree(cells, pos, count)
			pos += count + 1
		}
	}
	for end := min(from, freespace.SpanPages); ; {
		count := n + (from-end)/64 + 1
		if end-count <= 0 {
			return cells
		}
		markFree(cells, end-count, count)
		end -= count + 1
	}
}
