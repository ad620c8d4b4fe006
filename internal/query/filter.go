package query

import (
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// filter is the plan of the filter and filter_limit clauses.
type filter struct {
	cond        rql.Condition // nil if there is only a filter_limit
	scope       condition.Scope
	programs    []*program // parallel to scriptTests, the parts of cond that JavaScript evaluates
	scriptTests []*rql.CallCondition
	limit       int // maximum number of matches to scan
}

// planFilter returns nil if the query has neither filter nor filter_limit. It compiles the
// condition only to validate it and to find the calls of declared functions that it contains.
func (pl *planner) planFilter(c rql.Condition, limit rql.Value) *filter {
	if c == nil && limit == nil {
		return nil
	}
	f := &filter{scope: condition.Scope{Alias: pl.alias, Params: pl.params.doc}, limit: pl.evalCount(limit, allRows)}
	f.cond = pl.extractScriptTests(c, f)
	scope := f.scope
	scope.CompileCall = func(t *rql.CallCondition) (condition.CallFunc, error) {
		if !slices.Contains(f.scriptTests, t) {
			f.addScriptTest(pl, t, pl.scriptExpression(t.Call))
		}
		return nil, nil
	}
	if pl.groupTranslator != nil {
		scope.OnPath = pl.groupTranslator.checkFilterPath
	}
	if _, err := condition.New(f.cond, scope); err != nil {
		pl.fail(err)
	}
	return f
}

func (f *filter) addScriptTest(pl *planner, t *rql.CallCondition, expression string) {
	f.scriptTests = append(f.scriptTests, t)
	f.programs = append(f.programs, pl.buildProgram(func(t *scriptText, _ bool) { t.add("return !!(", expression, ")") }))
}

// extractScriptTests returns c with an rql.CallCondition in place of each JavaScript condition, and
// of each comparison on the result of a declared function, such as total(o) > 5. Package condition
// can only compare fields, so a script has to do the comparison. The tests are added to f.
func (pl *planner) extractScriptTests(c rql.Condition, f *filter) rql.Condition {
	switch c := c.(type) {
	case *rql.And:
		return &rql.And{Pos: c.Pos, Terms: pl.extractScriptTestsFromTerms(c.Terms, f)}
	case *rql.Or:
		return &rql.Or{Pos: c.Pos, Terms: pl.extractScriptTestsFromTerms(c.Terms, f)}
	case *rql.Not:
		return &rql.Not{Pos: c.Pos, Term: pl.extractScriptTests(c.Term, f)}
	case *rql.Exact:
		return &rql.Exact{Pos: c.Pos, Term: pl.extractScriptTests(c.Term, f)}
	case *rql.ScriptCondition:
		test := &rql.CallCondition{Pos: c.Pos}
		f.scriptTests, f.programs = append(f.scriptTests, test), append(f.programs, pl.planScriptCondition(&c.Script))
		return test
	case *rql.Compare:
		if call, ok := c.Left.(*rql.Call); ok && pl.findDeclaration(call) != nil {
			test := &rql.CallCondition{Pos: c.Pos, Call: call}
			f.addScriptTest(pl, test, pl.scriptExpression(call)+" "+scriptOperators[c.Op]+" "+pl.scriptExpression(c.Right))
			return test
		}
	}
	return c
}

func (pl *planner) extractScriptTestsFromTerms(terms []rql.Condition, f *filter) []rql.Condition {
	list := make([]rql.Condition, len(terms))
	for i, t := range terms {
		list[i] = pl.extractScriptTests(t, f)
	}
	return list
}

var scriptOperators = [...]string{
	rql.Equal: "===", rql.NotEqual: "!==", rql.Less: "<", rql.LessOrEqual: "<=", rql.Greater: ">", rql.GreaterOrEqual: ">=",
}

// compileCondition compiles the condition of the filter. Its declared functions run on the current
// row of r's projector.
func (f *filter) compileCondition(r *Result) (*condition.Condition, error) {
	scope := f.scope
	scope.CompileCall = func(t *rql.CallCondition) (condition.CallFunc, error) {
		testProgram := f.programs[slices.Index(f.scriptTests, t)]
		compiled, err := r.db.compile(testProgram)
		return func(string, jsondoc.Doc) (bool, error) {
			text, err := r.projector.run(testProgram, compiled)
			return string(text) == "true", err
		}, err
	}
	return condition.New(f.cond, scope)
}

// filteredMatches records which matches pass the filter clause and select distinct, which can only
// be decided by reading them. All matches are scanned once to compute the total. The outcome is
// recorded so that the matches need not be evaluated again when the requested page is read.
type filteredMatches struct {
	kept    []uint64 // bitmap with one bit per match
	scanned int      // number of matches scanned
	total   int64    // number of matches kept
}

func (m *filteredMatches) keep(i int) {
	for i>>6 >= len(m.kept) {
		m.kept = append(m.kept, 0)
	}
	m.kept[i>>6] |= 1 << (i & 63)
	m.total++
}

func (m *filteredMatches) has(i int) bool { return i>>6 < len(m.kept) && m.kept[i>>6]&(1<<(i&63)) != 0 }

// applyFilter scans the matches if the query has a filter clause or select distinct.
func (r *Result) applyFilter() error {
	f, distinct := r.plan.filter, r.plan.selection != nil && r.plan.selection.distinct
	if f == nil && !distinct {
		return nil
	}
	var cond *condition.Condition
	if f != nil {
		var err error
		if cond, err = f.compileCondition(r); err != nil {
			return err
		}
	}
	matches := &filteredMatches{}
	for row, err := range r.allMatches() {
		if err != nil {
			return err
		}
		if f != nil && matches.scanned == f.limit {
			break
		}
		matches.scanned++
		ok, err := r.passesFilter(cond, &row)
		if err != nil {
			return fmt.Errorf("filter %s: %w", row.Document.ID, err)
		}
		if ok && distinct {
			ok, err = r.acceptIfDistinct(&row)
		}
		if err != nil {
			return err
		}
		if ok {
			matches.keep(matches.scanned - 1)
		}
	}
	r.filtered, r.Total = matches, matches.total
	if f != nil {
		r.Scanned = int64(matches.scanned)
	}
	return nil
}

func (r *Result) passesFilter(c *condition.Condition, row *Row) (bool, error) {
	if c == nil {
		return true, nil
	}
	if err := r.projector.moveTo(r, row); err != nil {
		return false, err
	}
	doc := row.Document.Data
	if len(r.plan.loads) > 0 {
		var err error
		if doc, err = r.documentWithLoads(row); err != nil {
			return false, err
		}
	}
	return c.Holds(row.Document.ID, doc)
}

// documentWithLoads returns the row's document with one extra field for each item of the load
// clause. The field is named after the alias and holds the loaded documents.
func (r *Result) documentWithLoads(row *Row) (jsondoc.Doc, error) {
	p, doc := &r.projector, row.Document.Data
	for i := range p.loaded {
		text, ok := p.loaded[i].append(nil, func(dst []byte, d *docstore.Document) ([]byte, bool) { return d.AppendJSON(dst), true })
		if !ok {
			text = []byte("null")
		}
		var err error
		if doc, err = jsondoc.Set(doc, []string{r.plan.loads[i].alias}, text); err != nil {
			return nil, err
		}
	}
	return doc, nil
}
