package inverted

import (
	"bytes"
	"errors"
)

// textIterator merges the sorted runs of a field, to iterate over all its string and number terms
// in ascending or descending text order. Terms with the same text, such as the number 7 and the
// string "7", are returned together.
type textIterator struct {
	text   []byte // valid until the next call to next
	blocks []postingBlock

	active []*sortedRun // the runs that are positioned on a term
	runs   []*sortedRun
}

// iterateTexts returns an iterator over the texts that are greater than or equal to minText, or
// over all texts if minText is empty. If reverse is set, minText must be empty.
func (s *searcher) iterateTexts(f *Field, minText []byte, reverse bool) (*textIterator, error) {
	runs, err := s.sortedRuns(f, minText, reverse)
	if err != nil {
		return nil, err
	}
	t := &textIterator{runs: runs}
	for _, r := range runs {
		if r.next() {
			t.active = append(t.active, r)
		}
	}
	return t, nil
}

// next advances to the next text, which is the smallest current text of the active runs, or the
// largest if the runs are reversed. It returns false at the end, or after an error, which t.err
// returns.
func (t *textIterator) next() bool {
	if len(t.active) == 0 {
		return false
	}
	first := t.active[0]
	for _, r := range t.active[1:] {
		if c := bytes.Compare(r.text, first.text); c < 0 != first.reverse && c != 0 {
			first = r
		}
	}
	t.text, t.blocks = append(t.text[:0], first.text...), t.blocks[:0]
	active := t.active[:0]
	for _, r := range t.active {
		if bytes.Equal(r.text, t.text) {
			t.blocks = append(t.blocks, r.blocks...)
			if !r.next() {
				continue
			}
		}
		active = append(active, r)
	}
	t.active = active
	return t.err() == nil
}

// count returns the number of rows with the current text. A row that has it both as a number and as
// a string counts once: unless the block numbers ascend, blocks may overlap, and count builds their
// union.
func (t *textIterator) count(rowLimit uint32) int {
	builder, n := newRowSetBuilder(rowLimit), 0
	for i, b := range t.blocks {
		n += countBlockRows(b.rows)
		if i > 0 && b.number <= t.blocks[i-1].number {
			return builder.addBlocks(t.blocks).build().count
		}
	}
	return n
}

// rows returns the rows with the current text that are in filter. A nil filter accepts all rows.
func (t *textIterator) rows(rowLimit uint32, filter *rowSet) rowSet {
	builder := newRowSetBuilder(rowLimit)
	if filter == nil {
		return builder.addBlocks(t.blocks).build()
	}
	for _, b := range t.blocks {
		builder.addIntersection(b, filter)
	}
	return builder.build()
}

func (t *textIterator) err() error {
	var joined error
	for _, r := range t.runs {
		joined = errors.Join(joined, r.terms.err)
	}
	return joined
}
