package query

import (
	"fmt"
	"math"
	"regexp"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// translateCondition translates an RQL condition into an index query. docs/querying.md defines the
// semantics of both.
func (t *translator) condition(c rql.Condition) inverted.Query {
	switch c := c.(type) {
	case *rql.Constant:
		if c.Value {
			return inverted.All{}
		}
		return inverted.None{}
	case *rql.And:
		return inverted.And{Terms: t.conditions(c.Terms)}
	case *rql.Or:
		return inverted.Or{Terms: t.conditions(c.Terms)}
	case *rql.Not:
		return inverted.Not{Term: t.condition(c.Term)}
	case *rql.Exact:
		return t.exactCondition(c)
	case *rql.Compare:
		return t.compare(c)
	case *rql.Between:
		return t.between(c)
	case *rql.In:
		return t.in(c)
	case *rql.Exists:
		return inverted.Exists{Field: t.field(c.Field, t.comparisonKind())}
	case *rql.Match:
		return t.match(c)
	case *rql.Search:
		return t.search(c)
	}
	return t.searchCondition(c)
}

// translateSearchCondition translates the conditions that involve scoring, fuzzy matching or
// locations.
func (t *translator) searchCondition(c rql.Condition) inverted.Query {
	switch c := c.(type) {
	case *rql.Boost:
		factor := t.number(c.Factor, "a factor from 0", 0, math.MaxFloat64)
		return inverted.Boost{Term: t.condition(c.Term), Factor: factor}
	case *rql.Intersect:
		return inverted.Intersect{Terms: t.conditions(c.Terms)}
	case *rql.Fuzzy:
		similarity := t.number(c.Factor, "a similarity from 0 to 1", 0, 1)
		text, _ := t.text(c.Term.Right)
		if err := condition.CheckLength(c.Term.Right, text, "fuzzy", condition.FuzzyBytesMax); err != nil {
			t.fail(err)
		}
		return inverted.Fuzzy{Field: t.operand(c.Term.Left), Text: text, Similarity: similarity}
	case *rql.Proximity:
		return t.near(c)
	case *rql.Spatial:
		return t.spatial(c)
	case *rql.MoreLikeThis:
		return t.moreLikeThis(c)
	case *rql.Test:
		t.checkBuiltIn(c.Call)
	default:
		name, _, _ := strings.Cut(rql.FormatCondition(c), "(")
		t.reject(c.Position(), name+"() is not supported in index queries", "")
	}
	return inverted.None{}
}

func (t *translator) conditions(all []rql.Condition) []inverted.Query {
	terms := make([]inverted.Query, len(all))
	for i, c := range all {
		terms[i] = t.condition(c)
	}
	return terms
}

func (t *translator) exactCondition(c *rql.Exact) inverted.Query {
	outer := t.exact
	t.exact = true
	defer func() { t.exact = outer }()
	return t.condition(c.Term)
}

func (t *translator) compare(c *rql.Compare) inverted.Query {
	field := t.operand(c.Left)
	switch c.Op {
	case rql.Equal:
		return t.equal(field, t.value(c.Right))
	case rql.NotEqual:
		return notEqual(field, t.equal(field, t.value(c.Right)))
	case rql.Greater, rql.GreaterOrEqual:
		return t.rangeQuery(field, bounds{low: c.Right, lowOpen: c.Op == rql.Greater})
	default:
		return t.rangeQuery(field, bounds{high: c.Right, highOpen: c.Op == rql.Less})
	}
}

// equalQuery returns a query that compares a field with one value. IDs are looked up directly, not
// through terms.
func (t *translator) equal(field string, v jsondoc.Value) inverted.Query {
	switch {
	case v.Kind() == jsondoc.Array && !t.grouped():
		return inverted.None{} // arrays are indexed item by item; only a group key can be a whole array
	case field != inverted.FieldID:
		return inverted.Equal{Field: field, Value: v}
	case v.Kind() == jsondoc.String:
		return inverted.IDs{IDs: []string{v.Str()}}
	}
	return inverted.None{} // an ID is always a string
}

// notEqualQuery returns a query that matches if the field exists and equal does not match.
func notEqual(field string, equal inverted.Query) inverted.Query {
	if field == inverted.FieldID {
		return inverted.Not{Term: equal}
	}
	return inverted.And{Terms: []inverted.Query{exists(field), inverted.Not{Term: equal}}}
}

func exists(field string) inverted.Query {
	if field == inverted.FieldID {
		return inverted.All{}
	}
	return inverted.Exists{Field: field}
}

func (t *translator) in(c *rql.In) inverted.Query {
	field := t.operand(c.Operand)
	values := t.list(c.List)
	if field == inverted.FieldID && !c.All {
		return inverted.IDs{IDs: distinctIDs(stringsOf(values))}
	}
	terms := make([]inverted.Query, len(values))
	for i, v := range values {
		terms[i] = t.equal(field, v)
	}
	switch {
	case c.All:
		return inverted.And{Terms: terms}
	case len(terms) == 1:
		return terms[0]
	}
	return inverted.Or{Terms: terms}
}

func stringsOf(values []jsondoc.Value) []string {
	var texts []string
	for _, v := range values {
		if v.Kind() == jsondoc.String {
			texts = append(texts, v.Str())
		}
	}
	return texts
}

func (t *translator) match(c *rql.Match) inverted.Query {
	m := inverted.Match{Field: t.operand(c.Field), Pattern: inverted.Prefix, Text: t.matchText(c)}
	switch c.Func {
	case rql.Lucene:
		return t.lucene(m.Field, c)
	case rql.StartsWith:
	case rql.EndsWith:
		m.Pattern = inverted.Suffix
	case rql.Regex:
		m.Pattern = inverted.Regex
		m.Text = t.pattern(m.Text, c.Text.Position())
	}
	return m
}

// matchText returns the string argument of startsWith and similar functions.
func (b *planner) matchText(c *rql.Match) string {
	text := b.value(c.Text)
	if b.err == nil && text.Kind() != jsondoc.String {
		b.fail(condition.NotStringError(c.Text, c.Func.String()))
	}
	return text.Str()
}

// pattern validates a regular expression and makes it case-insensitive outside exact(…).
func (t *translator) pattern(text string, at rql.Pos) string {
	if len(text) > condition.PatternBytesMax {
		t.reject(at, fmt.Sprintf("the pattern has more than %d bytes", condition.PatternBytesMax), "")
	}
	if _, err := regexp.Compile(text); err != nil {
		t.reject(at, "invalid pattern: "+strings.TrimPrefix(err.Error(), "error parsing regexp: "),
			"its syntax is that of RE2, without look-around and references back")
	}
	if t.exact {
		return text
	}
	return "(?i)" + text
}

func (t *translator) search(c *rql.Search) inverted.Query {
	s := inverted.Search{Field: t.field(c.Field, index.Search), AllWords: c.Operator == rql.SearchAnd}
	var ok bool
	if s.Text, ok = t.text(c.Terms); !ok {
		return inverted.None{}
	}
	return s
}

func (t *translator) near(c *rql.Proximity) inverted.Query {
	distance := t.number(c.Distance, "a number of words from 0", 0, math.MaxInt32)
	s, ok := t.search(c.Term).(inverted.Search)
	if !ok {
		return inverted.None{}
	}
	if strings.Contains(s.Text, "*") {
		t.reject(c.Term.Terms.Position(), "proximity() takes whole words", "leave out the *")
	}
	if err := condition.CheckLength(c.Term.Terms, s.Text, "proximity", condition.ProximityBytesMax); err != nil {
		t.fail(err)
	}
	if t.requirements != nil {
		t.require(index.RequiredField{Kind: index.Search, Path: t.includePath(c.Term.Field), Positions: true})
	}
	return inverted.Proximity{Search: s, Distance: int(distance)}
}
