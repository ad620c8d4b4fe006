package freespace_test

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rookerydb/rookery/internal/storage/freespace"
	"pgregory.net/rapid"
)

// collectPiecesBack splits runs into pieces of n cells with a FinderBack, and returns the first
// cell of each piece, from the highest piece to the lowest.
func collectPiecesBack(runs freespace.RunsBack, n int) []int {
	var found []int
	finder := freespace.FinderBack{Runs: runs, PieceCells: n}
	for cell, ok := finder.Next(); ok; cell, ok = finder.Next() {
		found = append(found, cell)
	}
	return found
}

// Each call of wantPieces gives the length of a piece, followed by the first cells of the expected
// pieces. The comment of exampleWord lists the free runs.
func TestFinderBack_SplitsRunsFromTheirEnd(t *testing.T) {
	wantPieces := func(n int, want ...int) {
		t.Helper()
		got := collectPiecesBack(freespace.RunsBack{Cells: newCells(exampleWord), Pos: 64}, n)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("pieces of %d (- want, + got):\n%s", n, diff)
		}
	}
	wantPieces(9)
	wantPieces(8, 56, 47)
	wantPieces(7, 57, 48)
	wantPieces(6, 58, 49, 14)
	wantPieces(5, 59, 50, 36, 15)
	wantPieces(4, 60, 56, 51, 47, 37, 16, 1)
	wantPieces(3, 61, 58, 52, 49, 38, 30, 21, 17, 14, 6, 2)
	wantPieces(2, 62, 60, 58, 56, 53, 51, 49, 47, 42, 39, 37, 31, 27, 22, 18, 16, 14, 7, 3, 1)
	wantPieces(1, 63, 62, 61, 60, 59, 58, 57, 56, 54, 53, 52, 51, 50, 49, 48, 47, 45, 43, 42, 40, 39, 38, 37, 36, 34, 32, 31, 30,
		28, 27, 23, 22, 21, 19, 18, 17, 16, 15, 14, 12, 8, 7, 6, 4, 3, 2, 1)
}

// Each call of wantPieces gives a name, the runs, the length of a piece, and the first cells of the
// expected pieces. In the four-word bitmap, the free runs of 13 cells or more are 56+13, 70+15,
// 88+17 and 108+23 (start+count).
func TestFinderBack_CrossesWordBoundaries(t *testing.T) {
	wantPieces := func(name string, runs freespace.RunsBack, n int, want ...int) {
		t.Helper()
		if diff := cmp.Diff(want, collectPiecesBack(runs, n)); diff != "" {
			t.Errorf("%s (- want, + got):\n%s", name, diff)
		}
	}
	cells := newCells(exampleWord, 0xE0000E00020, 0x1A40027F025802C8, 0xEE6ACAE56C6C3DCC)
	wantPieces("pieces of 13", freespace.RunsBack{Cells: cells, Pos: 256}, 13, 118, 92, 72, 56)
	wantPieces("from the middle of a run", freespace.RunsBack{Cells: cells, Pos: 100}, 12, 88, 73, 57)
	all := newCells(0, 0, 0)
	wantPieces("three free words", freespace.RunsBack{Cells: all, Pos: 192}, 96, 96, 0)
	wantPieces("three free words, starting past the end", freespace.RunsBack{Cells: all, Pos: 1 << 30}, 96, 96, 0)
	wantPieces("three free words without a known start", freespace.RunsBack{Cells: all, Pos: 192, UnknownStart: true}, 1)
	wantPieces("empty bitmap", freespace.RunsBack{}, 1)
}

func TestFinderBack_CopyResumesAtSamePosition(t *testing.T) {
	finder := freespace.FinderBack{Runs: freespace.RunsBack{Cells: newCells(exampleWord), Pos: 64}, PieceCells: 2}
	for range 5 {
		finder.Next()
	}
	saved := finder
	a, _ := finder.Next()
	b, _ := saved.Next()
	if a != 51 || b != 51 {
		t.Errorf("sixth piece starts at %d in the original and at %d in the copy, want 51 in both", a, b)
	}
}

