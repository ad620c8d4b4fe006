package inverted

import (
	"bytes"
	"encoding/binary"
	"iter"
	"math"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/sortkey"
	"github.com/rookerydb/rookery/internal/query/text"
)

// ordering is a list of Orders, prepared for one search.
type ordering []preparedOrder

// preparedOrder is one Order with what a search needs to apply it. Its method appendKey computes
// the sort key of a row.
type preparedOrder struct {
	Order
	field    *Field         // nil if no row has the field
	scores   *scorer        // for ByScore
	bounds   *termRange     // bounds of the field's values in the matches, if known; set only for the first Order
	collator *text.Collator // nil unless the field has a collation

	mergesMidnights bool // see date_order.go
}

func (s *searcher) newOrdering(orders []Order) (ordering, error) {
	prepared := make(ordering, len(orders))
	for i, o := range orders {
		prepared[i].Order = o
		switch o.By {
		case ByText, ByLong, ByDouble, ByAlphaNumeric, ByKey, ByValue:
			f, err := s.field(o.Field)
			if err != nil {
				return nil, err
			}
			if f != nil && f.Vector != nil {
				return nil, &QueryError{Field: o.Field, Reason: "vectors have no order: vector.search() returns the nearest first"}
			}
			prepared[i].field = f
			if o.By != ByKey {
				prepared[i].collator = f.newCollator(o.By)
			}
		case ByDistance:
			f, err := s.field(o.Field)
			if err != nil {
				return nil, err
			}
			if f != nil && f.Options.Spatial == nil {
				return nil, notSpatialError(f)
			}
			prepared[i].field = f
			if f != nil && o.Shape != nil && !f.Options.Spatial.Cartesian {
				center := o.Shape.SplitAtAntimeridian().Center()
				prepared[i].Longitude, prepared[i].Latitude = center.X, center.Y
			}
		case ByRandom, ByID, ByScore:
		default:
			return nil, &QueryError{Field: o.Field, Reason: "the index does not support this ordering"}
		}
	}
	return prepared, nil
}

// sortRows yields rows in the order o, with ties in row order. It scans the terms of the first
// Order's field if many rows match, and otherwise sorts the rows by their keys.
func (s *searcher) sortRows(rows rowSet, o ordering) iter.Seq2[uint32, error] {
	switch {
	case len(o) == 0:
		return func(yield func(uint32, error) bool) {
			for row := range rows.all() {
				if !yield(row, nil) {
					return
				}
			}
		}
	case s.prefersTermScan(rows.count) && o[0].canScan():
		return s.sortByScan(rows, o)
	}
	return s.sortByKeys(rows, o)
}

// appendKey appends the row's sort key, whose bytewise order is the order o. The key is the
// concatenation of one part per Order, with all bits inverted for a descending one. If an Order
// sets Nulls, its part is preceded by a byte that is never inverted: 0 for the rows that come
// first, and 1 for the others.
func (o ordering) appendKey(dst []byte, row uint32, r *record) ([]byte, error) {
	for i := range o {
		start := len(dst)
		var err error
		if dst, err = o[i].appendKey(o[i].beginPart(dst), row, r); err != nil {
			return dst, err
		}
		o[i].finishPart(dst[start:])
	}
	return dst, nil
}

// sortsNullsLowest reports whether the rows without a value come first in ascending order, or last in descending.
func (o *preparedOrder) sortsNullsLowest() bool {
	return o.Nulls == NullsDefault || (o.Nulls == NullsFirst) != o.Descending
}

// beginPart reserves the byte that precedes the ascending key in the part of o, if it has one.
func (o *preparedOrder) beginPart(dst []byte) []byte {
	if o.Nulls == NullsDefault {
		return dst
	}
	return append(dst, 0)
}

// finishPart applies Nulls and Descending to a part that has an ascending key.
func (o *preparedOrder) finishPart(part []byte) {
	if o.Nulls != NullsDefault {
		if o.hasValue(part[1:]) == (o.Nulls == NullsFirst) {
			part[0] = 1
		}
		part = part[1:]
	}
	if o.Descending {
		for k := range part {
			part[k] = ^part[k]
		}
	}
}

// visitKeys calls visit with the sort key of each row. The key is valid only during the call.
func (s *searcher) visitKeys(rows rowSet, o ordering, visit func(row uint32, key []byte) error) error {
	var key []byte
	visitRecord := func(row uint32, r *record) (err error) {
		if key, err = o.appendKey(key[:0], row, r); err != nil {
			return err
		}
		if err := visit(row, key); err != nil {
			return err
		}
		return s.chargeBudget(1)
	}
	if o.needsRecord() {
		return s.loadRecords(rows, visitRecord)
	}
	for row := range rows.all() {
		if err := visitRecord(row, nil); err != nil {
			return err
		}
	}
	return nil
}

