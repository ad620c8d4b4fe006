package query

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/script"
)

// filter is a condition that is tested on each row: the filter clause, or the part of where that no
// index answers.
type filter struct {
	written     rql.Condition // tree before its scripts were extracted
	tree        rql.Condition // nil if there is only a filter_limit
	cond        *condition.Condition
	programs    []*program // parallel to scriptTests, the parts of tree that JavaScript evaluates
	scriptTests []*rql.CallCondition
	callsHost   bool // a program may do more than read the row, so the rows must be tested in order
	limit       int  // maximum number of matches to scan
}

// planFilter returns nil if there is neither a condition nor a limit.
func (pl *planner) planFilter(c rql.Condition, clause binding.Clause, limit rql.Value) *filter {
	if c == nil && limit == nil {
		return nil
	}
	f := pl.compileFilter(c, pl.operandBinder(clause))
	f.limit = pl.evalCount(limit, allRows)
	return f
}

func (pl *planner) compileFilter(c rql.Condition, bind bindFunc) *filter {
	f := &filter{written: c, limit: allRows}
	f.tree = rql.Rewrite(c, func(c rql.Condition) rql.Condition { return pl.extractScriptTest(c, f) })
	var err error
	if f.cond, err = condition.New(f.tree, pl.conditionScope(bind)); err != nil {
		pl.fail(err)
	}
	return f
}

// extractScriptTest returns an rql.CallCondition in place of a JavaScript condition, or of a comparison
// on the result of a declared function, such as total(o) > 5. Package condition can only compare
// fields, so a script has to do the comparison. It adds every such test to f.
func (pl *planner) extractScriptTest(c rql.Condition, f *filter) rql.Condition {
	hadPrograms := pl.hasPrograms
	add := func(test *rql.CallCondition, p *program) rql.Condition {
		f.callsHost = f.callsHost || !script.IsPure(p.tolerant.text.String())
		pl.hasPrograms = hadPrograms || f.callsHost
		f.scriptTests, f.programs = append(f.scriptTests, test), append(f.programs, p)
		return test
	}
	returning := func(expression string) *program {
		return pl.buildProgram(func(t *scriptText, _ bool) { t.add("return !!(", expression, ")") })
	}
	switch c := c.(type) {
	case *rql.ScriptCondition:
		return add(&rql.CallCondition{Pos: c.Pos}, pl.planScriptCondition(&c.Script))
	case *rql.CallCondition:
		return add(c, returning(pl.scriptExpression(c.Call)))
	case *rql.Compare:
		if call, ok := c.Left.(*rql.Call); ok && pl.isDeclared(call) && !pl.isComputedTest(c) {
			comparison := pl.scriptExpression(call) + " " + scriptOperators[c.Op] + " " + pl.scriptExpression(c.Right)
			return add(&rql.CallCondition{Pos: c.Pos, Call: call}, returning(comparison))
		}
	}
	return c
}

var scriptOperators = [...]string{
	rql.Equal: "===", rql.NotEqual: "!==", rql.Less: "<", rql.LessOrEqual: "<=", rql.Greater: ">", rql.GreaterOrEqual: ">=",
}

// filterRun tests the rows of one result. A nil *filterRun accepts every row.
type filterRun struct {
	*filter
	r        *Result
	compiled []*script.Program // parallel to programs
}

// newFilterRun compiles the scripts of f, which may be nil.
func (r *Result) newFilterRun(f *filter) (*filterRun, error) {
	if f == nil {
		return nil, nil
	}
	run := &filterRun{filter: f, r: r}
	for _, p := range f.programs {
		compiled, err := r.db.compile(p)
		if err != nil {
			return nil, err
		}
		run.compiled = append(run.compiled, compiled)
	}
	return run, nil
}

// test reports whether a row satisfies the condition.
func (f *filterRun) test(row *Row) (bool, error) {
	if f == nil {
		return true, nil
	}
	if err := f.r.projector.moveTo(f.r, row); err != nil {
		return false, err
	}
	return f.testCurrentRow()
}

func (f *filterRun) testCurrentRow() (bool, error) {
	if f == nil {
		return true, nil
	}
	ok, err := f.cond.Matches(&f.r.projector.slots, f)
	f.r.profile.lap(f.filter, ok)
	return ok, err
}

// Call runs a script of the condition on the current row of the projector.
func (f *filterRun) Call(test *rql.CallCondition) (bool, error) {
	i := slices.Index(f.scriptTests, test)
	text, err := f.r.projector.run(f.programs[i], f.compiled[i])
	return string(text) == "true", err
}

// filteredMatches records which matches pass the steps that can only be decided by reading them: the
// residual condition, the filter clause and select distinct. The outcome is recorded so that the matches
// need not be evaluated again when the requested page is read.
type filteredMatches struct {
	kept  []uint64 // bitmap with one bit per match
	total int64    // number of matches kept
	// pageHits holds the hits of a short page from an index, which then needs no second search. Otherwise it is nil.
	pageHits []inverted.Hit
}

