package freespace_test

import (
	"encoding/binary"
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rookerydb/rookery/internal/storage/freespace"
	"pgregory.net/rapid"
)

// newCells returns a bitmap with 64 cells per word. The least significant bit of a word is its
// first cell, and a set bit is a busy cell.
func newCells(words ...uint64) freespace.Cells {
	var cells freespace.Cells
	for _, w := range words {
		cells = binary.LittleEndian.AppendUint64(cells, w)
	}
	return cells
}

// collectPieces splits the free runs among the first total cells into pieces of n cells with a
// Finder, and returns the first cell of each piece. A total of 0 means that the length of the
// bitmap is unknown (see Runs.Total).
func collectPieces(cells freespace.Cells, total, n int) []int {
	found := []int{}
	finder := freespace.Finder{Runs: freespace.Runs{Cells: cells, Total: total}, PieceCells: n}
	for cell, ok := finder.Next(); ok; cell, ok = finder.Next() {
		found = append(found, cell)
	}
	return found
}

// exampleWord has the free runs 1+4, 6+3, 12+1, 14+6, 21+3, 27+2, 30+3, 34+1, 36+5, 42+2, 45+1 and
// 47+8 (start+count), and a run from 56 that reaches the end of the word.
const exampleWord = 0x80520A27102E21

// Each call of wantPieces gives the length of a piece, followed by the first cells of the expected
// pieces. The run from cell 56 yields no pieces, because it might continue after the word.
func TestFinder_SplitsRunsButSkipsTrailingRunIfLengthIsUnknown(t *testing.T) {
	wantPieces := func(n int, want ...int) {
		t.Helper()
		if diff := cmp.Diff(want, collectPieces(newCells(exampleWord), 0, n)); diff != "" {
			t.Errorf("pieces of %d (- want, + got):\n%s", n, diff)
		}
	}
	wantPieces(8, 47)
	wantPieces(7, 47)
	wantPieces(6, 14, 47)
	wantPieces(5, 14, 36, 47)
	wantPieces(4, 1, 14, 36, 47, 51)
	wantPieces(3, 1, 6, 14, 17, 21, 30, 36, 47, 50)
	wantPieces(2, 1, 3, 6, 14, 16, 18, 21, 27, 30, 36, 38, 42, 47, 49, 51, 53)
	wantPieces(1, 1, 2, 3, 4, 6, 7, 8, 12, 14, 15, 16, 17, 18, 19, 21, 22, 23, 27, 28, 30, 31, 32, 34,
		36, 37, 38, 39, 40, 42, 43, 45, 47, 48, 49, 50, 51, 52, 53, 54)
}

// Each call of wantPieces gives the length of the bitmap, the length of a piece, and the first
// cells of the expected pieces.
func TestFinder_ReturnsTrailingRunIfLengthIsKnown(t *testing.T) {
	wantPieces := func(total, n int, want ...int) {
		t.Helper()
		if diff := cmp.Diff(want, collectPieces(newCells(exampleWord), total, n)); diff != "" {
			t.Errorf("pieces of %d in %d cells (- want, + got):\n%s", n, total, diff)
		}
	}
	wantPieces(64, 8, 47, 56)
	wantPieces(63, 7, 47, 56)
	wantPieces(62, 7, 47) // the trailing run now has only six cells
	wantPieces(50, 3, 1, 6, 14, 17, 21, 30, 36, 47)
}

// In the four-word bitmap, the free runs of 13 cells or more are 56+13, 70+15, 88+17 and 108+23
// (start+count). The first and the last of them cross a word boundary.
func TestFinder_CrossesWordBoundaries(t *testing.T) {
	cells := newCells(exampleWord, 0xE0000E00020, 0x1A40027F025802C8, 0xEE6ACAE56C6C3DCC)
	if diff := cmp.Diff([]int{56, 70, 88, 108}, collectPieces(cells, 0, 13)); diff != "" {
		t.Errorf("pieces of 13 (- want, + got):\n%s", diff)
	}
	all := newCells(0, 0, 0)
	if diff := cmp.Diff([]int{0, 96}, collectPieces(all, 192, 96)); diff != "" {
		t.Errorf("pieces of 96 in three free words (- want, + got):\n%s", diff)
	}
	if got := collectPieces(all, 0, 1); len(got) != 0 {
		t.Errorf("three free words without a known end: got %v, want no pieces", got)
	}
}

