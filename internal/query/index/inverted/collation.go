package inverted

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/query/text"
)

// A field with a collation analyzer stores its values as text, like any other field. Orderings and
// ranges compute the collation keys during the search, and cannot use the order of the terms tree.

// newCollator returns a collator for f, or nil if f is nil or has no collation.
func (f *Field) newCollator(by SortType) *text.Collator {
	if f == nil || f.analyzer == nil || f.analyzer.Collation() == nil {
		return nil
	}
	return f.analyzer.Collation().NewCollator(by == ByAlphaNumeric)
}

// newRangeMatcher returns the matcher for a Range on f.
func newRangeMatcher(f *Field, q *Range) termMatcher {
	r := newTermRange(f, q)
	collator := f.newCollator(ByText)
	if collator == nil || r.isUnbounded() || r.isNumeric() {
		if spans := newSpanRange(r); spans != nil {
			return spans
		}
		return r
	}
	for _, bound := range []*[]byte{&r.low, &r.high} {
		if *bound != nil {
			s, _ := termText(nil, *bound)
			*bound = append([]byte{}, collator.Key(s)...)
		}
	}
	return &pattern{field: f, matchText: func(s []byte) bool { return r.containsTerm(collator.Key(s)) }}
}

// NewStringKey returns a function that allocates the key by which f orders a string. It returns nil
// if f is nil or has the default order, which ignores case. The function is not safe for concurrent
// use.
func (f *Field) NewStringKey() func(s []byte) []byte {
	if collator := f.newCollator(ByValue); collator != nil {
		return func(s []byte) []byte { return bytes.Clone(collator.Key(bytes.Map(f.foldRune, s))) }
	}
	if f != nil && f.exact {
		return func(s []byte) []byte { return appendDateOrStringTerm(nil, s, true) }
	}
	return nil
}
