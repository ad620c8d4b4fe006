package section

import (
	"iter"
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// Check walks all sections and yields every problem as a *CorruptError, or as the error from a page
// that cannot be read. It checks slots, cells, free space levels, lists, and the counts in the
// State.
//
// If visit is not nil, Check calls it with the first page number and the length of each run of
// pages that it reaches: once for each section, including its uninitialized pages, and once for the
// overflow run of each large row.
func Check(v View, visit func(no page.No, pages int)) iter.Seq[error] {
	return func(yield func(error) bool) {
		c := checker{view: v, visit: visit, yield: yield, pendingLevels: map[page.No]uint8{}}
		c.checkSections()
		for list := range v.state.FreeLists {
			c.checkFreeList(uint8(list) + level1KiB)
		}
		c.checkUnlistedAndCounts()
	}
}

// checker holds the state of one call to Check.
type checker struct {
	view    View
	visit   func(no page.No, pages int)
	yield   func(error) bool
	stopped bool // yield has returned false
	// a problem was found, so the walk may be incomplete and its counts are meaningless
	damaged       bool
	pendingLevels map[page.No]uint8 // highest level of each section that has not yet been seen in a free list
	// computedState is the State that the walk has computed from the pages so far. In the end it
	// must equal the stored State.
	computedState State
}

func (c *checker) report(err error) {
	c.damaged = true
	if !c.stopped {
		c.stopped = !c.yield(err)
	}
}

// expect reports a problem on page no unless ok is true.
func (c *checker) expect(ok bool, no page.No, reason string) {
	if !ok {
		c.report(newCorruptError(no, reason))
	}
}

func (c *checker) markReached(no page.No, pages int) {
	if c.visit != nil {
		c.visit(no, pages)
	}
}

// checkSections walks the list of all sections.
func (c *checker) checkSections() {
	prev := page.No(0)
	c.computedState.First, c.computedState.FreeLists = c.view.state.First, c.view.state.FreeLists
	for no := c.view.state.First; no != 0 && !c.stopped; {
		next := page.No(0)
		page.WithScope(c.view.reader, func() { next = c.checkLinkedSection(no, prev) })
		prev, no = no, next
	}
}

// checkLinkedSection checks section no, which follows section prev in the list of all sections. It
// returns the next section, or zero if there is none or it cannot be determined.
func (c *checker) checkLinkedSection(no, prev page.No) (next page.No) {
	if _, visited := c.pendingLevels[no]; visited {
		c.report(newCorruptError(no, "the list of sections has a cycle"))
		return 0
	}
	h, err := readHeaderPage(c.view.reader, no)
	if err != nil {
		c.report(err)
		return 0
	}
	c.expect(h.no() == no && page.Owner(h) == uint64(no), no, "header of another section")
	c.expect(h.link(previousOff) == prev, no, "the previous section does not link to this one")
	c.pendingLevels[no] = h.highestLevel()
	c.checkSection(h, no)
	return h.link(nextOff)
}

// checkSection checks the data pages of the section with header h. It also checks that the header
// records no level for the pages that have not been created, and that the section contains rows or
// the active page, since it should otherwise have been freed.
func (c *checker) checkSection(h headerPage, no page.No) {
	c.markReached(no, h.pageCount())
	c.computedState.Sections++
	c.computedState.Pages += uint64(h.pageCount())
	for i := range h.createdCount() {
		page.WithScope(c.view.reader, func() { c.checkDataPage(h, no, i) })
	}
	c.expect(!slices.ContainsFunc(h[levelsOff+h.createdCount():levelsOff+SectionPagesMax-1], isNonzero), no, "an uninitialized page has a free-space level")
	c.expect(h.createdCount() > 0 && !h.isEmpty(), no, "a section without rows")
}

func isNonzero(b byte) bool { return b != 0 }

// checkDataPage checks the i-th data page of a section, and its level in the header h. The active
// page must be recorded as levelFull, whatever its free space.
func (c *checker) checkDataPage(h headerPage, headerNo page.No, i int) {
	no := headerNo + 1 + page.No(i)
	d, err := readDataPage(c.view.reader, no)
	if err != nil {
		c.report(err)
		return
	}
	c.expect(page.Number(d) == no && d.headerNo() == headerNo, no, "data page of another section")
	if no == c.view.state.Active {
		c.computedState.Active = no
		c.expect(h.levels()[i] == levelFull, no, "the active page is listed as available")
	} else {
		c.expect(h.levels()[i] == d.level(), no, "the header has a different free-space level")
	}
	c.checkCells(d, no)
	c.checkFreeSlots(d, no)
}

// checkCells checks that the cells of a page are within bounds, do not overlap, and match the
// page's counts.
func (c *checker) checkCells(d dataPage, no page.No) {
	var cellRanges [][2]int
	rows, bytes := 0, 0
	for slot := range d.slotCount() {
		if off, _ := d.slot(slot); off == 0 {
			continue
		}
		cell, stub, ok := d.cell(slot)
		if !ok {
			c.report(newCorruptError(no, "a cell extends beyond the page"))
			continue
		}
		if off, _ := d.slot(slot); len(cell) > 0 {
			cellRanges = append(cellRanges, [2]int{off, off + len(cell)})
		}
		rows++
		bytes += len(cell)
		page.WithScope(c.view.reader, func() { c.checkRow(d, no, cell, stub) })
	}
	slices.SortFunc(cellRanges, func(a, b [2]int) int { return a[0] - b[0] })
	for i := 1; i < len(cellRanges); i++ {
		c.expect(cellRanges[i-1][1] <= cellRanges[i][0], no, "two cells overlap")
	}
	c.expect(rows == d.rowCount(), no, "the count of rows is wrong")
	c.expect(page.SizeBytes-page.Upper(d) == bytes+page.DeadBytes(d), no, "the count of dead bytes is wrong")
}

func (c *checker) checkRow(d dataPage, no page.No, cell []byte, stub bool) {
	c.computedState.Rows++
	if !stub {
		c.computedState.Bytes += uint64(len(cell))
		c.expect(len(cell) <= CellBytesMax, no, "a long row is stored in the page")
		return
	}
	runNo := stubTarget(cell)
	run, err := readOverflowRun(c.view.reader, runNo)
	if err != nil {
		c.report(err)
		return
	}
	n := page.OverflowBytes(run)
	c.markReached(runNo, page.RunLenForValue(n))
	c.computedState.Bytes += uint64(n)
	c.computedState.OverflowPages += uint64(page.RunLenForValue(n))
	c.expect(page.Number(run) == runNo && page.No(page.Owner(run)) == d.headerNo(), runNo, "the overflow run belongs to another section")
	c.expect(n > CellBytesMax, runNo, "a short row has an overflow run")
}

// checkFreeSlots checks that the free slot chain contains each free slot exactly once.
func (c *checker) checkFreeSlots(d dataPage, no page.No) {
	next := d.firstFree()
	for range d.slotCount() - min(d.rowCount(), d.slotCount()) {
		if next == 0 || next > d.slotCount() {
			c.report(newCorruptError(no, "a free slot is not in the chain"))
			return
		}
		off := 0
		off, next = d.slot(next - 1)
		if off != 0 {
			c.report(newCorruptError(no, "a slot in the chain is not free"))
			return
		}
	}
	c.expect(next == 0, no, "the chain of free slots does not end")
}

// checkFreeList walks the list of sections with the given free space level.
func (c *checker) checkFreeList(level uint8) {
	prev := page.No(0)
	for no := c.view.state.FreeLists[level-level1KiB]; no != 0 && !c.stopped; {
		next := page.No(0)
		page.WithScope(c.view.reader, func() { next = c.checkFreeListEntry(no, prev, level) })
		prev, no = no, next
	}
}

// checkFreeListEntry is like checkLinkedSection, for the list of sections with the given free space
// level.
func (c *checker) checkFreeListEntry(no, prev page.No, level uint8) (next page.No) {
	highest, known := c.pendingLevels[no]
	if !known {
		c.report(newCorruptError(no, "listed more than once, or not a section at all"))
		return 0
	}
	delete(c.pendingLevels, no)
	h, err := readHeaderPage(c.view.reader, no)
	if err != nil {
		c.report(err)
		return 0
	}
	c.expect(highest == level && h.listLevel() == level, no, "in the list of another free-space level")
	c.expect(h.link(prevInListOff) == prev, no, "the previous section in the list does not link to this one")
	return h.link(nextInListOff)
}

// checkUnlistedAndCounts checks that every section outside the free lists is full. If no problem
// has been found at all, it also compares c.found with the stored State.
func (c *checker) checkUnlistedAndCounts() {
	if c.stopped {
		return
	}
	for _, no := range slices.Sorted(maps.Keys(c.pendingLevels)) { // the sections that are in no free list
		highest := c.pendingLevels[no]
		// no page.WithScope is needed, because this reads only one page per section
		h, err := readHeaderPage(c.view.reader, no)
		c.expect(err == nil && highest == levelFull && h.listLevel() == levelFull, no, "has free space, but is in no list")
	}
	if !c.damaged {
		c.expect(c.computedState == c.view.state, 0, "the counts of the state are wrong")
	}
}
