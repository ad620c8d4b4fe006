package rql_test

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/query/rql"
)

// Printing a tree of any shape and parsing the result gives the same tree.
func TestString_ParsesToTheSameTree(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		q := drawQuery(t)
		printed := q.String()
		got, err := rql.Parse(printed)
		if err != nil {
			t.Fatalf("%v\nprinted: %s", err, printed)
		}
		if diff := diffTrees(q, got); diff != "" {
			t.Fatalf("-drawn +parsed:\n%s\nprinted: %s", diff, printed)
		}
	})
}

// White space, comments and a trailing semicolon do not affect the tree.
func TestParse_IgnoresLayout(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		q := drawQuery(t)
		if q.Update != nil || len(q.Declarations) > 0 || q.Select != nil && q.Select.Object != nil {
			t.Skip("JavaScript keeps its layout")
		}
		separator := rapid.SampledFrom([]string{"  ", "\n", "\t", " /* x */ ", " // y\n", "\r\n"}).Draw(t, "blank")
		got, err := rql.Parse(replaceSpaces(q.String(), separator) + ";")
		if err != nil {
			t.Fatal(err)
		}
		if diff := diffTrees(q, got); diff != "" {
			t.Fatalf("-drawn +parsed:\n%s", diff)
		}
	})
}

// replaceSpaces replaces each space outside quotes with separator.
func replaceSpaces(text, separator string) string {
	var b strings.Builder
	quoted := false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\' && quoted:
			b.WriteString(text[i : i+2])
			i++
		case c == '\'':
			quoted = !quoted
			b.WriteByte(c)
		case c == ' ' && !quoted:
			b.WriteString(separator)
		default:
			b.WriteByte(c)
		}
	}
	return b.String()
}

// drawQuery draws a random syntax tree. The other draw functions draw its parts. In them, an
// expression such as rql.CompareOp(rapid.IntRange(0, 5).Draw(…)) draws one of the constants of that
// type by its number.

func drawQuery(t *rapid.T) *rql.Query {
	q := &rql.Query{From: drawFrom(t)}
	q.Declarations = drawDeclarations(t)
	q.GroupBy = drawMany(t, "group", 0, drawGroupKey)
	q.OrderBy = drawMany(t, "order", 0, drawOrderItem)
	q.Load = drawMany(t, "load", 0, func(t *rapid.T) rql.LoadItem {
		item := rql.LoadItem{Alias: drawName(t), Array: rapid.Bool().Draw(t, "array")}
		if rapid.IntRange(0, 3).Draw(t, "by parameter") == 0 {
			item.ID = &rql.Param{Name: "id"}
		} else {
			item.Path = drawPath(t)
		}
		return item
	})
	q.Include = drawMany(t, "include", 0, drawInclude)
	if oneInThree(t) {
		q.Where = drawCondition(t, 3)
	}
	if oneInThree(t) {
		q.Filter = drawCondition(t, 2)
	}
	switch rapid.IntRange(0, 3).Draw(t, "end") {
	case 0:
		q.Select = drawSelect(t)
	case 1:
		q.Update = drawScript(t)
	}
	if oneInThree(t) {
		q.Limit = &rql.Limit{Size: drawCount(t)}
		if oneInThree(t) {
			q.Limit.Offset = drawCount(t)
		}
	}
	if oneInThree(t) {
		q.FilterLimit = drawCount(t)
	}
	return q
}

func oneInThree(t *rapid.T) bool { return rapid.IntRange(0, 2).Draw(t, "maybe") == 0 }

// drawMany draws a list of countMin to three items. If countMin is 0, the list has at most one
// item, which keeps queries short.
func drawMany[T any](t *rapid.T, label string, countMin int, draw func(*rapid.T) T) []T {
	n := rapid.IntRange(0, 3).Draw(t, label)
	if countMin == 0 && n > 1 {
		n = 0
	}
	var items []T
	for range max(n, countMin) {
		items = append(items, draw(t))
	}
	return items
}

