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
func (s *search) isWorthWalking(count int) bool {
	const least = 256
	if invariant.Enabled { // tests have few rows
		return count > 4
	}
	return count > least && count > 4*s.Rows()/count
}

// canScan reports whether terms or IDs are stored in this order.
func (o *orderKey) canWalk() bool {
	return o.By == ByID || o.field != nil && (o.By == ByValue || o.By == ByText || o.By == ByLong || o.By == ByDouble)
}

// sortByScan yields rows in groups with equal values of the first sort key. Each group is sorted by
// the remaining keys.
func (s *search) walked(rows set, o ordering) iter.Seq2[uint32, error] {
	return func(yield func(uint32, error) bool) {
		w := walker{search: s, rows: rows, order: o, yield: yield}
		if err := w.run(); err != nil && !w.stopped {
			yield(0, err)
		}
	}
}

// orderedScan holds the state of sortByScan.
type walker struct {
	*search
	rows    set
	order   ordering
	yield   func(uint32, error) bool
	stopped bool

	several set // matches with several values in the field; each is emitted only at its first value
	key     []byte
}

func (w *walker) run() error {
	first := &w.order[0]
	if first.By == ByID {
		return w.walkIDs()
	}
	several, err := w.marked(markSeveral, first.field.number)
	if err != nil {
		return err
	}
	w.several = several.and(w.rows)
	if w.several.count > 0 { // such rows sort by their first value, which need not be the matching one
		first.bounds = nil
	}
	steps, complete := w.steps()
	if first.Descending {
		slices.Reverse(steps)
	}
	switch {
	case !complete:
	case first.Nulls == NullsFirst || first.Nulls == NullsUsual && !first.Descending:
		steps = slices.Insert(steps, 0, w.giveWithoutValue)
	default:
		steps = append(steps, w.giveWithoutValue)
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
func (w *walker) steps() (steps []func() error, complete bool) {
	first := &w.order[0]
	numbersOnly := first.bounds != nil && first.bounds.hasNumbers()
	switch {
	case first.By == ByText:
		return []func() error{w.walkTexts}, true
	case numbersOnly:
		return []func() error{w.walkNumbers}, false
	case first.By != ByValue:
		first.bounds = nil
		return []func() error{w.walkNumbers}, true
	}
	return []func() error{w.walkNumbers, w.walkPlainTexts}, first.bounds == nil
}

func (w *walker) giveWithoutValue() error {
	without, err := w.withoutValue()
	if err != nil {
		return err
	}
	return w.give(without)
}

// emit yields rows that are equal in the first sort key, sorted by the remaining keys.
func (w *walker) give(rows set) error {
	// nothing to sort; this is the case for most terms on the way to a deep page
	if rows.count == 1 || len(w.order) == 1 {
		for row := range rows.all() {
			if w.stopped = !w.yield(row, nil); w.stopped {
				return nil
			}
		}
		return nil
	}
	for row, err := range w.inOrder(rows, w.order[1:]) {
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
func (w *walker) giveGroup(key []byte, blocks []block) error {
	if err := w.spend(1); err != nil {
		return err
	}
	rows := w.common(blocks)
	late, err := w.filter(rows.and(w.several), func(first []byte) bool { return !bytes.Equal(first, key) })
	if err != nil || rows.count == 0 {
		return err
	}
	return w.give(rows.without(late))
}

// matchingRows returns the rows in blocks that match the query.
func (w *walker) common(blocks []block) set {
	g := newGather(w.size)
	for _, b := range blocks {
		g.addCommon(b, &w.rows)
	}
	return g.set()
}

// filterByKey returns the subset of rows whose first sort key satisfies accept.
func (w *walker) filter(rows set, fits func(key []byte) bool) (set, error) {
	var some []uint32
	for row := range rows.all() {
		record, err := w.look(row)
		if err != nil {
			return set{}, err
		}
		if w.key, err = w.order[0].appendKey(w.key[:0], row, &record); err != nil {
			return set{}, err
		}
		if fits(w.key) {
			some = append(some, row)
		}
	}
	return listSet(some), nil
}

// withoutValue returns the matches that have nothing to sort by: no value at all, or only values of
// other kinds.
func (w *walker) withoutValue() (set, error) {
	f := w.order[0].field
	present, err := w.marked(markPresent, f.number)
	if err != nil {
		return set{}, err
	}
	g := newGather(w.size)
	g.addSet(w.rows.without(present))
	kinds := []byte{markNull, markWordless}
	if by := w.order[0].By; by != ByText && by != ByValue {
		kinds = append(kinds, markText)
	}
	for _, kind := range kinds {
		others := w.walk(keyOf(f.number, []byte{kind}), keyOf(f.number, []byte{kind + 1}), false)
		for others.next() {
			if err := w.spend(1); err != nil {
				return set{}, err
			}
			rows := w.common(others.blocks)
			none, err := w.filter(rows.and(w.several), func(key []byte) bool { return key[0] == withoutValue })
			if err != nil {
				return set{}, err
			}
			g.addSet(rows.without(w.several))
			g.addSet(none)
		}
		if others.err != nil {
			return set{}, others.err
		}
	}
	return g.set(), nil
}

func (w *walker) walkTexts() error {
	first := &w.order[0]
	texts, err := w.textsFrom(first.field, nil, first.Descending)
	if err != nil {
		return err
	}
	var key []byte
	for !w.stopped && texts.next() {
		key = appendPlainTerm(append(key[:0], withValue), texts.text, true)
		if err := w.giveGroup(key, texts.blocks); err != nil {
			return err
		}
	}
	return texts.err()
}

// scanStrings is like scanTexts, but skips numbers.
func (w *walker) walkPlainTexts() error {
	first := &w.order[0]
	from, to := w.keys(markText)
	texts := &run{s: w.search, f: first.field, back: first.Descending, walk: w.walk(from, to, first.Descending)}
	var key []byte
	for !w.stopped && texts.next() {
		key = appendPlainTerm(append(key[:0], withValue), texts.text, true)
		if err := w.giveGroup(key, texts.blocks); err != nil {
			return err
		}
	}
	return texts.walk.err
}

// keyRange returns the range of keys in which matches can have terms with the given marker.
func (w *walker) keys(mark byte) (from, to []byte) {
	first := &w.order[0]
	if first.bounds != nil && first.bounds.hasNumbers() == (mark == markNumber) {
		return first.bounds.keys(mark)
	}
	return keyOf(first.field.number, []byte{mark}), keyOf(first.field.number, []byte{mark + 1})
}

func (w *walker) walkNumbers() error {
	first := &w.order[0]
	from, to := w.keys(markNumber)
	numbers := w.walk(from, to, first.Descending)
	var key, last []byte
	var blocks []block // blocks of consecutive numbers with the same sort key
	for !w.stopped && numbers.next() {
		var err error
		if key, _, err = first.appendTermKey(key[:0], numbers.term); err != nil {
			return err
		}
		if len(blocks) > 0 && !bytes.Equal(key, last) {
			if err := w.giveGroup(last, blocks); err != nil {
				return err
			}
			blocks = blocks[:0]
		}
		last, blocks = append(last[:0], key...), append(blocks, numbers.blocks...)
	}
	if numbers.err != nil || len(blocks) == 0 || w.stopped {
		return numbers.err
	}
	return w.giveGroup(last, blocks)
}

func (w *walker) walkIDs() error {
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
			err = w.giveRows(rows)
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
	return w.giveRows(rows)
}

// emitMatching yields those of the given rows that match the query.
func (w *walker) giveRows(rows []uint32) error {
	g := newGather(w.size)
	for _, row := range rows {
		if w.rows.has(row) {
			g.add(row)
		}
	}
	return w.give(g.set())
}
