package query

import (
	"errors"
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/script"
)

// Matcher is the query of a subscription, ready to be given documents one at a time (see Matches). It never changes, so any number of goroutines may use it.
//
// It is a Plan without the half that finds rows: where becomes its filter, and load, select and include are those of queries.
type Matcher struct {
	plan  Plan
	holds *condition.Condition // of where, if that has no JavaScript: then batches share it
	key   *field               // nil: there is no ordering key
}

// MatcherOptions is what a Matcher needs beside its query.
type MatcherOptions struct {
	// OrderBy is the path of the ordering key; empty for none.
	OrderBy string
	// Scripts compiles the JavaScript at once, so that a mistake in it is refused now. With nil it shows with the first document.
	Scripts *script.Engine
}

// NewMatcher reads and checks the query of a subscription. Errors show their place in the text.
func NewMatcher(text string, o MatcherOptions) (*Matcher, error) {
	s, err := rql.ParseSubscription(text)
	if err != nil {
		return nil, err
	}
	b := planner{alias: s.From.Alias, declarations: s.Declarations, scripts: scriptsOf(s.Query), revisions: s.Revisions}
	m := &Matcher{plan: Plan{revisions: s.Revisions}}
	b.planFrom(&s.From, &m.plan)
	m.plan.loads = b.planLoad(s.Load)
	m.plan.filter = b.planFilter(missingAsNull(s.Where), nil)
	m.plan.selection = b.planSelect(s.Select)
	m.plan.includes = b.planIncludes(s.Include)
	m.plan.series = b.series
	if f := m.plan.filter; f != nil && len(f.tests) == 0 && b.err == nil {
		m.holds, b.err = condition.New(f.text, f.scope)
	}
	if b.err == nil && o.Scripts != nil {
		b.err = m.checkScripts(&Database{Scripts: o.Scripts}, b.called)
	}
	if b.err != nil {
		return nil, rql.Show(b.err, text)
	}
	if m.key, err = b.planKey(o.OrderBy); err != nil {
		return nil, err
	}
	return m, nil
}

// checkScripts compiles all JavaScript, and makes sure that the functions that conditions call exist.
func (m *Matcher) checkScripts(db *Database, called []rql.Script) error {
	var programs []*program
	if m.plan.filter != nil {
		programs = append(programs, m.plan.filter.tests...)
	}
	if sel := m.plan.selection; sel != nil && sel.program != nil {
		programs = append(programs, sel.program)
	}
	for _, p := range programs {
		if _, err := db.compile(p); err != nil {
			return err
		}
	}
	return checkCalled(db.Scripts, called)
}

// planKey reads the path of the ordering key, which may begin with the alias.
func (b *planner) planKey(text string) (*field, error) {
	if text == "" {
		return nil, nil
	}
	path, err := rql.ParsePath(text)
	if err != nil {
		return nil, fmt.Errorf("option OrderBy: %w", err)
	}
	f := b.field(path)
	if b.revisions && len(f.steps) > 1 && f.steps[0].name == "Current" {
		f.steps = f.steps[1:]
	}
	if f.of > 0 || len(f.steps) == 0 {
		err := &InvalidError{Pos: path.Pos, What: "the ordering key must be a field of the document itself", Instead: "write a path such as Customer or ShipTo.City"}
		return nil, fmt.Errorf("option OrderBy: %w", rql.Show(err, text))
	}
	return &f, nil
}

// Collection returns the collection as the query writes it; empty for @all_docs.
func (m *Matcher) Collection() string { return m.plan.collection }

// Revisions reports whether the items are pairs of revisions.
func (m *Matcher) Revisions() bool { return m.plan.revisions }

// HasIncludes reports whether the query has an include clause.
func (m *Matcher) HasIncludes() bool { return m.plan.includes != nil }

// Covers reports whether documents of the collection belong to the subscription. @all_docs leaves out those from which clients take their IDs.
func (m *Matcher) Covers(collection string) bool {
	if m.plan.all {
		return !strings.EqualFold(collection, docstore.HiLoCollection)
	}
	return strings.EqualFold(collection, m.plan.collection) || fold(collection) == fold(m.plan.collection)
}

// Key returns the ordering key of a document or revision; empty when it has none. Values that = takes for equal have one key.
func (m *Matcher) Key(doc *docstore.Document) string {
	if m.key == nil {
		return ""
	}
	var buf [128]byte
	text, ok := m.key.appendIn(buf[:0], doc)
	if !ok {
		return ""
	}
	value, err := jsondoc.Parse(text)
	if err != nil { // nested too deep by the array around it
		return fold(string(text))
	}
	if value.Root().Kind() == jsondoc.Array {
		return fold(string(text))
	}
	key, _ := condition.Text(value.Root())
	return key
}

// isDocumentsFault tells errors that would come again with this document, but not with others, from those of the server and of the query.
func isDocumentsFault(err error) bool {
	return isA[*script.ScriptError](err) || isA[*script.LimitError](err) || isA[*script.ResultError](err) || isA[*script.EngineError](err) ||
		!isA[*script.ParseError](err) && !isA[*ScriptsMissingError](err) && isRefusal(err)
}

func isA[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}

func isRefusal(err error) bool {
	kind := fault.Of(err)
	return kind == fault.Invalid || kind == fault.TooLarge
}
