package query

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/lucene"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/text"
)

// translateCondition translates an RQL condition into an index query.
// docs/reference/query-semantics.md defines what each condition matches.
func (t *translator) translateCondition(c rql.Condition) inverted.Query {
	switch c := c.(type) {
	case *rql.Constant:
		if c.Value {
			return inverted.All{}
		}
		return inverted.None{}
	case *rql.And:
		return inverted.And{Terms: t.translateConditions(c.Terms)}
	case *rql.Or:
		return inverted.Or{Terms: t.translateConditions(c.Terms)}
	case *rql.Not:
		return inverted.Not{Term: t.translateCondition(c.Term)}
	case *rql.Exact:
		return t.translateExact(c)
	case *rql.Compare:
		return t.translateCompare(c)
	case *rql.Between:
		return t.translateBetween(c)
	case *rql.In:
		return t.translateIn(c)
	case *rql.Exists:
		return inverted.Exists{Field: t.indexField(c.Field, t.comparisonKind())}
	case *rql.IsNull:
		field := t.operandField(c.Operand)
		return inverted.Or{Terms: []inverted.Query{t.equalQuery(field, mustParse("null")), inverted.Not{Term: existsQuery(field)}}}
	case *rql.Match:
		return t.translateMatch(c)
	case *rql.Search:
		return t.translateSearch(c)
	}
	return t.translateAdvancedCondition(c)
}

// translateAdvancedCondition translates the conditions that involve scoring, fuzzy matching or
// locations.
func (t *translator) translateAdvancedCondition(c rql.Condition) inverted.Query {
	switch c := c.(type) {
	case *rql.Boost:
		factor := t.evalNumber(c.Factor, "a non-negative factor", 0, math.MaxFloat64)
		return inverted.Boost{Term: t.translateCondition(c.Term), Factor: factor}
	case *rql.Intersect:
		return inverted.Intersect{Terms: t.translateConditions(c.Terms)}
	case *rql.Fuzzy:
		similarity := t.evalNumber(c.Factor, "a similarity from 0 to 1", 0, 1)
		text, _ := t.evalText(c.Term.Right)
		if err := condition.CheckLength(c.Term.Right, text, "fuzzy", condition.FuzzyBytesMax); err != nil {
			t.fail(err)
		}
		return inverted.Fuzzy{Field: t.operandField(c.Term.Left), Text: text, Similarity: similarity}
	case *rql.Proximity:
		return t.translateProximity(c)
	case *rql.VectorSearch:
		return t.translateVectorSearch(c)
	case *rql.Spatial:
		return t.translateSpatial(c)
	case *rql.MoreLikeThis:
		return t.translateMoreLikeThis(c)
	case *rql.CallCondition:
		t.rejectDeclaredFunction(c.Call)
	default:
		name, _, _ := strings.Cut(rql.FormatCondition(c), "(")
		t.reject(c.Position(), name+"() is not supported in index queries", "")
	}
	return inverted.None{}
}

func (t *translator) translateConditions(conds []rql.Condition) []inverted.Query {
	terms := make([]inverted.Query, len(conds))
	for i, c := range conds {
		terms[i] = t.translateCondition(c)
	}
	return terms
}

func (t *translator) translateExact(c *rql.Exact) inverted.Query {
	outer := t.exact
	t.exact = true
	defer func() { t.exact = outer }()
	return t.translateCondition(c.Term)
}

func (t *translator) translateCompare(c *rql.Compare) inverted.Query {
	field := t.operandField(c.Left)
	switch c.Op {
	case rql.Equal:
		return t.equalQuery(field, t.evalValue(c.Right))
	case rql.NotEqual:
		return notEqualQuery(field, t.equalQuery(field, t.evalValue(c.Right)))
	case rql.Greater, rql.GreaterOrEqual:
		return t.rangeQuery(field, bounds{low: c.Right, lowExclusive: c.Op == rql.Greater})
	default:
		return t.rangeQuery(field, bounds{high: c.Right, highExclusive: c.Op == rql.Less})
	}
}

// equalQuery returns a query that compares a field with one value. IDs are looked up directly, not
// through terms.
func (t *translator) equalQuery(field string, v jsondoc.Value) inverted.Query {
	switch {
	case v.Kind() == jsondoc.Array && !t.isGrouped():
		return inverted.None{} // arrays are indexed item by item; only a group key can be a whole array
	case field != inverted.FieldID:
		return inverted.Equal{Field: field, Value: v}
	case v.Kind() == jsondoc.String:
		return inverted.IDs{IDs: []string{v.Str()}}
	}
	return inverted.None{} // an ID is always a string
}

// notEqualQuery negates a result of equalQuery. To match, a row must also have the field.
func notEqualQuery(field string, equal inverted.Query) inverted.Query {
	if field == inverted.FieldID {
		return inverted.Not{Term: equal}
	}
	return inverted.And{Terms: []inverted.Query{existsQuery(field), inverted.Not{Term: equal}}}
}

