package inverted

import (
	"bytes"
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/scalar"
	"github.com/rookerydb/rookery/internal/base/timestamp"
)

// A date equals its midnight, but the two have different terms, so that startsWith and facets see a
// date as it was written. The term of the date comes first. Between the two are only strings that
// merely start like the date, such as "2024-05-01 10:00"; they are compared as text.
//
// A query for one of the two is rewritten to cover the other. That happens only if the field has the
// other term, so a field with one kind of value keeps its fast paths.

// midnight holds the two spellings of the first instant of a day.
type midnight struct {
	date, instant jsondoc.Value
	isDate        bool // the query has the date
}

// resolveDates returns q with the conditions on dates and midnights rewritten.
func (s *searcher) resolveDates(q Query) (Query, error) {
	if !hasMidnight(q) {
		return q, nil
	}
	var err error
	switch q := q.(type) {
	case And:
		q.Terms, err = s.resolveDatesInAll(q.Terms)
		return q, err
	case Or:
		q.Terms, err = s.resolveDatesInAll(q.Terms)
		return q, err
	case Intersect:
		q.Terms, err = s.resolveDatesInAll(q.Terms)
		return q, err
	case Not:
		q.Term, err = s.resolveDates(q.Term)
		return q, err
	case Boost:
		q.Term, err = s.resolveDates(q.Term)
		return q, err
	case Equal:
		return s.resolveEqualDate(q)
	case Range:
		return s.resolveDateRange(q)
	}
	return q, nil
}

func (s *searcher) resolveDatesInAll(terms []Query) (_ []Query, err error) {
	terms = slices.Clone(terms)
	for i := 0; i < len(terms) && err == nil; i++ {
		terms[i], err = s.resolveDates(terms[i])
	}
	return terms, err
}

// hasMidnight reports whether q compares a field with a date or a midnight. It does not allocate.
func hasMidnight(q Query) bool {
	switch q := q.(type) {
	case And:
		return slices.ContainsFunc(q.Terms, hasMidnight)
	case Or:
		return slices.ContainsFunc(q.Terms, hasMidnight)
	case Intersect:
		return slices.ContainsFunc(q.Terms, hasMidnight)
	case Not:
		return hasMidnight(q.Term)
	case Boost:
		return hasMidnight(q.Term)
	case Equal:
		return isMidnight(&q.Value)
	case Range:
		return isMidnight(q.Low) || isMidnight(q.High)
	}
	return false
}

func isMidnight(v *jsondoc.Value) bool {
	if v == nil || v.Kind() != jsondoc.String {
		return false
	}
	var buf [64]byte
	_, _, ok := scalar.Midnight(v.Bytes(buf[:0]))
	return ok
}

// otherSpelling returns the spellings of v if it is a date or a midnight, and the field has the term
// of the spelling that v does not use. Otherwise it returns nil.
func (s *searcher) otherSpelling(field string, v *jsondoc.Value) (*midnight, error) {
	if !isMidnight(v) || field == FieldID {
		return nil, nil
	}
	f, err := s.field(field)
	if f == nil || err != nil || f.isFullText() {
		return nil, err
	}
	written := v.Bytes(nil)
	date, instant, _ := scalar.Midnight(written)
	isDate, other := len(written) == len(date), date
	if isDate {
		other = instant
	}
	key := fieldKey(f.number, appendStringTerm(make([]byte, 0, 2*timestamp.TextBytes), []byte(other), f.exact))
	cursor := s.terms.Cursor()
	if !cursor.Seek(key) || !bytes.HasPrefix(cursor.Key(), key) {
		return nil, cursor.Err()
	}
	return &midnight{date: stringValue(date), instant: stringValue(instant), isDate: isDate}, nil
}

func stringValue(text string) jsondoc.Value {
	doc, err := jsondoc.Parse(jsondoc.AppendString(nil, text))
	if err != nil {
		panic("BUG: a quoted string is not valid JSON: " + err.Error())
	}
	return doc.Root()
}

// hasTerms reports whether the field of r has any string in r, which is a range of strings.
func (s *searcher) hasTerms(r Range) (bool, error) {
	f, err := s.field(r.Field)
	if f == nil || err != nil {
		return false, err
	}
	from, to := newTermRange(f, &r).keyRange(markText)
	cursor := s.terms.Cursor()
	return cursor.Seek(from) && bytes.Compare(cursor.Key(), to) < 0, cursor.Err()
}

func (s *searcher) resolveEqualDate(q Equal) (Query, error) {
	m, err := s.otherSpelling(q.Field, &q.Value)
	if m == nil {
		return q, err
	}
	date, instant := Equal{q.Field, m.date}, Equal{q.Field, m.instant}
	hasWritten, err := s.hasTerms(Range{Field: q.Field, Low: &q.Value, High: &q.Value})
	switch {
	case hasWritten:
		return Or{Terms: []Query{date, instant}}, err
	case m.isDate:
		return instant, err
	}
	return date, err
}

// resolveDateRange moves each bound to the other spelling of its value, if that is on the wrong side
// of it. If other strings would then change sides too, it splits the range instead.
func (s *searcher) resolveDateRange(q Range) (Query, error) {
	low, err := s.otherSpelling(q.Field, q.Low)
	if err != nil {
		return nil, err
	}
	high, err := s.otherSpelling(q.Field, q.High)
	if err != nil {
		return nil, err
	}
	moved := q
	if low != nil && low.isDate == q.LowExclusive {
		moved.Low = low.other()
	}
	if high != nil && high.isDate != q.HighExclusive {
		moved.High = high.other()
	}
	for _, m := range [...]*midnight{low, high} {
		if m == nil {
			continue
		}
		hasGap, err := s.hasTerms(Range{Field: q.Field, Low: &m.date, High: &m.instant, LowExclusive: true, HighExclusive: true})
		if hasGap || err != nil {
			return s.splitDateRange(q, moved, low, high), err
		}
	}
	return moved, nil
}

func (m *midnight) other() *jsondoc.Value {
	if m.isDate {
		return &m.instant
	}
	return &m.date
}

// splitDateRange returns the range q without the other spellings of its bounds, together with those
// of them that are in the range moved. low or high may be nil.
func (s *searcher) splitDateRange(q, moved Range, low, high *midnight) Query {
	f := s.fieldCache[q.Field]
	contains := func(r Range, v *jsondoc.Value) bool {
		return newTermRange(f, &r).containsTerm(f.appendQueryTerm(nil, *v))
	}
	ranges := []Range{q}
	var union Or
	for _, m := range [...]*midnight{low, high} {
		if m == nil {
			continue
		}
		// The written spelling of one bound can be the other spelling of the second.
		for _, v := range [...]*jsondoc.Value{&m.date, &m.instant} {
			if contains(moved, v) {
				union.Terms = append(union.Terms, Equal{q.Field, *v})
			} else if i := slices.IndexFunc(ranges, func(r Range) bool { return contains(r, v) }); i >= 0 {
				above := ranges[i]
				above.Low, above.LowExclusive = v, true
				ranges[i].High, ranges[i].HighExclusive = v, true
				ranges = append(ranges, above)
			}
		}
	}
	for _, r := range ranges {
		union.Terms = append(union.Terms, r)
	}
	return union
}
