package inverted

import (
	"bytes"
	"iter"
	"slices"

	"github.com/rookerydb/rookery/internal/base/invariant"
)

// If many rows match, they are sorted by scanning the terms of the sort field in order, like an
// index scan in PostgreSQL: the first page is complete after a few terms. If few rows match, most
// terms have no matching row, and reading the record of each match is cheaper.

// prefersTermScan reports whether a term scan is the cheaper way to process the given number of
// matches. To fill a page of 25 hits, the scan reads about 25 × RowCount / matchCount terms. Six
// terms cost as much as one record, so that equals about 4 × RowCount / matchCount records. Without
// the scan, one record is read for each match. Up to rowsMin matches are always sorted without a
// scan.
func (s *searcher) prefersTermScan(matchCount int) bool {
	const rowsMin = 256
	if invariant.Enabled { // tests have few rows
		return matchCount > 4
	}
	return matchCount > rowsMin && matchCount > 4*s.RowCount()/matchCount
}

// canScan reports whether sortByScan supports o as the first Order, which requires that the
// document IDs or the terms of the field can be read in that order.
func (o *preparedOrder) canScan() bool {
	if o.collator != nil || o.sortsSpans() {
		return false
	}
	return o.By == ByID || o.field != nil && (o.By == ByValue || o.By == ByText || o.By == ByLong || o.By == ByDouble)
}

// canScan reports whether no Order needs the sort keys of all rows.
func (o ordering) canScan() bool {
	return !slices.ContainsFunc(o, func(o preparedOrder) bool { return !o.canScan() })
}

// sortByScan yields rows in groups that are equal under the first Order. Each group is sorted by
// the remaining Orders.
func (s *searcher) sortByScan(rows rowSet, o ordering) iter.Seq2[uint32, error] {
	return func(yield func(uint32, error) bool) {
		scan := orderedScan{searcher: s, rows: rows, order: o, yield: yield}
		if err := scan.run(); err != nil && !scan.stopped {
			yield(0, err)
		}
	}
}

// orderedScan holds the state of sortByScan. The sort field is the field of the first Order. If the
// query restricts that field to a range, order[0].bounds holds this range (see impliedBounds), and
// the scan may skip the terms outside these bounds.
type orderedScan struct {
	*searcher
	rows    rowSet
	order   ordering
	yield   func(uint32, error) bool
	stopped bool
	// emitLargeGroup, if set, takes over each group of more than tiedRowsMax rows, of which it gets one.
	emitLargeGroup func(row uint32) error

	multiValued rowSet // matches with several values in the field; each is emitted only at its first value
	key         []byte
}

// run emits all matches in order. The matches without a value in the sort field come before or
// after all others, as Order.Nulls and Order.Descending determine.
func (o *orderedScan) run() error {
	first := &o.order[0]
	if first.By == ByID {
		return o.scanIDs()
	}
	multiValued, err := o.rowsWithMeta(markMultiValued, first.field.number)
	if err != nil {
		return err
	}
	o.multiValued = multiValued
	if !o.rows.isUniversal {
		o.multiValued = multiValued.and(o.rows)
		o.rows = o.rows.asBitmap(o.rowLimit)
	}
	// A multi-valued row sorts by its first value, which may be outside the bounds if another value
	// matched. The scan must then cover the whole field.
	if o.multiValued.count > 0 {
		first.bounds = nil
	}
	steps, needsValuelessRows := o.steps()
	if first.Descending {
		slices.Reverse(steps)
	}
	switch {
	case !needsValuelessRows:
	case first.Nulls == NullsFirst || first.Nulls == NullsDefault && !first.Descending:
		steps = slices.Insert(steps, 0, o.emitWithoutValue)
	default:
		steps = append(steps, o.emitWithoutValue)
	}
	for _, step := range steps {
		if err := step(); err != nil || o.stopped {
			return err
		}
	}
	return nil
}

// steps returns the functions that each emit the matches with one kind of value, in ascending
// order. If the bounds are of strings but the order is numeric, it discards the bounds.
//
// needsValuelessRows reports whether the caller must also emit the matches without a value. It is
// false if the bounds restrict the scan, because every match then has a value.
func (o *orderedScan) steps() (steps []func() error, needsValuelessRows bool) {
	first := &o.order[0]
	numbersOnly := first.bounds != nil && first.bounds.isNumeric()
	switch {
	case first.By == ByText:
		return []func() error{o.scanTexts}, true
	case numbersOnly:
		return []func() error{o.scanNumbers}, false
	case first.By != ByValue:
		first.bounds = nil
		return []func() error{o.scanNumbers}, true
	}
	return []func() error{o.scanNumbers, o.scanStrings}, first.bounds == nil
}

func (o *orderedScan) emitWithoutValue() error {
	rows, err := o.rowsWithoutValue()
	if err != nil {
		return err
	}
	return o.emit(rows)
}

