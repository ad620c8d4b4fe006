package inverted

import (
	"bytes"
	"errors"
	"math"
	"slices"
	"strconv"
)

// decade is a range [from, to) of absolute values that have the same number of digits before the
// decimal point. The index stores numbers by value, but a scan in text order needs them by text, in
// which 10 precedes 9. Within a decade the two orders agree, so the scan can read each decade as a
// sortedRun, and merge these runs. The exception is a decade that is written in scientific
// notation, whose texts must be buffered and sorted.
type decade struct {
	from, to      float64
	integerDigits int
	scientific    bool
}

// makeDecades returns all decades. Zero has a decade of its own, because the numbers just above it
// are written in scientific notation. The decade that ends at 10 includes the fractions that are
// written as 0.x, since they too have one digit before the decimal point.
func makeDecades() []decade {
	decades := []decade{
		{from: 0, to: math.SmallestNonzeroFloat64, integerDigits: 1},
		{from: math.SmallestNonzeroFloat64, to: plainNotationMin, scientific: true},
		{from: plainNotationMin, to: 10, integerDigits: 1},
	}
	from := 10.0
	for digits := 2; from < plainNotationLimit; digits++ {
		decades = append(decades, decade{from: from, to: from * 10, integerDigits: digits})
		from *= 10
	}
	return append(decades, decade{from: plainNotationLimit, to: math.Inf(1), scientific: true})
}

// numberRuns returns the sorted runs for the numbers of a field whose text is at least minText; see
// searcher.sortedRuns. There is one run for each decade and sign, and a last run for all numbers in
// scientific notation.
func (s *searcher) numberRuns(f *Field, minText []byte, reverse bool) ([]*sortedRun, error) {
	smallest, largest, ok, err := s.numberRange(f)
	if !ok || err != nil {
		return nil, err
	}
	var runs []*sortedRun
	scientific := &sortedRun{searcher: s, field: f, reverse: reverse, terms: &termIterator{}}
	for _, negative := range []bool{true, false} {
		low, high := smallest, largest // bounds of the absolute values
		if negative {
			low, high = largest.negated(), smallest.negated()
		}
		for _, d := range makeDecades() {
			if negative && d.from == 0 || high.compare(floatNumber(d.from)) < 0 || low.compare(floatNumber(d.to)) >= 0 {
				continue
			}
			r := &sortedRun{searcher: s, field: f, reverse: reverse, terms: s.iterateDecade(f, d, negative, reverse, d.scanStart(minText, negative))}
			if d.scientific {
				err = scientific.bufferFrom(r, minText)
			} else {
				err = r.skipBelow(minText)
				runs = append(runs, r)
			}
			if err != nil {
				return nil, err
			}
		}
	}
	scientific.sortBuffered()
	return append(runs, scientific), nil
}

// bufferFrom drains source, and appends to r.buffered the terms whose text is at least minText.
func (r *sortedRun) bufferFrom(source *sortedRun, minText []byte) error {
	for source.next() {
		if bytes.Compare(source.text, minText) >= 0 {
			r.buffered = append(r.buffered, bufferedTerm{bytes.Clone(source.text), slices.Clone(source.blocks)})
		}
	}
	return source.terms.err
}

// numberRange returns the smallest and the largest number in a field. ok is false if it has no
// numbers.
func (s *searcher) numberRange(f *Field) (smallest, largest number, ok bool, err error) {
	from, to := fieldKey(f.number, []byte{markNumber}), fieldKey(f.number, []byte{markNumber + 1})
	first, last := s.iterateTerms(from, to, false), s.iterateTerms(from, to, true)
	if !first.next() || !last.next() {
		return smallest, largest, false, errors.Join(first.err, last.err)
	}
	smallest, _ = termNumber(first.term)
	largest, ok = termNumber(last.term)
	return smallest, largest, ok, nil
}

// iterateDecade returns an iterator over the numbers of a decade from start on, by ascending
// absolute value, or in reverse.
func (s *searcher) iterateDecade(f *Field, d decade, negative, reverse bool, start number) *termIterator {
	key := func(n number) []byte { return fieldKey(f.number, appendNumber([]byte{markNumber}, n)) }
	from, to := start, floatNumber(d.to)
	if from.compare(floatNumber(d.from)) < 0 {
		from = floatNumber(d.from)
	}
	if negative {
		return s.iterateTerms(prefixEnd(key(to.negated())), prefixEnd(key(from.negated())), !reverse)
	}
	return s.iterateTerms(key(from), key(to), reverse)
}

// scanStart returns an absolute value at which to start a scan of the decade for numbers whose text
// is at least minText. The value is close to the first such number, and never after it. If negative
// is set, the texts start with a minus sign. A result of d.to means that the scan will find
// nothing.
func (d *decade) scanStart(minText []byte, negative bool) number {
	first := floatNumber(d.from)
	if negative && len(minText) > 0 {
		if minText[0] > '-' {
			return floatNumber(d.to)
		}
		if minText[0] < '-' {
			return first
		}
		minText = minText[1:]
	}
	n := 0 // length of the prefix of minText that a number in the decade can start with
	for n < len(minText) && d.allowsByte(n, minText[n]) {
		n++
	}
	if n == 0 && len(minText) > 0 && minText[0] > '9' {
		return floatNumber(d.to)
	}
	if n == 0 || d.scientific {
		return first
	}
	return d.padDigits(minText[:n], n < len(minText) && minText[n] > d.maxByteAt(n))
}

// allowsByte reports whether byte i of an unsigned number in the decade can be c.
func (d *decade) allowsByte(i int, c byte) bool {
	if i == d.integerDigits {
		return c == '.'
	}
	return c-'0' <= 9
}

// maxByteAt returns the largest value that byte i of an unsigned number in the decade can have.
func (d *decade) maxByteAt(i int) byte {
	if i == d.integerDigits {
		return '.'
	}
	return '9'
}

// padDigits returns the smallest number of the decade whose text starts with prefix, by filling the
// integer part with zeros. If pastPrefix is set and prefix has no fraction, it returns the first
// number after all numbers that start with prefix.
func (d *decade) padDigits(prefix []byte, pastPrefix bool) number {
	const exactDigits = 15 // a float64 always has this many exact digits
	if len(prefix) > d.integerDigits && d.integerDigits > exactDigits {
		// drop the fraction: with it, the text is parsed as a float64, which could round the
		// integer part up
		prefix = prefix[:d.integerDigits]
	}
	if len(prefix) > d.integerDigits {
		n, _ := parseNumber(prefix)
		return n
	}
	if value, err := strconv.ParseInt(string(prefix), 10, 64); pastPrefix && err == nil && value < math.MaxInt64 {
		prefix = strconv.AppendInt(nil, value+1, 10)
		if len(prefix) > d.integerDigits {
			return floatNumber(d.to)
		}
	}
	n, _ := parseNumber(append(bytes.Clone(prefix), bytes.Repeat([]byte{'0'}, d.integerDigits-len(prefix))...))
	return n
}
