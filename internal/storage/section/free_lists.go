package section

import "github.com/rookerydb/rookery/internal/storage/page"

// ensureActivePage returns the active page, writable and with space for a cell of n bytes. If the
// current active page is too full, it activates another.
func (s *Sections) ensureActivePage(n int) (dataPage, error) {
	if s.state.Active == 0 {
		return s.activateNew()
	}
	d, err := readDataPage(s.pages, s.state.Active)
	if err != nil {
		return nil, err
	}
	if d.fits(n) {
		return s.pages.Copy(s.state.Active)
	}
	if err := s.deactivate(d); err != nil {
		return nil, err
	}
	return s.activate(d.headerNo(), requiredLevel(n))
}

// deactivate records the free space level of d, the active page, in its section's header, and
// leaves the sections without an active page.
func (s *Sections) deactivate(d dataPage) error {
	h, i, err := s.findHeader(s.state.Active, d)
	if err != nil {
		return err
	}
	s.state.Active = 0
	return s.setLevel(h.no(), i, d.level())
}

// activate makes a page with at least the given free space level the active page. It first tries
// the preferred section, because its pages are nearby and its header is being modified anyway. Next
// it tries the first section of the lowest sufficient free list, and finally it creates a new
// section.
func (s *Sections) activate(preferred page.No, level uint8) (dataPage, error) {
	h, err := readHeaderPage(s.pages, preferred)
	if err != nil {
		return nil, err
	}
	if i := h.findPage(level); i >= 0 {
		return s.activateAt(preferred, i)
	}
	for list := level; list <= levelAnyCell; list++ {
		no := s.state.FreeLists[list-level1KiB]
		if no == 0 {
			continue
		}
		if h, err = readHeaderPage(s.pages, no); err != nil {
			return nil, err
		}
		if i := h.findPage(level); i >= 0 {
			return s.activateAt(no, i)
		}
		return nil, newCorruptError(no, "listed with more free space than it has")
	}
	return s.activateNew()
}

// activateNew creates a section, and makes its first data page the active page.
func (s *Sections) activateNew() (dataPage, error) {
	no, err := s.newSection()
	if err != nil {
		return nil, err
	}
	return s.activateAt(no, 0)
}

// activateAt makes the i-th data page of a section the active page, creating it if necessary.
func (s *Sections) activateAt(headerNo page.No, i int) (dataPage, error) {
	h, err := s.copyHeader(headerNo)
	if err != nil {
		return nil, err
	}
	no := h.dataPageNo(i)
	s.state.Active = no
	if i < h.createdCount() {
		if err := s.setLevel(headerNo, i, levelFull); err != nil {
			return nil, err
		}
		p, err := s.pages.Copy(no)
		if err != nil {
			return nil, err
		}
		return asDataPage(p, no)
	}
	p, err := s.pages.Create(no)
	if err != nil {
		return nil, err
	}
	h.setCreatedCount(i + 1)
	h.levels()[i] = levelFull
	return initDataPage(p, no, headerNo), s.updateFreeList(h)
}

// updateLevel records the free space level of data page no in its section's header, if the level
// has changed. It frees a section that has lost its last row.
func (s *Sections) updateLevel(no page.No, d dataPage) error {
	if no == s.state.Active {
		return nil // the header is updated when another page becomes active
	}
	h, i, err := s.findHeader(no, d)
	if err != nil || h.levels()[i] == d.level() {
		return err
	}
	return s.setLevel(h.no(), i, d.level())
}

// findHeader returns the read-only header of a data page's section, and the page's index in that
// section.
func (s *Sections) findHeader(no page.No, d dataPage) (headerPage, int, error) {
	h, err := readHeaderPage(s.pages, d.headerNo())
	if err != nil {
		return nil, 0, err
	}
	i, ok := h.dataPageIndex(no)
	if !ok {
		return nil, 0, newCorruptError(no, "not a page of the section that it names")
	}
	return h, i, nil
}

