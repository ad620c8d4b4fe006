package inverted

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// searchID returns the rows that match q if q is an Exists, Equal, Range or Match on FieldID;
// otherwise ok is false. An ID is always compared as a lowercase string: it is never parsed as a
// date, and a number matches no ID, whether as a value or as a bound.
func (s *searcher) searchID(q Query) (rows rowSet, ok bool, err error) {
	switch q := q.(type) {
	case Exists:
		if ok = q.Field == FieldID; ok {
			rows, err = s.evalQuery(All{})
		}
	case Equal:
		if ok = q.Field == FieldID; ok && q.Value.Kind() == jsondoc.String {
			rows, err = s.rowsWithIDs([]string{q.Value.Str()})
		}
	case Range:
		if ok = q.Field == FieldID; ok {
			rows, err = s.collectIDs(newIDRange(&q))
		}
	case Match:
		if ok = q.Field == FieldID; ok {
			rows, err = s.idsMatching(&q)
		}
	}
	return rows, ok, err
}

// newIDPredicate returns the test of an ID for a valid Range or Match on FieldID, and nil for other queries.
func newIDPredicate(q Query) func(id []byte) bool {
	switch q := q.(type) {
	case Range:
		if q.Field == FieldID {
			low, match := newIDRange(&q)
			return func(id []byte) bool {
				matches, _ := match(id)
				return matches && bytes.Compare(id, low) >= 0
			}
		}
	case Match:
		if q.Field != FieldID {
			return nil
		}
		if p, err := newPattern(&Field{Name: FieldID}, &q); err == nil {
			return p.matchText
		}
	}
	return nil
}

// newIDRange returns the arguments of collectIDs for q.
func newIDRange(q *Range) (low []byte, match func(id []byte) (matches, more bool)) {
	var high []byte
	for _, b := range []struct {
		value *jsondoc.Value
		id    *[]byte
	}{{q.Low, &low}, {q.High, &high}} {
		if b.value == nil || b.value.IsNull() {
			continue
		}
		if b.value.Kind() != jsondoc.String {
			return nil, func([]byte) (matches, more bool) { return false, false }
		}
		*b.id = appendFolded([]byte{}, []byte(b.value.Str()))
	}
	return low, func(id []byte) (matches, more bool) {
		if high != nil {
			if c := bytes.Compare(id, high); c > 0 || c == 0 && q.HighExclusive {
				return false, false
			}
		}
		return !q.LowExclusive || low == nil || !bytes.Equal(id, low), true
	}
}

func (s *searcher) idsMatching(q *Match) (rowSet, error) {
	p, err := newPattern(&Field{Name: FieldID}, q)
	if err != nil {
		return rowSet{}, err
	}
	return s.collectIDs(p.prefix, func(id []byte) (matches, more bool) {
		matches = p.matchText(id)
		return matches, matches || p.prefix == nil
	})
}

// collectIDs scans the document IDs in order, starting at startID, calls match for each, and
// returns the rows of the IDs that match. It stops when match reports that no more matches can
// follow.
func (s *searcher) collectIDs(startID []byte, match func(id []byte) (match, more bool)) (rowSet, error) {
	builder := newRowSetBuilder(s.rowLimit)
	var rows []uint32
	cursor := s.ids.Cursor()
	ok := false
	if len(startID) > 0 {
		ok = cursor.Seek(startID)
	} else {
		ok = cursor.First()
	}
	for ; ok; ok = cursor.Next() {
		if err := s.chargeBudget(1); err != nil {
			return rowSet{}, err
		}
		matches, more := match(trimItemSuffix(cursor.Key()))
		if !more {
			break
		}
		if !matches {
			continue
		}
		var err error
		if rows, err = appendRows(rows[:0], cursor.Value()); err != nil {
			return rowSet{}, err
		}
		for _, row := range rows {
			builder.add(row)
		}
	}
	return builder.build(), cursor.Err()
}
