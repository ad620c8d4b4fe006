package freespace

import (
	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// Pages provides the bitmap pages of a write transaction. Space returns errors from these methods
// unchanged.
type Pages interface {
	Reader
	// Copy returns a writable version of page no. See btree.Pages.
	Copy(no page.No) ([]byte, error)
	// Create returns the writable bytes of page no, which has never been in use. The bytes are
	// zero, except for the two header fields that other packages manage: page.Tx and page.Owner.
	Create(no page.No) ([]byte, error)
}

// Space allocates and frees pages within one write transaction. It is not safe for concurrent use.
// After an error, the caller must roll back the transaction.
//
// A freed page can be allocated again immediately. Package storage preserves its old contents for
// older snapshots.
//
// Alloc and Free are not re-entrant: the methods of Pages must not call them, and Space asserts
// this. Those methods never need to, because bitmap pages have fixed page numbers, so writing one
// does not allocate or free a page.
type Space struct {
	pages    Pages
	view     View
	hints    *Hints
	changing bool // Alloc or Free is running
}

// Create initializes the first bitmap page of a new file. All pages after it are free.
func Create(pages Pages) (*Space, error) {
	s := New(pages, FirstPage, &Hints{})
	return s, s.createSpan(0)
}

// New returns the Space described by the bitmap in pages. next is the lowest page number that has
// never been used. hints belongs to the writer and outlives the transaction.
func New(pages Pages, next page.No, hints *Hints) *Space {
	return &Space{pages: pages, view: View{Pages: pages, Next: next}, hints: hints}
}

// NextPage returns the lowest page number that has never been used, which is the length of the file
// in pages. The value is part of the transaction's state.
func (s *Space) NextPage() page.No { return s.view.Next }

// View returns a read-only view of the current free space. The next change makes it stale.
func (s *Space) View() View { return s.view }

// Alloc allocates a run of n pages and returns the number of its first page. It returns a
// *RunSizeError unless n is between 1 and RunPagesMax.
//
// Alloc prefers a tightly fitting run close to nearPage (0 for no preference) in the same span. It
// then tries the other spans in order, and grows the file only if no span has a long enough free
// run below NextPage. A run never crosses a span boundary.
func (s *Space) Alloc(n int, nearPage page.No) (page.No, error) {
	if n < 1 || n > RunPagesMax {
		return 0, &RunSizeError{Pages: n}
	}
	s.beginChange()
	defer s.endChange()
	nearPage = min(max(nearPage, FirstPage), s.view.Next-1)
	if no, ok, err := s.allocInSpan(spanIndex(nearPage), n, cellIndex(nearPage)); ok || err != nil {
		return no, err
	}
	for span := range s.view.spanCount() {
		if span == spanIndex(nearPage) {
			continue
		}
		if no, ok, err := s.allocInSpan(span, n, 0); ok || err != nil {
			return no, err
		}
	}
	return s.grow(n)
}

// beginChange marks the start of Alloc or Free, and asserts that neither is already running.
func (s *Space) beginChange() {
	invariant.Assert(!s.changing, "re-entrant change of the free space")
	s.changing = true
}

func (s *Space) endChange() { s.changing = false }

// allocInSpan allocates n cells of a span close to nearCell. It returns false if the span has no
// free run of that length below NextPage.
func (s *Space) allocInSpan(span, n, nearCell int) (page.No, bool, error) {
	h := s.hints.spanHint(span)
	if h.runMax < n {
		return 0, false, nil
	}
	cells, err := s.view.cells(span)
	if err != nil {
		return 0, false, err
	}
	cell, ok := Fit(cells, s.view.cellCount(span), n, max(nearCell, h.fullWords*wordBits))
	if !ok {
		h.recordMiss(n)
		return 0, false, nil
	}
	no, err := s.markBusy(span, cell, n)
	return no, err == nil, err
}

// grow allocates n pages at the end of the file, starting with any free pages that are already
// there. If the run would cross the end of the last span, grow starts a new span, and the remaining
// pages of the previous span become free.
func (s *Space) grow(n int) (page.No, error) {
	span := s.view.spanCount() - 1
	cells, err := s.view.cells(span)
	if err != nil {
		return 0, err
	}
	if end := cells.lastBusy(s.view.cellCount(span)) + 1; end+n <= SpanPages {
		return s.markBusy(span, end, n)
	}
	if rest := SpanPages - s.view.cellCount(span); rest > 0 {
		s.hints.spanHint(span).recordFree(s.view.cellCount(span), rest)
	}
	if err := s.createSpan(span + 1); err != nil {
		return 0, err
	}
	return s.markBusy(span+1, 1, n)
}

// createSpan creates the bitmap page of a span that the file is growing into.
func (s *Space) createSpan(span int) error {
	no := bitmapPage(span)
	p, err := s.pages.Create(no)
	if err != nil {
		return err
	}
	page.Init(p, no, page.Bitmap)
	Cells(page.Payload(p)).set(0, 1)
	s.view.Next = no + 1
	return nil
}

// markBusy marks n free cells of a span as busy and returns the first page number. It returns a
// *BitmapError if they are not free. That can happen only if the bitmap is corrupt: grow takes the
// cells at or after NextPage without searching them, because they are clear in a valid bitmap.
func (s *Space) markBusy(span, cell, n int) (page.No, error) {
	cells, err := s.copyCells(span)
	if err != nil {
		return 0, err
	}
	if cells.nextBusy(cell) < cell+n {
		return 0, &BitmapError{No: bitmapPage(span)}
	}
	cells.set(cell, n)
	s.hints.spanHint(span).recordAlloc(cells)
	no := bitmapPage(span) + page.No(cell)
	s.view.Next = max(s.view.Next, no+page.No(n))
	return no, nil
}

// Free frees the n pages starting at no. It returns a *NotAllocatedError if they are not all
// allocated, or cannot have been allocated as one run, for example because they include a bitmap
// page.
func (s *Space) Free(no page.No, n int) error {
	if no < FirstPage || n < 1 || n > RunPagesMax || no >= s.view.Next || page.No(n) > s.view.Next-no ||
		cellIndex(no) == 0 || cellIndex(no)+n > SpanPages {
		return &NotAllocatedError{No: no, Pages: n}
	}
	s.beginChange()
	defer s.endChange()
	span, cell := spanIndex(no), cellIndex(no)
	cells, err := s.view.cells(span)
	if err != nil {
		return err
	}
	if !cells.allBusy(cell, n) {
		return &NotAllocatedError{No: no, Pages: n}
	}
	if cells, err = s.copyCells(span); err != nil {
		return err
	}
	cells.clear(cell, n)
	s.hints.spanHint(span).recordFree(cell, n)
	return nil
}

// IsFree reports whether page no is available for allocation. See View.IsFree.
func (s *Space) IsFree(no page.No) (bool, error) { return s.view.IsFree(no) }

// copyCells returns the cells of a span for writing.
func (s *Space) copyCells(span int) (Cells, error) {
	no := bitmapPage(span)
	p, err := s.pages.Copy(no)
	if err != nil {
		return nil, err
	}
	return decodeBitmap(p, no)
}
