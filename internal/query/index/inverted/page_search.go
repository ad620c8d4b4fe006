package inverted

import (
	"cmp"
	"errors"
	"slices"

	"github.com/rookerydb/rookery/internal/query/index/column"
)

// A pageSearch finds the leading matches of a search without finding all of them. It walks through candidates
// in the requested order, within the bounds that the condition implies, and tests each (page_walk.go). The
// candidates come from compounds if there are any, and otherwise from the terms of the sort field. The matches
// are counted separately (page_count.go). See ADR 0186.
//
// The alternative is to build the set of all matches and sort it. The search switches to that once the walk has
// cost twice as much, which limits the harm of a wrong estimate.
// Both give the same order, including that of ties.
type pageSearch struct {
	planner
	request *Request
	order   ordering
	cond    *condition

	sortField *Field          // of the first Order, if that follows its terms
	sources   []*compoundPlan // open plans whose union has all matches; nil if the walk reads the terms tree
	residual  *condition      // what a candidate must still satisfy
	missing   []*compoundPlan // of the compounds that would make the search cheaper

	candidates float64 // the estimated number that the walk tests
	setCost    float64 // the estimated cost of the alternative
}

// searchPage runs req with a walk or with the set of all matches, whichever is cheaper.
func (s *searcher) searchPage(req *Request, order ordering) (result *Result, err error) {
	p := &pageSearch{searcher: s, request: req, order: order}
	spentBefore := s.spent()
	total, walks, isLazy := p.plan()
	switch {
	case p.err != nil:
		return nil, p.err
	case isLazy:
		result, err = p.newLazyResult(total, walks)
	default:
		result, err = s.searchAll(req, order)
	}
	if len(p.missing) > 0 && err == nil {
		p.reportDemand(result, spentBefore)
	}
	return result, err
}

// plan prepares s, and counts the matches if necessary. isLazy is false if searchAll must take over.
func (s *pageSearch) plan() (total int, walks, isLazy bool) {
	isRanked := slices.ContainsFunc(s.order, func(o preparedOrder) bool { return o.By == ByScore || o.By == ByDistance })
	if isRanked || len(s.order) == 0 && s.hasBoosts() {
		return 0, false, false
	}
	if s.cond = s.newCondition(s.request.Query); s.cond == nil {
		return 0, false, false
	}
	s.residual = s.cond
	if len(s.order) > 0 && s.followsTerms(&s.order[0]) {
		s.sortField = s.order[0].field
		// Without numbers and time spans, the two orders are the same, and only ByValue is scanned within bounds.
		if s.order[0].By == ByText && !s.sortField.hasSpans {
			s.order[0].By = ByValue
		}
		s.openSources()
	}
	walks = s.prefersWalk()
	switch {
	case s.request.SkipTotal:
		return UnknownTotal, walks, true
	case !walks && s.cond.kind == equality && s.request.ExpectedHits > 0: // Counting would read the postings twice.
		return 0, false, false
	}
	total = s.count()
	return total, walks, total != UnknownTotal
}

// openSources looks for compounds that have the matches in order.
func (s *pageSearch) openSources() {
	from, to := s.interval(s.order[0].bounds)
	if from == nil && !s.order[0].sortsNullsLowest() {
		return
	}
	conjuncts := s.cond.conjuncts()
	plans := s.planSources(conjuncts)
	if len(plans[0].equalities) == 0 && len(plans) == 1 && (len(plans[0].rest) > 0 || !plans[0].hasRange) {
		return // The terms tree has the same rows in the same order.
	}
	for _, plan := range plans {
		if !s.open(plan) {
			s.missing = append(s.missing, plan)
		}
	}
	if s.missing != nil {
		if plans = []*compoundPlan{s.openSubstitute(conjuncts, s.sortField)}; plans[0] == nil {
			return
		}
	}
	isExact := !slices.ContainsFunc(plans, func(plan *compoundPlan) bool { return len(plan.rest) > 0 })
	if s.sources = plans; len(plans) == 1 || isExact {
		s.residual = &condition{kind: allOf, operands: plans[0].rest}
	}
	for i := 0; i < len(plans) && from != nil; i++ {
		plans[i].restrict(from, to)
	}
}

// planSources returns the plan for the equalities among the conjuncts. If there are none, but each operand of a
// disjunction has some, it returns a plan for each operand.
func (s *pageSearch) planSources(conjuncts []*condition) []*compoundPlan {
	whole := s.planCompound(conjuncts, s.sortField, "")
	for i, c := range conjuncts {
		if len(whole.equalities) > 0 || c.kind != anyOf || len(c.operands) > unionOperandsMax {
			continue
		}
		var plans []*compoundPlan
		for _, operand := range c.operands {
			plan := s.planCompound(slices.Concat(conjuncts[:i], operand.conjuncts(), conjuncts[i+1:]), s.sortField, "")
			if len(plan.equalities) > 0 {
				plans = append(plans, plan)
			}
		}
		if plans != nil && len(plans) == len(c.operands) {
			return plans
		}
	}
	return []*compoundPlan{whole}
}

// isExact reports whether all candidates match.
func (s *pageSearch) isExact() bool { return s.residual.kind == allOf && len(s.residual.operands) == 0 }

