package btree

import (
	"bytes"
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// A FixedTree modifies a fixed-size tree within a write transaction. It follows the same rules as
// Tree.
//
// Inserting keys in ascending order is the fast path: it produces full pages and changes few bytes.
type FixedTree struct {
	pages Pages
	state FixedState
	path  [depthMax]pathStep // path of the last descend: the page and the index in it for each level, from the root
}

// NewFixed returns the tree with the given state, which it modifies through pages. It panics if
// state.ValueBytes exceeds FixedValueBytesMax.
func NewFixed(pages Pages, state FixedState) *FixedTree {
	invariant.Assert(state.ValueBytes <= FixedValueBytesMax, "fixed-size tree with values of %d bytes", state.ValueBytes)
	return &FixedTree{pages: pages, state: state}
}

// State returns the state after the changes so far.
func (t *FixedTree) State() FixedState { return t.state }

// View returns a read-only view of the tree, which is valid until the next change.
func (t *FixedTree) View() FixedView { return FixedView{pages: t.pages, state: t.state} }

// Get is like FixedView.Get, on the current state of the tree.
func (t *FixedTree) Get(key uint64) (value []byte, ok bool, err error) { return t.View().Get(key) }

// Put inserts or replaces the value of key. It copies value, which must have the tree's value size
// and must not point into the tree's pages.
//
// It returns a *ValueSizeError or *DepthError before anything is changed. It may also return a
// *CorruptError or an error from Pages.
func (t *FixedTree) Put(key uint64, value []byte) error {
	if want := int(t.state.ValueBytes); len(value) != want {
		return &ValueSizeError{Bytes: len(value), Want: want}
	}
	if t.state.Depth >= depthMax {
		return &DepthError{Depth: int(t.state.Depth)}
	}
	if t.state.Root == 0 {
		return t.createRoot(key, value)
	}
	leaf, i, found, err := t.descend(key)
	if err != nil {
		return err
	}
	if found {
		return t.replace(leaf, i, value)
	}
	t.state.Entries++
	return t.insert(leaf, i, key, value)
}

// createRoot creates the first leaf of an empty tree.
func (t *FixedTree) createRoot(key uint64, value []byte) error {
	no, n, err := t.newPage(page.FixedLeaf)
	if err != nil {
		return err
	}
	n.insert(0, key, value)
	t.state.Root, t.state.Depth, t.state.Entries = no, 1, 1
	return nil
}

// descend finds the leaf whose range contains key, and the index of key in it. It records the path
// in t.path.
func (t *FixedTree) descend(key uint64) (leaf fixedNode, i int, found bool, err error) {
	no := t.state.Root
	leafLevel := int(t.state.Depth) - 1
	if leafLevel < 0 || leafLevel >= depthMax {
		return fixedNode{}, 0, false, newCorruptError(no, depthReason)
	}
	for level := range leafLevel {
		n, err := t.load(no, page.FixedBranch)
		if err != nil {
			return fixedNode{}, 0, false, err
		}
		t.path[level] = pathStep{no, n.findChild(key)}
		no = n.child(t.path[level].childIndex)
	}
	leaf, err = t.load(no, page.FixedLeaf)
	if err != nil {
		return fixedNode{}, 0, false, err
	}
	i, found = leaf.search(0, key)
	t.path[leafLevel] = pathStep{no, i}
	return leaf, i, found, nil
}

// replace sets the value of entry i in leaf, the last page of t.path.
func (t *FixedTree) replace(leaf fixedNode, i int, value []byte) error {
	if bytes.Equal(leaf.value(i), value) {
		return nil
	}
	leaf, err := t.copyNode(t.path[t.state.Depth-1].no, page.FixedLeaf)
	if err != nil {
		return err
	}
	copy(leaf.value(i), value)
	return nil
}

// insert inserts an entry at index i of n, the leaf at the end of t.path. It splits full pages, up
// to the root if necessary.
func (t *FixedTree) insert(n fixedNode, i int, key uint64, value []byte) error {
	var child [childBytes]byte
	for level := int(t.state.Depth) - 1; ; level-- {
		no := t.path[level].no
		if n.count() < n.capacity() {
			n, err := t.copyNode(no, page.KindOf(n.page))
			if err != nil {
				return err
			}
			n.insert(i, key, value)
			return nil
		}
		right, sep, err := t.split(n, no, i, key, value)
		if err != nil {
			return err
		}
		if level == 0 {
			return t.growRoot(sep, right)
		}
		binary.LittleEndian.PutUint64(child[:], uint64(right))
		i, key, value = t.path[level-1].childIndex+1, sep, child[:]
		if n, err = t.load(t.path[level-1].no, page.FixedBranch); err != nil {
			return err
		}
	}
}

// split distributes the entries of n, which is page no, and a new entry for index i between n and a
// new right sibling. It returns the sibling and its first key.
//
// A new last entry goes to the right alone. A new first entry stays on the left alone or, in a
// branch, with only the child that it was split off from. Ascending and descending inserts
// therefore produce full pages. Otherwise each side gets half.
func (t *FixedTree) split(n fixedNode, no page.No, i int, key uint64, value []byte) (page.No, uint64, error) {
	rightNo, right, err := t.newPage(page.KindOf(n.page))
	if err != nil {
		return 0, 0, err
	}
	count, firstInsertIndex := n.count(), 0
	if n.isBranch() {
		firstInsertIndex = 1 // a new child always follows an existing one
	}
	if i == count { // n is unchanged
		right.insert(0, key, value)
		return rightNo, key, nil
	}
	if n, err = t.copyNode(no, page.KindOf(n.page)); err != nil {
		return 0, 0, err
	}
	splitIndex := count / 2
	if i == firstInsertIndex {
		splitIndex = i
	}
	n.moveTail(splitIndex, right)
	if i <= splitIndex {
		n.insert(i, key, value)
	} else {
		right.insert(i-splitIndex, key, value)
	}
	return rightNo, right.key(0), nil
}

// growRoot creates a new root with two children: the old root, and page rightNo, which was split
// off from it. sep is the first key of page rightNo.
func (t *FixedTree) growRoot(sep uint64, rightNo page.No) error {
	no, n, err := t.newPage(page.FixedBranch)
	if err != nil {
		return err
	}
	n.setCount(2)
	n.setKey(0, 0)
	n.setChild(0, t.state.Root)
	n.setKey(1, sep)
	n.setChild(1, rightNo)
	t.state.Root = no
	t.state.Depth++
	return nil
}

// newPage allocates an empty page.
func (t *FixedTree) newPage(kind page.Kind) (page.No, fixedNode, error) {
	no, p, err := t.pages.Alloc(1)
	if err != nil {
		return 0, fixedNode{}, err
	}
	n := fixedNode{page: p[:page.SizeBytes], valueBytes: int(t.state.ValueBytes)}
	if kind == page.FixedLeaf {
		t.state.LeafPages++
	} else {
		t.state.BranchPages++
		n.valueBytes = childBytes
	}
	page.Init(p, no, kind)
	page.SetUpper(p, fixedKeyOff(n.capacity()))
	return no, n, nil
}

// freePage frees page no, which has the given kind.
func (t *FixedTree) freePage(no page.No, kind page.Kind) error {
	if kind == page.FixedLeaf {
		t.state.LeafPages--
	} else {
		t.state.BranchPages--
	}
	return t.pages.Free(no)
}

func (t *FixedTree) load(no page.No, kind page.Kind) (fixedNode, error) {
	return loadFixed(t.pages, no, kind, int(t.state.ValueBytes))
}

// copyNode returns a writable version of page no.
func (t *FixedTree) copyNode(no page.No, kind page.Kind) (fixedNode, error) {
	p, err := t.pages.Copy(no)
	if err != nil {
		return fixedNode{}, err
	}
	return asFixedNode(p, no, kind, int(t.state.ValueBytes))
}
