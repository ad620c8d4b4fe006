package freespace

import (
	"encoding/binary"
	"math/bits"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// A span is the range of pages that one bitmap page describes; the bitmap page is the first page of
// its span. Its payload holds one cell (a bit) per page of the span: bit i%8 of byte i/8 describes
// the page i positions after the bitmap page, and is set if that page is busy (allocated). The cell
// of the bitmap page itself is always set. Pages 0 and 1 precede the first span and are never
// allocated.
const (
	// FirstPage is the number of the first bitmap page. Further bitmap pages follow at intervals of
	// SpanPages.
	FirstPage page.No = 2
	// SpanPages is the number of pages in a span, which is the number of bits in a page's payload.
	SpanPages = page.PayloadBytes * 8 // 65,024

	wordBits  = 64
	wordBytes = 8
)

// spanIndex returns the index of the span that contains page no, which must not be below FirstPage.
func spanIndex(no page.No) int { return int((no - FirstPage) / SpanPages) }

// cellIndex returns the index of page no within its span.
func cellIndex(no page.No) int { return int((no - FirstPage) % SpanPages) }

// bitmapPage returns the page number of a span's bitmap page.
func bitmapPage(span int) page.No { return FirstPage + page.No(span)*SpanPages }

// Cells is a bitmap with one bit (cell) per page, such as the payload of a bitmap page. Its length
// is a multiple of eight bytes.
type Cells []byte

// words returns the number of 64-cell words in c.
func (c Cells) words() int { return len(c) / wordBytes }

// word returns cells i*64 to i*64+63, with the first cell in the least significant bit.
func (c Cells) word(i int) uint64 { return binary.LittleEndian.Uint64(c[i*wordBytes:]) }

func (c Cells) setWord(i int, w uint64) { binary.LittleEndian.PutUint64(c[i*wordBytes:], w) }

// isBusy reports whether a cell is set.
func (c Cells) isBusy(cell int) bool { return c[cell/8]&(1<<(cell%8)) != 0 }

// nextBusy returns the first busy cell at or after start, or the number of cells if there is none.
func (c Cells) nextBusy(start int) int {
	for i := start / wordBits; i < c.words(); i++ {
		w := c.word(i)
		if i == start/wordBits {
			w = w >> (start % wordBits) << (start % wordBits)
		}
		if w != 0 {
			return i*wordBits + bits.TrailingZeros64(w)
		}
	}
	return c.words() * wordBits
}

// lastBusy returns the last busy cell below end, or -1 if there is none.
func (c Cells) lastBusy(end int) int {
	for i := (end - 1) / wordBits; i >= 0 && end > 0; i-- {
		w := c.word(i)
		if above := (i+1)*wordBits - end; above > 0 {
			w = w << above >> above
		}
		if w != 0 {
			return i*wordBits + bits.Len64(w) - 1
		}
	}
	return -1
}

// forEachWord calls fn for every word that overlaps the n cells starting at cell, passing a mask of
// those cells. If fn returns false, forEachWord stops and returns false.
func forEachWord(cell, n int, fn func(i int, mask uint64) bool) bool {
	for n > 0 {
		from := cell % wordBits
		count := min(n, wordBits-from)
		if !fn(cell/wordBits, ^uint64(0)>>(wordBits-count)<<from) {
			return false
		}
		cell, n = cell+count, n-count
	}
	return true
}

// allBusy reports whether the n cells starting at cell are all busy.
func (c Cells) allBusy(cell, n int) bool {
	return forEachWord(cell, n, func(i int, mask uint64) bool { return c.word(i)&mask == mask })
}

// set marks the n cells starting at cell as busy.
func (c Cells) set(cell, n int) {
	forEachWord(cell, n, func(i int, mask uint64) bool { c.setWord(i, c.word(i)|mask); return true })
}

// clear marks the n cells starting at cell as free.
func (c Cells) clear(cell, n int) {
	forEachWord(cell, n, func(i int, mask uint64) bool { c.setWord(i, c.word(i)&^mask); return true })
}
