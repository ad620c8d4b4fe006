package salvage

import (
	"errors"

	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/section"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// rowFinder reads rows again that the first pass has found, in any order. A row is identified by
// its checksum, so the finder need not know which version of the page the pass has used: it
// searches the overlay, the data file and the page images in turn.
type finder struct {
	scan *scan // used only to read pages, never run
	dir  string
	seen row.Row
}

func (r *run) newFinder() *finder {
	s := &scan{overlay: r.overlay, opener: r.opener, images: r.images}
	if r.data != nil {
		s.data = &blockFile{file: r.data.file, sizeBytes: r.data.sizeBytes, windowBytes: finderWindowBytes}
	}
	return &finder{scan: s, dir: r.opts.Dir}
}

// row returns the row that m refers to, which is valid until the next call. It returns a
// *ChangedError if the row is no longer there.
func (f *finder) row(m *mark) (*row.Row, error) {
	s := f.scan
	data, err := s.overlay.load(m.page, &s.logFrame)
	if err != nil {
		return nil, err
	}
	if f.within(data, m.sum) {
		return &f.seen, nil
	}
	data, err = s.fromFile(m.page)
	if wrong, ok := errors.AsType[*page.ChecksumError](err); ok && wrong.Reason == page.WrongNumber {
		data, err = s.open(m.page, page.No(wrong.Got))
	}
	if err == nil && f.within(data, m.sum) {
		return &f.seen, nil
	}
	if s.images != nil {
		if data, _, ok := s.images.load(s.opener, m.page, &s.frame); ok && f.within(data, m.sum) {
			return &f.seen, nil
		}
	}
	return nil, &ChangedError{Dir: f.dir}
}

// findInPage searches a page or overflow run for the row with checksum sum, and leaves it in
// f.current.
func (f *finder) within(data []byte, sum uint64) bool {
	if len(data) < page.SizeBytes {
		return false
	}
	switch page.KindOf(data) {
	case page.Overflow:
		return f.is(page.Payload(data)[:page.OverflowBytes(data)], sum)
	case page.SectionData:
	default:
		return false
	}
	p, err := section.ReadDataPage(data, page.Number(data))
	if err != nil {
		return false
	}
	for slot := range p.Slots() {
		if cell, run, ok := p.Cell(slot); ok && run == 0 && f.is(cell, sum) {
			return true
		}
	}
	for rest := range p.Remains([]byte(row.Mark)) {
		if f.is(rest, sum) {
			return true
		}
	}
	return false
}

func (f *finder) is(src []byte, sum uint64) bool {
	return f.seen.Parse(src) == "" && f.seen.Checksum() == sum && f.seen.Verify() == nil
}
