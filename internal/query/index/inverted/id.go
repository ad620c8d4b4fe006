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
			rows, err = s.idsInRange(&q)
		}
	case Match:
		if ok = q.Field == FieldID; ok {
			rows, err = s.idsMatching(&q)
		}
	}
	return rows, ok, err
}

func (s *searcher) idsInRange(q *Range) (rowSet, error) {
	var low, high []byte
	for _, b := range []struct {
		value *jsondoc.Value
		id    *[]byte
	}{{q.Low, &low}, {q.High, &high}} {
		if b.value == nil || b.value.IsNull() {
			continue
		}
		if b.value.Kind() != jsondoc.String {
			return rowSet{}, nil
		}
		*b.id = appendFolded([]byte{}, []byte(b.value.Str()))
	}
	return s.collectIDs(low, func(id []byte) (matches, more bool) {
		if high != nil {
			if c := bytes.Compare(id, high); c > 0 || c == 0 && q.HighExclusive {
				return false, false
			}
		}
		return !q.LowExclusive || low == nil || !bytes.Equal(id, low), true
	})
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
