package inverted

import (
	"bytes"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/ticks"
)

// A time span is a string in a document, but a number of ticks if a map has computed it, and
// clients send either form in queries. Both are indexed as they are. Searches convert the strings
// to ticks, but only in fields whose flags show the need, so other fields keep their fast paths.

// stringTermOverhead is the size of the marker and the terminator of a string term.
const stringTermOverhead = 3

// termTicks returns the length of the time span in a string term.
func termTicks(term []byte) (int64, bool) {
	if len(term) < stringTermOverhead || term[0] != markText || isLongTerm(term) {
		return 0, false
	}
	return ticks.Parse(term[1 : len(term)-2])
}

// termNumberOrTicks is like termNumber, but also returns the length of a time span.
func termNumberOrTicks(term []byte) (number, bool) {
	if n, ok := termTicks(term); ok {
		return intNumber(n), true
	}
	return termNumber(term)
}

func appendTicksTerm(dst []byte, n int64) []byte {
	return appendNumber(append(dst, markNumber), intNumber(n))
}

// isClockTerm reports whether the term of a time span has neither a sign nor days. The order of
// such terms is the order of their lengths.
func isClockTerm(term []byte) bool { return term[len("?hh")] == ':' }

// flagTimeSpans updates the flags of f for the terms of one row.
func (w *Writer) flagTimeSpans(f *Field, terms []byte) {
	for len(terms) > 0 && !f.hasDaySpans {
		term, rest, err := cutTerm(terms)
		if err != nil {
			return
		}
		if _, ok := termTicks(term); ok && (!f.hasSpans || !isClockTerm(term)) {
			f.hasSpans, f.hasDaySpans = true, !isClockTerm(term)
			w.changedFields = append(w.changedFields, f)
		}
		terms = rest
	}
}

// fractionDigitsMax is the longest fraction of a second for which searches look: that of nanoseconds.
// dayDigitsMax is the longest number of days that ticks.Parse accepts.
const fractionDigitsMax, dayDigitsMax = 9, 8

// spanTexts returns a time span with the fewest fractional digits, and with fractionDigitsMax.
func spanTexts(length int64) (shortest, longest []byte) {
	longest = ticks.Append(nil, length)
	if length%ticks.PerSecond == 0 {
		longest = append(longest, ".0000000"...)
	}
	longest = append(longest, "00"...)
	return bytes.TrimSuffix(bytes.TrimRight(longest, "0"), []byte(".")), longest
}

// equivalentSpanTerms returns the other terms that f may have for the same time span as term.
func (f *Field) equivalentSpanTerms(term []byte) [][]byte {
	length, ok := termTicks(term)
	if f.hasSpans && term[0] == markNumber {
		n, _ := termNumber(term)
		length, ok = n.int64()
	}
	if !ok {
		return nil
	}
	shortest, longest := spanTexts(length)
	terms := [][]byte{appendTicksTerm(nil, length)}
	for end := len(shortest); end <= len(longest); end++ {
		if longest[end-1] == '.' {
			continue
		}
		terms = append(terms, appendStringTerm(nil, longest[:end], true))
		if f.hasDaySpans {
			terms = appendPaddedSpanTerms(terms, string(longest[:end]), length == 0)
		}
	}
	return slices.DeleteFunc(terms, func(other []byte) bool { return bytes.Equal(other, term) })
}

// appendPaddedSpanTerms appends the spellings of a time span with leading zeros in its days, and those
// of zero with a sign.
func appendPaddedSpanTerms(terms [][]byte, text string, isZero bool) [][]byte {
	unsigned := strings.TrimPrefix(text, "-")
	sign := text[:len(text)-len(unsigned)]
	if isZero {
		terms = appendPaddedSpanTerms(append(terms, appendStringTerm(nil, []byte("-"+text), true)), "-"+text, false)
	}
	if unsigned[len("hh")] == ':' {
		unsigned = "." + unsigned
	}
	for strings.IndexByte(unsigned, '.') < dayDigitsMax {
		unsigned = "0" + unsigned
		terms = append(terms, appendStringTerm(nil, []byte(sign+unsigned), true))
	}
	return terms
}

// sortsSpans reports whether o must convert time spans to ticks, which rules out a term scan. A scan
// would suffice for some fields, but the order must not depend on rows that have been deleted.
func (o *preparedOrder) sortsSpans() bool {
	return o.field != nil && o.field.hasSpans && (o.By == ByLong || o.By == ByDouble || o.By == ByValue)
}

// spanRange is a range that compares numbers and time spans by their ticks.
type spanRange struct {
	written *termRange // the bounds of the query, which apply to all other terms
	numeric termRange  // the same bounds as numbers
	// convert is false if the strings in the field can be compared with the written bounds.
	convert bool
}

// newSpanRange returns r as a spanRange, or nil if r involves no time spans.
func newSpanRange(r *termRange) *spanRange {
	switch {
	case r.isUnbounded(), r.isNumeric() && !r.field.hasSpans:
		return nil
	case r.isNumeric():
		return &spanRange{written: r, numeric: *r, convert: true}
	}
	written := *r
	spans := &spanRange{written: &written, numeric: *r, convert: r.field.hasDaySpans}
	if !spans.prepareBound(&written.low, &spans.numeric.low, r.lowExclusive) ||
		!spans.prepareBound(&written.high, &spans.numeric.high, !r.highExclusive) {
		return nil
	}
	return spans
}

// prepareBound sets the numeric form of a string bound, and respells the bound so that all spellings
// of its time span are on the same side. It reports whether the bound is a time span or absent.
func (r *spanRange) prepareBound(written, numeric *[]byte, useLongest bool) bool {
	length, ok := termTicks(*written)
	if !ok {
		return *written == nil
	}
	r.convert = r.convert || !isClockTerm(*written)
	*numeric = appendTicksTerm(nil, length)
	text, longest := spanTexts(length)
	if useLongest {
		text = append(longest[:len(longest)-len("00")], "99"...) // The digits below a tick do not count.
	}
	*written = appendStringTerm(nil, text, true)
	return true
}

func (r *spanRange) matches(term []byte) bool {
	if term[0] == markNumber {
		return r.numeric.containsTerm(term)
	}
	if n, ok := termTicks(term); ok && r.convert {
		var buf [16]byte
		return r.numeric.containsTerm(appendTicksTerm(buf[:0], n))
	}
	return r.written.matches(term)
}

func (r *spanRange) collect(s *searcher, builder *rowSetBuilder) error {
	if err := r.numeric.collectKind(s, builder, markNumber); err != nil {
		return err
	}
	if !r.convert {
		return r.written.collectKind(s, builder, markText)
	}
	f := r.written.field
	it := s.iterateTerms(fieldKey(f.number, []byte{markText}), fieldKey(f.number, []byte{markText + 1}), false)
	for it.next() {
		if err := s.chargeBudget(1); err != nil {
			return err
		}
		if r.matches(it.term) { // The prefix of a long term is enough, because the bounds are short.
			builder.addBlocks(it.blocks)
		}
	}
	return it.err
}
