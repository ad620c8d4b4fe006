package storage

import (
	"fmt"
	"iter"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage/btree"
	"github.com/rookerydb/rookery/internal/storage/freespace"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/section"
)

// A Problem is an inconsistency found by Check.
type Problem struct {
	Name string // name of the structure; empty for the catalog and the free space bitmap
	Err  error
}

func (Problem) Kind() fault.Kind { return fault.Corrupt }

func (p Problem) Error() string {
	if p.Name == "" {
		return p.Err.Error()
	}
	return fmt.Sprintf("%q: %v", p.Name, p.Err)
}

func (p Problem) Unwrap() error { return p.Err }

// Check walks everything that tx can see and yields up to 1,000 problems. It verifies the checksum
// of every page, the order and counts of every structure, that each page in use belongs to exactly
// one structure, and that no other page is marked as in use.
//
// Check reads all used pages of the data file, and needs one bit of memory per page.
func Check(tx Tx) iter.Seq[Problem] { return checkPages(tx, tx.verifyingPages()) }

// checkPages is like Check, but gets pages from reader, which must verify them on every access.
func checkPages(tx Tx, reader btree.Reader) iter.Seq[Problem] {
	return func(yield func(Problem) bool) {
		if err := tx.updateCatalog(); err != nil {
			yield(Problem{Err: err})
			return
		}
		c := &checker{tx: tx, pages: reader, nextPage: tx.nextPage(), yield: yield}
		c.reached = make([]uint64, c.nextPage/64+1)
		c.checkStructures()
		c.checkFreeSpace()
	}
}

type checker struct {
	tx            Tx
	pages         btree.Reader // verifies each page on every access
	nextPage      PageNo
	reached       []uint64 // bitmap of the pages that belong to a structure
	yield         func(Problem) bool
	problemCount  int
	stopped       bool // the caller has stopped iterating, or problemsMax was reached
	structureName string
}

func (c *checker) report(err error) {
	if c.stopped {
		return
	}
	c.problemCount++
	c.stopped = !c.yield(Problem{Name: c.structureName, Err: err}) || c.problemCount >= problemsMax
}

func (c *checker) reportf(format string, args ...any) { c.report(fmt.Errorf(format, args...)) }

func (c *checker) reportAll(problems iter.Seq[error]) {
	for err := range problems {
		if c.report(err); c.stopped {
			return
		}
	}
}

// checkStructures checks the catalog and every structure in it.
func (c *checker) checkStructures() {
	catalog := btree.NewView(c.pages, c.tx.catalogView().State())
	c.reportAll(btree.Check(catalog, c.markReached))
	cursor := catalog.Cursor()
	for ok := cursor.First(); ok && !c.stopped; ok = cursor.Next() {
		c.structureName = string(cursor.Key())
		s, err := decodeStructure(cursor.Value())
		if err != nil {
			c.report(err)
			continue
		}
		c.checkStructure(s)
	}
	c.structureName = ""
	if err := cursor.Err(); err != nil {
		c.report(err)
	}
}

func (c *checker) checkStructure(s structureState) {
	switch s.kind {
	case kindTree:
		c.reportAll(btree.Check(btree.NewView(c.pages, s.tree), c.markReached))
	case kindFixed:
		c.reportAll(btree.CheckFixed(btree.NewFixedView(c.pages, s.fixed), c.markReached))
	case kindSections:
		c.reportAll(section.Check(section.NewView(c.pages, s.sections), c.markReached))
	}
}

// markReached records that a run of pages belongs to the structure being checked.
func (c *checker) markReached(no page.No, pages int) {
	if no < freespace.FirstPage || no >= c.nextPage || PageNo(pages) > c.nextPage-no {
		c.reportf("pages %d to %d are outside the file, which has %d", no, no+PageNo(pages)-1, c.nextPage)
		return
	}
	for i := no; i < no+PageNo(pages); i++ {
		if c.isReached(i) {
			c.reportf("page %d also belongs to another structure", i)
		}
		c.reached[i/64] |= 1 << (i % 64)
	}
}

func (c *checker) isReached(no PageNo) bool { return c.reached[no/64]&(1<<(no%64)) != 0 }

// checkFreeSpace compares the free space bitmap with the pages that were reached.
func (c *checker) checkFreeSpace() {
	view := freespace.View{Pages: c.pages, Next: c.nextPage}
	for no := range view.BitmapPages() {
		c.markReached(no, 1)
	}
	firstUnchecked := freespace.FirstPage // the first page not yet accounted for
	for run, err := range view.FreeRuns() {
		if err != nil {
			c.report(err)
			return
		}
		c.checkLeaks(firstUnchecked, run.No)
		for no := run.No; no < run.No+PageNo(run.Pages); no++ {
			if c.isReached(no) {
				c.reportf("page %d is in use, but marked as free", no)
			}
		}
		firstUnchecked = run.No + PageNo(run.Pages)
	}
	c.checkLeaks(firstUnchecked, c.nextPage)
}

// checkLeaks reports the unreachable pages in [from, to), all of which are marked as in use. It
// reports nothing after an earlier problem, because a corrupt page hides the pages it refers to.
func (c *checker) checkLeaks(from, to PageNo) {
	if c.problemCount > 0 {
		return
	}
	for no := from; no < to && !c.stopped; no++ {
		if !c.isReached(no) {
			c.reportf("page %d is marked as used, but is unreachable", no)
		}
	}
}

// verifyingReader reads a snapshot and verifies each page of the data file on every access, even if
// it was verified before. It implements page.Scope, so walks can release the pages that they have
// visited.
type verifyingReader struct{ tx *ReadTx }

func (r verifyingReader) Page(no PageNo) ([]byte, error) {
	snap := r.tx.snap
	if b := snap.table.get(no); b != nil {
		return b.data, nil
	}
	if err := snap.file.reverify(no); err != nil {
		return nil, err
	}
	return snap.file.page(no, snap.tx, &r.tx.frames)
}

func (r verifyingReader) Mark() int { return r.tx.frames.mark() }

func (r verifyingReader) Release(mark int) { r.tx.frames.release(mark) }
