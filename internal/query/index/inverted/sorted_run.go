package inverted

import (
	"bytes"
	"slices"
)

// sortedRun iterates over one range of a field's terms in the order of their texts. Numbers are
// stored in numeric order, but numbers with the same count of integer digits sort the same by text.
// The numbers of a field therefore form a few sorted runs, which can be merged, and no number has
// to be stored a second time as text.
type sortedRun struct {
	text   []byte // valid until the next call to next
	blocks []postingBlock

	searcher *searcher
	field    *Field
	terms    *termIterator
	// the run is in descending text order; for negative numbers, r.terms iterates the opposite way
	reverse       bool
	peeked        bool           // r.terms is positioned on a term that has not been returned yet
	buffered      []bufferedTerm // sorted terms to return before the iterator's terms
	buf           []byte
	reservedCount int // the largest length of buffered so far
}

// bufferedTerm is a term whose position in text order cannot be derived from its key.
type bufferedTerm struct {
	text   []byte
	blocks []postingBlock
}

// next advances to the next term. It returns false at the end, or after an error, which is in
// r.terms.err.
func (r *sortedRun) next() bool {
	if len(r.buffered) > 0 {
		r.text, r.blocks, r.buffered = r.buffered[0].text, r.buffered[0].blocks, r.buffered[1:]
		return true
	}
	if !r.advance() {
		return false
	}
	if isLongTerm(r.terms.term) {
		return r.bufferLongTerms() && r.next()
	}
	if r.buf == nil {
		r.buf = make([]byte, 0, 64)
	}
	text, ok := termText(r.buf, r.terms.term)
	if !ok {
		r.terms.err = errMalformedTerm
		return false
	}
	r.text, r.blocks = text, r.terms.blocks
	return true
}

// advance moves r.terms to the next term that has not been returned, and charges it to the search
// budget.
func (r *sortedRun) advance() bool {
	if r.peeked {
		r.peeked = false
		return true
	}
	if r.terms.err == nil {
		r.terms.err = r.searcher.chargeBudget(1)
	}
	return r.terms.err == nil && r.terms.next()
}

// bufferLongTerms buffers and sorts the long terms that share the current term's prefix. Their keys
// end in a hash, and so are not in order.
func (r *sortedRun) bufferLongTerms() bool {
	prefix := r.terms.term[:termBytesMax]
	for {
		full, err := r.searcher.fullTerm(r.field, r.terms.term, r.terms.anyRow())
		if err == nil && len(r.buffered) == r.reservedCount {
			const bufferedTermBytes = 128 // The text usually points into a page.
			r.reservedCount++
			err = r.searcher.reserve(bufferedTermBytes)
		}
		if err != nil {
			r.terms.err = err
			return false
		}
		text, _ := termText(nil, full)
		r.buffered = append(r.buffered, bufferedTerm{text, slices.Clone(r.terms.blocks)})
		if !r.advance() {
			break
		}
		if !isLongTerm(r.terms.term) || !bytes.HasPrefix(r.terms.term, prefix) {
			r.peeked = true
			break
		}
	}
	r.sortBuffered()
	return r.terms.err == nil
}

func (r *sortedRun) sortBuffered() {
	slices.SortFunc(r.buffered, func(a, b bufferedTerm) int {
		if r.reverse {
			a, b = b, a
		}
		return bytes.Compare(a.text, b.text)
	})
}

// sortedRuns returns the sorted runs of a field. They cover the texts that are greater than or
// equal to minText, or all texts if minText is empty. If reverse is set, minText must be empty.
func (s *searcher) sortedRuns(f *Field, minText []byte, reverse bool) ([]*sortedRun, error) {
	stringRun, err := s.stringRun(f, minText, reverse)
	if err != nil {
		return nil, err
	}
	numberRuns, err := s.numberRuns(f, minText, reverse)
	return append(numberRuns, stringRun), err
}

// stringRun returns the run of the field's string terms.
func (s *searcher) stringRun(f *Field, minText []byte, reverse bool) (*sortedRun, error) {
	first := []byte{markText}
	if len(minText) > 0 {
		first = appendStringTerm(nil, minText, true)
		first = first[:min(len(first), termBytesMax)]
	}
	r := &sortedRun{
		searcher: s, field: f, reverse: reverse, terms: s.iterateTerms(fieldKey(f.number, first), fieldKey(f.number, []byte{markText + 1}), reverse),
	}
	return r, r.skipBelow(minText)
}

// skipBelow skips the terms whose text is less than minText. The initial seek of the run is
// approximate, because it may have used only a prefix of minText.
func (r *sortedRun) skipBelow(minText []byte) error {
	if len(minText) == 0 || r.reverse {
		return nil
	}
	for r.next() {
		if bytes.Compare(r.text, minText) >= 0 {
			r.buffered = append([]bufferedTerm{{bytes.Clone(r.text), slices.Clone(r.blocks)}}, r.buffered...)
			break
		}
	}
	return r.terms.err
}