// prefersWalk reports whether a walk is possible, and probably cheaper than the set of all matches. It drops the
// sources if they have so many ranges that the terms tree is cheaper.
func (s *pageSearch) prefersWalk() bool {
	ranges, sourceShare := 0, 0.0
	for _, plan := range s.sources {
		ranges += len(plan.prefixes)
	}
	switch {
	case s.sources == nil && !s.order.canScan():
		return false
	case s.isExact() && ranges <= compoundListMax:
		return true
	case s.request.ExpectedHits == 0: // The caller only counts, or takes all matches.
		return false
	case len(s.order) > 0 && s.sortField == nil && s.order[0].field != nil && s.isMultiValued(s.order[0].field):
		return false // A scan would read the record of each row with several values.
	}
	var bounded *Field
	if s.sortField != nil && s.order[0].bounds != nil {
		bounded = s.sortField
	}
	rows, hits := float64(s.RowCount()+1), float64(s.request.ExpectedHits)
	s.candidates = min(hits/max(s.shareWithin(s.cond, bounded), 1/rows), rows)
	s.setCost = s.estimateSetCost(s.candidates)
	cost := s.estimateWalkCost(s.cond, s.candidates)
	if s.sources != nil {
		for _, plan := range s.sources {
			sourceShare += s.shareOf(plan)
		}
		candidates := s.candidates * min(sourceShare, 1)
		mergeCost := float64(ranges*2*lookupCost) + s.estimateWalkCost(s.residual, candidates)
		if mergeCost < cost || s.tuner.eager {
			s.candidates, cost = candidates, mergeCost
		} else {
			s.sources, s.residual = nil, s.cond
		}
	}
	return cost <= s.setCost || s.tuner.eager // Tests have few rows.
}

// estimateSetCost returns the cost of finding all matches and then the page, for which a scan of the sort field
// would read the given number of terms.
func (s *pageSearch) estimateSetCost(scannedTerms float64) float64 {
	e := s.estimate(s.cond)
	if len(s.order) == 0 {
		return e.setCost
	}
	matches := e.share * float64(s.RowCount())
	sortCost := min(matches*lookupCost, scannedTerms+float64(s.RowCount()/bitmapRowsPerTerm))
	if s.sortField != nil && s.column(s.sortField) != nil {
		sortCost = min(sortCost, matches/probedRowsPerTerm+(float64(s.request.ExpectedHits)+matches/column.BucketsMax)*lookupCost)
	}
	return e.setCost + sortCost
}

// estimateWalkCost returns the cost of reading some candidates and testing c on them.
func (s *pageSearch) estimateWalkCost(c *condition, candidates float64) float64 {
	remaining, needsRecords := candidates, false
	for _, operand := range c.conjuncts() {
		if s.needsRecords(operand, candidates) {
			needsRecords = true
		} else {
			remaining *= s.shareWithin(operand, s.sortField)
		}
	}
	if !needsRecords {
		remaining = 0
	}
	return candidates*(1+filterCost) + remaining*lookupCost
}

// newLazyResult returns a Result that finds its rows as they are taken.
func (s *pageSearch) newLazyResult(total int, walks bool) (r *Result, err error) {
	r = &Result{Total: total, search: s.searcher, expectedHits: s.request.ExpectedHits, findMatches: s.findMatches}
	r.sortedRows = func(yield func(uint32, error) bool) {
		if total == 0 {
			return
		}
		w := &pageWalk{pageSearch: s, total: total, yield: yield}
		err := errSortCheaper
		if walks {
			err = w.run()
		}
		if errors.Is(err, errSortCheaper) {
			err = w.finishWithSet(r)
		}
		if err != nil && !errors.Is(err, errStopped) {
			yield(0, err)
		}
	}
	if !s.request.KeepDuplicates {
		r.multiRow, err = s.rowsOfMultiRowDocuments()
	}
	return r, err
}

// findMatches returns all matches.
func (s *pageSearch) findMatches() (rows rowSet, err error) {
	// Posting lists are more compact than keys, but a range on them also reads the rows that the equalities exclude.
	plan := s.planExact(s.cond.conjuncts())
	isSuitable := plan != nil && plan.hasRange && len(plan.equalities) > 0
	if isSuitable && s.open(plan) && s.countKeys(plan) <= s.RowCount()/8 {
		builder := newRowSetBuilder(s.rowLimit)
		err = s.mergeRanges([]*compoundPlan{plan}, false, func(_ []byte, row uint32) (bool, error) {
			builder.add(row)
			return true, nil
		})
		rows = builder.build()
	} else {
		rows, err = s.evalQuery(s.request.Query)
	}
	return rows, cmp.Or(s.err, err, s.reserveForSort(rows))
}

// reportDemand makes result report its cost to the Tuner once the caller has taken its hits.
func (s *pageSearch) reportDemand(result *Result, spentBefore int) {
	report := func(hits int) {
		const hitCost = 4 // what a hit costs with any plan
		cost := s.spent() - spentBefore - hits*hitCost
		if result.findMatches == nil { // The search has built the set of its matches.
			cost += s.RowCount() / bitmapRowsPerTerm
		}
		for i, plan := range s.missing {
			if !slices.ContainsFunc(s.missing[:i], func(other *compoundPlan) bool { return other.id == plan.id }) {
				s.recordDemand(plan, cost)
			}
		}
	}
	if result.expectedHits == 0 {
		report(0)
		return
	}
	sortedRows := result.sortedRows
	result.sortedRows = func(yield func(uint32, error) bool) {
		hits := 0
		sortedRows(func(row uint32, err error) bool {
			hits++
			return yield(row, err)
		})
		report(hits)
	}
}

// recordDemand reports the cost of a search that lacked the compound of plan.
func (s *pageSearch) recordDemand(plan *compoundPlan, cost int) {
	const rangeCost = 128 // what a compound spends on counting one range
	s.tuner.recordDemand(plan.id, cost-len(plan.prefixes)*rangeCost, s.RowCount())
}
