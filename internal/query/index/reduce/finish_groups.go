package reduce

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/query/index/entry"
)

// finishGroups updates every group of the batch in group ID order, and calls onChange for each
// group whose result has changed. It skips groups without an ID. The only rows of such a group came
// from a Put that failed, or that a later Put or Delete of the same document replaced.
func (w *Writer) finishGroups(ctx context.Context, onChange func(Change) error) error {
	order := make([]int, 0, len(w.groups.entries))
	for i, g := range w.groups.entries {
		if g.id != 0 {
			order = append(order, i)
		}
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(w.groups.entries[a].id, w.groups.entries[b].id) })
	for _, i := range order {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := w.reserveChanges(); err != nil {
			return err
		}
		change, notify, err := w.finishGroup(ctx, i)
		if err == nil && notify {
			err = onChange(change)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// finishGroup updates the stored record of the group w.groups.entries[i], and returns the group's
// new result as a Change. It also reports whether the caller must be notified: the result has
// changed or was deleted, or the reduce function failed.
func (w *Writer) finishGroup(ctx context.Context, i int) (change Change, changed bool, err error) {
	g := &w.groups.entries[i]
	recordKey := appendGroupID(w.scratch.key[:0], g.id)
	w.scratch.key = recordKey
	stored, found, err := w.store.groups.Get(recordKey)
	if err != nil {
		return change, false, err
	}
	// Copy the value out of its page, because the aggregator may modify groupsTree.
	stored = append(w.scratch.groups[:0], stored...)
	w.scratch.groups = stored
	rec := record{key: g.key}
	if found {
		if rec, err = decodeRecord(stored); err != nil {
			return change, false, err
		}
	}
	oldResult := rec.result
	hasRows, reduceErr, err := w.aggregator.finish(ctx, &w.store, i, g.id, &rec)
	if err != nil {
		return change, false, err
	}
	change = Change{Group: g.id, Key: rec.key, OldOutputs: CountOutputs(oldResult), Err: reduceErr}
	if !hasRows {
		return change, len(oldResult) > 0, w.deleteGroup(recordKey, rec.key)
	}
	value := appendRecord(w.scratch.value[:0], rec)
	w.scratch.value = value
	if !found || !bytes.Equal(value, stored) {
		err = w.store.groups.Put(recordKey, value)
	}
	if reduceErr == nil {
		change.Result = entry.PlainNumbers.ReplaceMarksIn(rec.result)
	}
	return change, reduceErr != nil || !bytes.Equal(oldResult, rec.result), err
}

// deleteGroup deletes a group that has no rows left. recordKey is its key in groupsTree, and
// groupKey is the encoded value that its rows are grouped by.
func (w *Writer) deleteGroup(recordKey, groupKey []byte) error {
	if _, err := w.store.groups.Delete(recordKey); err != nil {
		return err
	}
	_, err := w.store.keys.Delete(toStoredKey(nil, groupKey))
	return err
}
