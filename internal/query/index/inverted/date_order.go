package inverted

import (
	"bytes"
	"encoding/binary"
	"iter"
	"slices"
)

// A date and its midnight are equal, so a later Order must decide between them. Otherwise keyset paging
// would skip and repeat rows. Sort keys can therefore replace a midnight with its date.
//
// The terms, compounds and columns keep the two apart. That misplaces only the rows from a date to its
// midnight, and only among themselves. A search thus follows any plan until it meets such a row, and
// then sorts by keys. A field with one kind of value never gets that far.

const (
	dateTermBytes = 1 + len("2006-01-02") // without the terminator
	termEnd       = "\x00\x01"
	midnightText  = "T00:00:00.0000000Z"
)

func startsWithDate(term []byte) bool {
	return len(term) >= dateTermBytes+len(termEnd) && term[0] == markText && term[5] == '-' && term[8] == '-'
}

// midnightAsDate returns the term of the date if term is a midnight, and otherwise term itself.
func midnightAsDate(term []byte) []byte {
	if !startsWithDate(term) || !bytes.EqualFold(term[dateTermBytes:], []byte(midnightText+termEnd)) {
		return term
	}
	return append(term[:dateTermBytes:dateTermBytes], termEnd...)
}

// mayHaveDates reports whether o sorts the strings of a field, some of which start with a digit.
func (s *searcher) mayHaveDates(o *preparedOrder) bool {
	if o.field == nil || o.By != ByText && o.By != ByValue {
		return false
	}
	key := fieldKey(o.field.number, []byte{markText, '0'})
	cursor, last := s.terms.Cursor(), len(key)-1
	return cursor.Seek(key) && bytes.HasPrefix(cursor.Key(), key[:last]) && cursor.Key()[last] <= '9'
}

// withMergedMidnights returns a copy of o that merges dates and midnights in all but the last Order, or
// nil if that cannot make a difference.
func (s *searcher) withMergedMidnights(o ordering) (merged ordering) {
	for i := range len(o) - 1 {
		if s.mayHaveDates(&o[i]) {
			if merged == nil {
				merged = slices.Clone(o)
			}
			merged[i].mergesMidnights = true
		}
	}
	return merged
}

// rowsInOrder is like r.sortedRows, but follows r.dateOrder from the position start on.
func (r *Result) rowsInOrder(start int) iter.Seq2[uint32, error] {
	if r.dateOrder == nil {
		return r.sortedRows
	}
	if r.multiRow.count > 0 { // The skipped rows decide which documents are duplicates.
		start = 0
	}
	return func(yield func(uint32, error) bool) {
		finder := mixedDayFinder{search: r.search, order: r.dateOrder}
		position, isMixed := 0, false
		for row, err := range r.sortedRows {
			if err == nil && position >= start {
				isMixed, err = finder.isOnMixedDay(row)
			}
			if isMixed {
				break
			}
			if position++; !yield(row, err) || err != nil {
				return
			}
		}
		if isMixed {
			r.continueByKeys(position, yield)
		}
	}
}

func (r *Result) continueByKeys(skip int, yield func(uint32, error) bool) {
	matches, err := r.matchSet()
	if err != nil {
		yield(0, err)
		return
	}
	for row, err := range r.search.sortByKeys(matches, r.dateOrder) {
		if skip--; (skip < 0 || err != nil) && !yield(row, err) {
			return
		}
	}
}

// A mixedDayFinder finds the rows whose position may depend on merging midnights.
type mixedDayFinder struct {
	search *searcher
	order  ordering
	day    []byte // the key prefix of the last day that was found not to be mixed
	key    []byte
}

func (m *mixedDayFinder) isOnMixedDay(row uint32) (isMixed bool, err error) {
	r, err := m.search.record(row)
	for i := 0; i < len(m.order) && !isMixed && err == nil; i++ {
		if !m.order[i].mergesMidnights {
			continue
		}
		var data fieldData
		data, _, err = r.field(m.order[i].field.number)
		for rest := data.terms; len(rest) > 0 && !isMixed && err == nil; {
			var term []byte
			if term, rest, err = cutTerm(rest); err == nil && startsWithDate(term) {
				isMixed, err = m.isMixed(m.order[i].field, term)
			}
		}
	}
	return isMixed, err
}

// isMixed reports whether term is at most the midnight of its day, and f has both that midnight and an
// earlier term of the day.
func (m *mixedDayFinder) isMixed(f *Field, term []byte) (bool, error) {
	suffix := "t00:00:00.0000000z" + termEnd
	if f.exact {
		suffix = midnightText + termEnd
	}
	if string(term[dateTermBytes:]) > suffix {
		return false, nil
	}
	m.key = append(binary.BigEndian.AppendUint16(m.key[:0], f.number), term[:dateTermBytes]...)
	if bytes.Equal(m.key, m.day) {
		return false, nil
	}
	m.day = append(m.day[:0], m.key...)
	m.key = append(m.key, suffix...)
	cursor := m.search.terms.Cursor()
	hasMidnight := cursor.Seek(m.key) && bytes.HasPrefix(cursor.Key(), m.key)
	return hasMidnight && cursor.Prev() && bytes.HasPrefix(cursor.Key(), m.day), cursor.Err()
}
