package section

import "github.com/rookerydb/rookery/internal/storage/page"

// Drop frees all pages of the sections described by state, including the overflow runs of large
// rows. state must not be used again.
//
// It returns a *CorruptError or an error from pages. Some pages may already have been freed, so the
// caller must then roll back the transaction.
func Drop(pages Pages, state State) error {
	s := New(pages, state)
	return s.forEachSection(func(h headerPage) error {
		for i := range h.createdCount() {
			if err := s.dropOverflowRuns(h.dataPageNo(i)); err != nil {
				return err
			}
		}
		return pages.FreeRun(h.no(), h.pageCount())
	})
}

// dropOverflowRuns frees the overflow runs of the large rows in a data page.
func (s *Sections) dropOverflowRuns(no page.No) error {
	if s.state.OverflowPages == 0 {
		return nil // no overflow runs remain, so the page need not be read
	}
	d, err := readDataPage(s.pages, no)
	if err != nil {
		return err
	}
	for slot := range d.slotCount() {
		if cell, stub, ok := d.cell(slot); ok && stub {
			if _, err := s.freeOverflowRun(stubTarget(cell)); err != nil {
				return err
			}
		}
	}
	return nil
}
