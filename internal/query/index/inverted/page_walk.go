package inverted

import (
	"cmp"
	"errors"
	"iter"
	"slices"

	"github.com/rookerydb/rookery/internal/storage/btree"
)

// errSortCheaper aborts a walk that has become more expensive than sorting all matches.
var errSortCheaper = errors.New("scanning costs more than sorting the matches")

// errStopped aborts a walk whose consumer needs no more rows.
var errStopped = errors.New("the scan was stopped")

// A pageWalk yields the rows of a pageSearch.
type pageWalk struct {
	*pageSearch
	total   int
	yield   func(uint32, error) bool
	yielded int

	filter   *rowFilter // nil if all candidates match
	spentMax int        // the value of searcher.spent at which the walk is abandoned
	pending  []uint32   // candidates whose records are read together
	rejected int        // records that did not match
}

// run walks until the consumer stops, or returns errSortCheaper.
func (w *pageWalk) run() error {
	if !w.isExact() {
		if w.filter = w.newRowFilter(w.residual, w.candidates); w.err != nil {
			return w.err
		}
		w.spentMax = w.spent() + int(min(2*w.setCost, TermsMax))
		defer w.filter.reportDemand(w.searcher)
	}
	var err error
	switch {
	case w.sources != nil:
		err = w.scanSources()
	case len(w.order) == 0:
		err = w.offerAll(w.postings(w.shortestPostings()))
	default:
		err = w.scanTerms()
	}
	if err != nil {
		return err
	}
	return w.testPending()
}

// shortestPostings returns the key prefix of a posting list that has all matches.
func (w *pageWalk) shortestPostings() []byte {
	key, share := fieldKey(metaField, metaTerm(markPresent, metaField)), 1.0
	for _, c := range w.cond.conjuncts() {
		if len(c.terms) == 1 && w.estimate(c).share < share {
			key, share = c.postingKey(c.terms[0]), w.estimate(c).share
		}
	}
	return key
}

func (w *pageWalk) scanTerms() error {
	scan := orderedScan{searcher: w.searcher, rows: w.allRows(), order: slices.Clone(w.order)}
	if w.filter != nil {
		scan.rows.mayHave = w.mayMatch
	}
	if w.searchesGroups() {
		scan.emitLargeGroup = w.emitGroupOf
	}
	return w.withScan(&scan, scan.run)
}

// withScan calls run, and offers the rows that scan yields meanwhile.
func (w *pageWalk) withScan(scan *orderedScan, run func() error) error {
	var offerErr error
	scan.yield = func(row uint32, _ error) bool {
		offerErr = w.offer(row)
		return offerErr == nil
	}
	err := run()
	return cmp.Or(offerErr, err)
}

// mayMatch lets a scan skip most rows that do not match. Once the walk is too expensive, it accepts any row, so
// that offer can abandon the walk.
func (w *pageWalk) mayMatch(row uint32) bool {
	if w.filter == nil {
		return true
	}
	w.uncharged += filterCost
	return w.isTooExpensive() || w.filter.test(row, nil) != rejected
}

func (w *pageWalk) isTooExpensive() bool {
	return w.filter != nil && (w.spent() > w.spentMax || w.rejected > candidateRecordsMax)
}

func (w *pageWalk) offerAll(rows iter.Seq2[uint32, error]) error {
	for row, err := range rows {
		if err == nil {
			err = w.offer(row)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// offer takes the next candidate.
func (w *pageWalk) offer(row uint32) error {
	if w.filter == nil {
		return w.emit(row)
	}
	if w.uncharged += filterCost; w.isTooExpensive() {
		return errSortCheaper
	}
	switch v := w.filter.test(row, nil); {
	case v == rejected:
		return nil
	case v == accepted && len(w.pending) == 0:
		return w.emit(row)
	}
	const batchRowsMin = 4
	w.pending = append(w.pending, row)
	if len(w.pending) < min(max(w.request.ExpectedHits-w.yielded, batchRowsMin), btree.LookupsMax) {
		return nil
	}
	return w.testPending()
}

func (w *pageWalk) testPending() error {
	rows := w.pending
	if w.pending = w.pending[:0]; len(rows) == 0 {
		return nil
	}
	return w.visitRecords(slices.Values(rows), func(row uint32, r *record) error {
		tested := testedRecord{record: r}
		if w.filter.test(row, &tested) == accepted && tested.err == nil {
			return w.emit(row) // Every plan reads the record of a hit.
		}
		w.rejected++
		return cmp.Or(tested.err, w.chargeBudget(lookupCost))
	})
}

func (w *pageWalk) emit(row uint32) error {
	if w.yielded++; !w.yield(row, nil) || w.yielded == w.total {
		return errStopped
	}
	return nil
}

// searchesGroups reports whether a large group of rows that are equal under the first Order gets a search of its
// own, with bounds and compounds for the next Order. That pays off only if the caller takes few groups.
func (w *pageWalk) searchesGroups() bool {
	return w.sortField != nil && w.order[0].By != ByLong && w.request.ExpectedHits <= shortPageHitsMax &&
		(len(w.order) > 1 || !w.hasBoosts())
}

// emitGroupOf emits the matches that have the same term in the sort field as a row.
func (w *pageWalk) emitGroupOf(row uint32) error {
	r, err := w.record(row)
	if err != nil {
		return err
	}
	terms, err := r.appendFirstTerms(nil, w.sortField.number, 1)
	if len(terms) == 0 || err != nil {
		return cmp.Or[error](err, errMalformedRecord)
	}
	return w.emitGroup(terms[0])
}

// emitGroup emits the matches that have a term in the sort field.
func (w *pageWalk) emitGroup(term []byte) error {
	if err := w.testPending(); err != nil {
		return err
	}
	if w.isTooExpensive() || w.yielded > shortPageHitsMax {
		return errSortCheaper
	}
	w.uncharged += searchCost
	result, err := w.searcher.run(&Request{
		Query: And{Terms: []Query{hasTerm{w.sortField, term}, w.cond.given(w.sortField, term)}},
		Order: w.request.Order[1:], KeepDuplicates: true, SkipTotal: true,
		ExpectedHits: max(w.request.ExpectedHits-w.yielded, 1),
	})
	if err != nil {
		return err
	}
	for row, err := range result.sortedRows {
		if err == nil {
			err = w.emit(row)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// finishWithSet sorts all matches, and emits those that the walk has not reached.
func (w *pageWalk) finishWithSet(r *Result) error {
	matches, err := r.matchSet()
	if err != nil {
		return err
	}
	skip := w.yielded
	for row, err := range w.sortMatches(matches, w.order, w.request.ExpectedHits) {
		if skip--; skip < 0 && err == nil {
			err = w.emit(row)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
