package btree

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// A Cursor iterates over the entries of a View in key order.
//
// A new cursor is unpositioned; Seek, First or Last positions it. In a write transaction, any
// change to the tree invalidates the cursor until it is positioned again. After an error, the
// cursor is unpositioned and Err returns the error. A Cursor is large (about 500 bytes), so avoid
// copying it in loops.
type Cursor struct {
	view            View
	path            [depthMax]pathStep // from the root to the parent of leaf
	leaf            node
	leafNo          page.No // page number of leaf
	slot, slotCount int     // the slot of the current entry in leaf, and the number of slots in leaf
	entry           entry   // the current entry
	pos             cursorPos
	err             error
	sink            uint64 // result of prefetch loads, stored so that they are not optimized away
}

// A pathStep is one page on the path from the root, with the index of the child that was followed.
// The path of a Tree or FixedTree also includes the leaf, whose childIndex is the position of the
// key in that leaf.
type pathStep struct {
	no         page.No
	childIndex int
}

// cursorPos describes where a cursor is positioned.
type cursorPos uint8

const (
	unpositioned cursorPos = iota
	onEntry
	beforeFirst
	afterLast
)

// Cursor returns a new cursor on the view.
func (v View) Cursor() Cursor { return Cursor{view: v} }

// Valid reports whether the cursor is positioned on an entry.
func (c *Cursor) Valid() bool { return c.pos == onEntry }

// Err returns the error that stopped the cursor, or nil.
func (c *Cursor) Err() error { return c.err }

// Key returns the current key, which has the same lifetime as a result of View.Get. The cursor must
// be Valid.
func (c *Cursor) Key() []byte { return c.entry.key }

// Value returns the current value, which has the same lifetime as a result of View.Get. The cursor
// must be Valid. If reading an overflow value fails, Value returns nil and sets Err.
func (c *Cursor) Value() []byte {
	if !c.entry.overflow {
		return c.entry.value
	}
	value, err := readValue(c.view.pages, c.entry)
	if err != nil {
		c.fail(err)
		return nil
	}
	return value
}

// First moves to the first entry. It returns false if the tree is empty.
func (c *Cursor) First() bool { return c.descendEdge(afterLast, 0, c.view.state.Root, false) }

// Last moves to the last entry. It returns false if the tree is empty.
func (c *Cursor) Last() bool { return c.descendEdge(beforeFirst, 0, c.view.state.Root, true) }

// Seek moves to the first entry whose key is greater than or equal to key. If there is none, it
// returns false and positions the cursor after the last entry, from where Prev moves to that entry.
func (c *Cursor) Seek(key []byte) bool {
	c.pos, c.err = afterLast, nil
	no := c.view.state.Root
	if no == 0 {
		return false
	}
	for level := range c.branchLevels() {
		n, err := load(c.view.pages, no, page.Branch)
		if err != nil {
			return c.fail(err)
		}
		i, ok := n.findChild(key)
		if !ok {
			return c.fail(newCorruptError(no, entryReason))
		}
		c.path[level] = pathStep{no, i}
		if no, ok = n.child(i); !ok {
			return c.fail(newCorruptError(c.path[level].no, entryReason))
		}
	}
	if !c.enterLeaf(no) {
		return false
	}
	i, _, ok := c.leaf.search(0, key)
	if !ok {
		return c.fail(newCorruptError(no, entryReason))
	}
	if i == c.slotCount { // all keys of this leaf are below key, so continue in the next leaf
		return c.nextLeaf(1)
	}
	return c.setEntry(i)
}

// Next moves to the next entry. At the end it returns false, and Prev then moves back to the last
// entry. From before the first entry, Next moves to the first.
func (c *Cursor) Next() bool {
	switch {
	case c.pos == beforeFirst:
		return c.First()
	case c.pos != onEntry:
		return false
	default:
		if i := c.leaf.nextEntrySlot(c.slot); i < c.slotCount {
			return c.setEntry(i)
		}
		return c.nextLeaf(1)
	}
}

// A Pair is one entry returned by Cursor.NextBatch.
type Pair struct {
	Key, Value []byte // Value is nil if it is stored in an overflow run
}

// NextBatch fills batch with the current entry and the following ones in direction dir, which is 1
// or -1, and returns their count. It stops when batch is full or at the end of the current leaf.
// The cursor is left on the last entry returned, so the caller continues with Next or Prev.
// NextBatch is the fast way to iterate over many entries.
//
// The cursor must be Valid, so the result is at least one. A result of 0 means that an error
// occurred; see Err.
func (c *Cursor) NextBatch(batch []Pair, dir int) int {
	n, prevOff, lastSlot := 0, 0, c.slot // prevOff is the offset of the previous entry, or 0
	for i := c.slot; n < len(batch) && i >= 0 && i < c.slotCount; i += dir {
		off := c.leaf.off(i)
		if off == prevOff {
			continue // a gap slot (see node.isGap), which repeats the previous entry's offset
		}
		if !c.leaf.readPair(off, &batch[n]) {
			c.fail(newCorruptError(c.leafNo, entryReason))
			return 0
		}
		n, prevOff, lastSlot = n+1, off, i
	}
	if n > 1 {
		c.setEntry(lastSlot)
	}
	return n
}

// Prev moves to the previous entry. At the start it returns false, and Next then moves back to the
// first entry. From after the last entry, Prev moves to the last.
func (c *Cursor) Prev() bool {
	switch {
	case c.pos == afterLast:
		return c.Last()
	case c.pos != onEntry:
		return false
	default:
		if i := c.leaf.firstSlot(c.slot); i > 0 {
			return c.setEntry(i - 1)
		}
		return c.nextLeaf(-1)
	}
}