func oneOf[T any](t *rapid.T, label string, values ...T) T {
	return rapid.SampledFrom(values).Draw(t, label)
}

// textGenerator generates the contents of strings and quoted names: random strings, and strings
// that need escapes or look like comments, keywords, parameters or paths.
var textGenerator = rapid.OneOf(
	rapid.SampledFrom([]string{"", "a", "it's", `back\slash`, "\"", "\n\t\r\b\f\x01\x7f", "ü€😀", "--", "/*", "//", "from", "$x", "a.b[]", "''"}),
	rapid.String(),
)

// drawIdent draws an identifier. It appends an underscore to a keyword, which would not parse as a
// name.
func drawIdent(t *rapid.T) string {
	s := rapid.StringMatching(`[a-zA-Z_@ü][a-z0-9_@-]{0,5}`).Draw(t, "ident")
	switch lower := strings.ToLower(s); lower {
	case "not", "true", "false", "null", "all", "in", "and", "or", "as", "asc", "desc", "by", "last", "first":
		return s + "_"
	}
	return s
}

// drawName draws an alias or a source name, which can be any non-empty string.
func drawName(t *rapid.T) string {
	if oneInThree(t) {
		if s := textGenerator.Draw(t, "name"); s != "" {
			return s
		}
	}
	return oneOf(t, "word", drawIdent(t), "where", "index", "@all_docs", "order", "Orders", "limit")
}

func drawFrom(t *rapid.T) rql.From {
	f := rql.From{Kind: oneOf(t, "kind", rql.Collection, rql.Collection, rql.Index, rql.AllDocs)}
	if f.Kind != rql.AllDocs {
		f.Name = drawName(t)
	}
	// Even when quoted, the name @all_docs means all documents, so it cannot be the name of a
	// collection.
	if f.Kind == rql.Collection && strings.EqualFold(f.Name, "@all_docs") {
		f.Name = "@empty"
	}
	if oneInThree(t) {
		f.Filter = drawCondition(t, 1)
	}
	if oneInThree(t) {
		f.Alias = drawName(t)
	}
	return f
}

func drawSegment(t *rapid.T) rql.Segment {
	s := rql.Segment{Name: drawIdent(t), Array: oneInThree(t)}
	if oneInThree(t) {
		s.Name, s.Quoted = textGenerator.Draw(t, "segment"), true
		if s.Name == "" {
			s.Name = "'"
		}
	}
	return s
}

func drawPath(t *rapid.T) *rql.Path {
	p := &rql.Path{Segments: []rql.Segment{drawSegment(t)}}
	for oneInThree(t) {
		p.Segments = append(p.Segments, drawSegment(t))
	}
	return p
}

func drawParam(t *rapid.T) *rql.Param { return &rql.Param{Name: drawIdent(t)} }

func drawNumber(t *rapid.T) *rql.NumberLit {
	return &rql.NumberLit{Text: oneOf(t, "number", "0", "-1", "500_000", "1.50", "-2.5e-7", "1E9", "99999999999999999999")}
}

// drawCount draws the argument of limit, offset or filter_limit.
func drawCount(t *rapid.T) rql.Value {
	return oneOf[rql.Value](t, "count", drawParam(t), &rql.NullLit{}, &rql.NumberLit{Text: "10"}, &rql.NumberLit{Text: "1_0"})
}

// drawValue draws a right-hand operand. A quoted string is a literal in that position, so a path of
// one quoted name is never drawn.
func drawValue(t *rapid.T) rql.Value {
	path := drawPath(t)
	if first := path.Segments[0]; len(path.Segments) == 1 && first.Quoted && !first.Array {
		path.Segments[0] = rql.Segment{Name: "plain"}
	}
	return oneOf[rql.Value](t, "value", &rql.StringLit{Text: textGenerator.Draw(t, "text")}, drawNumber(t), drawParam(t), &rql.BoolLit{Value: oneInThree(t)},
		&rql.NullLit{}, path, &rql.Call{Name: "cmpxchg", Args: []rql.Value{drawParam(t)}, Member: drawMany(t, "member", 0, drawSegment)},
		&rql.Call{Name: "id"})
}

