package condition

import (
	"bytes"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/scalar"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// compareMode determines how a value is converted to text for comparison.
type compareMode uint8

const (
	ignoreCase compareMode = iota // see scalar.FoldCase
	matchCase                     // unchanged; used inside exact(…)
	asID                          // for id(): lowercased, and only strings have a text
)

// Text returns the text by which conditions and orderings compare v. ok is false if v has none.
func Text(v jsondoc.Value) (text string, ok bool) { return comparisonText(v, ignoreCase) }

// comparisonText returns the text of v in the given mode. Dates and numbers are converted to their
// canonical form, so that different notations compare equal. ok is false if v has no text, as for
// null and arrays.
func comparisonText(v jsondoc.Value, mode compareMode) (text string, ok bool) {
	if mode == asID {
		return unicode15.ToLower(v.Str()), v.Kind() == jsondoc.String
	}
	switch v.Kind() {
	case jsondoc.String:
		return string(appendStringText(make([]byte, 0, 64), v, mode)), true
	case jsondoc.Number:
		n, _ := toNumber(v)
		text = n.String()
	case jsondoc.Bool, jsondoc.Object:
		text = string(v.Raw())
	case jsondoc.Null, jsondoc.Array:
		return "", false
	}
	return foldCase(text, mode), true
}

// midnightTexts returns the texts of both spellings of v, if v is a date or a midnight.
func midnightTexts(v jsondoc.Value, mode compareMode) (date, instant string, ok bool) {
	if v.Kind() != jsondoc.String || mode == asID {
		return "", "", false
	}
	var buf [64]byte
	date, instant, ok = scalar.Midnight(v.Bytes(buf[:0]))
	return date, foldCase(instant, mode), ok
}

// foldCase returns s in the form in which the mode compares it.
func foldCase(s string, mode compareMode) string {
	switch mode {
	case matchCase:
		return s
	case asID:
		return unicode15.ToLower(s)
	default:
		return scalar.FoldCase(s)
	}
}

// valueSet holds the values with which the operators = and "in" compare a field.
type valueSet struct {
	mode    compareMode
	null    bool
	numbers map[number]bool
	texts   map[string]bool
	spans   map[number]bool // the ticks of the texts that are time spans
}

// add adds v, a value from the query, to the set. An array adds nothing: arrays in documents are
// compared item by item, so an array can never match.
func (s *valueSet) add(v jsondoc.Value) {
	if v.IsNull() {
		s.null = true
		return
	}
	if n, ok := toNumber(v); ok {
		if s.numbers == nil {
			s.numbers = map[number]bool{}
		}
		s.numbers[n] = true
		return
	}
	if text, ok := comparisonText(v, s.mode); ok {
		if s.texts == nil {
			s.texts = map[string]bool{}
		}
		s.texts[text] = true
	}
	if date, instant, ok := midnightTexts(v, s.mode); ok {
		s.texts[date], s.texts[instant] = true, true
	}
	if n, ok := spanTicks(v); ok {
		if s.spans == nil {
			s.spans = map[number]bool{}
		}
		s.spans[n] = true
	}
}

// has reports whether v, a value from a document, equals a value in the set. A number in the query
// matches only numbers and time spans, whereas a string matches the text of any value.
func (s *valueSet) has(v jsondoc.Value) bool {
	if v.IsNull() {
		return s.null
	}
	if n, ok := toNumber(v); ok && (s.numbers[n] || s.spans[n]) {
		return true
	}
	if len(s.numbers)+len(s.spans) > 0 {
		if n, ok := spanTicks(v); ok && (s.numbers[n] || s.spans[n]) {
			return true
		}
	}
	if len(s.texts) == 0 {
		return false
	}
	if v.Kind() == jsondoc.String && s.mode != asID {
		return s.texts[string(appendStringText(make([]byte, 0, 64), v, s.mode))]
	}
	text, ok := comparisonText(v, s.mode)
	return ok && s.texts[text]
}

// valueRange is a range of numbers or of strings. A nil bound leaves that side unbounded.
type valueRange struct {
	mode      compareMode
	low, high *bound
}

type bound struct {
	value     jsondoc.Value // a number, a string or a boolean
	inclusive bool

	// These fields spare the common comparisons a conversion of value.
	number number
	isText bool // value is a string other than a time span
	text   []byte
	mode   compareMode // of text
}

func (b *builder) newBound(v jsondoc.Value, inclusive bool) *bound {
	prepared := &bound{value: v, inclusive: inclusive}
	if b.exact {
		prepared.mode = matchCase
	}
	prepared.number, _ = toNumber(v)
	if _, isSpan := spanTicks(v); !isSpan && v.Kind() == jsondoc.String {
		prepared.isText, prepared.text = true, appendStringText(nil, v, prepared.mode)
	}
	return prepared
}

// compare is like the function of this name, with the bound as the right operand.
func (b *bound) compare(v jsondoc.Value, mode compareMode) (c int, ok bool) {
	if b.value.Kind() == jsondoc.Number {
		got, ok := numberOrTicks(v)
		return got.compare(b.number), ok
	}
	if b.isText && v.Kind() == jsondoc.String && mode == b.mode {
		got := appendStringText(make([]byte, 0, 64), v, mode)
		// A date may equal a longer text that starts with it.
		if n := len(time.DateOnly); min(len(got), len(b.text)) != n || !bytes.Equal(got[:n], b.text[:n]) {
			return bytes.Compare(got, b.text), true
		}
	}
	return compare(v, b.value, mode)
}

// appendStringText appends the comparisonText of a string. mode must not be asID.
func appendStringText(dst []byte, v jsondoc.Value, mode compareMode) []byte {
	content, start := v.Bytes(nil), len(dst)
	dst, isInstant := timestamp.AppendCanonical(dst, content)
	switch {
	case isInstant && mode == ignoreCase:
		dst[start+len(time.DateOnly)], dst[len(dst)-1] = 't', 'z'
	case isInstant:
	case mode == ignoreCase:
		dst = scalar.AppendFolded(dst, content)
	default:
		dst = append(dst, content...)
	}
	return dst
}

// has reports whether v, a value from a document, is in the range.
func (r *valueRange) has(v jsondoc.Value) bool {
	return (r.low == nil || r.low.admits(v, r.mode, 1)) && (r.high == nil || r.high.admits(v, r.mode, -1))
}

// admits reports whether v satisfies the bound. sign is 1 for a lower bound and -1 for an upper
// bound.
func (b *bound) admits(v jsondoc.Value, mode compareMode, sign int) bool {
	c, ok := b.compare(v, mode)
	return ok && (c == sign || c == 0 && b.inclusive)
}

// compare compares v with w, the right operand of the condition: as numbers if w is a number, and
// as text otherwise. Time spans count as their ticks. ok is false if they are not comparable.
func compare(v, w jsondoc.Value, mode compareMode) (c int, ok bool) {
	if want, isNumber := toNumber(w); isNumber {
		got, ok := numberOrTicks(v)
		return got.compare(want), ok
	}
	if want, isSpan := spanTicks(w); isSpan {
		if got, ok := numberOrTicks(v); ok {
			return got.compare(want), true
		}
	}
	got, ok := comparisonText(v, mode)
	want, ok2 := comparisonText(w, mode)
	// Only a date and its own midnight are equal although their texts differ.
	if len(got) != len(want) && min(len(got), len(want)) == len(time.DateOnly) {
		if date, instant, isMidnight := midnightTexts(w, mode); isMidnight && (got == date || got == instant) {
			return 0, true
		}
	}
	return strings.Compare(got, want), ok && ok2
}