func (m *filteredMatches) keep(i int) {
	for i>>6 >= len(m.kept) {
		m.kept = append(m.kept, 0)
	}
	m.kept[i>>6] |= 1 << (i & 63)
	m.total++
}

func (m *filteredMatches) has(i int) bool { return i>>6 < len(m.kept) && m.kept[i>>6]&(1<<(i&63)) != 0 }

// precedesSort reports whether f, which may be nil, gives the same result in any order of the rows.
func (f *filter) precedesSort() bool { return f == nil || f.limit == allRows && !f.callsHost }

// testsRows reports whether the number of matches is known only after reading them.
func (p *Plan) testsRows() bool {
	return p.residual != nil || p.filter != nil || p.stages != nil || p.isScan
}

// applyFilter scans the matches if some of them may not be in the result. It stops when the page is full, if the
// total is not needed, or is cheaper to count without the order.
func (r *Result) applyFilter() error {
	p := r.plan
	if !p.testsSortedMatches() && (r.isSorted || !p.testsRows()) {
		return nil
	}
	matches, end := &filteredMatches{}, int64(r.expectedHits())
	readsIndex := p.lookup != nil && p.stages == nil && !r.isSorted
	if readsIndex && r.page.Size <= keptHitsMax {
		matches.pageHits = []inverted.Hit{}
	}
	countsSeparately := readsIndex && !r.skipsTotal() && len(p.lookup.order) > 0 && r.profile == nil &&
		!p.testsSortedMatches() && !p.scansWithScripts && !p.lookup.hasVectorSearch
	err := r.forEachPassingMatch(func(position int, row *Row) error {
		if p.selection != nil && p.selection.distinct {
			if ok, err := r.acceptIfDistinct(row); !ok || err != nil {
				return err
			}
		}
		if err := r.keepMatch(matches, position); err != nil {
			return err
		}
		if matches.total >= end && (r.skipsTotal() || countsSeparately) {
			return errStopScan
		}
		return nil
	})
	if errors.Is(err, errStopScan) {
		if err = nil; countsSeparately {
			matches.total, err = r.countPassingMatches()
		}
	}
	if s := r.projector.distinct; s != nil && err == nil {
		r.memory.Shrink(int64(len(s.hashes)) * mapEntryBytes)
		r.projector.distinct = nil
	}
	r.filtered, r.Total = matches, matches.total
	return err
}

// keepMatch records that the current row of allMatches is in the result.
func (r *Result) keepMatch(m *filteredMatches, position int) error {
	words, hitBytes := cap(m.kept), 0
	if m.pageHits != nil && m.total >= int64(r.page.Start) && len(m.pageHits) < r.page.Size {
		m.pageHits = append(m.pageHits, r.currentHit)
		hitBytes = keptHitBytes + len(r.currentHit.ID)
	}
	m.keep(position)
	return r.reserve(hitBytes + 8*(cap(m.kept)-words)) // Joins make any number of rows.
}

// countPassingMatches tests all hits in the order in which they are stored.
func (r *Result) countPassingMatches() (total int64, err error) {
	if r.pendingSearch, err = r.search(); err != nil {
		return 0, err
	}
	if err := r.pendingSearch.DropOrder(); err != nil {
		return 0, r.wrapIndexError(err)
	}
	err = r.forEachPassingMatch(func(int, *Row) error {
		total++
		return nil
	})
	return total, err
}

// forEachPassingMatch calls fn with each row of allMatches that passes the residual condition and the
// filter clause, and with its position among all of these rows. It sets r.Scanned.
func (r *Result) forEachPassingMatch(fn func(position int, row *Row) error) error {
	residual, residualErr := r.newFilterRun(r.plan.residual)
	clause, clauseErr := r.newFilterRun(r.plan.filter)
	if err := cmp.Or(residualErr, clauseErr); err != nil {
		return err
	}
	if r.isSorted {
		residual = nil // sortMatches has applied it
	}
	if r.isSorted && r.plan.filter.precedesSort() {
		clause = nil
	}
	if clause != nil {
		r.Scanned = 0 // It may be that of the input of a grouping.
	}
	var current Row // declared here because the projector retains its address
	position := -1
	for row, err := range r.allMatches() {
		if err != nil {
			return err
		}
		if clause != nil && r.Scanned == int64(clause.limit) {
			break
		}
		position++
		r.profile.lap(sourceStep, false)
		current = row
		ok, err := residual.test(&current)
		if ok && clause != nil {
			r.Scanned++
			ok, err = clause.test(&current)
		}
		if err != nil {
			return fmt.Errorf("filter %s: %w", row.Document.ID, err)
		}
		if !ok {
			continue
		}
		if err := fn(position, &current); err != nil {
			return err
		}
	}
	return nil
}