// emit yields rows that are equal under the first Order, sorted by the remaining Orders.
func (o *orderedScan) emit(rows rowSet) error {
	// There is nothing to sort if there is only one row or no further Order. A single row is the
	// usual case for the terms that a scan passes on its way to a late page of results.
	if rows.count == 1 || len(o.order) == 1 {
		for row := range rows.all() {
			if o.stopped = !o.yield(row, nil); o.stopped {
				return nil
			}
		}
		return nil
	}
	for row, err := range o.sortGroup(rows, o.order[1:]) {
		if err != nil {
			return err
		}
		o.groupedRows++
		if o.stopped = !o.yield(row, nil); o.stopped {
			return nil
		}
	}
	return nil
}

// sortGroup is like sortRows for one of many groups of rows. To yield a whole group, a scan reads the
// terms of all rows in the index, and doing so for each group would take quadratic time. sortGroup
// therefore scans only if the group is a large part of the index, or the caller takes little of it.
func (s *searcher) sortGroup(rows rowSet, o ordering) iter.Seq2[uint32, error] {
	const termsPerRecord = 8
	count := int64(rows.count)
	taken := min(int64(max(s.expectedHits, s.groupedRows)), count)
	if taken == count {
		s.allowSorting(rows.count)
	}
	if count == 0 || taken*int64(s.RowCount())/count > termsPerRecord*count {
		return s.sortByKeys(rows, o)
	}
	return s.sortRows(rows, o)
}

// emitGroup yields the matching rows in blocks, except for rows whose first value belongs to
// another group. key is the sort key that the group's rows have under the first Order.
func (o *orderedScan) emitGroup(key []byte, blocks []postingBlock) error {
	if err := o.chargeBudget(1); err != nil {
		return err
	}
	if len(blocks) == 1 && len(blocks[0].rows) == 2 && o.multiValued.count == 0 { // a unique value
		row := blocks[0].number<<blockBits | uint32(firstInBlock(blocks[0].rows))
		o.stopped = o.rows.has(row) && !o.yield(row, nil)
		return nil
	}
	if o.emitLargeGroup != nil && hasMoreRows(blocks, tiedRowsMax()) {
		return o.emitLargeGroup(blocks[0].number<<blockBits | uint32(firstInBlock(blocks[0].rows)))
	}
	rows := o.matchingRows(blocks)
	inOtherGroups, err := o.filterByKey(rows.and(o.multiValued), func(rowKey []byte) bool { return !bytes.Equal(rowKey, key) })
	if err != nil || rows.count == 0 {
		return err
	}
	return o.emit(rows.without(inOtherGroups))
}

// hasMoreRows reports whether blocks have more than n rows.
func hasMoreRows(blocks []postingBlock, n int) bool {
	for i := 0; i < len(blocks) && n >= 0; i++ {
		n -= countBlockRows(blocks[i].rows)
	}
	return n < 0
}

// matchingRows returns the rows in blocks that match the query.
func (o *orderedScan) matchingRows(blocks []postingBlock) rowSet {
	builder := newRowSetBuilder(o.rowLimit)
	for _, b := range blocks {
		builder.addIntersection(b, &o.rows)
	}
	return builder.build()
}

// filterByKey returns the subset of rows whose sort key under the first Order satisfies accept.
func (o *orderedScan) filterByKey(rows rowSet, accept func(key []byte) bool) (rowSet, error) {
	var accepted []uint32
	for row := range rows.all() {
		record, err := o.loadRecord(row)
		if err != nil {
			return rowSet{}, err
		}
		if o.key, err = o.order[0].appendKey(o.key[:0], row, &record); err != nil {
			return rowSet{}, err
		}
		if accept(o.key) {
			accepted = append(accepted, row)
		}
	}
	return newListSet(accepted), nil
}

// rowsWithoutValue returns the matches that have nothing to sort by: no value at all, or only
// values that the first Order cannot use, such as null, or strings in a numeric order.
func (o *orderedScan) rowsWithoutValue() (rowSet, error) {
	f := o.order[0].field
	absent, err := o.rowsWithoutField(f)
	if err != nil {
		return rowSet{}, err
	}
	builder := newRowSetBuilder(o.rowLimit)
	builder.addSet(absent)
	kinds := []byte{markNull, markEmpty}
	if by := o.order[0].By; by != ByText && by != ByValue {
		kinds = append(kinds, markText)
	}
	for _, kind := range kinds {
		others := o.iterateTerms(fieldKey(f.number, []byte{kind}), fieldKey(f.number, []byte{kind + 1}), false)
		for others.next() {
			if err := o.chargeBudget(1); err != nil {
				return rowSet{}, err
			}
			rows := o.matchingRows(others.blocks)
			missing, err := o.filterByKey(rows.and(o.multiValued), func(key []byte) bool { return key[0] == keyMissing })
			if err != nil {
				return rowSet{}, err
			}
			builder.addSet(rows.without(o.multiValued))
			builder.addSet(missing)
		}
		if others.err != nil {
			return rowSet{}, others.err
		}
	}
	return builder.build(), nil
}

