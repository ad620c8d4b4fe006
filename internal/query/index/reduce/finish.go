package reduce

import (
	"bytes"
	"cmp"
	"context"
	"slices"
)

// finishGroups updates every group of the batch in ID order, and calls onChange for each group
// whose result has changed.
func (w *Writer) finishGroups(ctx context.Context, changed func(Change) error) error {
	order := make([]int, 0, len(w.groups.all))
	for i, g := range w.groups.all {
		if g.id != 0 {
			order = append(order, i)
		}
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(w.groups.all[a].id, w.groups.all[b].id) })
	for _, i := range order {
		if err := ctx.Err(); err != nil {
			return err
		}
		change, notify, err := w.finishGroup(ctx, i)
		if err == nil && notify {
			err = changed(change)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// finishGroup updates one group. It returns the group's new state and reports whether the caller
// must be notified of it.
func (w *Writer) finishGroup(ctx context.Context, i int) (c Change, changed bool, err error) {
	g := &w.groups.all[i]
	key := appendGroup(w.scratch.key[:0], g.id)
	w.scratch.key = key
	stored, found, err := w.store.groups.Get(key)
	if err != nil {
		return c, false, err
	}
	stored = append(w.scratch.groups[:0], stored...) // copy the value: the aggregator may modify the tree
	w.scratch.groups = stored
	r := record{key: g.key}
	if found {
		if r, err = decodeRecord(stored); err != nil {
			return c, false, err
		}
	}
	before := r.result
	alive, reduceErr, err := w.aggregator.finish(ctx, &w.store, i, g.id, &r)
	if err != nil {
		return c, false, err
	}
	c = Change{Group: g.id, Key: r.key, Err: reduceErr}
	if !alive {
		return c, len(before) > 0, w.deleteGroup(key, r.key)
	}
	value := appendRecord(w.scratch.value[:0], r)
	w.scratch.value = value
	if !found || !bytes.Equal(value, stored) {
		err = w.store.groups.Put(key, value)
	}
	if reduceErr == nil {
		c.Row = r.result
	}
	return c, reduceErr != nil || !bytes.Equal(before, r.result), err
}

// deleteGroup deletes a group that has no rows left.
func (w *Writer) deleteGroup(groupKey, key []byte) error {
	if _, err := w.store.groups.Delete(groupKey); err != nil {
		return err
	}
	_, err := w.store.keys.Delete(lookupKey(nil, key))
	return err
}
