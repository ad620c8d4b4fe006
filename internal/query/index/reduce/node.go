package reduce

import (
	"bytes"
	"slices"
)

// item is an entry in a node of a row tree; see treeAggregator. At level 0 it holds what one
// document contributes to the group, and at higher levels it refers to a child node.
type item struct {
	number uint64 // document number; for a child node, its lowest document number when it was written
	node   uint64 // ID of the child node; 0 at level 0
	data   []byte // rows (multi_row.go) or the child's result; empty if the reduce function failed
}

// itemBytes is the approximate size of an item without its data.
const itemBytes = 8

func itemsSize(items []item) int {
	n := itemBytes * len(items)
	for _, it := range items {
		n += len(it.data)
	}
	return n
}

func itemsEqual(a, b []item) bool {
	return slices.EqualFunc(a, b, func(a, b item) bool {
		return a.number == b.number && a.node == b.node && bytes.Equal(a.data, b.data)
	})
}

func appendItems(dst []byte, level uint8, items []item) []byte {
	for _, it := range items {
		dst = appendUint(dst, it.number)
		if level > 0 {
			dst = appendUint(dst, it.node)
		}
		dst = appendBytes(dst, it.data)
	}
	return dst
}

func decodeItems(level uint8, src []byte) ([]item, error) {
	items := make([]item, 0, len(src)/64+1)
	d := decoder{src: src}
	for d.hasMore() {
		it := item{number: d.uint()}
		if level > 0 {
			it.node = d.uint()
		}
		it.data = d.bytes()
		items = append(items, it)
	}
	return items, d.err(groupsTree)
}

// child is a node whose parent is being rebuilt. The embedded item is the parent's old entry for
// the node.
type child struct {
	item
	items []item
	// dirty is set if the node must be written. In that case child.items holds the new content;
	// otherwise it is nil.
	dirty bool
	// shrunk is set if the batch has made the node smaller.
	shrunk bool
}

// mergeSmallChildren merges each child that has shrunk below nodeBytesMin with a neighbor, so that
// small nodes do not accumulate. level is the level of the children.
func (t *treeAggregator) mergeSmallChildren(level uint8, children []child) ([]child, error) {
	for i := 0; i < len(children) && len(children) > 1; {
		if c := children[i]; !c.shrunk || itemsSize(c.items) >= nodeBytesMin {
			i++
			continue
		}
		i = min(i, len(children)-2)
		merged, err := t.merge(level, children[i], children[i+1])
		if err != nil {
			return nil, err
		}
		children[i] = merged
		children = slices.Delete(children, i+1, i+2)
	}
	return children, nil
}

// merge returns one node with the items of two adjacent nodes, and deletes the second.
func (t *treeAggregator) merge(level uint8, a, b child) (child, error) {
	for _, c := range [...]*child{&a, &b} {
		if !c.dirty {
			var err error
			if c.items, err = t.loadNode(level, c.node); err != nil {
				return child{}, err
			}
		}
	}
	a.items = slices.Concat(a.items, b.items)
	a.dirty, a.shrunk = true, a.shrunk || b.shrunk
	return a, t.deleteNode(b.node)
}

// writeChildren writes the changed children, splitting them into nodes of the right size, and
// returns the new items of their parent. It deletes children without items.
func (t *treeAggregator) writeChildren(level uint8, children []child) ([]item, error) {
	items := make([]item, 0, len(children)+1)
	for i, c := range children {
		if !c.dirty {
			items = append(items, c.item)
			continue
		}
		if len(c.items) == 0 {
			if err := t.deleteNode(c.node); err != nil {
				return nil, err
			}
		}
		// New documents have the highest numbers, so they are only ever added to the last child.
		// That child is therefore split into full nodes. Other children are split evenly, which
		// leaves them room to grow.
		for rest, node, n := c.items, c.node, 0; len(rest) > 0; rest, node = rest[n:], 0 {
			n = splitPoint(rest, i == len(children)-1)
			it, err := t.writeNode(level, node, rest[:n])
			if err != nil {
				return nil, err
			}
			items = append(items, it)
		}
	}
	return items, nil
}

// splitPoint returns the number of items that go into the next node. If fill is set, the node is
// filled up to nodeBytesMax; otherwise the items are spread evenly over as many nodes as they need.
func splitPoint(items []item, fill bool) int {
	capacity := nodeBytesMax
	if !fill {
		total := itemsSize(items)
		if total <= nodeBytesMax {
			return len(items)
		}
		capacity = total / (total/nodeBytesMax + 1)
	}
	usedBytes := 0
	for n, it := range items {
		if usedBytes += itemBytes + len(it.data); usedBytes > capacity && n >= nodeItemsMin {
			return n
		}
	}
	return len(items)
}

// fitRoot adds levels while the items of the root take more than capacity bytes, and removes levels
// that are no longer needed. It returns the level and the items of the new root.
func (t *treeAggregator) fitRoot(level uint8, items []item, capacity int) (uint8, []item, error) {
	for itemsSize(items) > capacity && len(items) > nodeItemsMin {
		var err error
		if items, err = t.writeChildren(level, []child{{items: items, dirty: true}}); err != nil {
			return 0, nil, err
		}
		level++
	}
	for level > 0 && len(items) == 1 {
		childItems, err := t.loadNode(level-1, items[0].node)
		if err != nil || itemsSize(childItems) > capacity && len(childItems) > nodeItemsMin {
			return level, items, err
		}
		if err := t.deleteNode(items[0].node); err != nil {
			return 0, nil, err
		}
		level, items = level-1, childItems
	}
	return level, items, nil
}

// loadNode returns the items of a node. Their data is in t.memory.
func (t *treeAggregator) loadNode(level uint8, node uint64) ([]item, error) {
	t.nodeKey = appendNodeKey(t.nodeKey[:0], t.groupID, node)
	value, ok, err := t.groupsTree.Get(t.nodeKey)
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, &CorruptError{Tree: groupsTree, Group: t.groupID, Reason: "missing node"}
	}
	return decodeItems(level, t.memory.copy(value))
}

// writeNode writes a node, allocating an ID if node is 0, and returns the item for its parent.
func (t *treeAggregator) writeNode(level uint8, node uint64, items []item) (item, error) {
	if node == 0 {
		t.counters.node++
		node = t.counters.node
	}
	result, err := t.reduceItems(level, items)
	if err != nil {
		return item{}, err
	}
	t.nodeKey = appendNodeKey(t.nodeKey[:0], t.groupID, node)
	t.encodedNode = appendItems(t.encodedNode[:0], level, items)
	return item{number: items[0].number, node: node, data: result}, t.groupsTree.Put(t.nodeKey, t.encodedNode)
}

func (t *treeAggregator) deleteNode(node uint64) error {
	t.nodeKey = appendNodeKey(t.nodeKey[:0], t.groupID, node)
	_, err := t.groupsTree.Delete(t.nodeKey)
	return err
}
