package section

import (
	"encoding/binary"
	"errors"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// errStop ends an iteration early. It is never returned to callers.
var errStop = errors.New("stop")

// Sections is a set of sections that can be modified: a writable View, for use in a write
// transaction. If a modification returns an error, the caller must roll back the transaction.
//
// The caller must persist the State after the last modification. Rows passed to Insert and Replace
// must not point into pages of the same sections, because modifications move rows.
type Sections struct {
	View
	pages Pages
}

// New returns the sections described by state, to be modified through pages.
func New(pages Pages, state State) *Sections {
	return &Sections{View: NewView(pages, state), pages: pages}
}

// Insert stores row, which may be empty, and returns its ID. It returns a *RowSizeError if row is
// longer than RowBytesMax.
func (s *Sections) Insert(row []byte) (RowID, error) {
	id, buf, err := s.ReserveInsert(len(row))
	if err != nil {
		return 0, err
	}
	memory.Copy(buf, row)
	return id, nil
}

// ReserveInsert is like Insert, but returns a buffer of n bytes into which the caller writes the
// row. The buffer's initial contents are unspecified. It may be written until the next modification
// of the sections.
func (s *Sections) ReserveInsert(n int) (RowID, []byte, error) {
	if n > RowBytesMax {
		return 0, nil, &RowSizeError{Bytes: n}
	}
	d, err := s.ensureActivePage(cellBytes(n))
	if err != nil {
		return 0, nil, err
	}
	slot, cell, ok := d.allocCell(cellBytes(n))
	if !ok {
		return 0, nil, newCorruptError(s.state.Active, "the free space of the page does not match its header")
	}
	s.state.Rows++
	s.state.Bytes += uint64(n)
	buf, err := s.rowBuffer(d, slot, cell, n)
	return rowID(s.state.Active, slot), buf, err
}

// cellBytes returns the size of the cell that a row of n bytes needs in its data page.
func cellBytes(n int) int {
	if n > CellBytesMax {
		return stubBytes
	}
	return n
}

// rowBuffer returns the buffer for a row of n bytes. For a small row this is its new cell. For a
// large row it is a new overflow run, and the cell becomes a stub that points to it.
func (s *Sections) rowBuffer(d dataPage, slot int, cell []byte, n int) ([]byte, error) {
	if n <= CellBytesMax {
		return cell, nil
	}
	no, run, err := s.newOverflowRun(d.headerNo(), n)
	if err != nil {
		return nil, err
	}
	binary.LittleEndian.PutUint64(cell, uint64(no))
	d.markStub(slot)
	return overflowRow(run), nil
}

// newOverflowRun allocates the overflow run for a row of n bytes in the section whose header page
// is headerNo.
func (s *Sections) newOverflowRun(headerNo page.No, n int) (page.No, []byte, error) {
	no, run, err := s.pages.Alloc(page.RunLenForValue(n))
	if err != nil {
		return 0, nil, err
	}
	page.Init(run, no, page.Overflow)
	page.SetOwner(run, uint64(headerNo))
	page.SetOverflowBytes(run, n)
	s.state.OverflowPages += uint64(page.RunLenForValue(n))
	return no, run, nil
}

// freeOverflowRun frees the overflow run that a stub points to, and returns the length of its row.
//
// mutation.LeakRun is a deliberate bug for mutation testing, and is never active in a normal build.
func (s *Sections) freeOverflowRun(no page.No) (int, error) {
	run, err := readOverflowRun(s.pages, no)
	if err != nil {
		return 0, err
	}
	n := page.OverflowBytes(run)
	s.state.OverflowPages -= uint64(page.RunLenForValue(n))
	if mutation.Is(mutation.LeakRun) {
		return n, nil
	}
	return n, s.pages.Free(no)
}

// Replace replaces the row with the given ID, and returns its possibly new ID. The ID stays the
// same if the new row fits in the same page. Otherwise the row moves, and the old ID becomes
// invalid. Replace returns the same errors as Insert and Get.
func (s *Sections) Replace(id RowID, row []byte) (RowID, error) {
	newID, buf, err := s.ReserveReplace(id, len(row))
	if err != nil {
		return 0, err
	}
	memory.Copy(buf, row)
	return newID, nil
}

// ReserveReplace is like Replace, but returns a buffer of n bytes into which the caller writes the
// row. See ReserveInsert.
func (s *Sections) ReserveReplace(id RowID, n int) (RowID, []byte, error) {
	if n > RowBytesMax {
		return 0, nil, &RowSizeError{Bytes: n}
	}
	d, cell, stub, err := findCell(s.pages, id)
	if err != nil {
		return 0, nil, err
	}
	if stub && n > CellBytesMax {
		buf, ok, err := s.rewriteOverflowRun(stubTarget(cell), n)
		if ok || err != nil {
			return id, buf, err
		}
	}
	if d.canResize(id.Slot(), cellBytes(n)) {
		buf, err := s.resize(id, n)
		return id, buf, err
	}
	newID, buf, err := s.ReserveInsert(n)
	if err != nil {
		return 0, nil, err
	}
	return newID, buf, s.Delete(id)
}

// rewriteOverflowRun reuses a row's overflow run for a new row of n bytes, and returns the buffer.
// ok is false if the new row needs a different number of pages.
func (s *Sections) rewriteOverflowRun(no page.No, n int) (buf []byte, ok bool, err error) {
	run, err := readOverflowRun(s.pages, no)
	if err != nil || page.RunLen(run) != page.RunLenForValue(n) {
		return nil, false, err
	}
	if run, err = s.pages.Copy(no); err != nil {
		return nil, false, err
	}
	s.state.Bytes += uint64(n) - uint64(page.OverflowBytes(run))
	page.SetOverflowBytes(run, n)
	clear(run[page.HeaderBytes+n:])
	return overflowRow(run), true, nil
}

// resize resizes the row with the given ID to n bytes within the same slot, and returns its buffer.
func (s *Sections) resize(id RowID, n int) ([]byte, error) {
	d, oldLen, err := s.prepareRowChange(id)
	if err != nil {
		return nil, err
	}
	cell, ok := d.resize(id.Slot(), cellBytes(n))
	if !ok {
		return nil, newCorruptError(id.Page(), "the free space of the page does not match its header")
	}
	s.state.Bytes += uint64(n) - uint64(oldLen)
	buf, err := s.rowBuffer(d, id.Slot(), cell, n)
	if err != nil {
		return nil, err
	}
	return buf, s.updateLevel(id.Page(), d)
}

// prepareRowChange frees a row's overflow run, if it has one. It returns the row's data page,
// writable, and the row's length.
func (s *Sections) prepareRowChange(id RowID) (dataPage, int, error) {
	_, cell, stub, err := findCell(s.pages, id)
	if err != nil {
		return nil, 0, err
	}
	n := len(cell)
	if stub {
		if n, err = s.freeOverflowRun(stubTarget(cell)); err != nil {
			return nil, 0, err
		}
	}
	p, err := s.pages.Copy(id.Page())
	return p, n, err
}

// Delete removes the row with the given ID, which may later be assigned to another row. Empty pages
// are reused, and an empty section is freed unless it contains the active page. Delete returns a
// *NoRowError if there is no such row.
func (s *Sections) Delete(id RowID) error {
	d, n, err := s.prepareRowChange(id)
	if err != nil {
		return err
	}
	d.remove(id.Slot())
	s.state.Rows--
	s.state.Bytes -= uint64(n)
	return s.updateLevel(id.Page(), d)
}
