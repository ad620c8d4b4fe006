package section

import (
	"fmt"
	"io"
)

// Dump writes the sections as text, in a stable order: one line with the State, one per section,
// one per data page, and one per row with its length. It stops at the first error.
//
// In the output, "made" is the number of data pages created, "list" is the level of the section's
// free list, and "room" is the number of free bytes in a page.
func Dump(w io.Writer, v View) error {
	s := v.state
	_, err := fmt.Fprintf(w, "sections %d rows %d bytes %d pages %d overflow pages %d active %d\n",
		s.Sections, s.Rows, s.Bytes, s.Pages, s.OverflowPages, s.Active)
	if err != nil {
		return err
	}
	return v.forEachSection(func(h headerPage) error {
		_, err := fmt.Fprintf(w, "section %d pages %d made %d list %d\n", h.no(), h.pageCount(), h.createdCount(), h.listLevel())
		for i := 0; i < h.createdCount() && err == nil; i++ {
			err = v.dumpPage(w, h, i)
		}
		return err
	})
}

func (v View) dumpPage(w io.Writer, h headerPage, i int) error {
	d, err := readDataPage(v.reader, h.dataPageNo(i))
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, "  page %d level %d room %d rows %d slots %d\n", h.dataPageNo(i), h.levels()[i], d.freeBytes(),
		d.rowCount(), d.slotCount())
	for slot := 0; slot < d.slotCount() && err == nil; slot++ {
		err = v.dumpRow(w, d, rowID(h.dataPageNo(i), slot))
	}
	return err
}

func (v View) dumpRow(w io.Writer, d dataPage, id RowID) error {
	cell, stub, ok := d.cell(id.Slot())
	switch {
	case !ok:
		return nil
	case !stub:
		_, err := fmt.Fprintf(w, "    row %v %d bytes\n", id, len(cell))
		return err
	}
	row, err := v.Get(id)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, "    row %v %d bytes in run %d\n", id, len(row), stubTarget(cell))
	return err
}