func drawLeftOperand(t *rapid.T) rql.Value {
	return oneOf[rql.Value](t, "field", drawPath(t), drawPath(t), &rql.Call{Name: "id"}, &rql.Call{Name: "sum", Args: []rql.Value{drawPath(t)}},
		&rql.Call{Name: "id", Args: []rql.Value{&rql.Path{Segments: []rql.Segment{{Name: "u"}}}}}, drawParam(t), drawNumber(t))
}

func drawTextOrParam(t *rapid.T) rql.Value {
	return oneOf[rql.Value](t, "text or param", drawParam(t), &rql.StringLit{Text: "x"})
}

func drawCondition(t *rapid.T, depth int) rql.Condition {
	if depth > 0 && rapid.Bool().Draw(t, "compound") {
		terms := func() []rql.Condition {
			return drawMany(t, "terms", 2, func(t *rapid.T) rql.Condition { return drawCondition(t, depth-1) })
		}
		switch rapid.IntRange(0, 6).Draw(t, "operator") {
		case 0, 1:
			return &rql.Or{Terms: terms()}
		case 2, 3:
			return &rql.And{Terms: terms()}
		case 4:
			return &rql.Not{Term: drawCondition(t, depth-1)}
		case 5:
			return &rql.Exact{Term: drawCondition(t, depth-1)}
		default:
			return &rql.Intersect{Terms: terms()}
		}
	}
	return drawPredicate(t)
}

func drawPredicate(t *rapid.T) rql.Condition {
	compare := &rql.Compare{Left: drawLeftOperand(t), Op: rql.CompareOp(rapid.IntRange(0, 5).Draw(t, "op")), Right: drawValue(t)}
	search := &rql.Search{Field: drawPath(t), Terms: drawValue(t), Operator: rql.SearchOperator(rapid.IntRange(0, 2).Draw(t, "operator"))}
	switch rapid.IntRange(0, 12).Draw(t, "predicate") {
	case 0:
		return &rql.Between{Operand: drawLeftOperand(t), Low: drawValue(t), High: drawValue(t)}
	case 1:
		return &rql.In{Operand: drawLeftOperand(t), All: oneInThree(t), List: drawMany(t, "list", 0, drawValue)}
	case 2:
		return &rql.Constant{Value: oneInThree(t)}
	case 3:
		return search
	case 4:
		return &rql.Match{Func: rql.MatchFunc(rapid.IntRange(0, 3).Draw(t, "match")), Field: drawPath(t), Text: drawValue(t)}
	case 5:
		return &rql.Exists{Field: drawPath(t)}
	case 6:
		return &rql.Boost{Term: compare, Factor: drawNumber(t)}
	case 7:
		compare.Op = rql.Equal
		return &rql.Fuzzy{Term: compare, Factor: drawParam(t)}
	case 8:
		return &rql.Proximity{Term: search, Distance: drawNumber(t)}
	case 9:
		return drawSpatial(t)
	case 10:
		if oneInThree(t) {
			return &rql.MoreLikeThis{Document: drawParam(t), Options: drawParam(t)}
		}
		return &rql.MoreLikeThis{Term: compare}
	default:
		return compare
	}
}

func drawSpatialField(t *rapid.T) rql.Value {
	plain := &rql.Path{Segments: []rql.Segment{{Name: drawIdent(t)}}}
	return oneOf[rql.Value](t, "spatial field", plain, &rql.Call{Name: "spatial.point", Args: []rql.Value{drawPath(t), drawPath(t)}},
		&rql.Call{Name: "spatial.wkt", Args: []rql.Value{drawPath(t)}})
}

func drawShape(t *rapid.T) *rql.Call {
	return oneOf(t, "shape", &rql.Call{Name: "spatial.circle", Args: []rql.Value{drawNumber(t), drawParam(t), drawNumber(t), drawTextOrParam(t)}},
		&rql.Call{Name: "spatial.wkt", Args: []rql.Value{drawTextOrParam(t)}}, &rql.Call{Name: "spatial.point", Args: []rql.Value{drawNumber(t), drawParam(t)}})
}

