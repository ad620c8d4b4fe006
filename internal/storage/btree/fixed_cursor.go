package btree

import "github.com/rookerydb/rookery/internal/storage/page"

// A FixedCursor iterates over the entries of a FixedView in key order. It follows the same rules as
// Cursor.
//
// It is a separate type because fixed-size entries are addressed by index and cannot be malformed,
// whereas Cursor has to validate every entry.
type FixedCursor struct {
	view              FixedView
	path              [depthMax]pathStep // from the root to the parent of leaf
	leaf              fixedNode
	leafNo            page.No // page number of leaf
	index, entryCount int     // the index of the current entry in leaf, and the number of entries in leaf
	pos               cursorPos
	err               error
}

// Cursor returns a new cursor on the view.
func (v FixedView) Cursor() FixedCursor { return FixedCursor{view: v} }

// Valid reports whether the cursor is positioned on an entry.
func (c *FixedCursor) Valid() bool { return c.pos == onEntry }

// Err returns the error that stopped the cursor, or nil.
func (c *FixedCursor) Err() error { return c.err }

// Key returns the current key. The cursor must be Valid.
func (c *FixedCursor) Key() uint64 { return c.leaf.key(c.index) }

// Value returns the current value, which has the same lifetime as a result of View.Get. The cursor
// must be Valid.
func (c *FixedCursor) Value() []byte { return c.leaf.value(c.index) }

// First moves to the first entry. It returns false if the tree is empty.
func (c *FixedCursor) First() bool {
	c.pos, c.err = afterLast, nil
	return c.view.state.Root != 0 && c.descendEdge(0, c.view.state.Root, false)
}

// Last moves to the last entry. It returns false if the tree is empty.
func (c *FixedCursor) Last() bool {
	c.pos, c.err = beforeFirst, nil
	return c.view.state.Root != 0 && c.descendEdge(0, c.view.state.Root, true)
}

// Seek moves to the first entry whose key is greater than or equal to key. If there is none, it
// returns false and positions the cursor after the last entry, from where Prev moves to that entry.
func (c *FixedCursor) Seek(key uint64) bool {
	c.pos, c.err = afterLast, nil
	no := c.view.state.Root
	if no == 0 {
		return false
	}
	for level := range c.branchLevels() {
		n, err := c.view.load(no, page.FixedBranch)
		if err != nil {
			return c.fail(err)
		}
		c.path[level] = pathStep{no, n.findChild(key)}
		no = n.child(c.path[level].childIndex)
	}
	if !c.enterLeaf(no) {
		return false
	}
	i, _ := c.leaf.search(0, key)
	if i == c.entryCount { // all keys of this leaf are below key, so continue in the next leaf
		return c.nextLeaf(1)
	}
	c.index, c.pos = i, onEntry
	return true
}

// Next moves to the next entry. At the end it returns false, and Prev then moves back to the last
// entry. From before the first entry, Next moves to the first.
func (c *FixedCursor) Next() bool {
	switch {
	case c.pos == beforeFirst:
		return c.First()
	case c.pos != onEntry:
		return false
	case c.index+1 < c.entryCount:
		c.index++
		return true
	default:
		return c.nextLeaf(1)
	}
}

// Prev moves to the previous entry. At the start it returns false, and Next then moves back to the
// first entry. From after the last entry, Prev moves to the last.
func (c *FixedCursor) Prev() bool {
	switch {
	case c.pos == afterLast:
		return c.Last()
	case c.pos != onEntry:
		return false
	case c.index > 0:
		c.index--
		return true
	default:
		return c.nextLeaf(-1)
	}
}

// Skip is like Cursor.Skip.
func (c *FixedCursor) Skip(n, dir int) bool {
	for inLeaf := c.remaining(dir); n > inLeaf; inLeaf = c.remaining(dir) {
		if !c.nextLeaf(dir) {
			return false
		}
		n -= inLeaf + 1
	}
	c.index += n * dir
	return true
}

// CountRemaining moves to the end and returns the number of entries that remained, including the
// current one. It reads only the entry count of each leaf.
func (c *FixedCursor) CountRemaining() (n int) {
	for c.Valid() {
		n += c.entryCount - c.index
		c.nextLeaf(1)
	}
	return n
}

// remaining returns the number of entries in the leaf that follow the current one in direction dir.
func (c *FixedCursor) remaining(dir int) int {
	if dir < 0 {
		return c.index
	}
	return c.entryCount - 1 - c.index
}

// branchLevels returns the number of branch pages on the path to a leaf, or zero for an empty tree.
func (c *FixedCursor) branchLevels() int { return max(0, min(int(c.view.state.Depth), depthMax)-1) }

// nextLeaf moves to the nearest entry of the next leaf if dir is 1, or of the previous leaf if dir
// is -1. As in Cursor, the first keys of successive leaves must be strictly ordered, so that a scan
// of a corrupt tree terminates.
func (c *FixedCursor) nextLeaf(dir int) bool {
	prevFirst := c.leaf.key(0)
	for level := c.branchLevels() - 1; level >= 0; level-- {
		s := &c.path[level]
		n, err := c.view.load(s.no, page.FixedBranch)
		if err != nil {
			return c.fail(err)
		}
		if s.childIndex+dir < 0 || s.childIndex+dir >= n.count() {
			continue
		}
		s.childIndex += dir
		if !c.descendEdge(level+1, n.child(s.childIndex), dir < 0) {
			return false
		}
		if first := c.leaf.key(0); first == prevFirst || (first > prevFirst) != (dir > 0) {
			return c.fail(newCorruptError(c.leafNo, "leaves are out of order"))
		}
		return true
	}
	if c.pos = afterLast; dir < 0 {
		c.pos = beforeFirst
	}
	return false
}

// descendEdge descends from page no, at the given level, to the first entry of its subtree, or to
// the last entry if toLast is set.
func (c *FixedCursor) descendEdge(level int, no page.No, toLast bool) bool {
	for ; level < c.branchLevels(); level++ {
		n, err := c.view.load(no, page.FixedBranch)
		if err != nil {
			return c.fail(err)
		}
		i := 0
		if toLast {
			i = n.count() - 1
		}
		c.path[level] = pathStep{no, i}
		no = n.child(i)
	}
	if !c.enterLeaf(no) {
		return false
	}
	c.index, c.pos = 0, onEntry
	if toLast {
		c.index = c.entryCount - 1
	}
	return true
}

// enterLeaf makes page no the cursor's leaf.
func (c *FixedCursor) enterLeaf(no page.No) bool {
	n, err := c.view.load(no, page.FixedLeaf)
	if err != nil {
		return c.fail(err)
	}
	c.leaf, c.leafNo, c.entryCount = n, no, n.count()
	return true
}

func (c *FixedCursor) fail(err error) bool {
	c.err, c.pos = err, unpositioned
	return false
}
