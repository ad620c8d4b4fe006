package section

import "github.com/rookerydb/rookery/internal/storage/page"

// ensureActivePage returns the active page, writable and with space for a cell of n bytes. If the
// current active page is too full, it activates another.
func (s *Sections) activePageFor(n int) (dataPage, error) {
	if s.state.Active == 0 {
		return s.activateNew()
	}
	d, err := readData(s.pages, s.state.Active)
	if err != nil {
		return nil, err
	}
	if d.fits(n) {
		return s.pages.Copy(s.state.Active)
	}
	if err := s.retireActive(d); err != nil {
		return nil, err
	}
	return s.activate(d.header(), levelFor(n))
}

// retireActive deactivates the active page, and records its free space level in its section's
// header.
func (s *Sections) retireActive(d dataPage) error {
	h, i, err := s.headerOf(s.state.Active, d)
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
	h, err := readHeader(s.pages, preferred)
	if err != nil {
		return nil, err
	}
	if i := h.find(level); i >= 0 {
		return s.activateAt(preferred, i)
	}
	for list := level; list <= levelAnyCell; list++ {
		no := s.state.FreeLists[list-level1KiB]
		if no == 0 {
			continue
		}
		if h, err = readHeader(s.pages, no); err != nil {
			return nil, err
		}
		if i := h.find(level); i >= 0 {
			return s.activateAt(no, i)
		}
		return nil, corrupt(no, "listed with room that it does not have")
	}
	return s.activateNew()
}

func (s *Sections) activateNew() (dataPage, error) {
	no, err := s.newSection()
	if err != nil {
		return nil, err
	}
	return s.activateAt(no, 0)
}

// activateAt makes the i-th data page of a section the active page, creating it if necessary.
func (s *Sections) activateAt(header page.No, i int) (dataPage, error) {
	h, err := s.copyHeader(header)
	if err != nil {
		return nil, err
	}
	no := h.data(i)
	s.state.Active = no
	if i < h.created() {
		if err := s.setLevel(header, i, levelFull); err != nil {
			return nil, err
		}
		p, err := s.pages.Copy(no)
		if err != nil {
			return nil, err
		}
		return checkData(p, no)
	}
	p, err := s.pages.Create(no)
	if err != nil {
		return nil, err
	}
	h.setCreated(i + 1)
	h.levels()[i] = levelFull
	return initData(p, no, header), s.relist(h)
}

// updateLevel records the free space level of data page no in its section's header, if the level
// has changed. It frees a section that has lost its last row.
func (s *Sections) updateLevel(no page.No, d dataPage) error {
	if no == s.state.Active {
		return nil // the header is updated when another page becomes active
	}
	h, i, err := s.headerOf(no, d)
	if err != nil || h.levels()[i] == d.level() {
		return err
	}
	return s.setLevel(h.no(), i, d.level())
}

// findHeader returns the read-only header of a data page's section, and the page's index in that
// section.
func (s *Sections) headerOf(no page.No, d dataPage) (headerPage, int, error) {
	h, err := readHeader(s.pages, d.header())
	if err != nil {
		return nil, 0, err
	}
	i, ok := h.indexOf(no)
	if !ok {
		return nil, 0, corrupt(no, "not a page of the section that it names")
	}
	return h, i, nil
}

func (s *Sections) copyHeader(no page.No) (headerPage, error) {
	p, err := s.pages.Copy(no)
	if err != nil {
		return nil, err
	}
	return checkHeader(p, no)
}

func (s *Sections) setLevel(header page.No, i int, level uint8) error {
	h, err := s.copyHeader(header)
	if err != nil {
		return err
	}
	h.levels()[i] = level
	if level == levelEmpty && h.empty() {
		return s.freeSection(h)
	}
	return s.relist(h)
}

// updateFreeList moves a section to the free list for its highest level.
func (s *Sections) relist(h headerPage) error {
	best := h.highestLevel()
	if best == h.listLevel() {
		return nil
	}
	if err := s.unlist(h); err != nil {
		return err
	}
	if best == levelFull {
		return nil
	}
	h.setListLevel(best)
	return s.link(h, &s.state.FreeLists[best-level1KiB], nextInListOff, prevInListOff)
}

// removeFromFreeList removes a section from its free list, if it is in one.
func (s *Sections) unlist(h headerPage) error {
	listed := h.listLevel()
	if listed == levelFull {
		return nil
	}
	h.setListLevel(levelFull)
	return s.unlink(h, &s.state.FreeLists[listed-level1KiB], nextInListOff, prevInListOff)
}

// newSection allocates a new section, twice as large as the previous one, up to SectionPagesMax.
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
	return no, s.relist(h)
}

func (s *Sections) freeSection(h headerPage) error {
	if err := s.unlist(h); err != nil {
		return err
	}
	if err := s.unlink(h, &s.state.First, nextOff, previousOff); err != nil {
		return err
	}
	s.state.Sections--
	s.state.Pages -= uint64(h.pages())
	return s.pages.FreeRun(h.no(), h.pages())
}

// link inserts a section at the head of a list. nextLinkOff and prevLinkOff are the header offsets
// of that list's links.
func (s *Sections) link(h headerPage, head *page.No, next, previous int) error {
	if *head != 0 {
		second, err := s.copyHeader(*head)
		if err != nil {
			return err
		}
		second.setLink(previous, h.no())
	}
	h.setLink(next, *head)
	h.setLink(previous, 0)
	*head = h.no()
	return nil
}

// unlink removes a section from a list. It is the inverse of link.
func (s *Sections) unlink(h headerPage, head *page.No, next, previous int) error {
	after, before := h.link(next), h.link(previous)
	if after != 0 {
		n, err := s.copyHeader(after)
		if err != nil {
			return err
		}
		n.setLink(previous, before)
	}
	if before == 0 {
		*head = after
	} else {
		n, err := s.copyHeader(before)
		if err != nil {
			return err
		}
		n.setLink(next, after)
	}
	h.setLink(next, 0)
	h.setLink(previous, 0)
	return nil
}
