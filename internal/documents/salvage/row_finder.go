package salvage

import (
	"errors"

	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/section"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// rowFinder rereads the rows found by the first pass, in any order. A row is identified by its
// checksum, so the finder need not know which version of the page the pass has used: it searches
// the overlay, the data file and the page images in turn.
type rowFinder struct {
	scan    *scan // used only to read pages, never run
	dir     string
	current row.Row
}

func (sa *salvager) newFinder() *rowFinder {
	s := &scan{overlay: sa.overlay, opener: sa.opener, images: sa.images}
	if sa.data != nil {
		s.data = &blockFile{file: sa.data.file, sizeBytes: sa.data.sizeBytes, windowBytes: finderWindowBytes}
	}
	return &rowFinder{scan: s, dir: sa.opts.Dir}
}

// readRow returns the row that ref refers to, which is valid until the next call. It returns a
// *SourceChangedError if the row is no longer there.
func (f *rowFinder) readRow(ref *rowRef) (*row.Row, error) {
	s := f.scan
	data, err := s.overlay.load(ref.page, &s.overlayFrame)
	if err != nil {
		return nil, err
	}
	if f.findInPage(data, ref.checksum) {
		return &f.current, nil
	}
	data, err = s.readFromFile(ref.page)
	if checksumErr, ok := errors.AsType[*page.ChecksumError](err); ok && checksumErr.Reason == page.WrongNumber {
		data, err = s.verify(ref.page, page.No(checksumErr.Got))
	}
	if err == nil && f.findInPage(data, ref.checksum) {
		return &f.current, nil
	}
	if s.images != nil {
		if data, _, ok := s.images.load(s.opener, ref.page, &s.frame); ok && f.findInPage(data, ref.checksum) {
			return &f.current, nil
		}
	}
	return nil, &SourceChangedError{Dir: f.dir}
}

// findInPage searches a page or overflow run, including the remains of deleted rows, for the row
// with the given checksum. It reports whether it found the row, which is then in f.current.
func (f *rowFinder) findInPage(data []byte, sum uint64) bool {
	if len(data) < page.SizeBytes {
		return false
	}
	switch page.KindOf(data) {
	case page.Overflow:
		return f.matches(page.Payload(data)[:page.OverflowBytes(data)], sum)
	case page.SectionData:
	default:
		return false
	}
	p, err := section.ReadDataPage(data, page.Number(data))
	if err != nil {
		return false
	}
	for slot := range p.Slots() {
		if cell, run, ok := p.Cell(slot); ok && run == 0 && f.matches(cell, sum) {
			return true
		}
	}
	for rest := range p.Remnants([]byte(row.Magic)) {
		if f.matches(rest, sum) {
			return true
		}
	}
	return false
}

// matches parses the row at the start of src into f.current. It reports whether the row is intact
// and has the given checksum.
func (f *rowFinder) matches(src []byte, sum uint64) bool {
	return f.current.Parse(src) == "" && f.current.Checksum() == sum && f.current.Verify() == nil
}
