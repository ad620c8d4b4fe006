package btree

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// A page of a fixed-size tree stores its keys, as u64 in ascending order, between the header and
// page.Lower. The values follow in the same order, starting at page.Upper. Upper is where the keys
// of a full page would end, so appending an entry writes only one key and one value. In a branch
// page, each value is a child's page number, and searches ignore the first key.
const fixedKeyBytes = 8

// fixedCapacity returns how many entries fit in a page.
func fixedCapacity(valueBytes int) int { return page.PayloadBytes / (fixedKeyBytes + valueBytes) }

// A fixedNode is a page of a fixed-size tree whose header has passed asFixedNode, which guarantees
// that all entries are in bounds.
type fixedNode struct {
	page []byte
	// size of each value in this page: the tree's value size in a leaf, childBytes in a branch
	valueBytes int
}

// loadFixed returns page no. It returns a *CorruptError unless that is a non-empty page of the
// given kind.
func loadFixed(r Reader, no page.No, kind page.Kind, valueBytes int) (fixedNode, error) {
	p, err := r.Page(no)
	if err != nil {
		return fixedNode{}, err
	}
	return asFixedNode(p, no, kind, valueBytes)
}

// asFixedNode validates the header of p. valueBytes is the value size of the tree's leaves.
func asFixedNode(p []byte, no page.No, kind page.Kind, valueBytes int) (fixedNode, error) {
	if len(p) < page.SizeBytes || page.Number(p) != no || page.KindOf(p) != kind {
		return fixedNode{}, headerError(p, no, kind)
	}
	if kind == page.FixedBranch {
		valueBytes = childBytes
	}
	lower, upper := page.Lower(p), page.HeaderBytes+fixedKeyBytes*fixedCapacity(valueBytes)
	if page.Upper(p) != upper || lower <= page.HeaderBytes || lower > upper || lower%fixedKeyBytes != 0 {
		return fixedNode{}, newCorruptError(no, "lower and upper are out of bounds")
	}
	return fixedNode{page: p[:page.SizeBytes], valueBytes: valueBytes}, nil
}

// fixedKindAtHeight returns the kind of the pages that are height levels above the leaves.
func fixedKindAtHeight(height int) page.Kind {
	if height == 0 {
		return page.FixedLeaf
	}
	return page.FixedBranch
}

func (n fixedNode) isBranch() bool { return page.KindOf(n.page) == page.FixedBranch }

// count returns the number of entries.
func (n fixedNode) count() int { return (page.Lower(n.page) - page.HeaderBytes) / fixedKeyBytes }

func (n fixedNode) setCount(count int) { page.SetLower(n.page, fixedKeyOff(count)) }

func (n fixedNode) capacity() int { return fixedCapacity(n.valueBytes) }

func fixedKeyOff(i int) int { return page.HeaderBytes + fixedKeyBytes*i }

func (n fixedNode) valueOff(i int) int { return fixedKeyOff(n.capacity()) + n.valueBytes*i }

func (n fixedNode) key(i int) uint64 { return binary.LittleEndian.Uint64(n.page[fixedKeyOff(i):]) }

func (n fixedNode) setKey(i int, key uint64) {
	binary.LittleEndian.PutUint64(n.page[fixedKeyOff(i):], key)
}

func (n fixedNode) value(i int) []byte {
	off := n.valueOff(i)
	return n.page[off : off+n.valueBytes : off+n.valueBytes]
}

func (n fixedNode) child(i int) page.No { return page.No(binary.LittleEndian.Uint64(n.value(i))) }

func (n fixedNode) setChild(i int, no page.No) {
	binary.LittleEndian.PutUint64(n.value(i), uint64(no))
}

// search returns the index of the first entry whose key is at least key, and whether that entry's
// key equals key. It considers only the entries whose index is at least minIndex. It has a fast
// path for keys greater than all others.
func (n fixedNode) search(minIndex int, key uint64) (i int, found bool) {
	lo, hi := minIndex, n.count()
	if hi > lo && n.key(hi-1) < key {
		return hi, false
	}
	for lo < hi {
		mid := int(uint(lo+hi) >> 1)
		if n.key(mid) < key {
			lo = mid + 1
		} else {
			hi = mid
		}
	}
	return lo, lo < n.count() && n.key(lo) == key
}

// findChild returns the index of the child whose range contains key.
func (n fixedNode) findChild(key uint64) int {
	i, found := n.search(1, key) // the first entry counts as less than all keys
	if !found {
		i--
	}
	return i
}

// insert inserts an entry at index i. The page must not be full.
func (n fixedNode) insert(i int, key uint64, value []byte) {
	count := n.count()
	copy(n.page[fixedKeyOff(i+1):fixedKeyOff(count+1)], n.page[fixedKeyOff(i):])
	copy(n.page[n.valueOff(i+1):n.valueOff(count+1)], n.page[n.valueOff(i):])
	n.setKey(i, key)
	copy(n.value(i), value)
	n.setCount(count + 1)
}

// remove removes entry i.
func (n fixedNode) remove(i int) {
	count := n.count()
	copy(n.page[fixedKeyOff(i):fixedKeyOff(count)], n.page[fixedKeyOff(i+1):fixedKeyOff(count)])
	copy(n.page[n.valueOff(i):n.valueOff(count)], n.page[n.valueOff(i+1):n.valueOff(count)])
	n.setCount(count - 1)
}

// moveTail moves all entries of n but the first keptCount to the front of dst, which must have
// space for them.
func (n fixedNode) moveTail(keptCount int, dst fixedNode) {
	count, moved, dstCount := n.count(), n.count()-keptCount, dst.count()
	copy(dst.page[fixedKeyOff(moved):fixedKeyOff(dstCount+moved)], dst.page[fixedKeyOff(0):])
	copy(dst.page[dst.valueOff(moved):dst.valueOff(dstCount+moved)], dst.page[dst.valueOff(0):])
	copy(dst.page[fixedKeyOff(0):], n.page[fixedKeyOff(keptCount):fixedKeyOff(count)])
	copy(dst.page[dst.valueOff(0):], n.page[n.valueOff(keptCount):n.valueOff(count)])
	n.setCount(keptCount)
	dst.setCount(dstCount + moved)
}

// moveHead moves the given number of entries from the front of n to the end of dst, which must have
// space for them.
func (n fixedNode) moveHead(moved int, dst fixedNode) {
	count := n.count()
	n.copyHead(moved, dst)
	copy(n.page[fixedKeyOff(0):fixedKeyOff(count)], n.page[fixedKeyOff(moved):fixedKeyOff(count)])
	copy(n.page[n.valueOff(0):n.valueOff(count)], n.page[n.valueOff(moved):n.valueOff(count)])
	n.setCount(count - moved)
}

// copyHead appends the first count entries of n to dst, which must have space for them. It does not
// modify n.
func (n fixedNode) copyHead(count int, dst fixedNode) {
	dstCount := dst.count()
	copy(dst.page[fixedKeyOff(dstCount):], n.page[fixedKeyOff(0):fixedKeyOff(count)])
	copy(dst.page[dst.valueOff(dstCount):], n.page[n.valueOff(0):n.valueOff(count)])
	dst.setCount(dstCount + count)
}