// rowsWithoutField returns the matches that lack f. It builds no set if every row has the field.
func (o *orderedScan) rowsWithoutField(f *Field) (rowSet, error) {
	count, err := o.countPostings(fieldKey(metaField, metaTerm(markPresent, f.number)))
	if count == o.RowCount() || err != nil {
		return rowSet{}, err
	}
	rows := o.rows
	if rows.isUniversal {
		if rows, err = o.evalQuery(All{}); err != nil {
			return rowSet{}, err
		}
	}
	present, err := o.rowsWithMeta(markPresent, f.number)
	return rows.without(present), err
}

// scanTexts emits the matches in the order of their texts, treating numbers as text.
func (o *orderedScan) scanTexts() error {
	first := &o.order[0]
	texts, err := o.iterateTexts(first.field, nil, first.Descending)
	if err != nil {
		return err
	}
	var key []byte
	for !o.stopped && texts.next() {
		key = appendStringTerm(append(key[:0], keyPresent), texts.text, true)
		if err := o.emitGroup(key, texts.blocks); err != nil {
			return err
		}
	}
	return texts.err()
}

// scanStrings is like scanTexts, but skips numbers.
func (o *orderedScan) scanStrings() error {
	first := &o.order[0]
	from, to := o.keyRange(markText)
	texts := &sortedRun{searcher: o.searcher, field: first.field, reverse: first.Descending}
	texts.terms = o.iterateMatchingTerms(from, to)
	var key []byte
	for !o.stopped && texts.next() {
		key = appendStringTerm(append(key[:0], keyPresent), texts.text, true)
		if err := o.emitGroup(key, texts.blocks); err != nil {
			return err
		}
	}
	return texts.terms.err
}

// iterateMatchingTerms iterates over the key range, and skips most terms without matches.
func (o *orderedScan) iterateMatchingTerms(from, to []byte) *termIterator {
	terms := o.iterateTerms(from, to, o.order[0].Descending)
	terms.scan = o
	return terms
}

// keyRange returns the range of keys in the terms tree in which matches can have terms with the
// given marker.
func (o *orderedScan) keyRange(mark byte) (from, to []byte) {
	first := &o.order[0]
	if first.bounds != nil && first.bounds.isNumeric() == (mark == markNumber) {
		return first.bounds.keyRange(mark)
	}
	return fieldKey(first.field.number, []byte{mark}), fieldKey(first.field.number, []byte{mark + 1})
}

// scanNumbers emits the matches that have a number, in numeric order. With ByLong, numbers that
// differ only in their fraction form one group.
func (o *orderedScan) scanNumbers() error {
	first := &o.order[0]
	from, to := o.keyRange(markNumber)
	numbers := o.iterateMatchingTerms(from, to)
	var key, groupKey []byte
	var blocks []postingBlock // blocks of consecutive numbers with the same sort key
	for !o.stopped && numbers.next() {
		var err error
		if key, _, err = first.appendTermKey(key[:0], numbers.term); err != nil {
			return err
		}
		if len(blocks) > 0 && !bytes.Equal(key, groupKey) {
			if err := o.emitGroup(groupKey, blocks); err != nil {
				return err
			}
			blocks, numbers.scan = blocks[:0], o
		}
		// Only the next term ends this group, so skipping would delay its matches.
		for _, b := range numbers.blocks {
			if blocks = append(blocks, b); numbers.scan != nil && o.rows.mayIntersect(b) {
				numbers.scan = nil
			}
		}
		groupKey, key = key, groupKey
	}
	if numbers.err != nil || len(blocks) == 0 || o.stopped {
		return numbers.err
	}
	return o.emitGroup(groupKey, blocks)
}

func (o *orderedScan) scanIDs() error {
	ids := o.ids.Cursor()
	first, next := ids.First, ids.Next
	if o.order[0].Descending {
		first, next = ids.Last, ids.Prev
	}
	var rows []uint32 // the rows of one document, or of all its extension items
	var document []byte
	for ok := first(); ok && !o.stopped; ok = next() {
		err := o.chargeBudget(1)
		if id := trimItemSuffix(ids.Key()); err == nil && !bytes.Equal(id, document) {
			err = o.emitMatching(rows)
			rows, document = rows[:0], append(document[:0], id...)
		}
		if err == nil {
			rows, err = appendRows(rows, ids.Value())
		}
		if err != nil {
			return err
		}
	}
	if err := ids.Err(); err != nil || o.stopped {
		return err
	}
	return o.emitMatching(rows)
}

// emitMatching yields the subset of rows that match the query.
func (o *orderedScan) emitMatching(rows []uint32) error {
	builder := newRowSetBuilder(o.rowLimit)
	for _, row := range rows {
		if o.rows.has(row) {
			builder.add(row)
		}
	}
	return o.emit(builder.build())
}
