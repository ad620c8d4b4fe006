package btree

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// Delete removes key and reports whether it existed. It may return a *CorruptError or an error from
// Pages.
func (t *Tree) Delete(key []byte) (bool, error) {
	if t.state.Root == 0 {
		return false, nil
	}
	leaf, i, found, err := t.find(key)
	t.lastGet.key = t.lastGet.key[:0]
	if err != nil || !found {
		return false, err
	}
	level := int(t.state.Depth) - 1
	old, ok := leaf.entry(i)
	if !ok {
		return false, newCorruptError(t.path[level].no, entryReason)
	}
	if err := t.freeOverflowRun(old); err != nil {
		return false, err
	}
	t.state.Entries--
	return true, t.removeEntry(leaf, level, i)
}

// removeEntry removes entry i from n, the page at the given level of t.path. A page that would
// become empty is freed, a page that is left less than a third full is rebalanced, and a root with
// only one child is collapsed.
func (t *Tree) removeEntry(n node, level, i int) error {
	no := t.path[level].no
	if n.hasOneEntry() {
		return t.unlink(level)
	}
	n, err := t.copyNodeUnchecked(no)
	if err != nil {
		return err
	}
	if n.isBranch() && i == 0 {
		return t.removeFirstChild(n, level)
	}
	if !n.remove(i) {
		return newCorruptError(no, entryReason)
	}
	if i == 0 {
		return nil // Deletes in key order are about to empty the leaf, so refilling it would be wasted.
	}
	return t.afterRemove(n, level)
}

// removeFirstChild removes the first child of n. The first key of a branch must stay empty, so
// entry 0 is redirected to the second child, and entry 1 is removed instead.
func (t *Tree) removeFirstChild(n node, level int) error {
	second, ok := n.child(1)
	if !ok || !n.remove(1) || !n.setChild(0, second) {
		return newCorruptError(t.path[level].no, entryReason)
	}
	return t.afterRemove(n, level)
}

// setChild sets the page number of child i. It returns false if the entry is malformed.
func (n node) setChild(i int, no page.No) bool {
	e, ok := n.entry(i)
	if !ok || len(e.value) != childBytes {
		return false
	}
	binary.LittleEndian.PutUint64(e.value, uint64(no))
	return true
}

// unlink frees the page at the given level of t.path, whose only entry is being removed, and
// removes the page from its parent.
func (t *Tree) unlink(level int) error {
	t.sameLeaf = false
	height := int(t.state.Depth) - 1 - level
	if err := t.freePage(t.path[level].no, kindAtHeight(height)); err != nil {
		return err
	}
	if level == 0 {
		t.state.Root, t.state.Depth = 0, 0
		return nil
	}
	parent, err := load(t.pages, t.path[level-1].no, page.Branch)
	if err != nil {
		return err
	}
	return t.removeEntry(parent, level-1, t.path[level-1].childIndex)
}

// afterRemove restores the shape of the tree after an entry was removed from n, the page at the
// given level of t.path. It collapses a root that has only one child left, and rebalances any other
// page that has become underfull.
func (t *Tree) afterRemove(n node, level int) error {
	switch {
	case level == 0:
		return t.collapseRoot(n)
	case n.usedBytes() < mergeBelowBytes:
		return t.rebalance(level)
	default:
		return nil
	}
}

// collapseRoot replaces the root with its child for as long as it has only one.
func (t *Tree) collapseRoot(root node) error {
	for root.isBranch() && root.slotCount() == 1 {
		child, ok := root.child(0)
		if !ok {
			return newCorruptError(t.state.Root, entryReason)
		}
		if err := t.freePage(t.state.Root, page.Branch); err != nil {
			return err
		}
		t.state.Root = child
		t.state.Depth--
		var err error
		if root, err = load(t.pages, child, kindAtHeight(int(t.state.Depth)-1)); err != nil {
			return err
		}
	}
	return nil
}

// siblings describes two adjacent children of one parent.
type siblings struct {
	parent          node
	rightIndex      int // index of right in parent
	leftNo, rightNo page.No
	left, right     node
	sep             []byte // the key of right in parent
}

// rebalance merges the page at the given level of t.path with a sibling, if their entries together
// take at most mergedBytesMax. If no merge is possible, a leaf borrows entries from a sibling, and
// a branch stays underfull, which wastes space but does not affect readers.
func (t *Tree) rebalance(level int) error {
	t.sameLeaf = false
	parent, err := load(t.pages, t.path[level-1].no, page.Branch)
	if err != nil {
		return err
	}
	var borrowPair *siblings
	childIndex := t.path[level-1].childIndex
	for _, i := range [...]int{childIndex, childIndex + 1} { // try the left sibling first, then the right one
		if i < 1 || i >= parent.slotCount() {
			continue
		}
		pair, err := t.loadSiblings(parent, level, i)
		if err != nil {
			return err
		}
		if pair.mergedBytes() <= mergedBytesMax {
			return t.merge(pair, level)
		}
		if borrowPair == nil && !pair.left.isBranch() {
			borrowPair = &pair
		}
	}
	if borrowPair == nil {
		return nil
	}
	return t.borrow(*borrowPair)
}

