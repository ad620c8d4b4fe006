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

// prefersTermScan reports whether a term scan is the cheaper way to process count matches. One page
// of the scan reads about 25 × all rows / count terms, and six terms cost as much as one record.
func (s *searcher) prefersTermScan(count int) bool {
	const rowsMin = 256
	if invariant.Enabled { // tests have few rows
		return count > 4
	}
	return count > rowsMin && count > 4*s.RowCount()/count
}

// canScan reports whether terms or IDs are stored in this order.
func (o *orderKey) canScan() bool {
	return o.By == ByID || o.field != nil && (o.By == ByValue || o.By == ByText || o.By == ByLong || o.By == ByDouble)
}

// sortByScan yields rows in groups with equal values of the first sort key. Each group is sorted by
// the remaining keys.
func (s *searcher) sortByScan(rows rowSet, o ordering) iter.Seq2[uint32, error] {
	return func(yield func(uint32, error) bool) {
		w := orderedScan{searcher: s, rows: rows, order: o, yield: yield}
		if err := w.run(); err != nil && !w.stopped {
			yield(0, err)
		}
	}
}

// orderedScan holds the state of sortByScan.
type orderedScan struct {
	*searcher
	rows    rowSet
	order   ordering
	yield   func(uint32, error) bool
	stopped bool

	multiValued rowSet // matches with several values in the field; each is emitted only at its first value
	key         []byte
}

func (w *orderedScan) run() error {
	first := &w.order[0]
	if first.By == ByID {
		return w.scanIDs()
	}
	multiValued, err := w.rowsWithMeta(markMultiValued, first.field.number)
	if err != nil {
		return err
	}
	w.multiValued = multiValued.and(w.rows)
	if w.multiValued.count > 0 { // such rows sort by their first value, which need not be the matching one
		first.bounds = nil
	}
	steps, complete := w.steps()
	if first.Descending {
		slices.Reverse(steps)
	}
	switch {
	case !complete:
	case first.Nulls == NullsFirst || first.Nulls == NullsDefault && !first.Descending:
		steps = slices.Insert(steps, 0, w.emitWithoutValue)
	default:
		steps = append(steps, w.emitWithoutValue)
	}
	for _, step := range steps {
		if err := step(); err != nil || w.stopped {
			return err
		}
	}
	return nil
}

// steps returns the phases of the scan over values. If the bounds restrict the scan, complete is
// false, and every match has a value.
func (w *orderedScan) steps() (steps []func() error, complete bool) {
	first := &w.order[0]
	numbersOnly := first.bounds != nil && first.bounds.isNumeric()
	switch {
	case first.By == ByText:
		return []func() error{w.scanTexts}, true
	case numbersOnly:
		return []func() error{w.scanNumbers}, false
	case first.By != ByValue:
		first.bounds = nil
		return []func() error{w.scanNumbers}, true
	}
	return []func() error{w.scanNumbers, w.scanStrings}, first.bounds == nil
}

func (w *orderedScan) emitWithoutValue() error {
	without, err := w.withoutValue()
	if err != nil {
		return err
	}
	return w.emit(without)
}

// emit yields rows that are equal in the first sort key, sorted by the remaining keys.
func (w *orderedScan) emit(rows rowSet) error {
	// nothing to sort; this is the case for most terms on the way to a deep page
	if rows.count == 1 || len(w.order) == 1 {
		for row := range rows.all() {
			if w.stopped = !w.yield(row, nil); w.stopped {
				return nil
			}
		}
		return nil
	}
	for row, err := range w.sortRows(rows, w.order[1:]) {
		if err != nil {
			return err
		}
		if w.stopped = !w.yield(row, nil); w.stopped {
			return nil
		}
	}
	return nil
}

// emitGroup yields the matching rows in blocks, except those whose first value belongs to another
// group. key is the group's value of the first sort key.
func (w *orderedScan) emitGroup(key []byte, blocks []postingBlock) error {
	if err := w.spend(1); err != nil {
		return err
	}
	rows := w.matchingRows(blocks)
	elsewhere, err := w.filterByKey(rows.and(w.multiValued), func(first []byte) bool { return !bytes.Equal(first, key) })
	if err != nil || rows.count == 0 {
		return err
	}
	return w.emit(rows.without(elsewhere))
}

// matchingRows returns the rows in blocks that match the query.
func (w *orderedScan) matchingRows(blocks []postingBlock) rowSet {
	g := newRowSetBuilder(w.rowLimit)
	for _, b := range blocks {
		g.addIntersection(b, &w.rows)
	}
	return g.build()
}

// filterByKey returns the subset of rows whose first sort key satisfies accept.
func (w *orderedScan) filterByKey(rows rowSet, accept func(key []byte) bool) (rowSet, error) {
	var accepted []uint32
	for row := range rows.all() {
		record, err := w.loadRecord(row)
		if err != nil {
			return rowSet{}, err
		}
		if w.key, err = w.order[0].appendKey(w.key[:0], row, &record); err != nil {
			return rowSet{}, err
		}
		if accept(w.key) {
			accepted = append(accepted, row)
		}
	}
	return listSet(accepted), nil
}

