package section

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// BatchMax is the maximum number of rows in one call to GetBatch. It is about twice the number of
// cache misses that a processor can have outstanding.
const GroupMax = 64

// BatchSize returns the number of rows to look up at once: BatchMax if the pages are in memory, and
// otherwise 1, so that no page is read before its row is needed.
func (v View) GroupSize() int {
	if t, ok := v.reader.(page.Toucher); ok && t.InMemory() {
		return GroupMax
	}
	return 1
}

// Batch holds the input, output and scratch space of GetBatch. The zero value is ready to use. It
// is large, so reuse one for a whole scan.
type Group struct {
	IDs  [GroupMax]RowID
	Rows [GroupMax][]byte // point into pages; see View.Get

	spots [GroupMax]page.Spot
	seen  uint64 // accumulates prefetched bytes, so that the compiler does not remove the loads
}

// GetBatch is like Get for the rows b.IDs[:n]. It stores the rows that precede the first error in
// b.Rows, and returns their number. It does not allocate.
//
// Rows that are adjacent in key order are scattered over pages, so a scan spends most of its time
// on cache misses. GetBatch performs each step for the whole batch before it starts the next, which
// lets the misses overlap. It first prefetches the page header and slot of every row, and then the
// first two cache lines of every row.
func (v View) GetGroup(g *Group, n int) (got int, err error) {
	v.touchPages(g, n)
	pages := 0
	for ; pages < n && err == nil; pages++ {
		g.Rows[pages], err = v.reader.Page(g.IDs[pages].Page())
	}
	if err != nil {
		pages--
	}
	for got < pages {
		row, failed := v.rowIn(g.Rows[got], g.IDs[got])
		if failed != nil {
			err = failed // this row precedes any page that failed to load
			break
		}
		g.Rows[got] = row
		got++
	}
	g.touchRows(got)
	return got, err
}

// prefetchPages prefetches the page header and the slot of each row.
func (v View) touchPages(g *Group, n int) {
	t, ok := v.reader.(page.Toucher)
	if !ok {
		return
	}
	for i, id := range g.IDs[:n] {
		g.spots[i] = page.Spot{Page: id.Page(), Off: slotsOff + slotBytes*id.Slot()}
	}
	g.seen += t.Touch(g.spots[:n])
}

// cacheLineBytes is the size of a cache line on current processors.
const lineBytes = 64

// prefetchRows prefetches the first two cache lines of each row.
func (g *Group) touchRows(n int) {
	for _, row := range g.Rows[:n] {
		if len(row) >= lineBytes+8 {
			g.seen += binary.LittleEndian.Uint64(row) ^ binary.LittleEndian.Uint64(row[lineBytes:])
		}
	}
}

// prefetchBytesMax limits how much of a row PrefetchRest loads. In a longer row, the hardware
// prefetcher takes over.
const wholeBytesMax = 2 << 10

// PrefetchRest prefetches the remainder of the first n rows. Call it when they are about to be
// copied.
func (g *Group) TouchWhole(n int) {
	var seen uint64
	for _, row := range g.Rows[:n] {
		for off := 2 * lineBytes; off < min(len(row), wholeBytesMax); off += lineBytes {
			seen += uint64(row[off])
		}
	}
	g.seen += seen
}
