package btree

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// insert inserts e at position i. The caller must ensure that n.contiguousFree() is at least
// e.sizeWithSlot().
func (n node) insert(i int, e entry) {
	off := page.Upper(n) - e.size()
	i = n.makeSlot(i)
	n.write(off, e)
	n.setOff(i, off)
	page.SetUpper(n, off)
}

// makeSlot creates a slot for a new entry before slot i, and returns the new slot's index. In a
// leaf it uses a nearby gap if there is one; otherwise it extends the slot array.
func (n node) makeSlot(i int) int {
	if !n.isBranch() && i < n.slotCount() {
		if slot, ok := n.makeSlotFromGap(i); ok {
			return slot
		}
	}
	lower := page.Lower(n)
	copy(n[slotOff(i+1):lower+slotBytes], n[slotOff(i):lower])
	page.SetLower(n, lower+slotBytes)
	return i
}

// write encodes e at offset off.
func (n node) write(off int, e entry) {
	valueLenField := uint16(len(e.value))
	if e.overflow {
		valueLenField |= overflowBit
	}
	binary.LittleEndian.PutUint16(n[off+keyBytesOff:], uint16(len(e.key)))
	binary.LittleEndian.PutUint16(n[off+valueBytesOff:], valueLenField)
	copy(n[off+keyOff:], e.key)
	copy(n[off+keyOff+len(e.key):], e.value)
}

// remove removes entry i, and returns false if the page is malformed. In a leaf, i must be the
// entry's first slot, and its slots become gaps unless they are at either end.
func (n node) remove(i int) bool {
	if !n.releaseEntry(i) {
		return false
	}
	end, lower := i+1, page.Lower(n)
	if !n.isBranch() {
		end = n.nextEntrySlot(i)
	}
	if n.isBranch() || i == 0 || end == n.slotCount() {
		copy(n[slotOff(i):], n[slotOff(end):lower])
		page.SetLower(n, lower-slotBytes*(end-i))
	} else {
		n.fillSlots(i, end, n.off(i-1))
	}
	return true
}

// fillSlots sets the slots in [i, end) to off.
func (n node) fillSlots(i, end, off int) {
	for ; i < end; i++ {
		n.setOff(i, off)
	}
}

// releaseEntry marks the bytes of entry i as dead, or adds them to the contiguous free space if
// they are adjacent to it. It does not change the slot. It returns false if the page is malformed:
// the entry is out of bounds, or the header counts more dead bytes than the entry area contains.
func (n node) releaseEntry(i int) bool {
	e, ok := n.entry(i)
	if !ok {
		return false
	}
	if upper := page.Upper(n); n.off(i) == upper {
		page.SetUpper(n, upper+e.size())
		return page.DeadBytes(n) <= page.SizeBytes-upper-e.size()
	}
	dead := page.DeadBytes(n) + e.size()
	page.SetDeadBytes(n, dead)
	return dead <= page.SizeBytes-page.Upper(n)
}

// replace replaces the old leaf entry, whose first slot is i, with e, which has the same key.
// It overwrites the entry in place if the new value is not longer, and otherwise writes e to the
// contiguous free space. If that space is too small, fits is false and the page is unchanged. ok is
// false if the page is malformed.
func (n node) replace(i int, old, e entry) (fits, ok bool) {
	if spare := len(old.value) - len(e.value); spare >= 0 {
		n.write(n.off(i), e)
		page.SetDeadBytes(n, page.DeadBytes(n)+spare)
		return true, page.DeadBytes(n) <= page.SizeBytes-page.Upper(n)
	}
	if n.contiguousFree() < e.size() {
		return false, true
	}
	end := n.nextEntrySlot(i)
	if !n.releaseEntry(i) {
		return false, false
	}
	off := page.Upper(n) - e.size()
	n.write(off, e)
	n.fillSlots(i, end, off)
	page.SetUpper(n, off)
	return true, true
}

// truncate removes all entries but the first keptCount, which must be at least 1. The page must
// have no gaps. truncate returns false if one of the removed entries is malformed.
func (n node) truncate(keptCount int) bool {
	for i := keptCount; i < n.slotCount(); i++ {
		if !n.releaseEntry(i) {
			return false
		}
	}
	page.SetLower(n, slotOff(keptCount))
	return true
}

// defragment rewrites all entries without dead bytes between them, in key order from the end of the
// page downward. That is the layout that ascending inserts produce. scratch must be one page long.
// It returns false if the page is malformed.
func (n node) defragment(scratch []byte) bool {
	old := node(scratch[:page.SizeBytes])
	defer clear(old) // the page may hold decrypted data, and scratch outlives the transaction
	copy(old, n)
	off, lower := page.SizeBytes, page.Lower(n)
	for i := range old.slotCount() {
		if !n.isBranch() && old.isGap(i) {
			n.setOff(i, off)
			continue
		}
		e, ok := old.entry(i)
		if !ok || off-e.size() < lower {
			return false
		}
		off -= e.size()
		copy(n[off:off+e.size()], old[old.off(i):])
		n.setOff(i, off)
	}
	page.SetUpper(n, off)
	page.SetDeadBytes(n, 0)
	return true
}

// separator returns the shortest key s with left < s <= right, which is a prefix of right (Bayer
// and Unterauer, "Prefix B-Trees", 1977). The result aliases right. left must be less than right;
// otherwise the page is corrupt and the result is meaningless.
func separator(left, right []byte) []byte {
	if len(right) == 0 {
		return right
	}
	common := 0
	for common < len(left) && common < len(right)-1 && left[common] == right[common] {
		common++
	}
	return right[:common+1]
}
