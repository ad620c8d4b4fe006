package btree

import "github.com/rookerydb/rookery/internal/storage/page"

// Delete removes key and reports whether it existed. It may return a *CorruptError or an error from
// Pages.
func (t *FixedTree) Delete(key uint64) (bool, error) {
	if t.state.Root == 0 {
		return false, nil
	}
	leaf, i, found, err := t.descend(key)
	if err != nil || !found {
		return false, err
	}
	t.state.Entries--
	return true, t.removeEntry(leaf, int(t.state.Depth)-1, i)
}

// removeEntry removes entry i from n, the page at the given level of t.path. A page that would
// become empty is freed, a page that is left less than a third full is rebalanced, and a root with
// only one child is collapsed.
func (t *FixedTree) removeEntry(n fixedNode, level, i int) error {
	if n.count() == 1 {
		return t.unlink(level)
	}
	n, err := t.copyNode(t.path[level].no, page.KindOf(n.page))
	if err != nil {
		return err
	}
	// Point entry 0 at the second child and remove entry 1, so that the page keeps its first key;
	// see merge.
	if n.isBranch() && i == 0 {
		n.setChild(0, n.child(1))
		i = 1
	}
	n.remove(i)
	switch {
	case level == 0:
		return t.collapseRoot(n)
	case i > 0 && n.count() < n.capacity()/3: // For i == 0, see Tree.removeEntry.
		return t.rebalance(level)
	default:
		return nil
	}
}

// unlink frees the page at the given level of t.path, whose only entry is being removed, and
// removes the page from its parent.
func (t *FixedTree) unlink(level int) error {
	if err := t.freePage(t.path[level].no, fixedKindAtHeight(int(t.state.Depth)-1-level)); err != nil {
		return err
	}
	if level == 0 {
		t.state.Root, t.state.Depth = 0, 0
		return nil
	}
	parent, err := t.load(t.path[level-1].no, page.FixedBranch)
	if err != nil {
		return err
	}
	return t.removeEntry(parent, level-1, t.path[level-1].childIndex)
}

// collapseRoot replaces the root with its child for as long as it has only one.
func (t *FixedTree) collapseRoot(root fixedNode) error {
	for root.isBranch() && root.count() == 1 {
		child := root.child(0)
		if err := t.freePage(t.state.Root, page.FixedBranch); err != nil {
			return err
		}
		t.state.Root = child
		t.state.Depth--
		var err error
		if root, err = t.load(child, fixedKindAtHeight(int(t.state.Depth)-1)); err != nil {
			return err
		}
	}
	return nil
}

// rebalance merges the page at the given level of t.path with a sibling, if both fit into one page
// with an eighth to spare. If no merge is possible, a leaf borrows entries from a sibling, and a
// branch stays underfull, which wastes space but does not affect readers.
func (t *FixedTree) rebalance(level int) error {
	parent, err := t.load(t.path[level-1].no, page.FixedBranch)
	if err != nil {
		return err
	}
	kind := fixedKindAtHeight(int(t.state.Depth) - 1 - level)
	borrowIndex := 0
	childIndex := t.path[level-1].childIndex
	for _, i := range [...]int{childIndex, childIndex + 1} { // try the left sibling first, then the right one
		if i < 1 || i >= parent.count() {
			continue
		}
		left, right, err := t.loadSiblings(parent, i, kind)
		if err != nil {
			return err
		}
		if left.count()+right.count() <= left.capacity()/8*7 {
			return t.merge(parent, level, i)
		}
		if borrowIndex == 0 && kind == page.FixedLeaf {
			borrowIndex = i
		}
	}
	if borrowIndex == 0 {
		return nil
	}
	return t.borrow(parent, borrowIndex)
}

// loadSiblings returns children i-1 and i of parent, which must be pages of the given kind.
func (t *FixedTree) loadSiblings(parent fixedNode, i int, kind page.Kind) (left, right fixedNode, err error) {
	if parent.child(i-1) == parent.child(i) {
		return left, right, newCorruptError(page.Number(parent.page), "two entries have the same child")
	}
	if left, err = t.load(parent.child(i-1), kind); err != nil {
		return left, right, err
	}
	right, err = t.load(parent.child(i), kind)
	return left, right, err
}

// merge appends all entries of parent's child i to child i-1, and frees child i. Both are at the
// given level. If they are branches, the first key of child i becomes an ordinary separator. That
// is valid because the split that created the page made this key equal to the page's separator in
// the parent, and removeEntry preserves it.
func (t *FixedTree) merge(parent fixedNode, level, i int) error {
	leftNo, rightNo := parent.child(i-1), parent.child(i)
	left, right, err := t.loadSiblings(parent, i, fixedKindAtHeight(int(t.state.Depth)-1-level))
	if err != nil {
		return err
	}
	if left, err = t.copyNode(leftNo, page.KindOf(left.page)); err != nil {
		return err
	}
	right.copyHead(right.count(), left)
	if err := t.freePage(rightNo, page.KindOf(left.page)); err != nil {
		return err
	}
	return t.removeEntry(parent, level-1, i)
}

// borrow evens out the entries of parent's leaves i-1 and i, and updates their separator.
func (t *FixedTree) borrow(parent fixedNode, i int) error {
	leftNo, rightNo := parent.child(i-1), parent.child(i)
	left, err := t.copyNode(leftNo, page.FixedLeaf)
	if err != nil {
		return err
	}
	right, err := t.copyNode(rightNo, page.FixedLeaf)
	if err != nil {
		return err
	}
	half := (left.count() + right.count()) / 2
	if left.count() > half {
		left.moveTail(half, right)
	} else {
		right.moveHead(half-left.count(), left)
	}
	if parent, err = t.copyNode(page.Number(parent.page), page.FixedBranch); err != nil {
		return err
	}
	parent.setKey(i, right.key(0))
	return nil
}