func drawSpatial(t *rapid.T) rql.Condition {
	s := &rql.Spatial{Func: rql.SpatialFunc(rapid.IntRange(0, 3).Draw(t, "relation")), Field: drawSpatialField(t), Shape: drawShape(t)}
	if oneInThree(t) {
		s.Error = drawNumber(t)
	}
	return s
}

func drawGroupKey(t *rapid.T) rql.GroupKey {
	return rql.GroupKey{Path: drawPath(t), Array: oneInThree(t)}
}

func drawOrderItem(t *rapid.T) rql.OrderItem {
	by := oneOf[rql.Value](t, "by", drawPath(t), &rql.Call{Name: "id"}, &rql.Call{Name: "score"},
		&rql.Call{Name: "random", Args: []rql.Value{drawTextOrParam(t)}},
		&rql.Call{Name: "custom", Args: []rql.Value{drawPath(t), drawTextOrParam(t)}}, &rql.Call{
			Name: "spatial.distance", Args: []rql.Value{drawSpatialField(t), drawShape(t), drawNumber(t)},
		})
	return rql.OrderItem{By: by, As: rql.OrderType(rapid.IntRange(0, 4).Draw(t, "as")), Desc: oneInThree(t)}
}

func drawScript(t *rapid.T) *rql.Script {
	return &rql.Script{Text: oneOf(t, "script", "{}", "{ return 1; }", "{ '}' + \"{\" }", "{ `a${ {b: `}`} }c` }", "{ x = /[}/]/ / 2 // }\n}", "{ a: { b: [1, (2)] } }")}
}

func drawDeclarations(t *rapid.T) []rql.Declaration {
	var items []rql.Declaration
	for i := range rapid.IntRange(0, 2).Draw(t, "declarations") {
		d := rql.Declaration{Name: fmt.Sprintf("declared%d", i), Params: drawMany(t, "params", 0, drawIdent)}
		if oneInThree(t) {
			d.TimeSeries = drawTimeSeries(t)
		} else {
			d.Function = drawScript(t)
		}
		items = append(items, d)
	}
	return items
}

func drawSelect(t *rapid.T) *rql.Select {
	s := &rql.Select{Distinct: oneInThree(t)}
	switch rapid.IntRange(0, 3).Draw(t, "select") {
	case 0:
		s.All = true
	case 1:
		s.Object = drawScript(t)
	default:
		s.Items = drawMany(t, "items", 1, drawSelectItem)
	}
	return s
}

func drawSelectItem(t *rapid.T) rql.SelectItem {
	v := oneOf[rql.SelectExpr](t, "selected", drawPath(t), drawNumber(t), drawParam(t), &rql.Call{Name: "count"},
		&rql.Call{Name: "counter", Args: []rql.Value{drawTextOrParam(t)}},
		&rql.Call{Name: "suggest", Args: []rql.Value{drawPath(t), drawTextOrParam(t)}}, drawTimeSeries(t),
		&rql.Facet{Field: drawPath(t), Aggregations: []rql.FacetAggregation{{Func: "sum", Path: drawPath(t), Alias: drawName(t)}}, Options: drawParam(t)},
		&rql.Facet{
			Ranges: []rql.Condition{
				&rql.Compare{Left: drawPath(t), Op: rql.Less, Right: drawNumber(t)}, &rql.Between{Operand: drawPath(t), Low: drawNumber(t), High: drawParam(t)},
			},
		})
	item := rql.SelectItem{Value: v}
	if oneInThree(t) {
		item.Alias = drawName(t)
	}
	return item
}

