package query

import (
	"errors"
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/scalar"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/script"
)

// Matcher is the compiled query of a subscription. It is given documents one at a time (see
// MatchBatch). A Matcher is immutable and safe for concurrent use.
//
// It is a Plan without the stage that finds rows: the where clause becomes its filter, and load,
// select and include work as in queries.
type Matcher struct {
	plan        Plan
	prefilter   *condition.Member // see Prefilter
	orderingKey *field            // nil if there is none
}

// MatcherOptions configures a Matcher.
type MatcherOptions struct {
	// OrderBy is the path of the ordering key, or empty for none. Documents with the same key are
	// delivered in etag order, to one worker at a time.
	OrderBy string
	// Scripts, if set, compiles the JavaScript immediately, so that NewMatcher reports its errors.
	// If it is nil, they surface on the first document.
	Scripts *script.Engine
}

// NewMatcher parses and validates the query of a subscription. Errors show their position in text.
func NewMatcher(text string, o MatcherOptions) (*Matcher, error) {
	s, err := rql.ParseSubscription(text)
	if err != nil {
		return nil, err
	}
	pl := newPlanner(s.Query, nil, PlanEnv{})
	pl.isSubscription, pl.revisions, pl.scope.BindsSizesLate = true, s.Revisions, true
	m := &Matcher{plan: Plan{revisions: s.Revisions}}
	pl.planFrom(&s.From, &m.plan)
	m.plan.loads = pl.planLoad(s.Load)
	m.plan.filter = pl.planFilter(rql.Rewrite(s.Where, missingAsNull), binding.Filter, nil)
	m.plan.selection = pl.planSelect(s.Select)
	m.plan.includes = pl.planIncludes(s.Include, m.plan.selection)
	m.plan.series = pl.series
	if pl.err == nil {
		m.prefilter = pl.planPrefilter(&m.plan)
	}
	if pl.err == nil && o.Scripts != nil {
		pl.err = m.checkScripts(&Database{Scripts: o.Scripts}, pl.undeclaredCalls)
	}
	if pl.err != nil {
		return nil, rql.WithExcerpt(pl.err, text)
	}
	if m.orderingKey, err = pl.planOrderingKey(o.OrderBy); err != nil {
		return nil, err
	}
	return m, nil
}

// checkScripts compiles all JavaScript and verifies that the functions called by conditions exist.
func (m *Matcher) checkScripts(db *Database, called []rql.Script) error {
	var programs []*program
	if m.plan.filter != nil {
		programs = append(programs, m.plan.filter.programs...)
	}
	if sel := m.plan.selection; sel != nil && sel.program != nil {
		programs = append(programs, sel.program)
	}
	for _, p := range programs {
		if _, err := db.compile(p); err != nil {
			return err
		}
	}
	return checkCalledFunctions(db.Scripts, called)
}

// planOrderingKey parses the path of the ordering key, which may start with the alias. For
// revisions, it drops a leading "Current", because the key is read from a revision, not a pair.
func (pl *planner) planOrderingKey(text string) (*field, error) {
	if text == "" {
		return nil, nil
	}
	path, err := rql.ParsePath(text)
	if err != nil {
		return nil, fmt.Errorf("option OrderBy: %w", err)
	}
	f := pl.resolveField(path)
	if pl.revisions && len(f.Path) > 1 && f.Path[0].Name == "Current" {
		f = pl.resolveField(&rql.Path{Pos: path.Pos, Segments: []rql.Segment{{Name: f.Path[1:].String(), Quoted: true}}})
	}
	if f.Slot > 0 || f.IsWholeDocument() {
		err := &InvalidError{
			Pos: path.Pos, What: "the ordering key must be a field of the document itself",
			Hint: "write a path such as Customer or ShipTo.City",
		}
		return nil, fmt.Errorf("option OrderBy: %w", rql.WithExcerpt(err, text))
	}
	return &f, nil
}

// Collection returns the collection as written in the query, or "" for @all_docs.
func (m *Matcher) Collection() string { return m.plan.collection }

// MatchesRevisions reports whether the items are pairs of revisions.
func (m *Matcher) MatchesRevisions() bool { return m.plan.revisions }

// HasIncludes reports whether the query has an include clause.
func (m *Matcher) HasIncludes() bool { return m.plan.includes != nil }

// Prefilter returns a condition that every document with an item satisfies, and that depends on
// nothing but the document. It returns nil if the query has no such condition.
//
// If the where clause has JavaScript, the prefilter is the terms of its "and" that come before the
// first script. A later term cannot exclude a document, because a script that fails produces an
// item. The same is true of a load clause, which runs before all terms.
func (m *Matcher) Prefilter() *condition.Member { return m.prefilter }

func (pl *planner) planPrefilter(p *Plan) *condition.Member {
	if p.filter == nil || p.revisions || len(p.loads) > 0 {
		return nil
	}
	scope := condition.Scope{Bind: pl.operandBinder(binding.Filter)}
	terms := rql.AppendConjuncts(nil, p.filter.tree)
	for i, term := range terms {
		if _, err := condition.NewMember(term, scope); err != nil { // the term has a script
			terms = terms[:i]
			break
		}
	}
	if len(terms) == 0 {
		return nil
	}
	prefilter, _ := condition.NewMember(rql.Conjoin(terms), scope) // each term is valid
	return prefilter
}

// CoversCollection reports whether documents of the collection belong to the subscription.
// @all_docs excludes the HiLo documents.
func (m *Matcher) CoversCollection(collection string) bool {
	if m.plan.allDocs {
		return !strings.EqualFold(collection, docpolicy.HiLoCollection)
	}
	return strings.EqualFold(collection, m.plan.collection) || fold(collection) == fold(m.plan.collection)
}

// OrderingKey returns the ordering key of a document or revision, or "" if it has none. Values that
// are equal under the = operator have the same key.
func (m *Matcher) OrderingKey(doc *docstore.Document) string {
	if m.orderingKey == nil {
		return ""
	}
	var buf [128]byte
	text, ok := m.orderingKey.AppendJSON(buf[:0], &binding.Row{Source: doc})
	if !ok {
		return ""
	}
	value, err := jsondoc.Parse(text)
	if err != nil { // collecting the path's values into an array exceeded the nesting limit
		return fold(string(text))
	}
	if value.Root().Kind() == jsondoc.Array {
		return fold(string(text))
	}
	if canonical, ok := scalar.AppendCanonical(nil, []byte(value.Root().Str())); ok {
		return fold(string(canonical))
	}
	key, _ := condition.Text(value.Root())
	return key
}

// isDocumentError reports whether err is specific to one document: it would recur for that document
// but not for others. Errors of the server and errors in the query are not specific to a document.
func isDocumentError(err error) bool {
	return hasErrorType[*script.ScriptError](err) || hasErrorType[*script.LimitError](err) || hasErrorType[*script.ResultError](err) ||
		hasErrorType[*script.EngineError](err) ||
		!hasErrorType[*script.ParseError](err) && !hasErrorType[*NoScriptEngineError](err) && isInvalidOrTooLarge(err)
}

func hasErrorType[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}

func isInvalidOrTooLarge(err error) bool {
	kind := fault.Of(err)
	return kind == fault.Invalid || kind == fault.TooLarge
}