func (s *Sections) copyHeader(no page.No) (headerPage, error) {
	p, err := s.pages.Copy(no)
	if err != nil {
		return nil, err
	}
	return asHeaderPage(p, no)
}

// setLevel records the level of the i-th data page in the section's header. It then frees the
// section if it has no rows left, and otherwise moves it to the free list that it now belongs in.
func (s *Sections) setLevel(headerNo page.No, i int, level uint8) error {
	h, err := s.copyHeader(headerNo)
	if err != nil {
		return err
	}
	h.levels()[i] = level
	if level == levelEmpty && h.isEmpty() {
		return s.freeSection(h)
	}
	return s.updateFreeList(h)
}

// updateFreeList moves a section to the free list for its highest level.
func (s *Sections) updateFreeList(h headerPage) error {
	highest := h.highestLevel()
	if highest == h.listLevel() {
		return nil
	}
	if err := s.removeFromFreeList(h); err != nil {
		return err
	}
	if highest == levelFull {
		return nil
	}
	h.setListLevel(highest)
	return s.link(h, &s.state.FreeLists[highest-level1KiB], nextInListOff, prevInListOff)
}

// removeFromFreeList removes a section from its free list, if it is in one.
func (s *Sections) removeFromFreeList(h headerPage) error {
	listed := h.listLevel()
	if listed == levelFull {
		return nil
	}
	h.setListLevel(levelFull)
	return s.unlink(h, &s.state.FreeLists[listed-level1KiB], nextInListOff, prevInListOff)
}

// newSection allocates a new section. Its size is SectionPagesMin, doubled for each existing
// section, up to SectionPagesMax. slotBits serves only as a cap that keeps the shift from
// overflowing.
func (s *Sections) newSection() (page.No, error) {
	pages := min(SectionPagesMin<<min(s.state.Sections, slotBits), SectionPagesMax)
	no, err := s.pages.AllocRun(pages)
	if err != nil {
		return 0, err
	}
	p, err := s.pages.Create(no)
	if err != nil {
		return 0, err
	}
	s.state.Sections++
	s.state.Pages += uint64(pages)
	h := initHeader(p, no, pages)
	if err := s.link(h, &s.state.First, nextOff, previousOff); err != nil {
		return 0, err
	}
	return no, s.updateFreeList(h)
}

func (s *Sections) freeSection(h headerPage) error {
	if err := s.removeFromFreeList(h); err != nil {
		return err
	}
	if err := s.unlink(h, &s.state.First, nextOff, previousOff); err != nil {
		return err
	}
	s.state.Sections--
	s.state.Pages -= uint64(h.pageCount())
	return s.pages.FreeRun(h.no(), h.pageCount())
}

// link inserts a section at the head of a list. nextLinkOff and prevLinkOff are the header offsets
// of that list's links.
func (s *Sections) link(h headerPage, head *page.No, nextLinkOff, prevLinkOff int) error {
	if *head != 0 {
		oldHead, err := s.copyHeader(*head)
		if err != nil {
			return err
		}
		oldHead.setLink(prevLinkOff, h.no())
	}
	h.setLink(nextLinkOff, *head)
	h.setLink(prevLinkOff, 0)
	*head = h.no()
	return nil
}

// unlink removes a section from a list. It is the inverse of link.
func (s *Sections) unlink(h headerPage, head *page.No, nextLinkOff, prevLinkOff int) error {
	after, before := h.link(nextLinkOff), h.link(prevLinkOff)
	if after != 0 {
		n, err := s.copyHeader(after)
		if err != nil {
			return err
		}
		n.setLink(prevLinkOff, before)
	}
	if before == 0 {
		*head = after
	} else {
		n, err := s.copyHeader(before)
		if err != nil {
			return err
		}
		n.setLink(nextLinkOff, after)
	}
	h.setLink(nextLinkOff, 0)
	h.setLink(prevLinkOff, 0)
	return nil
}
