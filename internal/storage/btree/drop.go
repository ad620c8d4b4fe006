package btree

import "github.com/rookerydb/rookery/internal/storage/page"

// Drop frees all pages of the tree with the given state. The state must not be used afterwards.
//
// It may return a *CorruptError or an error from pages. Some pages may have been freed by then, so
// the transaction must be rolled back.
func Drop(pages Pages, state State) error {
	if state.Root == 0 {
		return nil
	}
	return dropSubtree(&Tree{pages: pages, state: state}, state.Root, int(state.Depth)-1)
}

// dropSubtree frees the descendants of page no, which is height levels above the leaves, and then
// the page itself. It terminates on a corrupt tree too, because Pages fails when a freed page is
// reached again.
func dropSubtree(t *Tree, no page.No, height int) error {
	n, err := load(t.pages, no, kindAtHeight(height))
	if err != nil {
		return err
	}
	for i := range n.slotCount() {
		if height == 0 && n.isGap(i) {
			continue
		}
		if err := dropEntry(t, n, i, height); err != nil {
			return err
		}
	}
	return t.freePage(no, kindAtHeight(height))
}

// dropEntry frees the subtree or overflow run that entry i of n refers to.
func dropEntry(t *Tree, n node, i, height int) error {
	if height > 0 {
		child, ok := n.child(i)
		if !ok {
			return newCorruptError(page.Number(n), entryReason)
		}
		return dropSubtree(t, child, height-1)
	}
	e, ok := n.entry(i)
	if !ok {
		return newCorruptError(page.Number(n), entryReason)
	}
	return t.freeOverflowRun(e)
}
