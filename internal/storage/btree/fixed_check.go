package btree

import (
	"fmt"
	"iter"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// CheckFixed is Check for fixed-size trees.
func CheckFixed(v FixedView, visit func(no page.No, pages int)) iter.Seq[error] {
	return func(yield func(error) bool) {
		c := fixedChecker{
			view: View{pages: v.pages, state: v.state.State}, visit: visit, yield: yield,
			fixed: v,
		}
		if (v.state.Root == 0) != (v.state.Depth == 0) || v.state.Depth > depthMax {
			c.report(v.state.Root, depthReason)
			return
		}
		if v.state.Root != 0 {
			c.walk(v.state.Root, int(v.state.Depth)-1, 0, nil)
		}
		c.compareCounts()
	}
}

// fixedChecker holds the state of one run of CheckFixed.
type fixedChecker struct {
	checker
	fixed FixedView
}

// walk checks the subtree at page no; see checker.walk. Its keys must be at least low, and less
// than *high unless high is nil.
func (c *fixedChecker) walk(no page.No, height int, low uint64, high *uint64) {
	if c.stopped {
		return
	}
	n, err := c.fixed.load(no, fixedKindAtHeight(height))
	if err != nil {
		c.reportErr(err)
		return
	}
	c.markReached(no, 1)
	if reason := n.validate(low, high); reason != "" {
		c.report(no, reason)
		return
	}
	if height == 0 {
		c.computedState.LeafPages++
		c.computedState.Entries += uint64(n.count())
		return
	}
	c.computedState.BranchPages++
	for i := range n.count() {
		childLow, childHigh := n.key(i), high
		if i+1 < n.count() {
			next := n.key(i + 1)
			childHigh = &next
		}
		page.WithScope(c.fixed.pages, func() { c.walk(n.child(i), height-1, childLow, childHigh) })
	}
}

// validate describes the first problem with the keys of n, or returns "" if there is none.
func (n fixedNode) validate(low uint64, high *uint64) string {
	for i := range n.count() {
		switch key := n.key(i); {
		case key < low, i > 0 && key <= n.key(i-1):
			return fmt.Sprintf("entry %d is out of order", i)
		case high != nil && key >= *high:
			return fmt.Sprintf("entry %d is above the range of the page", i)
		}
	}
	return ""
}