func (o ordering) needsRecord() bool {
	return slices.ContainsFunc(o, func(o preparedOrder) bool { return o.field != nil || o.By == ByID })
}

// The first byte of a sort key on a field's value. Rows without a value sort first. The key of a
// distance has no such byte: rows without a location are infinitely far away.
const (
	keyMissing = 0
	keyPresent = 1
)

// appendKey appends the row's ascending sort key for this one Order. r is the row's record. If the
// field has several values, the first one that has a key in this order is used.
func (o *preparedOrder) appendKey(dst []byte, row uint32, r *record) ([]byte, error) {
	switch {
	case o.By == ByID:
		return appendStringTerm(dst, trimItemSuffix(r.id), true), nil
	case o.By == ByScore:
		score, err := o.scores.rowScore(row)
		return appendScore(dst, score), err
	case o.By == ByRandom:
		return binary.BigEndian.AppendUint64(dst, randomSortKey(o.Seed, row)), nil
	case o.field == nil:
		return append(dst, keyMissing), nil
	case o.By == ByDistance:
		d, _, err := o.distance(r)
		return sortkey.AppendFloat64(dst, d), err
	}
	data, _, err := r.field(o.field.number)
	if err != nil {
		return dst, err
	}
	for rest := data.terms; len(rest) > 0; {
		var term []byte
		if term, rest, err = cutTerm(rest); err != nil {
			return dst, err
		}
		if key, ok, err := o.appendTermKey(dst, term); ok || err != nil {
			return key, err
		}
	}
	return append(dst, keyMissing), nil
}

// hasValue reports whether a key from appendKey belongs to a row that has a value.
func (o *preparedOrder) hasValue(key []byte) bool {
	switch {
	case o.By == ByDistance:
		d, _, err := sortkey.DecodeFloat64(key)
		return err == nil && !math.IsInf(d, 0) && !math.IsNaN(d)
	case o.By == ByID || o.By == ByScore || o.By == ByRandom:
		return true
	}
	return key[0] != keyMissing
}

// randomSortKey returns a pseudo-random sort key that depends only on seed and row.
func randomSortKey(seed string, row uint32) uint64 {
	var key [4]byte
	binary.BigEndian.PutUint32(key[:], row)
	return xxh3.HashSeed(key[:], xxh3.HashString(seed))
}

// appendTermKey appends the sort key for a term. ok is false if the term has none in this order.
func (o *preparedOrder) appendTermKey(dst, term []byte) (_ []byte, ok bool, err error) {
	if o.mergesMidnights {
		term = midnightAsDate(term)
	}
	if o.sortsSpans() {
		if n, ok := termTicks(term); ok {
			term = appendTicksTerm(nil, n)
		}
	}
	if o.By == ByLong || o.By == ByDouble {
		n, ok := termNumber(term)
		if !ok {
			return dst, false, nil
		}
		if o.By == ByLong {
			n = n.truncated()
		}
		return appendNumber(append(dst, keyPresent), n), true, nil
	}
	if o.collator != nil && (term[0] == markText || term[0] == markNumber && o.By != ByValue) {
		s, _ := termText(nil, term)
		return appendStringTerm(append(dst, keyPresent), o.collator.Key(s), true), true, nil
	}
	if term[0] == markText && (o.By == ByText || o.By == ByValue) || term[0] == markNumber && o.By == ByValue {
		return append(append(dst, keyPresent), term...), true, nil
	}
	var buf [64]byte
	text, ok := termText(buf[:0], term)
	if !ok {
		return dst, false, nil
	}
	dst = append(dst, keyPresent)
	if o.By == ByAlphaNumeric {
		return appendAlphaNumeric(dst, text), true, nil
	}
	if o.By == ByKey {
		if term[0] == markText {
			text = jsondoc.AppendString(nil, string(text))
		}
		dst, err = o.Key(dst, text)
		return dst, true, err
	}
	return appendStringTerm(dst, text, true), true, nil
}

// appendAlphaNumeric appends a key for text in which runs of digits sort as integers. A run is
// encoded as '0', the number of its digits without leading zeros, and those digits. Zero bytes are
// escaped and the key is terminated as for any string; see package sortkey.
func appendAlphaNumeric(dst, text []byte) []byte {
	for len(text) > 0 {
		if text[0]-'0' > 9 {
			if dst = append(dst, text[0]); text[0] == 0 {
				dst = append(dst, escapedZero)
			}
			text = text[1:]
			continue
		}
		text = bytes.TrimLeft(text, "0")
		n := 0
		for n < len(text) && text[n]-'0' <= 9 {
			n++
		}
		dst = binary.BigEndian.AppendUint32(append(dst, '0'), uint32(n))
		dst, text = append(dst, text[:n]...), text[n:]
	}
	return append(dst, 0, 1)
}
