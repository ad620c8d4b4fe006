package btree

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// A node is a branch or leaf page whose header has been validated by load. Its slots and entries
// are still untrusted.
type node []byte

// An entry is one entry of a node. key and value point into the page.
type entry struct {
	key, value []byte // value is a child's page number in a branch, and an overflowRef if overflow is set
	overflow   bool
}

// size returns the encoded size of the entry, without its slot.
func (e entry) size() int { return entryHeaderBytes + len(e.key) + len(e.value) }

// sizeWithSlot returns the space that the entry takes in a page, including its slot.
func (e entry) sizeWithSlot() int { return slotBytes + e.size() }

// load returns page no. It returns a *CorruptError unless that is a non-empty page of the given
// kind.
func load(r Reader, no page.No, kind page.Kind) (node, error) {
	p, err := r.Page(no)
	if err != nil {
		return nil, err
	}
	return asNode(p, no, kind)
}

// asNode validates the header of p.
func asNode(p []byte, no page.No, kind page.Kind) (node, error) {
	if len(p) < page.SizeBytes || page.Number(p) != no || page.KindOf(p) != kind {
		return nil, headerError(p, no, kind)
	}
	lower, upper := page.Lower(p), page.Upper(p)
	if lower < page.HeaderBytes+slotBytes || lower > upper || upper > page.SizeBytes || lower%slotBytes != 0 {
		return nil, newCorruptError(no, "lower and upper are out of bounds")
	}
	return node(p[:page.SizeBytes]), nil
}

// headerError explains why p is not page no of the given kind.
func headerError(p []byte, no page.No, kind page.Kind) error {
	switch {
	case len(p) < page.SizeBytes:
		return newCorruptError(no, "page is truncated")
	case page.Number(p) != no:
		return newCorruptError(no, "page has the number "+page.Number(p).String())
	default:
		return newCorruptError(no, "page is a "+page.KindOf(p).String()+" page, not a "+kind.String()+" page")
	}
}

// kindAtHeight returns the kind of the pages that are height levels above the leaves.
func kindAtHeight(height int) page.Kind {
	if height == 0 {
		return page.Leaf
	}
	return page.Branch
}

func (n node) isBranch() bool { return page.KindOf(n) == page.Branch }

// slotCount returns the number of slots, which in a leaf includes gaps; see gaps.go.
func (n node) slotCount() int { return (page.Lower(n) - page.HeaderBytes) / slotBytes }

// contiguousFree returns the number of bytes between the slot array and the entries.
func (n node) contiguousFree() int { return page.Upper(n) - page.Lower(n) }

// freeBytes returns the space available for new slots and entries. It includes the dead bytes,
// which are usable only after a call of defragment.
func (n node) freeBytes() int { return n.contiguousFree() + page.DeadBytes(n) }

// usedBytes returns the space taken by slots and entries.
func (n node) usedBytes() int { return page.PayloadBytes - n.freeBytes() }

func slotOff(i int) int { return page.HeaderBytes + slotBytes*i }

// off returns the entry offset stored in slot i, without validating it. i must be less than
// slotCount().
func (n node) off(i int) int { return int(binary.LittleEndian.Uint16(n[slotOff(i):])) }

func (n node) setOff(i, off int) { binary.LittleEndian.PutUint16(n[slotOff(i):], uint16(off)) }

// entry returns the entry at slot i. It returns false if the entry is not entirely between
// page.Upper and the end of the page, or its overflow reference has the wrong length.
func (n node) entry(i int) (entry, bool) {
	off := n.off(i)
	if off < page.Upper(n) || off > page.SizeBytes-entryHeaderBytes {
		return entry{}, false
	}
	keyBytes := int(binary.LittleEndian.Uint16(n[off+keyBytesOff:]))
	valueLenField := int(binary.LittleEndian.Uint16(n[off+valueBytesOff:]))
	valueBytes := valueLenField &^ overflowBit
	valueOff := off + keyOff + keyBytes
	if valueOff+valueBytes > page.SizeBytes {
		return entry{}, false
	}
	e := entry{
		key:      n[off+keyOff : valueOff : valueOff],
		value:    n[valueOff : valueOff+valueBytes : valueOff+valueBytes],
		overflow: valueLenField != valueBytes,
	}
	if e.overflow && valueBytes != refBytes {
		return entry{}, false
	}
	return e, true
}

// readPair is like entry, but takes an offset and is meant for tight loops. It sets the fields of
// pair individually, because returning and copying a struct would cause a store-forwarding stall.
func (n node) readPair(off int, pair *Pair) bool {
	if off < page.Upper(n) || off > page.SizeBytes-entryHeaderBytes {
		return false
	}
	keyBytes := int(binary.LittleEndian.Uint16(n[off+keyBytesOff:]))
	valueBytes := int(binary.LittleEndian.Uint16(n[off+valueBytesOff:]))
	overflow := valueBytes&overflowBit != 0
	valueOff, end := off+keyOff+keyBytes, off+keyOff+keyBytes+valueBytes&^overflowBit
	if end > page.SizeBytes || overflow && end != valueOff+refBytes {
		return false
	}
	pair.Key, pair.Value = n[off+keyOff:valueOff:valueOff], nil
	if !overflow {
		pair.Value = n[valueOff:end:end]
	}
	return true
}

// child returns the page number of a branch's child i. It returns false if the entry is malformed.
func (n node) child(i int) (page.No, bool) {
	e, ok := n.entry(i)
	if !ok || len(e.value) != childBytes || e.overflow {
		return 0, false
	}
	return page.No(binary.LittleEndian.Uint64(e.value)), true
}

// findChild returns the index of the child whose range contains key.
func (n node) findChild(key []byte) (i int, ok bool) {
	// Start at 1, because the first entry counts as less than all keys. A plain binary search
	// suffices, since branch pages are few and usually cached.
	i, found, ok := n.bisect(1, n.slotCount(), key)
	if !found {
		i--
	}
	return i, ok
}
