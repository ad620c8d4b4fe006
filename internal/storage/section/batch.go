package section

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// BatchMax is the maximum number of rows in one call to GetBatch. It is about twice the number of
// cache misses that a processor can have outstanding.
const BatchMax = 64

// BatchSize returns the number of rows to look up at once: BatchMax if the pages are in memory, and
// otherwise 1, so that no page is read before its row is needed.
func (v View) BatchSize() int {
	if prefetcher, ok := v.reader.(page.Prefetcher); ok && prefetcher.InMemory() {
		return BatchMax
	}
	return 1
}

// Batch holds the input, output and scratch space of GetBatch. The zero value is ready to use. It
// is large, so reuse one for a whole scan.
type Batch struct {
	IDs  [BatchMax]RowID
	Rows [BatchMax][]byte // point into pages; see View.Get

	locations [BatchMax]page.Location
	sink      uint64 // accumulates prefetched bytes, so that the compiler does not remove the loads
}

// GetBatch is like Get for the rows b.IDs[:n]. It stores the rows that precede the first error in
// b.Rows, and returns their count. It does not allocate.
//
// Rows that are adjacent in an index of a table are scattered over pages, so a scan spends most of
// its time on cache misses. GetBatch performs each step for the whole batch before it starts the
// next, which lets the misses overlap. It first prefetches the page header and slot of every row.
// It then loads the pages into b.Rows, replaces each page there with its row, and prefetches the
// first two cache lines of every row.
func (v View) GetBatch(b *Batch, n int) (count int, err error) {
	v.prefetchPages(b, n)
	loaded := 0
	for ; loaded < n && err == nil; loaded++ {
		if b.repeatsPage(loaded) {
			b.Rows[loaded] = b.Rows[loaded-1]
		} else {
			b.Rows[loaded], err = v.reader.Page(b.IDs[loaded].Page())
		}
	}
	if err != nil {
		loaded--
	}
	for count < loaded {
		row, rowErr := v.rowFromPage(b.Rows[count], b.IDs[count])
		if rowErr != nil {
			err = rowErr // takes precedence, because this row precedes any row whose page failed to load
			break
		}
		b.Rows[count] = row
		count++
	}
	b.prefetchRows(count)
	return count, err
}

// prefetchPages prefetches the page header and the slot of each row.
func (v View) prefetchPages(b *Batch, n int) {
	prefetcher, ok := v.reader.(page.Prefetcher)
	if !ok {
		return
	}
	locations := b.locations[:0]
	for i, id := range b.IDs[:n] {
		if !b.repeatsPage(i) {
			locations = append(locations, page.Location{Page: id.Page(), Off: slotsOff + slotBytes*id.Slot()})
		}
	}
	b.sink += prefetcher.Prefetch(locations)
}

// repeatsPage reports whether row i is on the page of the row before it.
func (b *Batch) repeatsPage(i int) bool { return i > 0 && b.IDs[i].Page() == b.IDs[i-1].Page() }

// cacheLineBytes is the size of a cache line on current processors.
const cacheLineBytes = 64

// prefetchRows prefetches the first two cache lines of each of the first n rows, by reading 8 bytes
// of each line. It skips rows that are too short for that.
func (b *Batch) prefetchRows(n int) {
	for _, row := range b.Rows[:n] {
		if len(row) >= cacheLineBytes+8 {
			b.sink += binary.LittleEndian.Uint64(row) ^ binary.LittleEndian.Uint64(row[cacheLineBytes:])
		}
	}
}

// prefetchBytesMax limits how much of a row PrefetchRest loads. In a longer row, the hardware
// prefetcher takes over.
const prefetchBytesMax = 2 << 10

// PrefetchRest prefetches the part of the first n rows that follows the two cache lines that
// GetBatch has prefetched. Call it when the rows are about to be verified or copied.
func (b *Batch) PrefetchRest(n int) {
	var sum uint64
	for _, row := range b.Rows[:n] {
		for off := 2 * cacheLineBytes; off < min(len(row), prefetchBytesMax); off += cacheLineBytes {
			sum += uint64(row[off])
		}
	}
	b.sink += sum
}
