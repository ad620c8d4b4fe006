package section

import (
	"bytes"
	"iter"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// DataPage is a data page read in isolation, without the State of its sections. It is meant for
// tools that scan a file page by page. Its methods never panic on bytes that ReadDataPage accepted.
type DataPage struct{ page dataPage }

// ReadDataPage interprets p, the contents of page no, as a data page. It returns a *CorruptError if
// p is not one.
func ReadDataPage(p []byte, no page.No) (DataPage, error) {
	d, err := asDataPage(p, no)
	return DataPage{d}, err
}

// Slots returns the number of slots, including free ones.
func (p DataPage) Slots() int { return p.page.slotCount() }

// Cell returns the contents of a slot: either a row, which points into the page, or the nonzero
// number of the overflow run that holds the row. ok is false if the slot is free or its cell is out
// of bounds.
func (p DataPage) Cell(slot int) (row []byte, run page.No, ok bool) {
	cell, stub, ok := p.page.cell(slot)
	if ok && stub {
		return nil, stubTarget(cell), true
	}
	return cell, 0, ok
}

// Remnants searches for the remains of rows that were deleted or moved. magic is the byte sequence
// with which the caller's rows start, and must not be empty. For each occurrence of magic outside
// all live cells, Remnants yields the rest of the page from there.
func (p DataPage) Remnants(magic []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		starts := p.cellStarts()
		for off := page.Lower(p.page); ; off++ {
			next := bytes.Index(p.page[off:], magic)
			if next < 0 {
				return
			}
			off += next
			if starts[off/8]&(1<<(off%8)) == 0 && !p.inCell(off) && !yield(p.page[off:]) {
				return
			}
		}
	}
}

// cellStarts returns a bitmap of the page offsets at which a cell begins. It lets Remnants dismiss
// the usual match, the start of a live row, without the linear search of inCell.
func (p DataPage) cellStarts() (bits [page.SizeBytes / 8]uint8) {
	for i := range p.Slots() {
		if off, _ := p.page.slot(i); off != 0 && off < page.SizeBytes {
			bits[off/8] |= 1 << (off % 8)
		}
	}
	return bits
}

// inCell reports whether the byte at off belongs to a live cell.
func (p DataPage) inCell(off int) bool {
	for i := range p.Slots() {
		start, length := p.page.slot(i)
		if start != 0 && start <= off && off < start+length&^stubBit {
			return true
		}
	}
	return false
}

// ReadHeader interprets p, the contents of page no, as a section header. It returns the number of
// pages in the section, including the header, and the number of data pages that have been created.
// These directly follow the header, and the pages after them are uninitialized. It returns a
// *CorruptError if p is not a section header.
func ReadHeader(p []byte, no page.No) (pages, created int, err error) {
	h, err := asHeaderPage(p, no)
	if err != nil {
		return 0, 0, err
	}
	return h.pageCount(), h.createdCount(), nil
}
