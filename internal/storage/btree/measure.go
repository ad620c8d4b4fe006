package btree

import (
	"github.com/rookerydb/rookery/internal/storage/page"
)

// Measure returns the number of bytes in use in a tree's pages: the headers, slots and entries of
// branch and leaf pages, and the headers and values of overflow runs. It does not read overflow
// runs, because the entries record their lengths.
//
// It may return a *CorruptError or an error from reading a page.
func Measure(v View) (usedBytes uint64, err error) {
	m := measurer{pagesLeft: v.state.BranchPages + v.state.LeafPages}
	err = m.measureFromRoot(v.state, func(no page.No, height int) error { return m.measureNode(v, no, height) })
	return m.usedBytes, err
}

// MeasureFixed is Measure for fixed-size trees.
func MeasureFixed(v FixedView) (usedBytes uint64, err error) {
	m := measurer{pagesLeft: v.state.BranchPages + v.state.LeafPages}
	err = m.measureFromRoot(v.state.State, func(no page.No, height int) error { return m.measureFixedNode(v, no, height) })
	return m.usedBytes, err
}

// measurer holds the state of one run of Measure.
type measurer struct {
	usedBytes uint64
	pagesLeft uint64 // pages in the State not yet visited; bounds the walk if a corrupt tree repeats a page
}

// measureFromRoot validates the depth in s, and calls measureRoot for the root page. It does
// nothing for an empty tree.
func (m *measurer) measureFromRoot(s State, measureRoot func(no page.No, height int) error) error {
	switch {
	case s.Root == 0:
		return nil
	case s.Depth == 0 || s.Depth > depthMax:
		return newCorruptError(s.Root, depthReason)
	}
	return measureRoot(s.Root, int(s.Depth)-1)
}

// addPage counts page no, whose entries take the given number of bytes.
func (m *measurer) addPage(no page.No, bytes int) error {
	if m.pagesLeft == 0 {
		return newCorruptError(no, "the tree has more pages than its state says")
	}
	m.pagesLeft--
	m.usedBytes += page.HeaderBytes + uint64(bytes)
	return nil
}

func (m *measurer) measureNode(v View, no page.No, height int) error {
	n, err := load(v.pages, no, kindAtHeight(height))
	if err == nil {
		err = m.addPage(no, n.usedBytes())
	}
	if err != nil {
		return err
	}
	for i := range n.slotCount() {
		if height == 0 && n.isGap(i) {
			continue
		}
		e, ok := n.entry(i)
		if !ok {
			return newCorruptError(no, entryReason)
		}
		if height == 0 {
			if e.overflow {
				m.usedBytes += page.HeaderBytes + uint64(decodeRef(e.value).bytes)
			}
			continue
		}
		child, ok := n.child(i)
		if !ok {
			return newCorruptError(no, entryReason)
		}
		page.WithScope(v.pages, func() { err = m.measureNode(v, child, height-1) })
		if err != nil {
			return err
		}
	}
	return nil
}

func (m *measurer) measureFixedNode(v FixedView, no page.No, height int) error {
	n, err := v.load(no, fixedKindAtHeight(height))
	if err == nil {
		err = m.addPage(no, n.count()*(fixedKeyBytes+n.valueBytes))
	}
	if err != nil || height == 0 {
		return err
	}
	for i := range n.count() {
		page.WithScope(v.pages, func() { err = m.measureFixedNode(v, n.child(i), height-1) })
		if err != nil {
			return err
		}
	}
	return nil
}
