package section

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// dataPage is a slotted data page; format.go describes its layout. Its methods rely on the fields
// that asDataPage has validated, and validate everything else themselves.
type dataPage []byte

// asDataPage validates the header fields that the methods of dataPage rely on, and returns p as a
// dataPage.
func asDataPage(p []byte, no page.No) (dataPage, error) {
	if len(p) != page.SizeBytes || page.KindOf(p) != page.SectionData {
		return nil, newCorruptError(no, "not a data page")
	}
	d := dataPage(p)
	lower, upper := page.Lower(p), page.Upper(p)
	switch {
	case lower < slotsOff || lower > upper || upper > page.SizeBytes:
		return nil, newCorruptError(no, "slots and cells overlap or extend beyond the page")
	case (lower-slotsOff)%slotBytes != 0 || d.slotCount() > slotsMax || d.firstFree() > d.slotCount():
		return nil, newCorruptError(no, "impossible slots")
	case page.DeadBytes(p) > page.SizeBytes-upper:
		return nil, newCorruptError(no, "more dead bytes than cells")
	}
	return d, nil
}

// initDataPage initializes p as an empty data page of the section whose header page is headerNo.
func initDataPage(p []byte, no, headerNo page.No) dataPage {
	page.Init(p, no, page.SectionData)
	page.SetOwner(p, uint64(headerNo))
	d := dataPage(p)
	d.clear()
	return d
}

// clear removes all slots and cells.
func (d dataPage) clear() {
	page.SetLower(d, slotsOff)
	page.SetUpper(d, page.SizeBytes)
	page.SetDeadBytes(d, 0)
	d.setFirstFree(0)
	d.setRowCount(0)
}

func (d dataPage) headerNo() page.No { return page.No(page.Owner(d)) }

func (d dataPage) slotCount() int { return (page.Lower(d) - slotsOff) / slotBytes }

// firstFree returns the first free slot plus one, or 0 if no slot is free.
func (d dataPage) firstFree() int     { return int(binary.LittleEndian.Uint16(d[firstFreeOff:])) }
func (d dataPage) setFirstFree(n int) { binary.LittleEndian.PutUint16(d[firstFreeOff:], uint16(n)) }

func (d dataPage) rowCount() int     { return int(binary.LittleEndian.Uint16(d[rowsOff:])) }
func (d dataPage) setRowCount(n int) { binary.LittleEndian.PutUint16(d[rowsOff:], uint16(n)) }

// slot returns the offset and length fields of slot i, which must be below slotCount. The length
// includes stubBit. In a free slot, the offset is 0, and the length field holds the next free slot
// plus one.
func (d dataPage) slot(i int) (off, length int) {
	s := d[slotsOff+i*slotBytes:][:slotBytes]
	return int(binary.LittleEndian.Uint16(s)), int(binary.LittleEndian.Uint16(s[slotLengthOff:]))
}

func (d dataPage) setSlot(i, off, length int) {
	s := d[slotsOff+i*slotBytes:][:slotBytes]
	binary.LittleEndian.PutUint16(s, uint16(off))
	binary.LittleEndian.PutUint16(s[slotLengthOff:], uint16(length))
}

// cell returns the bytes in slot i, and whether they are a stub, which points to the overflow run
// of a large row. ok is false if the slot holds no row, or if its cell is out of bounds.
func (d dataPage) cell(i int) (cell []byte, stub, ok bool) {
	if i >= d.slotCount() {
		return nil, false, false
	}
	off, length := d.slot(i)
	stub, length = length&stubBit != 0, length&^stubBit
	if off == 0 || off+length > page.SizeBytes || stub && length != stubBytes {
		return nil, false, false
	}
	// An empty cell may have an offset below Upper, because Upper rises when the cell next to it is
	// removed.
	if length > 0 && off < page.Upper(d) {
		return nil, false, false
	}
	return d[off : off+length : off+length], stub, true
}

// freeBytes returns the space available for new cells and slots, including dead bytes.
func (d dataPage) freeBytes() int { return page.Upper(d) - page.Lower(d) + page.DeadBytes(d) }

// level returns the page's free space level, as the section header should record it.
func (d dataPage) level() uint8 {
	if d.rowCount() == 0 {
		return levelEmpty
	}
	if d.firstFree() == 0 && d.slotCount() == slotsMax {
		return levelFull
	}
	level, free := uint8(levelAnyCell), d.freeBytes()
	for levelBytes[level] > free {
		level--
	}
	return level
}

// fits reports whether the page has space for a new cell of n bytes.
func (d dataPage) fits(n int) bool {
	if d.firstFree() != 0 {
		return n <= d.freeBytes()
	}
	return d.slotCount() < slotsMax && n+slotBytes <= d.freeBytes()
}

// allocCell allocates a slot and a cell of n bytes, which must fit. The cell's contents are
// unspecified. It returns false if the page is inconsistent.
func (d dataPage) allocCell(n int) (slot int, cell []byte, ok bool) {
	needed := n
	if d.firstFree() == 0 {
		needed += slotBytes
	}
	if page.Upper(d)-page.Lower(d) < needed && !d.compact(0) {
		return 0, nil, false
	}
	slot, ok = d.allocSlot()
	if !ok || page.Upper(d)-page.Lower(d) < n {
		return 0, nil, false
	}
	d.setRowCount(d.rowCount() + 1)
	return slot, d.putCell(slot, n), true
}