// naiveRunsBack finds the free runs below the cell pos by scanning downward one cell at a time. If
// unknownStart is set, it omits a run that reaches cell 0, as RunsBack does with UnknownStart.
func naiveRunsBack(cells freespace.Cells, pos int, unknownStart bool) []freespace.Run {
	var runs []freespace.Run
	inRun := false
	for i := pos - 1; i >= 0; i-- {
		free := cells[i/8]&(1<<(i%8)) == 0
		if free && !inRun {
			runs = append(runs, freespace.Run{Start: i + 1})
		}
		if inRun = free; free {
			runs[len(runs)-1].Start--
			runs[len(runs)-1].Count++
		}
	}
	if unknownStart && inRun {
		runs = runs[:len(runs)-1]
	}
	return runs
}

func TestRunsBack_MatchesNaiveBackwardScan(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		cells := drawCells(t)
		pos := rapid.IntRange(0, len(cells)*8).Draw(t, "pos")
		unknownStart := rapid.Bool().Draw(t, "unknown start")
		want := naiveRunsBack(cells, pos, unknownStart)
		var got []freespace.Run
		runs := freespace.RunsBack{Cells: cells, Pos: pos, UnknownStart: unknownStart}
		for run, ok := runs.Next(); ok; run, ok = runs.Next() {
			got = append(got, run)
			if rapid.Bool().Draw(t, "restart from Pos") {
				runs = freespace.RunsBack{Cells: cells, Pos: runs.Pos, UnknownStart: unknownStart}
			}
		}
		if !slices.Equal(want, got) {
			t.Fatalf("runs below %d: got %v, want %v", pos, got, want)
		}
		if _, ok := runs.Next(); ok {
			t.Fatal("Next returned a run after reporting the end")
		}

		n := rapid.IntRange(1, 150).Draw(t, "n")
		var wantPieces []int
		for _, run := range want {
			for end := run.Start + run.Count; end-n >= run.Start; end -= n {
				wantPieces = append(wantPieces, end-n)
			}
		}
		if diff := cmp.Diff(wantPieces, collectPiecesBack(freespace.RunsBack{Cells: cells, Pos: pos, UnknownStart: unknownStart}, n)); diff != "" {
			t.Fatalf("pieces of %d (- want, + got):\n%s", n, diff)
		}
	})
}

func TestRuns_MatchesNaiveScanFromAnyPosition(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		cells := drawCells(t)
		total := rapid.IntRange(1, len(cells)*8).Draw(t, "total")
		pos := rapid.IntRange(0, total).Draw(t, "pos")
		knownLength := rapid.Bool().Draw(t, "known length")
		runs := freespace.Runs{Cells: cells, Pos: pos, Total: total}
		if !knownLength {
			runs.Total, total = 0, len(cells)*8
		}
		var want []freespace.Run
		for _, run := range naiveRuns(cells, total) {
			if skipped := max(pos-run.Start, 0); skipped < run.Count && (knownLength || run.Start+run.Count < total) {
				want = append(want, freespace.Run{Start: run.Start + skipped, Count: run.Count - skipped})
			}
		}
		var got []freespace.Run
		for run, ok := runs.Next(); ok; run, ok = runs.Next() {
			got = append(got, run)
		}
		if !slices.Equal(want, got) {
			t.Fatalf("runs from %d of %d: got %v, want %v", pos, total, got, want)
		}
	})
}

// reverseCells returns the cells in reverse order.
func reverseCells(cells freespace.Cells) freespace.Cells {
	var words []uint64
	for i := 0; i < len(cells); i += 8 {
		words = append(words, bits.Reverse64(binary.LittleEndian.Uint64(cells[i:])))
	}
	slices.Reverse(words)
	return newCells(words...)
}

func TestFinderBack_MirrorsFinder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		cells := drawCells(t)
		all := len(cells) * 8
		n := rapid.IntRange(1, 150).Draw(t, "n")
		knownLength := rapid.Bool().Draw(t, "known length")
		total := 0
		if knownLength {
			total = all
		}
		var want []int
		for _, cell := range collectPieces(reverseCells(cells), total, n) {
			want = append(want, all-cell-n)
		}
		got := collectPiecesBack(freespace.RunsBack{Cells: cells, Pos: all, UnknownStart: !knownLength}, n)
		if !slices.Equal(want, got) {
			t.Fatalf("pieces of %d: got %v, want %v as Finder yields on the reversed bitmap", n, got, want)
		}
	})
}
