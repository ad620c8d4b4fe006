package inverted

import (
	"bytes"
	"errors"
	"math"
	"slices"
	"strconv"
)

// decade is a range [from, to) of absolute values that have the same number of digits before the
// decimal point. Within a decade, numbers sort the same by text as by value. The exception is a
// decade that is written in scientific notation, whose texts sort differently.
type decade struct {
	from, to float64
	digits   int
	odd      bool
}

// makeDecades returns all decades. Zero has its own, because its neighbor is in scientific
// notation.
func makeDecades() []decade {
	all := []decade{
		{from: 0, to: math.SmallestNonzeroFloat64, digits: 1},
		{from: math.SmallestNonzeroFloat64, to: exponentBelow, odd: true},
		{from: exponentBelow, to: 10, digits: 1},
	}
	from := 10.0
	for digits := 2; from < exponentFrom; digits++ {
		all = append(all, decade{from: from, to: from * 10, digits: digits})
		from *= 10
	}
	return append(all, decade{from: exponentFrom, to: math.Inf(1), odd: true})
}

// numberRuns returns the sorted runs for the numbers of a field; see searcher.runs.
func (s *search) numberRuns(f *Field, from []byte, back bool) ([]*run, error) {
	least, greatest, ok, err := s.numbersOf(f)
	if !ok || err != nil {
		return nil, err
	}
	var runs []*run
	odd := &run{s: s, f: f, back: back, walk: &walk{}}
	for _, negative := range []bool{true, false} {
		low, high := least, greatest // bounds of the absolute values
		if negative {
			low, high = greatest.negated(), least.negated()
		}
		for _, d := range makeDecades() {
			if negative && d.from == 0 || high.compare(floatNumber(d.from)) < 0 || low.compare(floatNumber(d.to)) >= 0 {
				continue
			}
			r := &run{s: s, f: f, back: back, walk: s.walkDecade(f, d, negative, back, d.start(from, negative))}
			if d.odd {
				err = odd.take(r, from)
			} else {
				err = r.skip(from)
				runs = append(runs, r)
			}
			if err != nil {
				return nil, err
			}
		}
	}
	odd.sortList()
	return append(runs, odd), nil
}

// bufferFrom appends to r.buffered the terms of other whose text is at least from.
func (r *run) take(other *run, from []byte) error {
	for other.next() {
		if bytes.Compare(other.text, from) >= 0 {
			r.list = append(r.list, item{bytes.Clone(other.text), slices.Clone(other.blocks)})
		}
	}
	return other.walk.err
}

// numberRange returns the smallest and the largest number in a field. ok is false if it has no
// numbers.
func (s *search) numbersOf(f *Field) (least, greatest number, ok bool, err error) {
	from, to := keyOf(f.number, []byte{markNumber}), keyOf(f.number, []byte{markNumber + 1})
	first, last := s.walk(from, to, false), s.walk(from, to, true)
	if !first.next() || !last.next() {
		return least, greatest, false, errors.Join(first.err, last.err)
	}
	least, _ = numberOfTerm(first.term)
	greatest, ok = numberOfTerm(last.term)
	return least, greatest, ok, nil
}

// iterateDecade returns an iterator over the numbers of a decade from start on, by ascending
// absolute value, or in reverse.
func (s *search) walkDecade(f *Field, d decade, negative, back bool, start number) *walk {
	key := func(n number) []byte { return keyOf(f.number, appendNumber([]byte{markNumber}, n)) }
	from, to := start, floatNumber(d.to)
	if from.compare(floatNumber(d.from)) < 0 {
		from = floatNumber(d.from)
	}
	if negative {
		return s.walk(behind(key(to.negated())), behind(key(from.negated())), !back)
	}
	return s.walk(key(from), key(to), back)
}

// start returns an absolute value at which to start a scan of the decade for texts that are at
// least text. It is close to the first such number, and never after it.
func (d *decade) start(text []byte, negative bool) number {
	first := floatNumber(d.from)
	if negative && len(text) > 0 {
		if text[0] > '-' {
			return floatNumber(d.to)
		}
		if text[0] < '-' {
			return first
		}
		text = text[1:]
	}
	n := 0 // length of the prefix of text that a number in the decade can start with
	for n < len(text) && d.mayHave(n, text[n]) {
		n++
	}
	if n == 0 && len(text) > 0 && text[0] > '9' {
		return floatNumber(d.to)
	}
	if n == 0 || d.odd {
		return first
	}
	return d.padded(text[:n], n < len(text) && text[n] > d.greatestAt(n))
}

// allowsByte reports whether byte i of an unsigned number in the decade can be c.
func (d *decade) mayHave(i int, c byte) bool {
	if i == d.digits {
		return c == '.'
	}
	return c-'0' <= 9
}

func (d *decade) greatestAt(i int) byte {
	if i == d.digits {
		return '.'
	}
	return '9'
}

// padded returns the smallest number that starts with digits or, if above is set, the first number
// after all of those.
func (d *decade) padded(digits []byte, above bool) number {
	const exactDigits = 15 // a float64 always has this many exact digits
	if len(digits) > d.digits && d.digits > exactDigits {
		digits = digits[:d.digits] // drop the fraction, which could round an integer up
	}
	if len(digits) > d.digits {
		n, _ := parseNumber(digits)
		return n
	}
	if value, err := strconv.ParseInt(string(digits), 10, 64); above && err == nil && value < math.MaxInt64 {
		digits = strconv.AppendInt(nil, value+1, 10)
		if len(digits) > d.digits {
			return floatNumber(d.to)
		}
	}
	n, _ := parseNumber(append(bytes.Clone(digits), bytes.Repeat([]byte{'0'}, d.digits-len(digits))...))
	return n
}