// allocSlot takes the first free slot, or appends a new slot if none is free, and returns its
// index. It returns false if the chain of free slots is corrupt.
func (d dataPage) allocSlot() (int, bool) {
	if free := d.firstFree(); free != 0 {
		off, next := d.slot(free - 1)
		d.setFirstFree(next)
		return free - 1, off == 0 && next <= d.slotCount()
	}
	slot := d.slotCount()
	page.SetLower(d, page.Lower(d)+slotBytes)
	return slot, true
}

// putCell allocates n bytes below the existing cells, and points slot at them.
func (d dataPage) putCell(slot, n int) []byte {
	off := page.Upper(d) - n
	page.SetUpper(d, off)
	d.setSlot(slot, off, n)
	return d[off : off+n : off+n]
}

// markStub marks the cell in slot, which must be stubBytes long, as a stub.
func (d dataPage) markStub(slot int) {
	off, length := d.slot(slot)
	d.setSlot(slot, off, length|stubBit)
}

// remove frees a slot that holds a row, and its cell.
func (d dataPage) remove(slot int) {
	if d.rowCount() <= 1 {
		d.clear()
		return
	}
	d.dropCell(slot)
	d.setSlot(slot, 0, d.firstFree())
	d.setFirstFree(slot + 1)
	d.setRowCount(d.rowCount() - 1)
}

// dropCell frees the bytes of the cell in slot. The lowest cell joins the contiguous free space at
// once; the bytes of any other cell are dead until the page is compacted.
func (d dataPage) dropCell(slot int) {
	off, length := d.slot(slot)
	length &^= stubBit
	if off == page.Upper(d) {
		page.SetUpper(d, off+length)
	} else {
		page.SetDeadBytes(d, page.DeadBytes(d)+length)
	}
}

// canResize reports whether the cell in slot can be resized to n bytes within this page.
func (d dataPage) canResize(slot, n int) bool {
	_, length := d.slot(slot)
	return n <= d.freeBytes()+length&^stubBit
}

// resize resizes the cell in slot to n bytes and clears its stub flag. The caller must have checked
// canResize. A cell that shrinks keeps its first n bytes; the contents of a cell that grows are
// unspecified. resize returns false if the page is inconsistent.
func (d dataPage) resize(slot, n int) ([]byte, bool) {
	off, length := d.slot(slot)
	length &^= stubBit
	if n <= length || length > 0 && n-length <= page.DeadBytes(d) && off+n <= d.nextCellOffset(off) {
		page.SetDeadBytes(d, page.DeadBytes(d)+length-n)
		d.setSlot(slot, off, n)
		return d[off : off+n : off+n], true
	}
	d.dropCell(slot)
	d.setSlot(slot, page.Upper(d), 0) // keep the slot in use, so that compact preserves it
	if page.Upper(d)-page.Lower(d) < n {
		// Other rows of the page are likely to change their lengths too. A gap after each saves most of them
		// a compaction, which would put the whole page in the journal.
		gap := min(max(d.freeBytes()-n, 0)/max(d.rowCount(), 1), gapBytesMax)
		if !d.compact(gap) || page.Upper(d)-page.Lower(d) < n {
			return nil, false
		}
	}
	return d.putCell(slot, n), true
}

// nextCellOffset returns where the first nonempty cell above off starts, or the end of the page.
func (d dataPage) nextCellOffset(off int) int {
	next := page.SizeBytes
	for i := range d.slotCount() {
		if other, length := d.slot(i); other > off && length > 0 {
			next = min(next, other)
		}
	}
	return next
}

// compact packs all cells at the end of the page, with gap dead bytes around them, and drops the
// free slots after the last row.
//
// Slots keep their numbers. If the cells do not fit, which means that the page is corrupt, it
// leaves the page unchanged and returns false.
func (d dataPage) compact(gap int) bool {
	var old [page.SizeBytes]byte
	copy(old[:], d)
	src := dataPage(old[:])
	upper, slots, dead := page.SizeBytes-gap, 0, gap
	for i := range src.slotCount() {
		cell, _, ok := src.cell(i)
		if !ok {
			continue
		}
		upper -= len(cell)
		if upper < page.Lower(d) {
			copy(d, src)
			return false
		}
		copy(d[upper:], cell)
		_, length := src.slot(i)
		d.setSlot(i, upper, length)
		slots = i + 1
		if len(cell) > 0 {
			upper -= gap
			dead += gap
		}
	}
	if upper < page.Lower(d) {
		copy(d, src)
		return false
	}
	page.SetUpper(d, upper)
	page.SetDeadBytes(d, dead)
	d.chainFreeSlots(slots)
	return true
}

// chainFreeSlots truncates the slot array to n slots, and links the free ones in ascending order.
func (d dataPage) chainFreeSlots(n int) {
	next := 0
	for i := n - 1; i >= 0; i-- {
		if off, _ := d.slot(i); off == 0 {
			d.setSlot(i, 0, next)
			next = i + 1
		}
	}
	d.setFirstFree(next)
	page.SetLower(d, slotsOff+n*slotBytes)
}
