package section

import (
	"encoding/binary"
	"errors"
	"iter"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// View reads the rows of one snapshot. It is a small value that may be copied freely. Views of the
// same snapshot are safe for concurrent use if their Reader is.
type View struct {
	reader Reader // source of all pages; in Sections, the same as its Pages
	state  State
}

// NewView returns a View of the sections described by state, which reads from pages.
func NewView(pages Reader, state State) View { return View{reader: pages, state: state} }

// State returns the state with which the view was created. For Sections, it returns the state after
// the last modification.
func (v View) State() State { return v.state }

// Get returns the row with the given ID. It does not allocate.
//
// The row points into a page. It is valid until the snapshot is closed or, in a write transaction,
// until the next modification of the sections. Get returns a *NoRowError if there is no such row,
// and a *CorruptError if it encounters a malformed page.
func (v View) Get(id RowID) ([]byte, error) {
	p, err := v.reader.Page(id.Page())
	if err != nil {
		return nil, err
	}
	return v.rowFromPage(p, id)
}

// rowFromPage returns the row with the given ID, whose data page is p.
func (v View) rowFromPage(p []byte, id RowID) ([]byte, error) {
	d, err := asDataPage(p, id.Page())
	if err != nil {
		return nil, err
	}
	cell, stub, ok := d.cell(id.Slot())
	if !ok {
		return nil, &NoRowError{ID: id}
	}
	if !stub {
		return cell, nil
	}
	run, err := readOverflowRun(v.reader, stubTarget(cell))
	if err != nil {
		return nil, err
	}
	return overflowRow(run), nil
}

// findCell returns the data page and the cell of a row.
func findCell(pages Reader, id RowID) (d dataPage, cell []byte, stub bool, err error) {
	if d, err = readDataPage(pages, id.Page()); err != nil {
		return nil, nil, false, err
	}
	cell, stub, ok := d.cell(id.Slot())
	if !ok {
		return nil, nil, false, &NoRowError{ID: id}
	}
	return d, cell, stub, nil
}

func readDataPage(pages Reader, no page.No) (dataPage, error) {
	p, err := pages.Page(no)
	if err != nil {
		return nil, err
	}
	return asDataPage(p, no)
}

func readHeaderPage(pages Reader, no page.No) (headerPage, error) {
	p, err := pages.Page(no)
	if err != nil {
		return nil, err
	}
	return asHeaderPage(p, no)
}

// readOverflowRun returns the overflow run of a row.
func readOverflowRun(pages Reader, no page.No) ([]byte, error) {
	p, err := pages.Page(no)
	if err != nil {
		return nil, err
	}
	return p, checkOverflowRun(p, no)
}

func checkOverflowRun(p []byte, no page.No) error {
	if len(p) < page.SizeBytes || page.KindOf(p) != page.Overflow || len(p) < page.HeaderBytes+page.OverflowBytes(p) {
		return newCorruptError(no, "not the overflow run of a row")
	}
	return nil
}

// stubTarget returns the page number of the overflow run that a stub points to.
func stubTarget(cell []byte) page.No { return page.No(binary.LittleEndian.Uint64(cell)) }

// overflowRow returns the row stored in an overflow run.
func overflowRow(run []byte) []byte {
	end := page.HeaderBytes + page.OverflowBytes(run)
	return run[page.HeaderBytes:end:end]
}

// Row is a row together with its ID.
type Row struct {
	ID   RowID
	Data []byte // points into a page; see View.Get
}

// Rows yields every row exactly once, in storage order: page by page, starting with the newest
// section. The sequence stops at the first error, which is a *CorruptError or the error from a page
// that cannot be read. The sections must not be modified during the iteration.
func (v View) Rows() iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		err := v.forEachSection(func(h headerPage) error {
			for i := range h.createdCount() {
				if err := v.yieldPageRows(h.dataPageNo(i), yield); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil && !errors.Is(err, errStop) {
			yield(Row{}, err)
		}
	}
}

// yieldPageRows yields the rows of one page. It returns errStop if yield returns false.
func (v View) yieldPageRows(no page.No, yield func(Row, error) bool) error {
	d, err := readDataPage(v.reader, no)
	if err != nil {
		return err
	}
	for slot := range d.slotCount() {
		if off, _ := d.slot(slot); off == 0 {
			continue
		}
		id := rowID(no, slot)
		row, err := v.Get(id)
		if err != nil {
			return err
		}
		if !yield(Row{ID: id, Data: row}, nil) {
			return errStop
		}
	}
	return nil
}

// forEachSection calls fn with each section header until fn returns an error. It terminates even if
// the list has a cycle.
func (v View) forEachSection(fn func(h headerPage) error) error {
	no := v.state.First
	for range v.state.Sections {
		if no == 0 {
			break
		}
		h, err := readHeaderPage(v.reader, no)
		if err != nil {
			return err
		}
		no = h.link(nextOff) // read before calling fn, which may free the page
		if err := fn(h); err != nil {
			return err
		}
	}
	return nil
}
