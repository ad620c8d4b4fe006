package reduce

import (
	"cmp"
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/storage/btree"
)

const (
	// nodeBytesMax limits the total size of a node's items. A change costs one reduce of one node
	// per level, so small nodes mean few rows per reduce and large nodes mean few levels. A node of
	// this size also takes at most a quarter of a page, so the B+tree stores it inline.
	nodeBytesMax = 1900
	// nodeBytesMin is the size below which a node that has shrunk is merged with a neighbor.
	nodeBytesMin = nodeBytesMax / 4
	// nodeItemsMin is the number of items that a node accepts regardless of their size. Without it,
	// large items would add levels forever.
	nodeItemsMin = 4
	// resultBytesHint is enough for most results. A longer one is reallocated once.
	resultBytesHint = 512
)

// treeAggregator is the aggregator for groups that store their rows, each group in a tree of nodes.
//
// Nodes at level 0 hold rows ordered by document number. Each higher node holds the result of each
// of its children, and the result of the root is the result of the group. A change therefore costs
// one call of the reduce function per level. All changes of a batch descend the tree together, and
// propagation stops at a node whose result is unchanged.
type treeAggregator struct {
	general     GeneralFunction // function, if it has that type
	isRoot      bool            // set while the result of a whole group is computed
	function    Function
	changes     [][]rowChange // by index in Writer.groups
	parser      jsondoc.Parser
	reduceInput []jsondoc.Value
	state       []byte

	// The following fields belong to the group that is being finished.
	groupsTree  *btree.Tree
	counters    *idCounters
	ctx         context.Context //nolint:containedctx // the struct lives for one call
	groupID     GroupID
	nodeKey     []byte
	encodedNode []byte
	memory      arena // holds copies of items, because their pages may change
	reduceErr   error // the first error from the reduce function
}

// rowChange replaces the row of the document with a given number in a group.
type rowChange struct {
	document uint64
	row      jsondoc.Doc // nil deletes the row
}

func (*treeAggregator) needsOldData() bool { return false }

func (t *treeAggregator) reset() {
	t.changes, t.state, t.encodedNode = resetSlice(t.changes), resetSlice(t.state), resetSlice(t.encodedNode)
	t.groupsTree, t.counters, t.ctx, t.reduceErr = nil, nil, nil, nil
	t.memory.reset()
}

func (t *treeAggregator) replace(group int, document uint64, _, data []byte) error {
	for group >= len(t.changes) {
		t.changes = append(t.changes, nil)
	}
	t.changes[group] = append(t.changes[group], rowChange{document: document, row: data})
	return nil
}

// groupChanges returns the changes to a group, ordered by document number.
func (t *treeAggregator) groupChanges(group int) []rowChange {
	if group >= len(t.changes) {
		return nil
	}
	slices.SortFunc(t.changes[group], func(a, b rowChange) int { return cmp.Compare(a.document, b.document) })
	return t.changes[group]
}

// finish applies a group's changes to its tree, and stores the new root and result in r. If the
// items of the root are unchanged, it calls the reduce function only if the group has no result
// because an earlier call failed.
func (t *treeAggregator) finish(ctx context.Context, s *store, group int, id GroupID, r *record) (hasRows bool, reduceErr, err error) {
	t.groupsTree, t.counters, t.ctx, t.groupID, t.reduceErr = s.groups, &s.counters, ctx, id, nil
	t.memory.reset()
	level, oldItems := uint8(0), []item(nil)
	if len(r.state) > 0 {
		level = r.state[0]
		if oldItems, err = decodeItems(level, r.state[1:]); err != nil {
			return false, nil, err
		}
	}
	items, err := t.apply(level, oldItems, t.groupChanges(group))
	if err != nil {
		return false, nil, err
	}
	// The root is stored in the group's record, together with the key and the result, so these two
	// leave less space for the root's items.
	capacity := max(nodeBytesMax-len(r.key)-len(r.result), nodeBytesMin)
	if level == 0 && itemsSize(items) > capacity {
		stripRows(items)
	}
	if itemsEqual(oldItems, items) && len(r.result) > 0 {
		return true, nil, nil
	}
	if level, items, err = t.fitRoot(level, items, capacity); err != nil || len(items) == 0 {
		return false, nil, err
	}
	t.state = appendItems(append(t.state[:0], level), level, items)
	r.state = t.state
	t.isRoot = true
	r.result, err = t.reduceItems(level, items)
	t.isRoot = false
	return true, t.reduceErr, err
}