// withoutValue returns the matches that have nothing to sort by: no value at all, or only values of
// other kinds.
func (w *orderedScan) withoutValue() (rowSet, error) {
	f := w.order[0].field
	present, err := w.rowsWithMeta(markPresent, f.number)
	if err != nil {
		return rowSet{}, err
	}
	g := newRowSetBuilder(w.rowLimit)
	g.addSet(w.rows.without(present))
	kinds := []byte{markNull, markEmpty}
	if by := w.order[0].By; by != ByText && by != ByValue {
		kinds = append(kinds, markText)
	}
	for _, kind := range kinds {
		others := w.iterateTerms(fieldKey(f.number, []byte{kind}), fieldKey(f.number, []byte{kind + 1}), false)
		for others.next() {
			if err := w.spend(1); err != nil {
				return rowSet{}, err
			}
			rows := w.matchingRows(others.blocks)
			none, err := w.filterByKey(rows.and(w.multiValued), func(key []byte) bool { return key[0] == keyMissing })
			if err != nil {
				return rowSet{}, err
			}
			g.addSet(rows.without(w.multiValued))
			g.addSet(none)
		}
		if others.err != nil {
			return rowSet{}, others.err
		}
	}
	return g.build(), nil
}

func (w *orderedScan) scanTexts() error {
	first := &w.order[0]
	texts, err := w.iterateTexts(first.field, nil, first.Descending)
	if err != nil {
		return err
	}
	var key []byte
	for !w.stopped && texts.next() {
		key = appendPlainTerm(append(key[:0], keyPresent), texts.text, true)
		if err := w.emitGroup(key, texts.blocks); err != nil {
			return err
		}
	}
	return texts.err()
}

// scanStrings is like scanTexts, but skips numbers.
func (w *orderedScan) scanStrings() error {
	first := &w.order[0]
	from, to := w.keyRange(markText)
	texts := &sortedRun{s: w.searcher, f: first.field, reverse: first.Descending, terms: w.iterateTerms(from, to, first.Descending)}
	var key []byte
	for !w.stopped && texts.next() {
		key = appendPlainTerm(append(key[:0], keyPresent), texts.text, true)
		if err := w.emitGroup(key, texts.blocks); err != nil {
			return err
		}
	}
	return texts.terms.err
}

// keyRange returns the range of keys in which matches can have terms with the given marker.
func (w *orderedScan) keyRange(mark byte) (from, to []byte) {
	first := &w.order[0]
	if first.bounds != nil && first.bounds.isNumeric() == (mark == markNumber) {
		return first.bounds.keyRange(mark)
	}
	return fieldKey(first.field.number, []byte{mark}), fieldKey(first.field.number, []byte{mark + 1})
}

func (w *orderedScan) scanNumbers() error {
	first := &w.order[0]
	from, to := w.keyRange(markNumber)
	numbers := w.iterateTerms(from, to, first.Descending)
	var key, last []byte
	var blocks []postingBlock // blocks of consecutive numbers with the same sort key
	for !w.stopped && numbers.next() {
		var err error
		if key, _, err = first.appendTermKey(key[:0], numbers.term); err != nil {
			return err
		}
		if len(blocks) > 0 && !bytes.Equal(key, last) {
			if err := w.emitGroup(last, blocks); err != nil {
				return err
			}
			blocks = blocks[:0]
		}
		last, blocks = append(last[:0], key...), append(blocks, numbers.blocks...)
	}
	if numbers.err != nil || len(blocks) == 0 || w.stopped {
		return numbers.err
	}
	return w.emitGroup(last, blocks)
}

func (w *orderedScan) scanIDs() error {
	ids := w.ids.Cursor()
	first, next := ids.First, ids.Next
	if w.order[0].Descending {
		first, next = ids.Last, ids.Prev
	}
	var rows []uint32 // the rows of one document, or of all its extension items
	var document []byte
	for ok := first(); ok && !w.stopped; ok = next() {
		err := w.spend(1)
		if of := documentOf(ids.Key()); err == nil && !bytes.Equal(of, document) {
			err = w.emitMatching(rows)
			rows, document = rows[:0], append(document[:0], of...)
		}
		if err == nil {
			rows, err = appendRows(rows, ids.Value())
		}
		if err != nil {
			return err
		}
	}
	if err := ids.Err(); err != nil || w.stopped {
		return err
	}
	return w.emitMatching(rows)
}

// emitMatching yields those of the given rows that match the query.
func (w *orderedScan) emitMatching(rows []uint32) error {
	g := newRowSetBuilder(w.rowLimit)
	for _, row := range rows {
		if w.rows.has(row) {
			g.add(row)
		}
	}
	return w.emit(g.build())
}