// branchLevels returns the number of branch pages on the path to a leaf, or zero for an empty tree.
func (c *Cursor) branchLevels() int { return max(0, min(int(c.view.state.Depth), depthMax)-1) }

// Skip is equivalent to n calls of Next if dir is 1, or of Prev if dir is -1. It is faster, because
// it counts the entries of the leaves in between without decoding them. The cursor must be Valid,
// and n must not be negative.
func (c *Cursor) Skip(n, dir int) bool {
	for inLeaf := c.remaining(dir, n); n > inLeaf; inLeaf = c.remaining(dir, n) {
		if !c.nextLeafNoPrefetch(dir) {
			return false
		}
		n -= inLeaf + 1
	}
	advance := c.Next
	if dir < 0 {
		advance = c.Prev
	}
	for range n {
		if !advance() {
			return false
		}
	}
	return true
}

// remaining returns the number of entries in the leaf that follow the current one in direction dir,
// but at most limit.
func (c *Cursor) remaining(dir, limit int) int {
	n, prevOff := 0, c.leaf.off(c.slot)
	for i := c.slot; n < limit && i >= 0 && i < c.slotCount; i += dir {
		if off := c.leaf.off(i); off != prevOff {
			n, prevOff = n+1, off
		}
	}
	return n
}

// nextLeaf moves to the nearest entry of the next leaf if dir is 1, or of the previous leaf if dir
// is -1. It prefetches that leaf, which is about to be scanned.
func (c *Cursor) nextLeaf(dir int) bool {
	if !c.nextLeafNoPrefetch(dir) {
		return false
	}
	c.sink += prefetchLeaf(c.leaf)
	return true
}

// nextLeafNoPrefetch is like nextLeaf, for callers that may need only one entry of the leaf.
//
// A corrupt tree may refer to the same page twice. Requiring the first keys of successive leaves to
// be strictly ordered guarantees that a scan terminates.
func (c *Cursor) nextLeafNoPrefetch(dir int) bool {
	prevFirst, ok := c.leaf.entry(0)
	if !ok {
		return c.fail(newCorruptError(c.leafNo, entryReason))
	}
	for level := c.branchLevels() - 1; level >= 0; level-- {
		s := &c.path[level]
		n, err := load(c.view.pages, s.no, page.Branch)
		if err != nil {
			return c.fail(err)
		}
		if s.childIndex+dir < 0 || s.childIndex+dir >= n.slotCount() {
			continue
		}
		s.childIndex += dir
		child, ok := n.child(s.childIndex)
		if !ok {
			return c.fail(newCorruptError(s.no, entryReason))
		}
		if !c.descendEdge(unpositioned, level+1, child, dir < 0) {
			return false
		}
		first, ok := c.leaf.entry(0)
		if !ok || bytes.Compare(first.key, prevFirst.key)*dir <= 0 {
			return c.fail(newCorruptError(c.leafNo, "leaves are out of order"))
		}
		return true
	}
	if c.pos = afterLast; dir < 0 {
		c.pos = beforeFirst
	}
	return false
}

// prefetchLeaf loads a whole leaf into the CPU cache in address order. Entries are not stored in
// key order, so a scan would otherwise wait for each one separately. The result is meaningless.
func prefetchLeaf(n node) (sink uint64) {
	const lineBytes = 64 // cache line size of current CPUs
	for off := 0; off < page.SizeBytes; off += lineBytes {
		sink += uint64(n[off])
	}
	return sink
}

// descendEdge descends from page no, at the given level, to the first entry of its subtree, or to
// the last entry if toLast is set. If the tree is empty, it sets the cursor's position to
// posIfEmpty.
func (c *Cursor) descendEdge(posIfEmpty cursorPos, level int, no page.No, toLast bool) bool {
	c.pos, c.err = posIfEmpty, nil
	if no == 0 && level == 0 {
		return false
	}
	for ; level < c.branchLevels(); level++ {
		n, err := load(c.view.pages, no, page.Branch)
		if err != nil {
			return c.fail(err)
		}
		i := 0
		if toLast {
			i = n.slotCount() - 1
		}
		c.path[level] = pathStep{no, i}
		child, ok := n.child(i)
		if !ok {
			return c.fail(newCorruptError(no, entryReason))
		}
		no = child
	}
	if !c.enterLeaf(no) {
		return false
	}
	if toLast {
		return c.setEntry(c.slotCount - 1)
	}
	return c.setEntry(0)
}

// enterLeaf makes page no the cursor's leaf.
func (c *Cursor) enterLeaf(no page.No) bool {
	n, err := load(c.view.pages, no, page.Leaf)
	if err != nil {
		return c.fail(err)
	}
	c.leaf, c.leafNo, c.slotCount = n, no, n.slotCount()
	return true
}

// setEntry positions the cursor on slot i of its leaf.
func (c *Cursor) setEntry(i int) bool {
	e, ok := c.leaf.entry(i)
	if !ok {
		return c.fail(newCorruptError(c.leafNo, entryReason))
	}
	c.entry, c.slot, c.pos = e, i, onEntry
	return true
}

// fail records err and unpositions the cursor. It returns false, for the caller to pass on as the
// result of the move.
func (c *Cursor) fail(err error) bool {
	c.err, c.pos, c.entry = err, unpositioned, entry{}
	return false
}
