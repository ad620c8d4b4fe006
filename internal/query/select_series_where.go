package query

import (
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// seriesPredicate reports whether an entry matches. A nil predicate matches all entries.
type seriesPredicate func(sr *seriesReader, e *timeseries.Entry) (bool, error)

// planSeriesWhere plans the where clause of a time series query. Conditions on values and times
// become numeric comparisons. Conditions on the tag or its document are evaluated by package
// condition, once per tag.
func (pl *planner) planSeriesWhere(c rql.Condition, tagAlias string) seriesPredicate {
	switch c := c.(type) {
	case nil:
		return nil
	case *rql.And:
		return combinePredicates(pl.planSeriesTerms(c.Terms, tagAlias), true)
	case *rql.Or:
		return combinePredicates(pl.planSeriesTerms(c.Terms, tagAlias), false)
	case *rql.Not:
		term := pl.planSeriesWhere(c.Term, tagAlias)
		return func(sr *seriesReader, e *timeseries.Entry) (bool, error) {
			ok, err := term(sr, e)
			return !ok, err
		}
	case *rql.Constant:
		return func(*seriesReader, *timeseries.Entry) (bool, error) { return c.Value, nil }
	}
	path := testedField(c)
	if path == nil {
		pl.reject(c.Position(), rql.FormatCondition(c)+" is not supported on time series entries", seriesFieldsHint)
		return nil
	}
	first := path.Segments[0]
	switch {
	case tagAlias != "" && first.Name == tagAlias:
		return pl.tagPredicate(c, tagAlias, true)
	case strings.EqualFold(first.Name, "tag") && len(path.Segments) == 1:
		return pl.tagPredicate(c, "", false)
	case strings.EqualFold(first.Name, "value") && len(path.Segments) == 1:
		return pl.numberPredicate(c, func(e *timeseries.Entry) (float64, bool) { return e.Values[0], true })
	case strings.EqualFold(first.Name, "values") && first.Indexed:
		return pl.numberPredicate(c, func(e *timeseries.Entry) (float64, bool) {
			if first.Index >= len(e.Values) {
				return 0, false
			}
			return e.Values[first.Index], true
		})
	case strings.EqualFold(first.Name, "timestamp") && len(path.Segments) == 1:
		return pl.timePredicate(c)
	}
	pl.reject(path.Pos, "entries have no "+path.Text(), seriesFieldsHint)
	return nil
}

const seriesFieldsHint = "use Value, Values[n], Tag, Timestamp, or the tag's document after load Tag as …"

func (pl *planner) planSeriesTerms(terms []rql.Condition, tagAlias string) []seriesPredicate {
	predicates := make([]seriesPredicate, len(terms))
	for i, t := range terms {
		predicates[i] = pl.planSeriesWhere(t, tagAlias)
	}
	return predicates
}

// combinePredicates returns the conjunction of predicates if requireAll is set, and their
// disjunction otherwise.
func combinePredicates(predicates []seriesPredicate, requireAll bool) seriesPredicate {
	return func(sr *seriesReader, e *timeseries.Entry) (bool, error) {
		for _, predicate := range predicates {
			if ok, err := predicate(sr, e); err != nil || ok != requireAll {
				return ok, err
			}
		}
		return requireAll, nil
	}
}

// testedField returns the field that c tests, or nil if there is none.
func testedField(c rql.Condition) *rql.Path {
	if exact, ok := c.(*rql.Exact); ok {
		return testedField(exact.Term)
	}
	path, _ := rql.Subject(c).(*rql.Path)
	return path
}

// tagPredicate returns a predicate that evaluates c on the tag, presented as a field named Tag, or
// on the document that the tag names.
func (pl *planner) tagPredicate(c rql.Condition, alias string, loadDocument bool) seriesPredicate {
	cond, err := condition.New(c, condition.Scope{Alias: alias, Params: pl.params.doc})
	if err != nil {
		pl.fail(err)
		return nil
	}
	condIndex := pl.tagConditionCount
	pl.tagConditionCount++
	return func(sr *seriesReader, e *timeseries.Entry) (bool, error) {
		key := tagResultKey{e.Tag, condIndex}
		if ok, known := sr.tagResults[key]; known {
			return ok, nil
		}
		doc, id, err := sr.tagDocument(e.Tag, loadDocument)
		if err != nil {
			return false, err
		}
		ok, err := cond.Holds(id, doc)
		if sr.tagResults == nil || len(sr.tagResults) >= relatedCacheMax {
			sr.tagResults = map[tagResultKey]bool{}
		}
		sr.tagResults[key] = ok
		return ok, err
	}
}

// tagResultKey identifies the cached result of one condition for one tag.
type tagResultKey struct {
	tag       string
	condIndex int
}

// tagDocument returns the document that a tag condition is evaluated on. That is {"Tag": …}, unless
// loadDocument is set: then it is the document whose ID is the tag, or {} if there is none.
func (sr *seriesReader) tagDocument(tag string, loadDocument bool) (doc jsondoc.Doc, id string, err error) {
	text := []byte("{}")
	if loadDocument {
		found, err := sr.r.loadRelated(tag)
		if err != nil {
			return nil, "", err
		}
		if found != nil {
			return found.Data, found.ID, nil
		}
	} else if tag != "" {
		text = append(jsondoc.AppendString([]byte(`{"Tag":`), tag), '}')
	} else {
		text = []byte(`{"Tag":null}`)
	}
	doc, err = jsondoc.Parse(text)
	return doc, "", err
}

// numberPredicate returns a predicate that compares one value of each entry.
func (pl *planner) numberPredicate(c rql.Condition, getValue func(*timeseries.Entry) (float64, bool)) seriesPredicate {
	matches := pl.comparisonPredicate(c, func(v rql.Value) float64 {
		switch v := v.(type) {
		case *rql.NumberLit:
			f, _ := v.Float64()
			return f
		case *rql.Param:
			value, err := pl.params.get(v)
			if err != nil {
				pl.fail(err)
				return 0
			}
			if f, ok := value.Float64(); ok {
				return f
			}
		}
		pl.reject(v.Position(), "time series values can only be compared with numbers, not with "+rql.FormatValue(v), "")
		return 0
	})
	return func(_ *seriesReader, e *timeseries.Entry) (bool, error) {
		v, ok := getValue(e)
		return ok && matches(v), nil
	}
}

// timePredicate returns a predicate that compares the time of each entry. A float64 holds Unix
// milliseconds exactly for about 285,000 years.
func (pl *planner) timePredicate(c rql.Condition) seriesPredicate {
	matches := pl.comparisonPredicate(c, func(v rql.Value) float64 { return float64(pl.evalInstant(v, 0)) })
	return func(_ *seriesReader, e *timeseries.Entry) (bool, error) { return matches(float64(e.At)), nil }
}

// comparisonPredicate converts c to a predicate on numbers, using evalOperand for its operands.
func (pl *planner) comparisonPredicate(c rql.Condition, evalOperand func(rql.Value) float64) func(float64) bool {
	switch c := c.(type) {
	case *rql.Compare:
		x := evalOperand(c.Right)
		switch c.Op {
		case rql.Equal:
			return func(v float64) bool { return v == x }
		case rql.NotEqual:
			return func(v float64) bool { return v != x }
		case rql.Less:
			return func(v float64) bool { return v < x }
		case rql.LessOrEqual:
			return func(v float64) bool { return v <= x }
		case rql.Greater:
			return func(v float64) bool { return v > x }
		case rql.GreaterOrEqual:
			return func(v float64) bool { return v >= x }
		}
	case *rql.Between:
		low, high := evalOperand(c.Low), evalOperand(c.High)
		return func(v float64) bool { return low <= v && v <= high }
	case *rql.In:
		if !c.All {
			list := map[float64]bool{}
			for _, item := range c.List {
				list[evalOperand(item)] = true
			}
			return func(v float64) bool { return list[v] }
		}
	}
	pl.reject(c.Position(), rql.FormatCondition(c)+" is not supported on values and timestamps", "compare them, or use between or in")
	return nil
}
