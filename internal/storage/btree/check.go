package btree

import (
	"bytes"
	"fmt"
	"iter"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// Check walks the whole tree and yields each problem as a *CorruptError, or as the error from
// reading a page. It checks the header, key order and key range of each page, and the counts in the
// State.
//
// If visit is not nil, Check calls it once for each page or overflow run that it reaches, with its
// number and its length in pages. The pages below a corrupt page are not visited.
func Check(v View, visit func(no page.No, pages int)) iter.Seq[error] {
	return func(yield func(error) bool) {
		c := checker{view: v, visit: visit, yield: yield}
		if (v.state.Root == 0) != (v.state.Depth == 0) || v.state.Depth > depthMax {
			c.report(v.state.Root, depthReason)
			return
		}
		if v.state.Root != 0 {
			c.walk(v.state.Root, int(v.state.Depth)-1, nil, nil)
		}
		c.compareCounts()
	}
}

// checker holds the state of one run of Check.
type checker struct {
	view          View
	visit         func(no page.No, pages int)
	yield         func(error) bool
	stopped       bool  // the caller has stopped iterating
	damaged       bool  // a problem was found, so the walk may have skipped pages and its counts are meaningless
	computedState State // counts of the pages and entries reached
}

func (c *checker) reportErr(err error) {
	c.damaged = true
	if !c.stopped {
		c.stopped = !c.yield(err)
	}
}

func (c *checker) report(no page.No, reason string) { c.reportErr(newCorruptError(no, reason)) }

func (c *checker) markReached(no page.No, pages int) {
	if c.visit != nil {
		c.visit(no, pages)
	}
}

// walk checks the subtree at page no, which is height levels above the leaves. Its keys must be in
// [low, high), where nil means unbounded.
//
// The key ranges of the pages on one level do not overlap, and walk does not descend below a page
// whose keys are out of range. It therefore finishes in bounded time even if a corrupt tree refers
// to the same page twice.
func (c *checker) walk(no page.No, height int, low, high []byte) {
	if c.stopped {
		return
	}
	n, err := load(c.view.pages, no, kindAtHeight(height))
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
		c.computedState.Entries += uint64(n.entryCount())
		c.checkOverflowRuns(n)
		return
	}
	c.computedState.BranchPages++
	for i := range n.slotCount() {
		e, _ := n.entry(i) // checked by validate
		child, ok := n.child(i)
		if !ok || child == 0 {
			c.report(no, "an entry has no child number")
			continue
		}
		childLow, childHigh := e.key, high
		if i == 0 {
			childLow = low
		}
		if i+1 < n.slotCount() {
			next, _ := n.entry(i + 1)
			childHigh = next.key
		}
		page.WithScope(c.view.pages, func() { c.walk(child, height-1, childLow, childHigh) })
	}
}

// checkOverflowRuns checks the overflow runs of a leaf.
func (c *checker) checkOverflowRuns(leaf node) {
	for i := range leaf.slotCount() {
		e, _ := leaf.entry(i)
		if !e.overflow || c.stopped || leaf.isGap(i) {
			continue
		}
		ref := decodeRef(e.value)
		var err error
		page.WithScope(c.view.pages, func() { _, err = loadOverflowRun(c.view.pages, ref) })
		if err != nil {
			c.reportErr(err)
			continue
		}
		c.markReached(ref.no, page.RunLenForValue(ref.bytes))
		c.computedState.OverflowPages += uint64(page.RunLenForValue(ref.bytes))
	}
}

// compareCounts compares the State with the counts found, unless the walk was incomplete.
func (c *checker) compareCounts() {
	if c.damaged {
		return
	}
	recorded, found := c.view.state, c.computedState
	for _, count := range [...]struct {
		name            string
		recorded, found uint64
	}{
		{"entries", recorded.Entries, found.Entries},
		{"leaf pages", recorded.LeafPages, found.LeafPages},
		{"branch pages", recorded.BranchPages, found.BranchPages},
		{"overflow pages", recorded.OverflowPages, found.OverflowPages},
	} {
		if count.recorded != count.found {
			c.report(0, fmt.Sprintf("state says %d %s, found %d", count.recorded, count.name, count.found))
		}
	}
}

// validate describes the first problem with the entries of n, or returns "" if there is none. The
// keys must be in ascending order and in [low, high), where nil means unbounded.
func (n node) validate(low, high []byte) string {
	bytesUsed, prevKey := 0, low
	for i := range n.slotCount() {
		if !n.isBranch() && n.isGap(i) {
			continue
		}
		e, ok := n.entry(i)
		if !ok {
			return fmt.Sprintf("entry %d is out of the page's bounds", i)
		}
		bytesUsed += e.size()
		switch isFirstBranchKey := i == 0 && n.isBranch(); {
		case isFirstBranchKey && len(e.key) != 0:
			return "the first key of a branch is not empty"
		case isFirstBranchKey:
			continue
		case len(e.key) == 0 || len(e.key) > KeyBytesMax:
			return fmt.Sprintf("entry %d has a key of %d bytes", i, len(e.key))
		case i > 0 && bytes.Compare(e.key, prevKey) <= 0 && prevKey != nil, bytes.Compare(e.key, low) < 0:
			return fmt.Sprintf("entry %d is out of order", i)
		case high != nil && bytes.Compare(e.key, high) >= 0:
			return fmt.Sprintf("entry %d is above the range of the page", i)
		}
		prevKey = e.key
	}
	if page.Upper(n)+page.DeadBytes(n)+bytesUsed != page.SizeBytes {
		return fmt.Sprintf("entries take %d bytes, the header says %d", bytesUsed, page.SizeBytes-page.Upper(n)-page.DeadBytes(n))
	}
	return ""
}
