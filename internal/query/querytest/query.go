package querytest

import (
	"slices"
	"strconv"
	"strings"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// Query is a generated query with its parameter values.
type Query struct {
	Text   string
	Params jsondoc.Doc
	Parsed *rql.Query // the syntax tree of Text
}

// paths lists the fields that queries use. Lines[].P and Lines.P select the same values of a
// document, but are different field names. No document has the field Gone, and t is the alias of
// the collection.
var paths = []string{
	"Name", "Total", "At", "Any", "Tags", "Tags[]", "Lines[].N", "Lines[].P", "Lines.P", "Box", "Box.In", "Lines",
	"Notes", "Gone", "t.Name", "t.Box.In",
}

// DrawQuery draws a query over the model's documents. Most values in its conditions are taken from
// those documents.
func (m Model) DrawQuery(t *rapid.T) Query {
	g := queryGenerator{t: t, model: m, paths: paths}
	text := "from " + Collection + " as t"
	if !oneIn(t, 10, "all") {
		text += " where " + g.condition(2)
	}
	text += g.orderBy()
	return g.build(text)
}

// Clauses holds parts from which a test can assemble several queries.
type Clauses struct {
	Condition string
	OrderBy   string // the whole clause after a space; may be empty
	Params    jsondoc.Doc
}

// DrawClauses is like DrawQuery, but also uses the given paths.
func (m Model) DrawClauses(t *rapid.T, morePaths []string) Clauses {
	g := queryGenerator{t: t, model: m, paths: slices.Concat(morePaths, paths)}
	c := Clauses{Condition: g.condition(2), OrderBy: g.orderBy()}
	c.Params = g.build("from " + Collection).Params
	return c
}

// queryGenerator generates the text and the parameters of one query. The methods that are named
// after an RQL operator or function (compare, between, in, exists and so on) each return the text
// of such a condition on the given path. A choice that is listed several times is more likely to be
// drawn.
type queryGenerator struct {
	t      *rapid.T
	model  Model
	paths  []string
	params []string // JSON values of the parameters p0, p1, …
}

// build returns the query with the given text and the parameters that were generated for it.
func (g *queryGenerator) build(text string) Query {
	q := Query{Text: text}
	var b strings.Builder
	for i, p := range g.params {
		b.WriteString(`,"p` + strconv.Itoa(i) + `":` + p)
	}
	var err error
	if q.Params, err = jsondoc.Parse([]byte("{" + strings.TrimPrefix(b.String(), ",") + "}")); err != nil {
		g.t.Fatalf("BUG: querytest wrote the parameters %s: %v", b.String(), err)
	}
	if q.Parsed, err = rql.Parse(text); err != nil {
		g.t.Fatalf("BUG: querytest generated the invalid query %s: %v", text, err)
	}
	return q
}

// condition generates a condition nested at most depth levels.
func (g *queryGenerator) condition(depth int) string {
	if depth > 0 {
		switch rapid.IntRange(0, 9).Draw(g.t, "shape") {
		case 5, 6:
			return g.combineConditions(depth, " and ")
		case 7, 8:
			return g.combineConditions(depth, " or ")
		case 9:
			return "not (" + g.condition(depth-1) + ")"
		}
	}
	return g.predicate()
}

func (g *queryGenerator) combineConditions(depth int, operator string) string {
	terms := make([]string, rapid.IntRange(2, 3).Draw(g.t, "terms"))
	for i := range terms {
		terms[i] = "(" + g.condition(depth-1) + ")"
	}
	return strings.Join(terms, operator)
}

func (g *queryGenerator) predicate() string {
	path := oneOf(g.t, g.paths, "field")
	forms := []func(string) string{g.compare, g.compare, g.compare, g.between, g.in, g.match, g.exists, g.exact, g.search, g.rarePredicate, g.byID}
	return oneOf(g.t, forms, "form")(path)
}

var operators = []string{" = ", " != ", " < ", " <= ", " > ", " >= "}

func (g *queryGenerator) compare(path string) string {
	op := oneOf(g.t, operators, "operator")
	return path + op + g.value(path, strings.ContainsAny(op, "<>"))
}

func (g *queryGenerator) between(path string) string {
	samples := oneOf(g.t, [][]string{sampleNumbers, sampleStrings, sampleTimestamps}, "kind")
	return path + " between " + g.literalOrParam(g.bound(samples)) + " and " + g.literalOrParam(g.bound(samples))
}

// bound draws one bound of a between condition, as JSON: one of samples, or null for an open end.
func (g *queryGenerator) bound(samples []string) string {
	if oneIn(g.t, 8, "open") {
		return "null"
	}
	return oneOf(g.t, samples, "bound")
}

func (g *queryGenerator) in(path string) string {
	list := make([]string, rapid.IntRange(0, 3).Draw(g.t, "values"))
	for i := range list {
		list[i] = g.value(path, false)
	}
	return path + oneOf(g.t, []string{" in (", " in (", " all in ("}, "in") + strings.Join(list, ", ") + ")"
}

// match generates a call of startsWith, endsWith or regex, usually with a substring of an existing
// value.
func (g *queryGenerator) match(path string) string {
	substring := []rune(g.text(path))
	start := rapid.IntRange(0, min(len(substring), 3)).Draw(g.t, "start")
	substring = substring[start:min(len(substring), start+rapid.IntRange(0, 4).Draw(g.t, "length"))]
	if oneIn(g.t, 3, "regex") {
		pattern := oneOf(g.t, []string{"^a", "B$", "[a-z]+[0-9]", "^.$", "^$", "x{3}", "A.*b", "true|ä", "[^A-Z0-9]"}, "pattern")
		return "regex(" + path + ", '" + pattern + "')"
	}
	return oneOf(g.t, []string{"startsWith(", "endsWith("}, "function") + path + ", " + g.literalOrParam(quote(string(substring))) + ")"
}

func (g *queryGenerator) exists(path string) string { return "exists(" + path + ")" }

func (g *queryGenerator) exact(path string) string {
	inner := oneOf(g.t, []func(string) string{g.compare, g.between, g.in, g.match}, "form")
	return "exact(" + inner(path) + ")"
}

func (g *queryGenerator) search(path string) string {
	terms := rapid.SliceOfN(rapid.SampledFrom(searchTerms), 0, 3).Draw(g.t, "words")
	return "search(" + oneOf(g.t, []string{"Notes", "Notes", path}, "field") + ", " + g.literalOrParam(quote(strings.Join(terms, " "))) +
		oneOf(g.t, []string{")", ", and)", ", or)"}, "operator")
}

var searchTerms = append([]string{"fox*", "*OX", "*er*", "*", `"fox the heron"`, `"heron fox"`, "baked", "the*", "2024-03-08t10"}, sampleWords...)

// byID generates a condition on id(), and ignores its path argument. The % in the chosen form is
// replaced by an ID in upper case, to exercise the case rules for IDs.
func (g *queryGenerator) byID(string) string {
	ids := append(g.model.IDs(), "things/0", "")
	id := oneOf(g.t, ids, "id")
	form := oneOf(g.t, []string{
		"id() = %", "id() != %", "id() in (%, 'THINGS/1')", "startsWith(id(), %)", "id(t) > %", "id() <= %", "exact(id() = %)",
	},
		"form")
	return strings.Replace(form, "%", g.literalOrParam(quote(unicode15.ToUpper(id))), 1)
}

// rarePredicate generates one of the rarely used conditions, or the constant true.
func (g *queryGenerator) rarePredicate(path string) string {
	switch rapid.IntRange(0, 4).Draw(g.t, "rare") {
	case 0:
		return "true"
	case 1:
		return "fuzzy(" + path + " = " + g.literalOrParam(quote(g.text(path))) + ", " +
			oneOf(g.t, []string{"0.5", "1", "0.7"}, "similarity") + ")"
	case 2:
		return "proximity(search(Notes, 'fox heron'), " + oneOf(g.t, []string{"0", "1", "3"}, "distance") + ")"
	case 3:
		return "boost(" + g.compare(path) + ", 2)"
	}
	return "intersect(" + g.compare(path) + ", " + g.exists(path) + ")"
}

// value generates a value to compare the field with, usually taken from that field of a document.
// ordered means that it is for <, <=, > or >=.
func (g *queryGenerator) value(path string, ordered bool) string {
	var v string
	existing := g.model.valuesAt(strings.TrimPrefix(path, "t."))
	if len(existing) > 0 && !oneIn(g.t, 4, "any value") {
		v = string(oneOf(g.t, existing, "existing value").Raw())
	} else {
		v = oneOf(g.t, oneOf(g.t, [][]string{sampleNumbers, sampleStrings, sampleTimestamps, sampleOtherValues}, "kind"), "value")
	}
	if ordered && (v[0] == '{' || v[0] == '[') { // Objects and arrays are unordered.
		v = "7"
	}
	if v[0] == '"' && len(v) < 100 && oneIn(g.t, 3, "other case") && !strings.Contains(v, `\`) {
		v = unicode15.ToUpper(v)
	}
	return g.literalOrParam(v)
}

// text returns a string from that field of a document, or one of a few fixed strings.
func (g *queryGenerator) text(path string) string {
	candidates := []string{"a", "Ab c", "2024-03"}
	for _, v := range g.model.valuesAt(strings.TrimPrefix(path, "t.")) {
		if v.Kind() == jsondoc.String && len(v.Raw()) < 100 {
			candidates = append(candidates, v.Str())
		}
	}
	return oneOf(g.t, candidates, "text")
}

// literalOrParam returns the RQL for the JSON value v: either a literal or a new parameter. Arrays,
// objects, and strings with backslashes or single quotes are always passed as parameters.
func (g *queryGenerator) literalOrParam(v string) string {
	canBeLiteral := v == "null" || v == "true" || v == "false" || v[0] != '"' && v[0] != '[' && v[0] != '{' ||
		v[0] == '"' && !strings.ContainsAny(v, `\'`)
	if canBeLiteral && !oneIn(g.t, 3, "parameter") {
		return v
	}
	g.params = append(g.params, v)
	return "$p" + strconv.Itoa(len(g.params)-1)
}

func quote(s string) string { return string(jsondoc.AppendString(nil, s)) }

// orderBy generates an order by clause with up to two orderings.
func (g *queryGenerator) orderBy() string {
	var items []string
	for range rapid.IntRange(0, 2).Draw(g.t, "orderings") {
		by := oneOf(g.t, g.paths, "by") + oneOf(g.t, []string{"", " as string", " as long", " as double", " as alphaNumeric"}, "as")
		if oneIn(g.t, 6, "by id") {
			by = "id()"
		}
		items = append(items, by+oneOf(g.t, []string{"", " desc"}, "direction"))
	}
	if len(items) == 0 {
		return ""
	}
	return " order by " + strings.Join(items, ", ")
}

// Paths returns the paths of all fields that generated queries use, without the alias.
func Paths() []string {
	return slices.DeleteFunc(slices.Clone(paths), func(p string) bool { return strings.HasPrefix(p, "t.") })
}
