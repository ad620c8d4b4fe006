package freespace

import (
	"iter"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// Reader provides the pages of one snapshot.
type Reader interface {
	// Page returns the bytes of page no. The caller must not modify them.
	Page(no page.No) ([]byte, error)
}

// View is a read-only view of the free pages in one snapshot. Next is the snapshot's next page
// number: pages at or after it have never been used.
//
// The file is divided into spans of SpanPages pages. The first page of each span is a bitmap page,
// which holds one cell (a bit) for every page of the span; see format.go.
type View struct {
	Pages Reader
	Next  page.No
}

// IsFree reports whether page no is available for allocation. Pages below FirstPage are never
// available, and pages at or after Next always are.
func (v View) IsFree(no page.No) (bool, error) {
	if no < FirstPage || no >= v.Next {
		return no >= v.Next, nil
	}
	cells, err := v.cells(spanIndex(no))
	if err != nil {
		return false, err
	}
	return !cells.isBusy(cellIndex(no)), nil
}

// FreeRuns yields the runs of free pages below Next in ascending order. A run ends at a span
// boundary. The sequence stops at the first error.
func (v View) FreeRuns() iter.Seq2[FreeRun, error] {
	return func(yield func(FreeRun, error) bool) {
		for span := range v.spanCount() {
			cells, err := v.cells(span)
			if err != nil {
				yield(FreeRun{}, err)
				return
			}
			runs := Runs{Cells: cells, Total: v.cellCount(span)}
			for run, ok := runs.Next(); ok; run, ok = runs.Next() {
				if !yield(FreeRun{No: bitmapPage(span) + page.No(run.Start), Pages: run.Count}, nil) {
					return
				}
			}
		}
	}
}

// FreeRun is a range of consecutive free pages, starting at No.
type FreeRun struct {
	No    page.No
	Pages int
}

// FreePages counts the free pages below Next.
func (v View) FreePages() (uint64, error) {
	var count uint64
	for run, err := range v.FreeRuns() {
		if err != nil {
			return 0, err
		}
		count += uint64(run.Pages)
	}
	return count, nil
}

// BitmapPages returns the numbers of the bitmap pages in use.
func (v View) BitmapPages() iter.Seq[page.No] {
	return func(yield func(page.No) bool) {
		for span := range v.spanCount() {
			if !yield(bitmapPage(span)) {
				return
			}
		}
	}
}

// spanCount returns the number of spans that begin below Next. Each of them has a bitmap page.
func (v View) spanCount() int {
	if v.Next <= FirstPage {
		return 0
	}
	return spanIndex(v.Next-1) + 1
}

// cellCount returns the number of a span's cells that are below Next.
func (v View) cellCount(span int) int { return int(min(v.Next-bitmapPage(span), SpanPages)) }

// cells returns the read-only cells of a span, or a *BitmapError if its bitmap page is invalid.
func (v View) cells(span int) (Cells, error) {
	no := bitmapPage(span)
	p, err := v.Pages.Page(no)
	if err != nil {
		return nil, err
	}
	return decodeBitmap(p, no)
}

// decodeBitmap verifies that p is bitmap page no, and returns its cells. Cell 0 describes the
// bitmap page itself, so it is busy in every valid bitmap.
func decodeBitmap(p []byte, no page.No) (Cells, error) {
	if len(p) != page.SizeBytes || page.Number(p) != no || page.KindOf(p) != page.Bitmap {
		return nil, &BitmapError{No: no}
	}
	cells := Cells(page.Payload(p))
	if !cells.isBusy(0) {
		return nil, &BitmapError{No: no}
	}
	return cells, nil
}
