package storage

import (
	"iter"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// The fan-out of the page table is 64, which keeps the tree shallow and a copied node near half a
// kilobyte.
const (
	tableBits = 6
	tableFan  = 1 << tableBits
	tableMask = tableFan - 1
)

// A pageTable maps page numbers to the page versions that are not in the data file. The zero value
// is an empty table.
//
// It is a persistent radix tree with path copying, like Clojure's vectors (Bagwell, "Ideal Hash
// Trees"). Every modification names an owner. Nodes created by the same owner are modified in
// place, so a transaction copies each node at most once. Once a table is published, its owner IDs
// are never used again, which makes it immutable.
type table struct {
	root   *tableNode
	height uint // levels of nodes above the leaves; at least 1 if root is set
}

// An ownerID identifies the transaction or flush that may modify a node in place. Zero means no
// owner.
type owner uint64

// A tableNode is an inner node. It uses leaves at height 1, and nodes above that.
type tableNode struct {
	owner  owner
	used   int // number of non-nil children
	nodes  [tableFan]*tableNode
	leaves [tableFan]*tableLeaf
}

type tableLeaf struct {
	owner   owner
	used    int
	buffers [tableFan]*buffer
}

// get returns the version of page no, or nil if the data file has the current version.
func (t table) get(no page.No) *buffer {
	n := t.root
	if n == nil || uint64(no)>>(tableBits*(t.height+1)) != 0 {
		return nil
	}
	for h := t.height; h > 1; h-- {
		if n = n.nodes[no>>(tableBits*h)&tableMask]; n == nil {
			return nil
		}
	}
	leaf := n.leaves[no>>tableBits&tableMask]
	if leaf == nil {
		return nil
	}
	return leaf.buffers[no&tableMask]
}

// set stores b under its page number and returns the version that it replaces, if any.
func (t *table) set(by owner, b *buffer) (before *buffer) {
	t.reach(by, b.no)
	n := t.root
	for h := t.height; h > 1; h-- {
		n = n.own(by, int(b.no>>(tableBits*h)&tableMask))
	}
	leaf := n.ownLeaf(by, int(b.no>>tableBits&tableMask))
	i := b.no & tableMask
	before = leaf.buffers[i]
	if before == nil {
		leaf.used++
	}
	leaf.buffers[i] = b
	return before
}

// growRoot makes the tree tall enough for page no, and makes its root mutable for owner.
func (t *table) reach(by owner, no page.No) {
	if t.root == nil {
		t.root, t.height = &tableNode{owner: by}, 1
	} else if t.root.owner != by {
		t.root = t.root.copy(by)
	}
	for uint64(no)>>(tableBits*(t.height+1)) != 0 {
		up := &tableNode{owner: by, used: 1}
		up.nodes[0] = t.root
		t.root = up
		t.height++
	}
}

// remove removes the version of page no and returns it, or returns nil if there is none.
func (t *table) remove(by owner, no page.No) *buffer {
	b := t.get(no)
	if b == nil {
		return nil
	}
	t.reach(by, no)
	if t.root.remove(by, no, t.height) {
		*t = table{}
	}
	return b
}

// remove removes page no from the subtree and reports whether n is now empty. n must belong to
// owner.
func (n *tableNode) remove(by owner, no page.No, height uint) (empty bool) {
	i := int(no >> (tableBits * height) & tableMask)
	if height > 1 {
		if n.own(by, i).remove(by, no, height-1) {
			n.nodes[i] = nil
			n.used--
		}
		return n.used == 0
	}
	leaf := n.ownLeaf(by, i)
	leaf.buffers[no&tableMask] = nil
	if leaf.used--; leaf.used == 0 {
		n.leaves[i] = nil
		n.used--
	}
	return n.used == 0
}

// mutableChild returns child i, creating or copying it unless it already belongs to owner.
func (n *tableNode) own(by owner, i int) *tableNode {
	child := n.nodes[i]
	switch {
	case child == nil:
		child = &tableNode{owner: by}
		n.used++
	case child.owner != by:
		child = child.copy(by)
	}
	n.nodes[i] = child
	return child
}

func (n *tableNode) ownLeaf(by owner, i int) *tableLeaf {
	leaf := n.leaves[i]
	switch {
	case leaf == nil:
		leaf = &tableLeaf{owner: by}
		n.used++
	case leaf.owner != by:
		copied := *leaf
		leaf = &copied
		leaf.owner = by
	}
	n.leaves[i] = leaf
	return leaf
}

func (n *tableNode) copy(by owner) *tableNode {
	copied := *n
	copied.owner = by
	return &copied
}

// all yields the versions in page number order.
func (t table) all() iter.Seq[*buffer] {
	return func(yield func(*buffer) bool) {
		if t.root != nil {
			t.root.walk(t.height, yield)
		}
	}
}

func (n *tableNode) walk(height uint, yield func(*buffer) bool) bool {
	for i := range tableFan {
		if height > 1 {
			if n.nodes[i] != nil && !n.nodes[i].walk(height-1, yield) {
				return false
			}
			continue
		}
		if n.leaves[i] != nil && !n.leaves[i].walk(yield) {
			return false
		}
	}
	return true
}

func (l *tableLeaf) walk(yield func(*buffer) bool) bool {
	for _, b := range l.buffers {
		if b != nil && !yield(b) {
			return false
		}
	}
	return true
}
