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
	// nodeBytesMax is how much the items of a node may take. A change costs a reduce of one node on each level: small nodes have few rows, large ones few
	// levels. Values of this size also stay beside others in pages, of which they are at most a quarter.
	nodeBytesMax = 1900
	// nodeBytesMin is where a node that has lost items is joined with its neighbour.
	nodeBytesMin = nodeBytesMax / 4
	// nodeItemsMin is how many items a node has room for, however large they are: else levels would not end.
	nodeItemsMin = 4
	// resultBytesUsual is enough for most results; longer ones are moved once.
	resultBytesUsual = 512
)

// trees is the keeper of groups whose rows are kept, each in a tree of nodes.
//
// Nodes of level 0 hold rows by the number of their document; each node above holds the result of each node below it, and the root's result is the group's. So a
// change costs one call of the function a level. All changes of a batch go down together, and what did not change the result of a node ends there.
type trees struct {
	function Function
	changes  []change
	ordered  bool
	parser   jsondoc.Parser
	values   []jsondoc.Value
	state    []byte
	calls    int // of the function, to be measured

	// Of the group that is being finished.
	tree   *btree.Tree
	last   *numbers
	ctx    context.Context //nolint:containedctx // of one call of finish
	group  Group
	key    []byte
	value  []byte
	memory arena // of items, whose pages change
	failed error // the first error of the function
}

// change is what becomes of a document's row in a group.
type change struct {
	group    int
	document uint64
	row      jsondoc.Doc // nil: it goes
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

// of returns the changes of a group, in the order of their documents.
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
	// What the record has besides must find room in the page as well.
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

// change returns what a node of that level holds after changes.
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

// changeChild goes down where something changes, and where the function failed the last time.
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

// mergeRows returns rows after changes; both are in the order of documents.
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

// reduceItems returns the result of a node; nil when the function fails for it, or has failed below it. The only result in a node is its own, too. It lies in t.memory, or where items do.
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

// reduce calls the function for t.values.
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