// apply returns the items of a node at the given level after applying changes.
func (t *treeAggregator) apply(level uint8, items []item, changes []rowChange) ([]item, error) {
	if level == 0 {
		return mergeRows(items, changes), nil
	}
	children := make([]child, 0, len(items)+1)
	for i, it := range items {
		n := len(changes)
		if i+1 < len(items) {
			n, _ = slices.BinarySearchFunc(changes, items[i+1].number, func(c rowChange, low uint64) int { return cmp.Compare(c.document, low) })
		}
		c, err := t.applyToChild(level-1, it, changes[:n])
		if err != nil {
			return nil, err
		}
		children, changes = append(children, c), changes[n:]
	}
	children, err := t.mergeSmallChildren(level-1, children)
	if err != nil {
		return nil, err
	}
	return t.writeChildren(level-1, children)
}

// applyToChild descends into a child if it has changes, or if the reduce function failed for it
// last time.
func (t *treeAggregator) applyToChild(level uint8, it item, changes []rowChange) (child, error) {
	if len(changes) == 0 && len(it.data) > 0 {
		return child{item: it}, nil
	}
	oldItems, err := t.loadNode(level, it.node)
	if err != nil {
		return child{}, err
	}
	items, err := t.apply(level, oldItems, changes)
	if level == 0 {
		stripRows(items)
	}
	if err != nil || itemsEqual(oldItems, items) && len(it.data) > 0 {
		return child{item: it}, err
	}
	return child{item: it, items: items, dirty: true, shrunk: itemsSize(items) < itemsSize(oldItems)}, nil
}

// mergeRows applies changes to rows. Both must be ordered by document number.
func mergeRows(rows []item, changes []rowChange) []item {
	merged := make([]item, 0, len(rows)+len(changes))
	for _, c := range changes {
		n := 0
		for n < len(rows) && rows[n].number < c.document {
			n++
		}
		merged, rows = append(merged, rows[:n]...), rows[n:]
		if len(rows) > 0 && rows[0].number == c.document {
			rows = rows[1:]
		}
		if c.row != nil {
			merged = append(merged, item{number: c.document, data: c.row})
		}
	}
	return append(merged, rows...)
}

// reduceItems returns the result of a node, or nil if the reduce function fails for it or has
// failed for one of its children. If the only item is already a result, it is returned as is. The
// result is in t.memory or aliases items.
func (t *treeAggregator) reduceItems(level uint8, items []item) (jsondoc.Doc, error) {
	t.reduceInput = t.reduceInput[:0]
	for _, it := range items {
		if len(it.data) == 0 {
			return nil, nil
		}
		value, rows, isResult := splitMultiRow(it.data)
		if len(items) == 1 && (isResult || level > 0) && !t.isFinishing() {
			return value, nil
		}
		if !rows.hasMore() {
			t.reduceInput = append(t.reduceInput, value.Root())
		}
		for rows.hasMore() {
			t.reduceInput = append(t.reduceInput, jsondoc.Doc(rows.bytes()).Root())
		}
	}
	result, err := t.reduce(t.ctx, &t.memory)
	if err != nil && t.ctx.Err() != nil {
		return nil, t.ctx.Err()
	}
	if err != nil && t.reduceErr == nil {
		t.reduceErr = err
	}
	return result, nil
}

func (t *treeAggregator) isFinishing() bool { return t.isRoot && t.general != nil }

// reduce calls the reduce function on t.reduceInput, and returns the result in memory that the
// given arena owns.
func (t *treeAggregator) reduce(ctx context.Context, memory *arena) (jsondoc.Doc, error) {
	combine := t.function.Reduce
	if t.isFinishing() {
		combine = t.general.Finish
	}
	result, err := combine(ctx, memory.reserve(resultBytesHint), t.reduceInput)
	clear(t.reduceInput)
	switch {
	case err != nil:
		return nil, err
	case len(result) > resultBytesMax:
		return nil, fault.Errorf(fault.TooLarge, "more than %d bytes in the result of a group", resultBytesMax)
	}
	return memory.commit(result), nil
}