func drawInclude(t *rapid.T) rql.Include {
	plain := &rql.Path{Segments: []rql.Segment{{Name: drawIdent(t)}, {Name: "b"}}}
	return oneOf[rql.Include](t, "include", &rql.IncludePath{Path: drawPath(t)}, &rql.IncludeCounters{},
		&rql.IncludeCounters{Source: plain, Names: []rql.Value{drawTextOrParam(t)}},
		&rql.IncludeCounters{Names: []rql.Value{drawTextOrParam(t), drawTextOrParam(t)}}, &rql.IncludeTimeSeries{Name: drawTextOrParam(t)},
		&rql.IncludeTimeSeries{
			Source: plain, Name: drawTextOrParam(t), Range: rql.IncludeRange{Kind: rql.RangeLast, Count: drawNumber(t), Unit: drawTextOrParam(t)},
		},
		&rql.IncludeTimeSeries{Name: drawTextOrParam(t), Range: rql.IncludeRange{Kind: rql.RangeBetween, From: drawTextOrParam(t), To: &rql.NullLit{}}},
		&rql.IncludeCompareExchange{Path: drawPath(t)},
		&rql.IncludeRevisions{Args: []rql.Value{drawTextOrParam(t), plain}}, &rql.IncludeExplanations{},
		&rql.IncludeTimings{},
		&rql.IncludeHighlight{Field: drawPath(t), FragmentLength: drawNumber(t), FragmentCount: drawParam(t), Options: drawParam(t)})
}

// drawSpan draws a duration in any unit except milliseconds (unit 0), which RQL does not accept
// after the keywords "last" and "first".
func drawSpan(t *rapid.T) rql.Span {
	return rql.Span{Count: rapid.IntRange(1, 99).Draw(t, "count"), Unit: rql.TimeUnit(rapid.IntRange(1, 7).Draw(t, "unit"))}
}

// drawTimeSeries draws a time series query. The aggregates 0 to 8 are all except TimePercentile,
// which is drawn separately because it needs an argument.
func drawTimeSeries(t *rapid.T) *rql.TimeSeries {
	s := &rql.TimeSeries{Source: &rql.Path{Segments: []rql.Segment{{Name: drawIdent(t)}}}}
	if oneInThree(t) {
		s.Source.Segments = append(s.Source.Segments, rql.Segment{Name: "gas m3", Quoted: true})
	}
	switch oneOf(t, "range", rql.RangeAll, rql.RangeBetween, rql.RangeLast, rql.RangeFirst) {
	case rql.RangeBetween:
		s.Range = rql.TimeRange{Kind: rql.RangeBetween, From: drawTextOrParam(t), To: drawParam(t)}
	case rql.RangeLast:
		s.Range = rql.TimeRange{Kind: rql.RangeLast, Span: drawSpan(t)}
	case rql.RangeFirst:
		s.Range = rql.TimeRange{Kind: rql.RangeFirst, Span: drawSpan(t)}
	}
	if oneInThree(t) {
		s.TagAlias = drawName(t)
	}
	if oneInThree(t) {
		values := &rql.Path{Segments: []rql.Segment{{Name: "Values", Indexed: true, Index: rapid.IntRange(0, 31).Draw(t, "index")}}}
		s.Where = &rql.Or{Terms: []rql.Condition{drawCondition(t, 1), &rql.Compare{Left: values, Right: drawNumber(t)}}}
		if or, ok := s.Where.(*rql.Or); ok && oneInThree(t) {
			s.Where = or.Terms[1]
		}
	}
	if oneInThree(t) {
		s.GroupBy = &rql.TimeGroup{Span: drawSpan(t), Interpolation: rql.Interpolation(rapid.IntRange(0, 4).Draw(t, "interpolation"))}
	}
	for range rapid.IntRange(0, 2).Draw(t, "aggregates") {
		s.Select = append(s.Select, rql.TimeAggregate{Func: rql.TimeFunc(rapid.IntRange(0, 8).Draw(t, "func"))})
	}
	if oneInThree(t) {
		s.Select = append(s.Select, rql.TimeAggregate{Func: rql.TimePercentile, Percentile: &rql.NumberLit{Text: oneOf(t, "percentile", "0", "99.9", "1E2")}})
		s.Scale = drawNumber(t)
		s.Offset = drawTextOrParam(t)
	}
	return s
}
