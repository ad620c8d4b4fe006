package btree

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// A leaf's slot array may contain duplicates: adjacent slots with the same offset denote one entry.
// All but the first of them are gaps, as in a packed-memory array (Itai, Konheim and Rodeh, "A
// Sparse Table Implementation of Priority Queues", 1981).
//
// An insert then shifts only the slots between its position and the nearest gap. That changes a few
// bytes instead of hundreds, which matters because the journal stores byte differences. Searches
// need not know about gaps, since the slots remain sorted. Branch pages change rarely and have no
// gaps.

// gapDistanceMax is how many slots away an insert looks for a gap. Beyond that, shifting all slots
// costs no more than searching further.
const gapDistanceMax = 64

// isGap reports whether slot i duplicates the previous slot.
func (n node) isGap(i int) bool { return i > 0 && n.off(i) == n.off(i-1) }

// firstSlot returns the first slot of the entry that slot i belongs to.
func (n node) firstSlot(i int) int {
	for n.isGap(i) {
		i--
	}
	return i
}

// nextEntrySlot returns the first slot of the entry after the one at slot i, or slotCount() if
// there is none.
func (n node) nextEntrySlot(i int) int {
	off := n.off(i)
	for i++; i < n.slotCount() && n.off(i) == off; {
		i++
	}
	return i
}

// entryCount returns the number of entries, not counting gaps. It has to scan all slots.
func (n node) entryCount() int {
	entries := 0
	for i := range n.slotCount() {
		if !n.isGap(i) {
			entries++
		}
	}
	return entries
}

// hasOneEntry reports whether n has exactly one entry.
func (n node) hasOneEntry() bool { return n.off(0) == n.off(n.slotCount()-1) }

// makeSlotFromGap creates a slot for a new entry before slot i of a leaf, by shifting slots toward
// the nearest gap, and returns the new slot's index. If there is no gap within gapDistanceMax
// slots, it changes nothing and returns false.
func (n node) makeSlotFromGap(i int) (slot int, ok bool) {
	count := n.slotCount()
	if n.isGap(i) { // slot i is a gap of the preceding entry, so the new entry can take that entry's last slot
		return n.nextEntrySlot(i) - 1, true
	}
	if !n.hasGap(max(1, i-gapDistanceMax), min(count, i+gapDistanceMax+1)) {
		return 0, false
	}
	for d := 1; d <= gapDistanceMax; d++ {
		if j := i + d; j < count && n.isGap(j) {
			copy(n[slotOff(i+1):slotOff(j+1)], n[slotOff(i):slotOff(j)])
			return i, true
		}
		if j := i - d; j > 0 && n.isGap(j) {
			copy(n[slotOff(j):slotOff(i-1)], n[slotOff(j+1):slotOff(i)])
			return i - 1, true
		}
	}
	return 0, false
}

// hasGap reports whether any slot in [from, to) is a gap. It compares four slots at a time, because
// leaves that were filled in key order have no gaps and must be scanned in full: it XORs four slots
// with their predecessors, and tests the result for a zero 16-bit lane.
func (n node) hasGap(from, to int) bool {
	const lowBits, highBits = 0x0001_0001_0001_0001, 0x8000_8000_8000_8000
	for ; from+4 <= to; from += 4 {
		x := binary.LittleEndian.Uint64(n[slotOff(from):]) ^ binary.LittleEndian.Uint64(n[slotOff(from-1):])
		if (x-lowBits)&^x&highBits != 0 {
			return true
		}
	}
	for ; from < to; from++ {
		if n.isGap(from) {
			return true
		}
	}
	return false
}

// removeGaps removes all gaps, and returns the new index of slot i. i may be slotCount().
func (n node) removeGaps(i int) int {
	count, kept, newIndex := n.slotCount(), 0, 0
	prevOff := 0
	for j := range count {
		if j == i {
			newIndex = kept
		}
		if off := n.off(j); j == 0 || off != prevOff {
			n.setOff(kept, off)
			kept, prevOff = kept+1, off
		}
	}
	if i == count {
		newIndex = kept
	}
	page.SetLower(n, slotOff(kept))
	return newIndex
}

// addGaps defragments the leaf n and spreads gaps evenly between its slots. It adds as many gaps as
// there is space for further entries of average size. scratch must be one page long. It returns
// false if the page is malformed.
func (n node) addGaps(scratch []byte) bool {
	n.removeGaps(0)
	if !n.defragment(scratch) {
		return false
	}
	count := n.slotCount()
	gaps := min(n.freeBytes()*count/n.usedBytes(), n.contiguousFree()/slotBytes)
	if count+gaps > page.PayloadBytes/slotBytes {
		return false // the slots would not fit into a page, which valid entry sizes cannot cause
	}
	slots := node(scratch[:page.SizeBytes])
	copy(slots, n[:slotOff(count)])
	slot := 0
	for i := range count {
		for end := i + 1 + (i+1)*gaps/count; slot < end; slot++ {
			binary.LittleEndian.PutUint16(n[slotOff(slot):], uint16(slots.off(i)))
		}
	}
	page.SetLower(n, slotOff(slot))
	return true
}
