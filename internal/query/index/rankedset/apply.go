package rankedset

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage/btree"
)

// A Change adds a key to a set, or removes it. The key must not be empty.
type Change struct {
	Key    []byte
	Remove bool
}

// Apply reorders changes, and applies them to the set in tree. Adding a present key or removing an
// absent one has no effect. A key that is both removed and added is present afterwards.
func Apply(tree *btree.Tree, changes []Change) error {
	if tree.State().Entries == 0 {
		for level := byte(1); level <= topLevel; level++ {
			if err := tree.Put(treeKey(level, nil), make([]byte, countBytes)); err != nil {
				return err
			}
		}
	}
	slices.SortFunc(changes, compareChanges)
	if len(changes) <= incrementalChangesMax {
		var err error
		if changes, err = applyIncrementally(tree, changes); err != nil {
			return err
		}
	}
	for level := byte(0); level <= topLevel; level++ {
		if err := changeKeys(tree, level, changes); err != nil {
			return err
		}
	}
	for level := byte(1); level <= topLevel; level++ {
		if err := updateCounts(tree, level, changes); err != nil {
			return err
		}
	}
	return nil
}

// incrementalChangesMax is the number of changes up to which adjusting the counts is cheaper than
// recounting the affected fences. More changes usually append ranges of keys, which fill their pages
// only if they are inserted in order.
const incrementalChangesMax = 1024

// A countChange is the effect of a Change on the number of keys.
type countChange struct {
	key   []byte
	delta int
}

// applyIncrementally applies the changes whose keys are not fences, and returns the others.
func applyIncrementally(tree *btree.Tree, changes []Change) (fences []Change, err error) {
	deltas := make([]countChange, 0, len(changes))
	for i, c := range changes {
		if height(c.Key) > 0 {
			fences = append(fences, c)
			continue
		}
		before := tree.State().Entries
		if err := changeKeys(tree, 0, changes[i:i+1]); err != nil {
			return nil, err
		}
		deltas = append(deltas, countChange{c.Key, int(tree.State().Entries) - int(before)})
	}
	for level := byte(1); level <= topLevel; level++ {
		if err := adjustCounts(tree, level, deltas); err != nil {
			return nil, err
		}
	}
	return fences, nil
}

// adjustCounts adds the sorted deltas to the fences of one level, and writes each fence once.
func adjustCounts(tree *btree.Tree, level byte, deltas []countChange) error {
	for len(deltas) > 0 {
		fence, count, err := fenceBefore(tree, treeKey(level, deltas[len(deltas)-1].key))
		if err != nil {
			return err
		}
		sum := 0
		for ; len(deltas) > 0 && bytes.Compare(deltas[len(deltas)-1].key, fence[1:]) >= 0; deltas = deltas[:len(deltas)-1] {
			sum += deltas[len(deltas)-1].delta
		}
		if sum == 0 {
			continue
		}
		if err := tree.Put(fence, binary.LittleEndian.AppendUint64(nil, uint64(count+sum))); err != nil {
			return err
		}
	}
	return nil
}

// fenceBefore returns the last fence before key, which is a key of the tree, and its count.
func fenceBefore(tree *btree.Tree, key []byte) (fence []byte, count int, err error) {
	cursor := tree.View().Cursor()
	cursor.Seek(key)
	if !cursor.Prev() || cursor.Key()[0] != key[0] {
		return nil, 0, cmp.Or(cursor.Err(), fault.Errorf(fault.Corrupt, "a level of a ranked set lacks its first fence"))
	}
	return bytes.Clone(cursor.Key()), weight(cursor.Value()), nil
}

// compareChanges orders changes by key, with a removal before an addition.
func compareChanges(a, b Change) int {
	if c := bytes.Compare(a.Key, b.Key); c != 0 || a.Remove == b.Remove {
		return c
	}
	if a.Remove {
		return -1
	}
	return 1
}

// changeKeys adds and removes the keys of one level. An added fence has no count yet.
func changeKeys(tree *btree.Tree, level byte, changes []Change) (err error) {
	key := treeKey(level, nil)
	for _, c := range changes {
		if level > 0 && height(c.Key) < level {
			continue
		}
		key = append(key[:1], c.Key...)
		if c.Remove {
			_, err = tree.Delete(key)
		} else {
			err = tree.Put(key, nil)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// updateCounts recomputes the fences of one level that the changes affect: the fence before each
// key, and the key itself if it is a fence. The level below must be up to date.
func updateCounts(tree *btree.Tree, level byte, changes []Change) error {
	key := treeKey(level, nil)
	var fence, value []byte // all fences before fence are up to date
	for _, c := range changes {
		key = append(key[:1], c.Key...)
		if bytes.Compare(key, fence) > 0 {
			var err error
			if fence, _, err = fenceBefore(tree, key); err != nil {
				return err
			}
		}
		for bytes.Compare(fence, key) <= 0 {
			count, end, err := Open(tree.View()).countFrom(fence)
			if err != nil {
				return err
			}
			value = binary.LittleEndian.AppendUint64(value[:0], uint64(count))
			if err := tree.Put(fence, value); err != nil {
				return err
			}
			fence = end
		}
	}
	return nil
}