// loadSiblings returns children i-1 and i of parent. The children are at the given level.
func (t *Tree) loadSiblings(parent node, level, i int) (siblings, error) {
	pair := siblings{parent: parent, rightIndex: i}
	e, ok := parent.entry(i)
	left, leftOK := parent.child(i - 1)
	right, rightOK := parent.child(i)
	if !ok || !leftOK || !rightOK || left == right {
		return siblings{}, newCorruptError(page.Number(parent), entryReason)
	}
	pair.sep, pair.leftNo, pair.rightNo = e.key, left, right
	kind := kindAtHeight(int(t.state.Depth) - 1 - level)
	var err error
	if pair.left, err = load(t.pages, left, kind); err != nil {
		return siblings{}, err
	}
	pair.right, err = load(t.pages, right, kind)
	return pair, err
}

// mergedBytes returns the space that the entries of both pages would take in one.
func (s *siblings) mergedBytes() int {
	n := s.left.usedBytes() + s.right.usedBytes()
	if s.left.isBranch() {
		n += len(s.sep) // the separator moves down as the key of right's first child
	}
	return n
}

// merge appends all entries of pair.right to pair.left, and frees pair.right.
func (t *Tree) merge(pair siblings, level int) error {
	left, err := t.copyNodeUnchecked(pair.leftNo)
	if err != nil {
		return err
	}
	for j := range pair.right.slotCount() {
		if pair.right.isGap(j) && !left.isBranch() {
			continue
		}
		e, ok := pair.right.entry(j)
		if !ok {
			return newCorruptError(pair.rightNo, entryReason)
		}
		if j == 0 && left.isBranch() {
			e.key = pair.sep
		}
		if err := t.insertDefragmenting(left, left.slotCount(), e); err != nil {
			return err
		}
	}
	if err := t.freePage(pair.rightNo, page.KindOf(left)); err != nil {
		return err
	}
	return t.removeEntry(pair.parent, level-1, pair.rightIndex)
}

// borrow moves entries between two leaves until they are about equally full, and updates their
// separator. It moves nothing if the parent has no space for the new separator.
func (t *Tree) borrow(pair siblings) (err error) {
	if pair.left, _, err = t.withoutGaps(pair.left, 0); err != nil {
		return err
	}
	if pair.right, _, err = t.withoutGaps(pair.right, 0); err != nil {
		return err
	}
	entries := siblingEntries{left: pair.left, right: pair.right}
	leftCount, ok := midpoint(entries.left.slotCount()+entries.right.slotCount(), entries.entry)
	if !ok {
		return newCorruptError(pair.leftNo, entryReason)
	}
	last, ok := entries.entry(leftCount - 1)
	first, firstOK := entries.entry(leftCount)
	if !ok || !firstOK {
		return newCorruptError(pair.rightNo, entryReason)
	}
	sep := append(t.keyBuffers[t.bufferIndex][:0], separator(last.key, first.key)...)
	if pair.parent.freeBytes()+len(pair.sep) < len(sep) || leftCount == pair.left.slotCount() {
		return nil
	}
	if err := t.redistribute(pair, leftCount); err != nil {
		return err
	}
	parent, err := t.copyNodeUnchecked(page.Number(pair.parent))
	if err != nil {
		return err
	}
	child := t.childBuffers[t.bufferIndex][:]
	binary.LittleEndian.PutUint64(child, uint64(pair.rightNo))
	if !parent.remove(pair.rightIndex) {
		return newCorruptError(page.Number(parent), entryReason)
	}
	return t.insertDefragmenting(parent, pair.rightIndex, entry{key: sep, value: child})
}

// siblingEntries presents the entries of two siblings as one sequence.
type siblingEntries struct{ left, right node }

func (r *siblingEntries) entry(j int) (entry, bool) {
	if n := r.left.slotCount(); j >= n {
		return r.right.entry(j - n)
	}
	return r.left.entry(j)
}

// redistribute moves entries between two sibling leaves until the left one has leftCount entries.
func (t *Tree) redistribute(pair siblings, leftCount int) error {
	left, err := t.copyNodeUnchecked(pair.leftNo)
	if err != nil {
		return err
	}
	right, err := t.copyNodeUnchecked(pair.rightNo)
	if err != nil {
		return err
	}
	for left.slotCount() < leftCount {
		if err := t.moveEntry(left, left.slotCount(), right, 0); err != nil {
			return err
		}
	}
	for left.slotCount() > leftCount {
		if err := t.moveEntry(right, 0, left, left.slotCount()-1); err != nil {
			return err
		}
	}
	return nil
}

// moveEntry removes entry j from src and inserts it at index i of dst.
func (t *Tree) moveEntry(dst node, i int, src node, j int) error {
	e, ok := src.entry(j)
	if !ok {
		return newCorruptError(page.Number(src), entryReason)
	}
	if dst.freeBytes() < e.sizeWithSlot() {
		return newCorruptError(page.Number(dst), "entries take more bytes than the header says")
	}
	if err := t.insertDefragmenting(dst, i, e); err != nil {
		return err
	}
	if !src.remove(j) {
		return newCorruptError(page.Number(src), entryReason)
	}
	return nil
}
