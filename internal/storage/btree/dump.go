package btree

import (
	"fmt"
	"io"
	"strings"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// Dump writes the tree to w as text in key order, with one line for each page and entry. Corruption
// is reported as a line of the output. Dump only returns errors from w.
func Dump(w io.Writer, v View) error {
	d := dumper{w: w, seen: map[page.No]bool{}}
	s := v.state
	d.printLine(0, "tree: depth %d, %d entries, %d leaf, %d branch, %d overflow pages",
		s.Depth, s.Entries, s.LeafPages, s.BranchPages, s.OverflowPages)
	if s.Root != 0 {
		d.dumpNode(v.pages, s.Root, int(s.Depth)-1, 1)
	}
	return d.err
}

// DumpFixed is Dump for fixed-size trees.
func DumpFixed(w io.Writer, v FixedView) error {
	d := dumper{w: w, seen: map[page.No]bool{}}
	s := v.state
	d.printLine(0, "fixed-size tree: depth %d, %d entries of %d bytes, %d leaf, %d branch pages",
		s.Depth, s.Entries, s.ValueBytes, s.LeafPages, s.BranchPages)
	if s.Root != 0 {
		d.dumpFixedNode(v, s.Root, int(s.Depth)-1, 1)
	}
	return d.err
}

// dumper writes lines until the first error.
type dumper struct {
	w    io.Writer
	err  error
	seen map[page.No]bool // a corrupt tree may refer to the same page twice
}

// shouldDump reports whether page no should be dumped: it was loaded without error, has not been
// dumped before, and no write has failed. It marks the page as seen, and prints a line for a
// damaged or repeated page.
func (d *dumper) shouldDump(no page.No, indent int, err error) bool {
	switch {
	case d.err != nil:
		return false
	case err != nil:
		d.printLine(indent, "damaged: %v", err)
		return false
	case d.seen[no]:
		d.printLine(indent, "damaged: page %d is referenced twice", no)
		return false
	}
	d.seen[no] = true
	return true
}

func (d *dumper) printLine(indent int, format string, args ...any) {
	if d.err == nil {
		_, d.err = fmt.Fprintf(d.w, strings.Repeat("  ", indent)+format+"\n", args...)
	}
}

func (d *dumper) dumpNode(pages Reader, no page.No, height, indent int) {
	n, err := load(pages, no, kindAtHeight(height))
	if !d.shouldDump(no, indent, err) {
		return
	}
	d.printLine(indent, "%v %d: %d entries, %d bytes used, %d dead", page.KindOf(n), no, n.entryCount(), n.usedBytes(), page.DeadBytes(n))
	for i := range n.slotCount() {
		if height == 0 && n.isGap(i) {
			continue
		}
		e, ok := n.entry(i)
		child, isChild := n.child(i)
		switch {
		case !ok, height > 0 && !isChild:
			d.printLine(indent+1, "entry %d: damaged", i)
		case height > 0:
			d.printLine(indent+1, "from %q", e.key)
			d.dumpNode(pages, child, height-1, indent+2)
		case e.overflow:
			r := decodeRef(e.value)
			d.printLine(indent+1, "%q = %d bytes in run %d", e.key, r.bytes, r.no)
		default:
			d.printLine(indent+1, "%q = %q", e.key, e.value)
		}
	}
}

func (d *dumper) dumpFixedNode(v FixedView, no page.No, height, indent int) {
	n, err := v.load(no, fixedKindAtHeight(height))
	if !d.shouldDump(no, indent, err) {
		return
	}
	d.printLine(indent, "%v %d: %d of %d entries", page.KindOf(n.page), no, n.count(), n.capacity())
	for i := range n.count() {
		if height > 0 {
			d.printLine(indent+1, "from %d", n.key(i))
			d.dumpFixedNode(v, n.child(i), height-1, indent+2)
			continue
		}
		d.printLine(indent+1, "%d = %x", n.key(i), n.value(i))
	}
}
