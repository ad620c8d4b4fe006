package inverted

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/pacing"
	"github.com/rookerydb/rookery/internal/query/text"
)

// analyzedField is the analyzed form of a full-text field: one term per word, in order, and their
// positions. The terms are encoded like plain strings, so ranges, patterns and orderings see
// individual words. Null is a term of its own.
type analyzedField struct {
	terms []byte
	// positions has one uvarint per term: twice the distance, in words, from the previous term of
	// the same value or from the start of the value, plus one if the term is the first of its
	// value.
	positions []byte

	meter      *pacing.Meter
	otherBytes int   // the entries that the Writer holds besides this field
	err        error // the refusal of meter
}

// analyze analyzes all values of a field, flattening arrays.
func (af *analyzedField) analyze(a *text.Analyzer, f *entry.Field) error {
	af.err = nil
	af.terms, af.positions = af.terms[:0], af.positions[:0]
	af.add(a, f.Value)
	for _, more := range f.ExtraValues {
		af.add(a, more)
	}
	if len(af.terms) == 0 { // an empty array
		af.addText(a, nil)
	}
	return af.err
}

// reserve reports whether there is memory for n more bytes of terms.
func (af *analyzedField) reserve(n int) bool {
	if af.err == nil {
		af.err = af.meter.Cover(pacing.Entries, int64(af.otherBytes+len(af.terms)+len(af.positions)+n))
	}
	return af.err == nil
}

// add appends the terms of one value. A number is indexed twice: as a number, and as the words of
// its text. A position byte of 1 means position 0 of a new value.
func (af *analyzedField) add(a *text.Analyzer, v jsondoc.Value) {
	if v.Kind() != jsondoc.Array && !af.reserve(len(v.Raw())) {
		return
	}
	var buf [128]byte
	switch v.Kind() {
	case jsondoc.Array:
		for item := range v.Items() {
			af.add(a, item)
		}
	case jsondoc.Null:
		af.terms, af.positions = append(af.terms, markNull), append(af.positions, 1)
	case jsondoc.String:
		s := v.Bytes(buf[:0])
		if len(s) == 0 && a.IsKeyword() { // The empty string has no token, but is a value like any other.
			af.terms, af.positions = appendStringTerm(af.terms, nil, true), append(af.positions, 1)
			return
		}
		af.addText(a, s)
	case jsondoc.Number:
		af.terms, af.positions = appendTerm(af.terms, v, true), append(af.positions, 1)
		af.addText(a, numberFromJSON(v).appendText(buf[:0]))
	default:
		af.addText(a, v.Raw())
	}
}

// addText appends the words of s as one value, or markEmpty if s has no words.
func (af *analyzedField) addText(a *text.Analyzer, s []byte) {
	const termFrameBytes = 3 // the marker and the terminator
	lastPosition, firstBit := 0, uint64(1)
	for t := range a.Terms(s) {
		if len(af.terms)+len(t.Text)+termFrameBytes > cap(af.terms) {
			if !af.reserve(len(t.Text)) {
				return
			}
			af.terms = memory.Grow(af.terms, len(t.Text)+termSlackBytes)
		}
		af.terms = appendStringTerm(af.terms, t.Text, true)
		af.positions = binary.AppendUvarint(af.positions, uint64(t.Position-lastPosition)<<1|firstBit)
		lastPosition, firstBit = t.Position, 0
	}
	if firstBit == 1 {
		af.terms, af.positions = append(af.terms, markEmpty), append(af.positions, 1)
	}
}

// hasPhrase reports whether a full-text field contains the phrase of m.
func (d *fieldData) hasPhrase(m *text.PhraseMatcher, rules phraseRules) (bool, error) {
	position, encoded := 0, d.positions
	for rest := d.terms; len(rest) > 0; {
		term, after, err := cutTerm(rest)
		if err != nil {
			return false, err
		}
		delta, size := binary.Uvarint(encoded)
		if size <= 0 {
			return false, errMalformedRecord
		}
		startsValue := delta&1 != 0
		if startsValue && !rules.joinsValues && m.Matches() {
			return true, nil
		}
		if term[0] == markText {
			if rules.ignoresGaps {
				position++
			} else {
				position += int(delta>>1 + delta&1)
			}
			word, _ := termText(nil, term)
			m.Add(word, position)
		}
		encoded, rest = encoded[size:], after
	}
	return m.Matches(), nil
}