func TestFinder_CopyResumesAtSamePosition(t *testing.T) {
	finder := freespace.Finder{Runs: freespace.Runs{Cells: newCells(exampleWord)}, PieceCells: 2}
	for range 5 {
		finder.Next()
	}
	saved := finder
	a, _ := finder.Next()
	b, _ := saved.Next()
	if a != 18 || b != 18 {
		t.Errorf("sixth piece starts at %d in the original and at %d in the copy, want 18 in both", a, b)
	}
}

func TestFit_ChoosesTightestNearbyRun(t *testing.T) {
	cells := newCells(exampleWord, 0xE0000E00020, 0x1A40027F025802C8, 0xEE6ACAE56C6C3DCC)
	wantFit := func(n, near, want int) {
		t.Helper()
		if got, ok := freespace.Fit(cells, 256, n, near); !ok || got != want {
			t.Errorf("Fit(%d near %d) = %d, %v; want %d", n, near, got, ok, want)
		}
	}
	wantFit(1, 9, 12)   // exact fit in exampleWord
	wantFit(2, 9, 27)   // exact fit in exampleWord
	wantFit(4, 85, 64)  // cells 64 to 68, where the upward search starts
	wantFit(7, 198, 47) // nothing above; passes longer runs on the way down to this run of 8
	if got, ok := freespace.Fit(cells, 256, 60, 0); ok {
		t.Errorf("Fit(60) = %d, want none", got)
	}
}

// drawCells generates up to eight words with a mix of long and short runs.
func drawCells(t *rapid.T) freespace.Cells {
	words := rapid.SliceOfN(rapid.OneOf(
		rapid.Uint64(),
		rapid.SampledFrom([]uint64{0, ^uint64(0), 1, 1 << 63, 0xFFFFFFFF}),
	), 1, 8).Draw(t, "words")
	return newCells(words...)
}

// naiveRuns finds the runs by scanning one cell at a time.
func naiveRuns(cells freespace.Cells, total int) []freespace.Run {
	var runs []freespace.Run
	inRun := false
	for i := range total {
		free := cells[i/8]&(1<<(i%8)) == 0
		if free && !inRun {
			runs = append(runs, freespace.Run{Start: i})
		}
		if inRun = free; free {
			runs[len(runs)-1].Count++
		}
	}
	return runs
}

func TestFinderAndFit_MatchNaiveScan(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		cells := drawCells(t)
		total := rapid.IntRange(1, len(cells)*8).Draw(t, "total")
		n := rapid.IntRange(1, 100).Draw(t, "n")
		want, longest := []int{}, 0
		for _, run := range naiveRuns(cells, total) {
			longest = max(longest, run.Count)
			for cell := run.Start; cell+n <= run.Start+run.Count; cell += n {
				want = append(want, cell)
			}
		}
		if diff := cmp.Diff(want, collectPieces(cells, total, n)); diff != "" {
			t.Fatalf("pieces (- want, + got):\n%s", diff)
		}
		near := rapid.IntRange(0, total).Draw(t, "near")
		cell, ok := freespace.Fit(cells, total, n, near)
		if ok != (longest >= n) {
			t.Fatalf("Fit(%d) reports %v, but the longest run has %d cells", n, ok, longest)
		}
		if ok && !slices.ContainsFunc(naiveRuns(cells, total), func(r freespace.Run) bool {
			return cell >= r.Start && cell+n <= r.Start+r.Count
		}) {
			t.Fatalf("Fit(%d) = %d, which is not free", n, cell)
		}
	})
}

func BenchmarkFit_OneCellInASpan(b *testing.B) {
	cells := make(freespace.Cells, freespace.SpanPages/8)
	for _, freeCells := range []int{0, 1, 64} {
		b.Run(fmt.Sprintf("free=%d", freeCells), func(b *testing.B) {
			for i := range cells {
				cells[i] = 0xFF
			}
			for i := range freeCells {
				cells[len(cells)-1-i] = 0x7F
			}
			for b.Loop() {
				freespace.Fit(cells, freespace.SpanPages, 1, 0)
			}
		})
	}
}