func existsQuery(field string) inverted.Query {
	if field == inverted.FieldID {
		return inverted.All{}
	}
	return inverted.Exists{Field: field}
}

func (t *translator) translateIn(c *rql.In) inverted.Query {
	field := t.operandField(c.Operand)
	if field == inverted.FieldID && !c.All {
		return inverted.IDs{IDs: distinctIDs(filterStrings(t.evalList(c.List)))}
	}
	terms := make([]inverted.Query, 0, len(c.List))
	for _, operand := range c.List {
		list := t.evalValue(operand)
		terms = slices.Grow(terms, list.Len())
		list.Flatten(func(v jsondoc.Value) bool {
			terms = append(terms, t.equalQuery(field, v))
			return true
		})
	}
	switch {
	case c.All:
		return inverted.And{Terms: terms}
	case len(terms) == 1:
		return terms[0]
	}
	return inverted.Or{Terms: terms}
}

func filterStrings(values []jsondoc.Value) []string {
	texts := slices.Grow([]string(nil), len(values))
	for _, v := range values {
		if v.Kind() == jsondoc.String {
			texts = append(texts, v.Str())
		}
	}
	return texts
}

func (t *translator) translateMatch(c *rql.Match) inverted.Query {
	m := inverted.Match{Field: t.operandField(c.Field), Pattern: inverted.Prefix, Text: t.matchText(c)}
	function := c.Func
	if function == rql.Like {
		var err error
		if function, m.Text, err = condition.TranslateLike(m.Text, c.Text.Position()); err != nil {
			t.fail(err)
		}
	}
	switch function {
	case rql.Lucene:
		return t.translateLucene(m.Field, c)
	case rql.StartsWith, rql.Like:
	case rql.EndsWith:
		m.Pattern = inverted.Suffix
	case rql.Regex:
		m.Pattern = inverted.Regex
		m.Text = t.regexPattern(m.Text, c.Text.Position())
	}
	return m
}

func (t *translator) translateLucene(field string, c *rql.Match) inverted.Query {
	at := c.Text.Position()
	regex := func(pattern string) string { return t.regexPattern(pattern, at) }
	q, err := lucene.Parse(lucene.Field{Name: field, Exists: existsQuery(field), Regex: regex}, t.matchText(c))
	if err != nil {
		t.reject(at, err.Error(), "use Lucene syntax, or search(), startsWith() and fuzzy() instead")
	}
	return q
}

// matchText returns the string argument of startsWith and similar functions.
func (pl *planner) matchText(c *rql.Match) string {
	text := pl.evalValue(c.Text)
	if pl.err == nil && text.Kind() != jsondoc.String {
		pl.fail(condition.NewNotStringError(c.Text, c.Func.String()))
	}
	return text.Str()
}

// regexPattern validates a regular expression and makes it case-insensitive outside exact(…).
func (t *translator) regexPattern(text string, at rql.Pos) string {
	if len(text) > condition.PatternBytesMax {
		t.reject(at, fmt.Sprintf("the pattern has more than %d bytes", condition.PatternBytesMax), "")
	}
	if _, err := regexp.Compile(text); err != nil {
		t.reject(at, "invalid pattern: "+strings.TrimPrefix(err.Error(), "error parsing regexp: "),
			"use RE2 syntax, which has no lookaround or backreferences")
	}
	if t.exact {
		return text
	}
	return "(?i)" + text
}

func (t *translator) translateSearch(c *rql.Search) inverted.Query {
	s := inverted.Search{Field: t.indexField(c.Field, index.Search), AllWords: c.Operator == rql.SearchAnd}
	var ok bool
	if s.Text, ok = t.evalText(c.Terms); !ok {
		return inverted.None{}
	}
	return s
}

func (t *translator) translateProximity(c *rql.Proximity) inverted.Query {
	distance := t.evalNumber(c.Distance, "a non-negative number of words", 0, math.MaxInt32)
	s, ok := t.translateSearch(c.Term).(inverted.Search)
	if !ok {
		return inverted.None{}
	}
	if strings.Contains(s.Text, "*") {
		t.reject(c.Term.Terms.Position(), "proximity() takes whole words", "remove the *")
	}
	if err := condition.CheckLength(c.Term.Terms, s.Text, "proximity", condition.ProximityBytesMax); err != nil {
		t.fail(err)
	}
	if t.requirements != nil {
		t.require(index.RequiredField{Kind: index.Search, Path: t.indexedPath(c.Term.Field), Positions: true})
	}
	if len(strings.Fields(s.Text)) < 2 && len(text.Default().Phrase(s.Text).Terms) < 2 {
		t.officialClientErr = &InvalidError{
			Pos: c.Term.Terms.Position(), What: "proximity() needs multiple search terms", Hint: "use search() for one word",
		}
	}
	return inverted.Proximity{Search: s, Distance: int(distance), AsLucene: true}
}
