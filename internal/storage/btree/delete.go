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
		return false, corrupt(t.path[level].no, entryReason)
	}
	if err := t.freeRun(old); err != nil {
		return false, err
	}
	t.state.Entries--
	return true, t.removeEntry(leaf, level, i)
}

// removeEntry removes entry i from n, the page at the given level of t.path. A page that would
// become empty is freed.
func (t *Tree) removeEntry(n node, level, i int) error {
	no := t.path[level].no
	if n.hasOneEntry() {
		return t.unlink(level)
	}
	n, err := t.copyAny(no)
	if err != nil {
		return err
	}
	if n.isBranch() && i == 0 { // the second child becomes the first, whose key must stay empty
		return t.removeFirstChild(n, level)
	}
	if !n.remove(i) {
		return corrupt(no, entryReason)
	}
	return t.afterRemove(n, level)
}

// removeFirstChild removes the first child of n.
func (t *Tree) removeFirstChild(n node, level int) error {
	second, ok := n.child(1)
	if !ok || !n.remove(1) || !n.setChild(0, second) {
		return corrupt(t.path[level].no, entryReason)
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

// unlink frees the page at the given level of t.path, whose last entry is being removed, and
// removes it from its parent.
func (t *Tree) unlink(level int) error {
	t.sameLeaf = false
	height := int(t.state.Depth) - 1 - level
	if err := t.freePage(t.path[level].no, kindAt(height)); err != nil {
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
	return t.removeEntry(parent, level-1, t.path[level-1].i)
}

// afterRemove rebalances n, the page at the given level of t.path, if removing an entry has left it
// underfull.
func (t *Tree) afterRemove(n node, level int) error {
	switch {
	case level == 0:
		return t.collapseRoot(n)
	case n.used() < mergeBelowBytes:
		return t.rebalance(level)
	default:
		return nil
	}
}

// collapseRoot replaces the root with its child for as long as it has only one.
func (t *Tree) collapseRoot(root node) error {
	for root.isBranch() && root.count() == 1 {
		child, ok := root.child(0)
		if !ok {
			return corrupt(t.state.Root, entryReason)
		}
		if err := t.freePage(t.state.Root, page.Branch); err != nil {
			return err
		}
		t.state.Root = child
		t.state.Depth--
		var err error
		if root, err = load(t.pages, child, kindAt(int(t.state.Depth)-1)); err != nil {
			return err
		}
	}
	return nil
}

// siblings describes two adjacent children of one parent.
type siblings struct {
	parent          node
	i               int // index of right in parent
	leftNo, rightNo page.No
	left, right     node
	sep             []byte // the key of right in parent
}

// rebalance merges the page at the given level of t.path with a sibling, if both fit into one page.
// Otherwise a leaf borrows entries from a sibling. An underfull branch is left alone, which wastes
// a page but does not affect readers.
func (t *Tree) rebalance(level int) error {
	t.sameLeaf = false
	parent, err := load(t.pages, t.path[level-1].no, page.Branch)
	if err != nil {
		return err
	}
	var borrow *siblings
	at := t.path[level-1].i
	for _, i := range [...]int{at, at + 1} { // try the left sibling first, then the right one
		if i < 1 || i >= parent.count() {
			continue
		}
		p, err := t.loadSiblings(parent, level, i)
		if err != nil {
			return err
		}
		if p.mergedBytes() <= mergedBytesMax {
			return t.merge(p, level)
		}
		if borrow == nil && !p.left.isBranch() {
			borrow = &p
		}
	}
	if borrow == nil {
		return nil
	}
	return t.borrow(*borrow)
}

// loadSiblings returns children i-1 and i of parent. The children are at the given level.
func (t *Tree) loadSiblings(parent node, level, i int) (siblings, error) {
	p := siblings{parent: parent, i: i}
	e, ok := parent.entry(i)
	left, leftOK := parent.child(i - 1)
	right, rightOK := parent.child(i)
	if !ok || !leftOK || !rightOK || left == right {
		return siblings{}, corrupt(page.Number(parent), entryReason)
	}
	p.sep, p.leftNo, p.rightNo = e.key, left, right
	kind := kindAt(int(t.state.Depth) - 1 - level)
	var err error
	if p.left, err = load(t.pages, left, kind); err != nil {
		return siblings{}, err
	}
	p.right, err = load(t.pages, right, kind)
	return p, err
}

// mergedBytes returns the space that the entries of both pages would take in one.
func (s *siblings) mergedBytes() int {
	n := s.left.used() + s.right.used()
	if s.left.isBranch() {
		n += len(s.sep) // the separator moves down as the key of right's first child
	}
	return n
}

// merge appends all entries of pair.right to pair.left, and frees pair.right.
func (t *Tree) merge(p siblings, level int) error {
	left, err := t.copyAny(p.leftNo)
	if err != nil {
		return err
	}
	for j := range p.right.count() {
		if p.right.isGap(j) && !left.isBranch() {
			continue
		}
		e, ok := p.right.entry(j)
		if !ok {
			return corrupt(p.rightNo, entryReason)
		}
		if j == 0 && left.isBranch() {
			e.key = p.sep
		}
		if err := t.insertDefragmenting(left, left.count(), e); err != nil {
			return err
		}
	}
	if err := t.freePage(p.rightNo, page.KindOf(left)); err != nil {
		return err
	}
	return t.removeEntry(p.parent, level-1, p.i)
}

// borrow moves entries between two leaves until they are about equally full, and updates their
// separator. It moves nothing if the parent has no space for the new separator.
func (t *Tree) borrow(p siblings) (err error) {
	if p.left, _, err = t.withoutGaps(p.left, 0); err != nil {
		return err
	}
	if p.right, _, err = t.withoutGaps(p.right, 0); err != nil {
		return err
	}
	s := rebalancer{left: p.left, right: p.right}
	at, ok := midpoint(s.left.count()+s.right.count(), s.entry)
	if !ok {
		return corrupt(p.leftNo, entryReason)
	}
	last, ok := s.entry(at - 1)
	first, ok2 := s.entry(at)
	if !ok || !ok2 {
		return corrupt(p.rightNo, entryReason)
	}
	sep := append(t.separators[t.sepIndex][:0], separator(last.key, first.key)...)
	if p.parent.free()+len(p.sep) < len(sep) || at == p.left.count() {
		return nil
	}
	if err := t.moveBetween(p, at); err != nil {
		return err
	}
	parent, err := t.copyAny(page.Number(p.parent))
	if err != nil {
		return err
	}
	child := t.children[t.sepIndex][:]
	binary.LittleEndian.PutUint64(child, uint64(p.rightNo))
	if !parent.remove(p.i) {
		return corrupt(page.Number(parent), entryReason)
	}
	return t.insertDefragmenting(parent, p.i, entry{key: sep, value: child})
}

// siblingEntries presents the entries of two siblings as one sequence.
type rebalancer struct{ left, right node }

func (r *rebalancer) entry(j int) (entry, bool) {
	if n := r.left.count(); j >= n {
		return r.right.entry(j - n)
	}
	return r.left.entry(j)
}

// moveBetween moves entries between two sibling leaves until the left one has leftCount entries.
func (t *Tree) moveBetween(p siblings, at int) error {
	left, err := t.copyAny(p.leftNo)
	if err != nil {
		return err
	}
	right, err := t.copyAny(p.rightNo)
	if err != nil {
		return err
	}
	for left.count() < at {
		if err := t.move(left, left.count(), right, 0); err != nil {
			return err
		}
	}
	for left.count() > at {
		if err := t.move(right, 0, left, left.count()-1); err != nil {
			return err
		}
	}
	return nil
}

// moveEntry removes entry j from src and inserts it at index i of dst.
func (t *Tree) move(to node, i int, from node, j int) error {
	e, ok := from.entry(j)
	if !ok {
		return corrupt(page.Number(from), entryReason)
	}
	if to.free() < e.sizeWithSlot() {
		return corrupt(page.Number(to), "entries take more bytes than the header says")
	}
	if err := t.insertDefragmenting(to, i, e); err != nil {
		return err
	}
	if !from.remove(j) {
		return corrupt(page.Number(from), entryReason)
	}
	return nil
}
