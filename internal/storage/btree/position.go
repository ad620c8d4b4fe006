package btree

import (
	"slices"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// EstimatePosition estimates the share of the tree that precedes key, from 0 to 1. It reads one page at each
// level, and assumes that the children of a page have equal sizes. The result never falls as key grows.
func (v View) EstimatePosition(key []byte) (float64, error) {
	c := v.Cursor()
	if !c.Seek(key) {
		return 1, c.Err()
	}
	position := float64(c.slot) / float64(c.slotCount)
	for _, step := range slices.Backward(c.path[:c.branchLevels()]) {
		n, err := load(v.pages, step.no, page.Branch)
		if err != nil {
			return 0, err
		}
		position = (float64(step.childIndex) + position) / float64(n.slotCount())
	}
	return position, nil
}
