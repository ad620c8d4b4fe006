package inverted

import (
	"bytes"
	"errors"
)

// textIterator merges the sorted runs of a field, to iterate over all terms that have a text in
// ascending or descending text order. Terms with the same text, such as the number 7 and the string
// "7", are returned together.
type texts struct {
	text   []byte // valid until the next call to next
	blocks []block

	runs []*run // the runs that are positioned on a term
	all  []*run
}

// iterateTexts returns an iterator over the texts that are at least from, or over all texts if from
// is empty or reverse is set.
func (s *search) textsFrom(f *Field, from []byte, back bool) (*texts, error) {
	runs, err := s.runs(f, from, back)
	if err != nil {
		return nil, err
	}
	t := &texts{all: runs}
	for _, r := range runs {
		if r.next() {
			t.runs = append(t.runs, r)
		}
	}
	return t, nil
}

// next advances to the next text. It returns false at the end, or after an error, which err
// returns.
func (t *texts) next() bool {
	if len(t.runs) == 0 {
		return false
	}
	first := t.runs[0]
	for _, r := range t.runs[1:] {
		if c := bytes.Compare(r.text, first.text); c < 0 != first.back && c != 0 {
			first = r
		}
	}
	t.text, t.blocks = append(t.text[:0], first.text...), t.blocks[:0]
	still := t.runs[:0]
	for _, r := range t.runs {
		if bytes.Equal(r.text, t.text) {
			t.blocks = append(t.blocks, r.blocks...)
			if !r.next() {
				continue
			}
		}
		still = append(still, r)
	}
	t.runs = still
	return t.err() == nil
}

// count returns the number of rows with the current text. A row that has it both as a number and as
// a string counts once.
func (t *texts) count(size uint32) int {
	g, n := newGather(size), 0
	for i, b := range t.blocks {
		n += rowsIn(b.rows)
		if i > 0 && b.number <= t.blocks[i-1].number {
			return g.addBlocks(t.blocks).set().count
		}
	}
	return n
}

func (t *texts) err() error {
	var all error
	for _, r := range t.all {
		all = errors.Join(all, r.walk.err)
	}
	return all
}
