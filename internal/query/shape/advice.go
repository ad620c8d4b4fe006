package shape

import (
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/query/rql"
)

// AdviceKind is a way to make a query cheaper.
type AdviceKind string

// The kinds of advice.
const (
	FilterToWhere AdviceKind = "FilterToWhere"
	StreamResults AdviceKind = "StreamResults"
	StopWaiting   AdviceKind = "StopWaiting"
)

// Advice describes how to make the queries of a shape cheaper.
type Advice struct {
	Kind       AdviceKind
	Text       string
	Query      string // the query to send instead, printed as a shape
	Calls      int64  // the number of executions that it would have helped
	LastSeenAt time.Time
}

func (e *entry) updateAdvice(x *Execution) {
	if x.Scanned > scannedPerResultMax*max(x.PageMatches, 1) {
		e.advise(FilterToWhere, x, adviseWhere)
	}
	if x.Skipped > skippedMax && x.Shape.Kind == Query {
		e.advise(StreamResults, x, adviseStream)
	}
	// A patch or delete on a stale index would change the wrong documents, so it should wait.
	if x.StaleWait > max(staleWaitMax, x.Duration/2) && (x.Shape.Kind == Query || x.Shape.Kind == Stream) {
		e.advise(StopWaiting, x, adviseNoWait)
	}
}

// advise counts x for a kind of advice. The first time, it calls rewrite with a shallow copy of the
// query. rewrite changes the copy and returns the text of the advice, or "" if it cannot help.
func (e *entry) advise(kind AdviceKind, x *Execution, rewrite func(*rql.Query) string) {
	i := slices.IndexFunc(e.advice, func(a Advice) bool { return a.Kind == kind })
	if i < 0 {
		q := *x.Query
		text := rewrite(&q)
		i = len(e.advice)
		e.advice = append(e.advice, Advice{Kind: kind, Text: text, Query: truncate(string(q.AppendShape(nil)))})
	}
	e.advice[i].Calls++
	e.advice[i].LastSeenAt = x.StartedAt.UTC()
}

func (e *entry) adviceSince(cutoff time.Time) []Advice {
	var list []Advice
	for _, a := range e.advice {
		if a.Text != "" && !a.LastSeenAt.Before(cutoff) {
			list = append(list, a)
		}
	}
	return list
}

func adviseStream(q *rql.Query) string {
	q.Limit = nil
	return "Each page passes over all results before it, here more than 10,000. " +
		"To read all results, stream the query once instead of paging."
}

func adviseNoWait(*rql.Query) string {
	return "The query spends most of its time waiting for a stale index. " +
		"Send it without WaitForNonStaleResults, and load by ID the documents that must be current."
}

// adviseWhere moves the conditions that an index can evaluate from the filter to the where clause.
func adviseWhere(q *rql.Query) string {
	if !canExtendWhere(q) {
		return ""
	}
	var moved, remaining []rql.Condition
	for _, term := range conjuncts(q.Filter) {
		if isIndexable(q, term) {
			moved = append(moved, term)
		} else {
			remaining = append(remaining, term)
		}
	}
	if len(moved) == 0 {
		return ""
	}
	q.Where = conjunction(slices.Concat(conjuncts(q.Where), moved))
	q.Filter = conjunction(remaining)
	var caveat string
	if q.FilterLimit != nil {
		caveat = " The query may then find more, because filter_limit does not apply to where."
	}
	if q.Filter == nil {
		q.FilterLimit = nil
	}
	const problem = "The filter reads more than 100 documents for each result. "
	if q.From.Kind == rql.Index {
		return problem + "Add its fields to the index if they are missing, and move the conditions into where." + caveat
	}
	return problem + "Move its conditions into where, which uses an index." + caveat
}

// canExtendWhere reports whether more conditions in the where clause can replace a filter. The
// single row of an aggregate hides how many documents the filter kept, so such queries are excluded.
func canExtendWhere(q *rql.Query) bool {
	for _, term := range conjuncts(q.Where) {
		switch term.(type) {
		case *rql.Intersect, *rql.MoreLikeThis:
			return false
		}
	}
	isAggregate := func(item rql.SelectItem) bool { return rql.ContainsValue(item.Value, rql.IsAggregate) }
	return len(q.GroupBy) == 0 && (q.Select == nil || !q.Select.Distinct && !slices.ContainsFunc(q.Select.Items, isAggregate))
}

// conjuncts returns the conditions that must all hold for c to hold. c may be nil.
func conjuncts(c rql.Condition) []rql.Condition {
	switch c := c.(type) {
	case nil:
		return nil
	case *rql.And:
		return c.Terms
	}
	return []rql.Condition{c}
}

// conjunction is the inverse of conjuncts.
func conjunction(terms []rql.Condition) rql.Condition {
	switch len(terms) {
	case 0:
		return nil
	case 1:
		return terms[0]
	}
	return &rql.And{Terms: terms}
}

// isIndexable reports whether c only compares fields of the queried document with constants.
func isIndexable(q *rql.Query, c rql.Condition) bool {
	needsFilter := func(term rql.Condition) bool { return !isIndexable(q, term) }
	switch c := c.(type) {
	case *rql.And:
		return !slices.ContainsFunc(c.Terms, needsFilter)
	case *rql.Or:
		return !slices.ContainsFunc(c.Terms, needsFilter)
	case *rql.Not:
		return isIndexable(q, c.Term)
	case *rql.Exact:
		return isIndexable(q, c.Term)
	case *rql.Exists:
		return isOwnField(q, c.Field)
	case *rql.Compare:
		return isOwnField(q, c.Left) && areConstants(c.Right)
	case *rql.Between:
		return isOwnField(q, c.Operand) && areConstants(c.Low, c.High)
	case *rql.In:
		return isOwnField(q, c.Operand) && areConstants(c.List...)
	case *rql.Match:
		return (c.Func == rql.StartsWith || c.Func == rql.EndsWith) && isOwnField(q, c.Field) && areConstants(c.Text)
	}
	return false
}

// isOwnField reports whether v is a field of the queried document, and not of a loaded one.
func isOwnField(q *rql.Query, v rql.Value) bool {
	path, ok := v.(*rql.Path)
	if !ok {
		return false
	}
	root, _, _ := strings.Cut(strings.TrimPrefix(path.Text(), q.From.Alias+"."), ".")
	root = strings.TrimSuffix(root, "[]")
	return !slices.ContainsFunc(q.Load, func(item rql.LoadItem) bool { return item.Alias == root })
}

func areConstants(values ...rql.Value) bool {
	for _, v := range values {
		switch v.(type) {
		case *rql.Path, *rql.Call, *rql.Case:
			return false
		}
	}
	return true
}
