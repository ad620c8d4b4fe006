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
	// per level, so small nodes mean few rows per reduce and large nodes mean few levels. A value
	// of this size also takes at most a quarter of a page, and so is stored inline.
	nodeBytesMax = 1900
	// nodeBytesMin is the size below which a node that has shrunk is merged with a neighbor.
	nodeBytesMin = nodeBytesMax / 4
	// nodeItemsMin is the number of items that a node accepts regardless of their size. Without it,
	// large items would add levels forever.
	nodeItemsMin = 4
	// resultBytesHint is enough for most results. A longer one is reallocated once.
	resultBytesUsual = 512
)

// treeAggregator is the aggregator for groups that store their rows, each group in a tree of nodes.
//
// Nodes at level 0 hold rows ordered by document number. Each higher node holds the result of each
// of its children, and the result of the root is the result of the group. A change therefore costs
// one call of the function per level. All changes of a batch descend the tree together, and
// propagation stops at a node whose result is unchanged.
type trees struct {
	function Function
	changes  []change
	ordered  bool
	parser   jsondoc.Parser
	values   []jsondoc.Value
	state    []byte
	calls    int // number of calls of the function, for measurements

	// The following fields belong to the group that is being finished.
	tree   *btree.Tree
	last   *numbers
	ctx    context.Context //nolint:containedctx // of one call of finish
	group  Group
	key    []byte
	value  []byte
	memory arena // holds copies of items, because their pages may change
	failed error // the first error of the function
}

// rowChange replaces the row of one document in a group.
type change struct {
	group    int
	document uint64
	row      jsondoc.Doc // nil deletes the row
}

func (*trees) recalls() bool { return false }

func (t *trees) reset() {
	t.changes, t.ordered, t.state, t.value = emptied(t.changes), false, emptied(t.state), emptied(t.value)
	t.tree, t.last, t.ctx, t.failed = nil, nil, nil, nil
	t.memory.reset()
}

func (t *trees) replace(group int, document uint64, _, data []byte) error {
	t.changes = append(t.changes, change{group: group, document: document, row: data})
	return nil
}

// changesOf returns the changes to a group, ordered by document number.
func (t *trees) of(group int) []change {
	byGroup := func(c change, group int) int { return cmp.Compare(c.group, group) }
	if !t.ordered {
		slices.SortFunc(t.changes, func(a, b change) int {
			return cmp.Or(cmp.Compare(a.group, b.group), cmp.Compare(a.document, b.document))
		})
		t.ordered = true
	}
	from, _ := slices.BinarySearchFunc(t.changes, group, byGroup)
	to, _ := slices.BinarySearchFunc(t.changes, group+1, byGroup)
	return t.changes[from:to]
}

func (t *trees) finish(ctx context.Context, s *store, group int, number Group, r *record) (alive bool, failed, err error) {
	t.tree, t.last, t.ctx, t.group, t.failed = s.groups, &s.last, ctx, number, nil
	t.memory.reset()
	level, before := uint8(0), []item(nil)
	if len(r.state) > 0 {
		level = r.state[0]
		if before, err = decodeItems(level, r.state[1:]); err != nil {
			return false, nil, err
		}
	}
	items, err := t.change(level, before, t.of(group))
	if err != nil {
		return false, nil, err
	}
	// The root shares its value with the key and the result, which must also fit.
	room := max(nodeBytesMax-len(r.key)-len(r.result), nodeBytesMin)
	if level == 0 && size(items) > room {
		leaveResults(items)
	}
	if same(before, items) && len(r.result) > 0 {
		return true, nil, nil
	}
	if level, items, err = t.fitRoot(level, items, room); err != nil || len(items) == 0 {
		return false, nil, err
	}
	t.state = appendItems(append(t.state[:0], level), level, items)
	r.state = t.state
	r.result, err = t.reduceItems(level, items)
	return true, t.failed, err
}

// apply returns the items of a node at the given level after applying changes.
func (t *trees) change(level uint8, items []item, changes []change) ([]item, error) {
	if level == 0 {
		return mergeRows(items, changes), nil
	}
	children := make([]child, 0, len(items)+1)
	for i, it := range items {
		n := len(changes)
		if i+1 < len(items) {
			n, _ = slices.BinarySearchFunc(changes, items[i+1].number, func(c change, low uint64) int { return cmp.Compare(c.document, low) })
		}
		c, err := t.changeChild(level-1, it, changes[:n])
		if err != nil {
			return nil, err
		}
		children, changes = append(children, c), changes[n:]
	}
	children, err := t.joinSmall(level-1, children)
	if err != nil {
		return nil, err
	}
	return t.keep(level-1, children)
}

// applyToChild descends into a child if it has changes, or if the function failed for it last time.
func (t *trees) changeChild(level uint8, it item, changes []change) (child, error) {
	if len(changes) == 0 && len(it.data) > 0 {
		return child{item: it}, nil
	}
	before, err := t.load(level, it.node)
	if err != nil {
		return child{}, err
	}
	items, err := t.change(level, before, changes)
	if level == 0 {
		leaveResults(items)
	}
	if err != nil || same(before, items) && len(it.data) > 0 {
		return child{item: it}, err
	}
	return child{item: it, items: items, loaded: true, shrunk: size(items) < size(before)}, nil
}

// mergeRows applies changes to rows. Both must be ordered by document number.
func mergeRows(rows []item, changes []change) []item {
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

// reduceItems returns the result of a node, or nil if the function fails for it or has failed for
// one of its children. If the only item is already a result, it is returned as is. The result is in
// t.memory or aliases items.
func (t *trees) reduceItems(level uint8, items []item) (jsondoc.Doc, error) {
	t.values = t.values[:0]
	for _, it := range items {
		if len(it.data) == 0 {
			return nil, nil
		}
		one, rows, isResult := several(it.data)
		if len(items) == 1 && (isResult || level > 0) {
			return one, nil
		}
		if !rows.more() {
			t.values = append(t.values, one.Root())
		}
		for rows.more() {
			t.values = append(t.values, jsondoc.Doc(rows.bytes()).Root())
		}
	}
	result, err := t.reduce(t.ctx, &t.memory)
	if err != nil && t.ctx.Err() != nil {
		return nil, t.ctx.Err()
	}
	if err != nil && t.failed == nil {
		t.failed = err
	}
	return result, nil
}

// reduce calls the function on t.values.
func (t *trees) reduce(ctx context.Context, memory *arena) (jsondoc.Doc, error) {
	t.calls++
	result, err := t.function.Reduce(ctx, memory.room(resultBytesUsual), t.values)
	clear(t.values)
	switch {
	case err != nil:
		return nil, err
	case len(result) > resultBytesMax:
		return nil, fault.Errorf(fault.TooLarge, "more than %d bytes in the result of a group", resultBytesMax)
	}
	return memory.take(result), nil
}
