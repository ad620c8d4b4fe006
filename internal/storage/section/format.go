package section

import "github.com/rookerydb/rookery/internal/storage/page"

// Layout of a data page (kind page.SectionData) after the page header. In that header, owner is the
// number of the section's header page, lower is the end of the slots, upper is the start of the
// cells, and dead counts the bytes of removed cells.
//
//	64  u16  first free slot, plus one; 0 if there is none
//	66  u16  number of rows
//	68  slots, 4 bytes each:
//	    0  u16  offset of the cell from the start of the page; 0 if the slot is free
//	    2  u16  length of the cell in bytes, below 2^15; bit 15 marks a stub
//	            in a free slot: the next free slot, plus one; 0 at the end of the chain
//	…   cells, from upper to the end of the page, in any order
//
// A stub is the u64 page number of the overflow run that holds the row. The owner of that run is
// also the section's header page.
const (
	firstFreeOff = page.HeaderBytes
	rowsOff      = 66
	slotsOff     = 68

	slotBytes     = 4
	slotLengthOff = 2
	stubBit       = 1 << 15
	stubBytes     = 8

	slotBits = 10 // bits of a RowID that hold the slot
)

// Layout of a header page (kind page.SectionHeader) after the page header. The page is its own
// owner.
//
//	64  u16  number of pages in the section, including this one: 8 to 512
//	66  u16  number of data pages created so far, in order; later pages are uninitialized
//	68  u8   level of the free list that the section is in; 0 if it is in none
//	69  3 zero bytes
//	72  u64  next section; 0 if there is none
//	80  u64  previous section
//	88  u64  next section in the free list
//	96  u64  previous section in the free list
//	104 511 bytes: the level of each data page; 0 for the active page and uninitialized pages
const (
	pagesOff      = page.HeaderBytes
	createdOff    = 66
	listLevelOff  = 68
	nextOff       = 72
	previousOff   = 80
	nextInListOff = 88
	prevInListOff = 96
	levelsOff     = 104
)

// Free space levels of a data page. A cell is guaranteed to fit in a page if, together with its
// slot, it needs no more than the levelBytes of the page's level. There are only a few levels, so
// that section headers rarely change. For the same reason, the header does not track the free space
// of the active page, and records it as levelFull.
const (
	levelFull    = iota // less than 1 KiB
	level1KiB           // at least 1 KiB
	level2KiB           // at least 2 KiB
	levelAnyCell        // enough for the largest cell
	levelEmpty          // no rows

	// listCount is the number of free lists: one each for level1KiB, level2KiB and levelAnyCell.
	// Empty pages count as levelAnyCell.
	listCount = levelAnyCell
)

// levelBytes is the minimum free space of a page at each level.
var levelBytes = [...]int{levelFull: 0, level1KiB: 1 << 10, level2KiB: 2 << 10, levelAnyCell: CellBytesMax + slotBytes}

// requiredLevel returns the lowest level at which a cell of n bytes is guaranteed to fit.
func requiredLevel(n int) uint8 {
	level := uint8(level1KiB)
	for levelBytes[level] < n+slotBytes {
		level++
	}
	return level
}
