package inverted

import (
	"bytes"
	"iter"
	"math/bits"

	"github.com/rookerydb/rookery/internal/storage/btree"
)

// windowRows is the size of a window, which is a range of consecutive row numbers that are scored
// together. It equals the number of rows in a block of counts; see counts.go.
const windowRows = 1 << countBlockBits

// window has one bit for each row of a window.
type window [windowRows / 64]uint64

func (w *window) has(offset uint32) bool { return w[offset/64]&(1<<(offset%64)) != 0 }

// and returns the rows that are in both w and other.
func (w *window) and(other *window) (common window) {
	for i := range w {
		common[i] = w[i] & other[i]
	}
	return common
}

// all yields the rows as offsets from the start of the window.
func (w *window) all() iter.Seq[uint32] {
	return func(yield func(uint32) bool) {
		for i, word := range w {
			for ; word != 0; word &= word - 1 {
				if !yield(uint32(i*64 + bits.TrailingZeros64(word))) {
					return
				}
			}
		}
	}
}

// windowedSet reads a rowSet one window at a time.
type windowedSet struct {
	rowSet
	pos int // index in rowSet.list; all earlier rows precede the last requested window
}

// window returns the rows in window n. Ascending access is the cheapest.
func (w *windowedSet) window(n uint32) (rows window) {
	if w.bits != nil {
		copy(rows[:], w.bits[min(int(n)*len(rows), len(w.bits)):])
		return rows
	}
	w.seek(n)
	for i := w.pos; i < len(w.list) && w.list[i]/windowRows == n; i++ {
		offset := w.list[i] % windowRows
		rows[offset/64] |= 1 << (offset % 64)
	}
	return rows
}

// next returns the first window from n on that may have rows, or false if there is none.
func (w *windowedSet) next(n uint32) (uint32, bool) {
	if w.bits != nil {
		return n, int(n)*windowRows < 64*len(w.bits)
	}
	if len(w.list) == 0 || w.list[len(w.list)-1]/windowRows < n {
		return 0, false
	}
	w.seek(n)
	return w.list[w.pos] / windowRows, true
}

// seek moves to the first row in list that is in or after window n.
func (w *windowedSet) seek(n uint32) {
	first := n * windowRows
	if w.pos > 0 && w.list[w.pos-1] >= first {
		w.pos = 0
	}
	w.pos += gallop(w.list[w.pos:], first)
}

// countReader reads the counts that are stored under a term, one window at a time. The count of a
// row is a term frequency or the length of a field; counts.go describes their encoding.
type countReader struct {
	counts [windowRows]uint16 // valid for the requested rows; 0 if a row has no count

	key          []byte // key of the last requested block; nil if no row has a count
	windowNumber uint32 // the last requested window
	rows         window // the requested rows in that window
	// loaded is set if the last load succeeded, so that countReader.counts is valid for
	// windowNumber and rows.
	loaded bool
	cursor btree.Cursor // positioned on that window's block, or on the next entry
}

// newCountReader returns a reader for the counts of a term.
func (s *searcher) newCountReader(field uint16, term []byte) *countReader {
	return &countReader{key: appendBlockNumber(postingKeyPrefix(field, term), countsFlag), cursor: s.terms.Cursor()}
}

// load reads the counts of the given rows of a window. Ascending access is the cheapest.
func (r *countReader) load(number uint32, rows *window) error {
	if r.key == nil || r.loaded && r.windowNumber == number && r.rows == *rows {
		return nil
	}
	stored, err := r.findBlock(number)
	r.windowNumber, r.rows, r.loaded = number, *rows, err == nil
	const searchCost = 8 // searching for one count costs as much as decoding this many
	if countBits(rows[:])*searchCost < len(stored)/countBytes {
		for offset := range rows.all() {
			r.counts[offset] = lookupCount(stored, offset)
		}
		return err
	}
	clear(r.counts[:])
	for ; len(stored) >= countBytes; stored = stored[countBytes:] {
		v := uint32(stored[0]) | uint32(stored[1])<<8 | uint32(stored[2])<<16
		r.counts[v%windowRows] = uint16(v / windowRows)
	}
	return err
}

// lookupCount returns the count of a row in a stored block, or 0 if it has none. If all rows have a
// count, the index of the row's entry equals the row's offset. Each missing count can move the
// entry down by one, which bounds the binary search.
func lookupCount(stored []byte, offset uint32) uint16 {
	entries := len(stored) / countBytes
	from, to := max(0, int(offset)-(windowRows-entries)), min(int(offset), entries-1)
	for from < to {
		middle := (from + to) / 2
		if countOffset(stored[middle*countBytes:]) < offset {
			from = middle + 1
		} else {
			to = middle
		}
	}
	if from > to || countOffset(stored[from*countBytes:]) != offset {
		return 0
	}
	return uint16(stored[from*countBytes+1])>>1 | uint16(stored[from*countBytes+2])<<7
}

// findBlock returns the stored counts of a window. Windows are usually read in ascending order, so
// findBlock first tries the cursor's current and next entry, and seeks only if that fails.
func (r *countReader) findBlock(windowNumber uint32) ([]byte, error) {
	c, forward := &r.cursor, r.loaded && r.windowNumber < windowNumber
	r.key = appendBlockNumber(r.key[:len(r.key)-blockNumberBytes], windowNumber|countsFlag)
	if forward && c.Valid() && bytes.Compare(c.Key(), r.key) < 0 {
		forward = c.Next() && bytes.Compare(c.Key(), r.key) >= 0
	}
	if !forward || !c.Valid() {
		c.Seek(r.key)
	}
	if !c.Valid() || !bytes.Equal(c.Key(), r.key) {
		return nil, c.Err()
	}
	return c.Value(), c.Err()
}
