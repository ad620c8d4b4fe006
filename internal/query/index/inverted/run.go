package inverted

import (
	"bytes"
	"slices"
)

// sortedRun iterates over one range of a field's terms in the order of their texts. Numbers are
// stored in numeric order, but numbers with the same count of integer digits sort the same by text.
// The numbers of a field therefore form a few sorted runs, which can be merged, and no number has
// to be stored a second time as text.
type run struct {
	text   []byte // valid until the next call to next
	blocks []block

	s     *search
	f     *Field
	walk  *walk
	back  bool   // descending by text; terms may iterate in the opposite direction
	ahead bool   // terms is positioned on a term that has not been returned yet
	list  []item // sorted terms to return before those of the iterator
	buf   []byte
}

// bufferedTerm is a term whose position in text order cannot be derived from its key.
type item struct {
	text   []byte
	blocks []block
}

// next advances to the next term. It returns false at the end, or after an error, which is in
// r.terms.err.
func (r *run) next() bool {
	if len(r.list) > 0 {
		r.text, r.blocks, r.list = r.list[0].text, r.list[0].blocks, r.list[1:]
		return true
	}
	if !r.advance() {
		return false
	}
	if isLong(r.walk.term) {
		return r.sortLong() && r.next()
	}
	if r.buf == nil {
		r.buf = make([]byte, 0, 64)
	}
	text, ok := textOfTerm(r.buf, r.walk.term)
	if !ok {
		r.walk.err = errTerm
		return false
	}
	r.text, r.blocks = text, r.walk.blocks
	return true
}

func (r *run) advance() bool {
	if r.ahead {
		r.ahead = false
		return true
	}
	if r.walk.err == nil {
		r.walk.err = r.s.spend(1)
	}
	return r.walk.err == nil && r.walk.next()
}

// bufferLongTerms buffers and sorts the long terms that share the current term's prefix. Their keys
// end in a hash, and so are not in order.
func (r *run) sortLong() bool {
	begin := r.walk.term[:termBytesMax]
	for {
		whole, err := r.s.wholeTerm(r.f, r.walk.term, r.walk.firstRow())
		if err != nil {
			r.walk.err = err
			return false
		}
		text, _ := textOfTerm(nil, whole)
		r.list = append(r.list, item{text, slices.Clone(r.walk.blocks)})
		if !r.advance() {
			break
		}
		if !isLong(r.walk.term) || !bytes.HasPrefix(r.walk.term, begin) {
			r.ahead = true
			break
		}
	}
	r.sortList()
	return r.walk.err == nil
}

func (r *run) sortList() {
	slices.SortFunc(r.list, func(a, b item) int {
		if r.back {
			a, b = b, a
		}
		return bytes.Compare(a.text, b.text)
	})
}

// runs returns the sorted runs of a field. They cover the texts that are at least from, or all
// texts if from is empty or reverse is set.
func (s *search) runs(f *Field, from []byte, back bool) ([]*run, error) {
	texts, err := s.textRun(f, from, back)
	if err != nil {
		return nil, err
	}
	numbers, err := s.numberRuns(f, from, back)
	return append(numbers, texts), err
}

func (s *search) textRun(f *Field, from []byte, back bool) (*run, error) {
	first := []byte{markText}
	if len(from) > 0 {
		first = appendPlainTerm(nil, from, true)
		first = first[:min(len(first), termBytesMax)]
	}
	r := &run{s: s, f: f, back: back, walk: s.walk(keyOf(f.number, first), keyOf(f.number, []byte{markText + 1}), back)}
	return r, r.skip(from)
}

// skipBelow skips the terms whose text is less than from. The initial seek is approximate, because
// it may have used only a prefix of from.
func (r *run) skip(from []byte) error {
	if len(from) == 0 || r.back {
		return nil
	}
	for r.next() {
		if bytes.Compare(r.text, from) >= 0 {
			r.list = append([]item{{bytes.Clone(r.text), slices.Clone(r.blocks)}}, r.list...)
			break
		}
	}
	return r.walk.err
}
