package storage

import (
	"iter"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// The fan-out of the page table is 64, which keeps the tree shallow and a copied leaf near half a
// kilobyte.
const (
	tableBits   = 6
	tableFanout = 1 << tableBits
	tableMask   = tableFanout - 1
)

// A pageTable maps page numbers to the page versions that are not in the data file. The zero value
// is an empty table.
//
// It is a persistent radix tree with path copying, like Clojure's vectors (Bagwell, "Ideal Hash
// Trees"). Every modification names an owner. Nodes created by the same owner are modified in
// place, so a transaction copies each node at most once. Once a table is published, its owner IDs
// are never used again, which makes it immutable.
type pageTable struct {
	root   *tableNode
	height uint // levels of nodes above the leaves; at least 1 if root is set
}

// An ownerID identifies the transaction or flush that may modify a node in place. Zero means no
// owner.
type ownerID uint64

// A tableNode is an inner node. At height 1 it uses tableNode.leaves; higher up, tableNode.nodes.
type tableNode struct {
	owner  ownerID
	used   int // number of non-nil children
	nodes  [tableFanout]*tableNode
	leaves [tableFanout]*tableLeaf
}

type tableLeaf struct {
	owner   ownerID
	used    int
	buffers [tableFanout]*buffer
}

// get returns the version of page no, or nil if the data file has the current version.
func (t pageTable) get(no page.No) *buffer {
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
func (t *pageTable) set(owner ownerID, b *buffer) (prev *buffer) {
	t.growRoot(owner, b.no)
	n := t.root
	for h := t.height; h > 1; h-- {
		n = n.mutableChild(owner, int(b.no>>(tableBits*h)&tableMask))
	}
	leaf := n.mutableLeaf(owner, int(b.no>>tableBits&tableMask))
	i := b.no & tableMask
	prev = leaf.buffers[i]
	if prev == nil {
		leaf.used++
	}
	leaf.buffers[i] = b
	return prev
}

// growRoot makes the tree tall enough for page no, and makes its root mutable for owner.
func (t *pageTable) growRoot(owner ownerID, no page.No) {
	if t.root == nil {
		t.root, t.height = &tableNode{owner: owner}, 1
	} else if t.root.owner != owner {
		t.root = t.root.clone(owner)
	}
	for uint64(no)>>(tableBits*(t.height+1)) != 0 {
		newRoot := &tableNode{owner: owner, used: 1}
		newRoot.nodes[0] = t.root
		t.root = newRoot
		t.height++
	}
}

// remove removes the version of page no and returns it, or returns nil if there is none.
func (t *pageTable) remove(owner ownerID, no page.No) *buffer {
	b := t.get(no)
	if b == nil {
		return nil
	}
	t.growRoot(owner, no)
	if t.root.remove(owner, no, t.height) {
		*t = pageTable{}
	}
	return b
}

// remove removes page no from the subtree and reports whether n is now empty. n must belong to
// owner.
func (n *tableNode) remove(owner ownerID, no page.No, height uint) (empty bool) {
	i := int(no >> (tableBits * height) & tableMask)
	if height > 1 {
		if n.mutableChild(owner, i).remove(owner, no, height-1) {
			n.nodes[i] = nil
			n.used--
		}
		return n.used == 0
	}
	leaf := n.mutableLeaf(owner, i)
	leaf.buffers[no&tableMask] = nil
	if leaf.used--; leaf.used == 0 {
		n.leaves[i] = nil
		n.used--
	}
	return n.used == 0
}

// mutableChild returns child i, creating or copying it unless it already belongs to owner.
func (n *tableNode) mutableChild(owner ownerID, i int) *tableNode {
	child := n.nodes[i]
	switch {
	case child == nil:
		child = &tableNode{owner: owner}
		n.used++
	case child.owner != owner:
		child = child.clone(owner)
	}
	n.nodes[i] = child
	return child
}

func (n *tableNode) mutableLeaf(owner ownerID, i int) *tableLeaf {
	leaf := n.leaves[i]
	switch {
	case leaf == nil:
		leaf = &tableLeaf{owner: owner}
		n.used++
	case leaf.owner != owner:
		copied := *leaf
		leaf = &copied
		leaf.owner = owner
	}
	n.leaves[i] = leaf
	return leaf
}

func (n *tableNode) clone(owner ownerID) *tableNode {
	copied := *n
	copied.owner = owner
	return &copied
}

// all yields the versions in page number order.
func (t pageTable) all() iter.Seq[*buffer] {
	return func(yield func(*buffer) bool) {
		if t.root != nil {
			t.root.walk(t.height, yield)
		}
	}
}

func (n *tableNode) walk(height uint, yield func(*buffer) bool) bool {
	for i := range tableFanout {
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
