package btree

import "github.com/rookerydb/rookery/internal/storage/page"

// DropFixed frees all pages of the fixed-size tree with the given state; see Drop.
func DropFixed(pages Pages, state FixedState) error {
	if state.Root == 0 {
		return nil
	}
	return dropFixedSubtree(&FixedTree{pages: pages, state: state}, state.Root, int(state.Depth)-1)
}

// dropFixedSubtree frees the descendants of page no, which is height levels above the leaves, and
// then the page itself.
func dropFixedSubtree(t *FixedTree, no page.No, height int) error {
	n, err := t.load(no, fixedKindAtHeight(height))
	if err != nil {
		return err
	}
	if height > 0 {
		for i := range n.count() {
			if err := dropFixedSubtree(t, n.child(i), height-1); err != nil {
				return err
			}
		}
	}
	return t.freePage(no, fixedKindAtHeight(height))
}
