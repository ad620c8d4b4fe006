package querytest

import (
	"slices"
	"strconv"
	"strings"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// Query is a generated query with its parameter values.
type Query struct {
	Text   string
	Params jsondoc.Doc
	Parsed *rql.Query // the syntax tree of Text
}

// paths lists the fields that queries use. Lines[].P and Lines.P select the same values of a
// document, but are different field names.
var paths = []string{"Name", "Total", "At", "Any", "Tags", "Tags[]", "Lines[].N", "Lines[].P", "Lines.P", "Box", "Box.In", "Lines", "Notes", "Gone", "t.Name", "t.Box.In"}

// DrawQuery draws a query over the model's documents. Most values in its conditions are taken from
// those documents.
func (s Model) DrawQuery(t *rapid.T) Query {
	w := queryGenerator{t: t, model: s}
	text := "from " + Collection + " as t"
	if !chance(t, 10, "all") {
		text += " where " + w.condition(2)
	}
	text += w.orderBy()
	return w.build(text)
}

// queryGenerator generates the text and the parameters of one query.
type queryGenerator struct {
	t      *rapid.T
	model  Model
	params []string // JSON values of the parameters p0, p1, …
}

func (w *queryGenerator) build(text string) Query {
	q := Query{Text: text}
	var b strings.Builder
	for i, p := range w.params {
		b.WriteString(`,"p` + strconv.Itoa(i) + `":` + p)
	}
	var err error
	if q.Params, err = jsondoc.Parse([]byte("{" + strings.TrimPrefix(b.String(), ",") + "}")); err != nil {
		w.t.Fatalf("BUG: querytest wrote the parameters %s: %v", b.String(), err)
	}
	if q.Parsed, err = rql.Parse(text); err != nil {
		w.t.Fatalf("BUG: querytest wrote %s: %v", text, err)
	}
	return q
}

// condition generates a condition nested at most depth levels.
func (w *queryGenerator) condition(depth int) string {
	if depth > 0 {
		switch rapid.IntRange(0, 9).Draw(w.t, "shape") {
		case 5, 6:
			return w.join(depth, " and ")
		case 7, 8:
			return w.join(depth, " or ")
		case 9:
			return "not (" + w.condition(depth-1) + ")"
		}
	}
	return w.predicate()
}

func (w *queryGenerator) join(depth int, word string) string {
	terms := make([]string, rapid.IntRange(2, 3).Draw(w.t, "terms"))
	for i := range terms {
		terms[i] = "(" + w.condition(depth-1) + ")"
	}
	return strings.Join(terms, word)
}

func (w *queryGenerator) predicate() string {
	path := oneOf(w.t, paths, "field")
	forms := []func(string) string{w.compare, w.compare, w.compare, w.between, w.in, w.match, w.exists, w.exact, w.search, w.rare, w.byID}
	return oneOf(w.t, forms, "form")(path)
}

var operators = []string{" = ", " != ", " < ", " <= ", " > ", " >= "}

func (w *queryGenerator) compare(path string) string {
	op := oneOf(w.t, operators, "operator")
	return path + op + w.value(path, strings.ContainsAny(op, "<>"))
}

func (w *queryGenerator) between(path string) string {
	kind := oneOf(w.t, [][]string{numbers, texts, instants}, "kind")
	return path + " between " + w.literalOrParam(w.bound(kind)) + " and " + w.literalOrParam(w.bound(kind))
}

func (w *queryGenerator) bound(kind []string) string {
	if chance(w.t, 8, "open") {
		return "null"
	}
	return oneOf(w.t, kind, "bound")
}

func (w *queryGenerator) in(path string) string {
	list := make([]string, rapid.IntRange(0, 3).Draw(w.t, "values"))
	for i := range list {
		list[i] = w.value(path, false)
	}
	return path + oneOf(w.t, []string{" in (", " in (", " all in ("}, "in") + strings.Join(list, ", ") + ")"
}

// match generates a call of startsWith, endsWith or regex, usually with a substring of an existing
// value.
func (w *queryGenerator) match(path string) string {
	piece := []rune(w.text(path))
	start := rapid.IntRange(0, min(len(piece), 3)).Draw(w.t, "start")
	piece = piece[start:min(len(piece), start+rapid.IntRange(0, 4).Draw(w.t, "length"))]
	if chance(w.t, 3, "regex") {
		pattern := oneOf(w.t, []string{"^a", "B$", "[a-z]+[0-9]", "^.$", "^$", "x{3}", "A.*b", "true|ä", "[^A-Z0-9]"}, "pattern")
		return "regex(" + path + ", '" + pattern + "')"
	}
	return oneOf(w.t, []string{"startsWith(", "endsWith("}, "function") + path + ", " + w.literalOrParam(quote(string(piece))) + ")"
}

func (w *queryGenerator) exists(path string) string { return "exists(" + path + ")" }

func (w *queryGenerator) exact(path string) string {
	inner := oneOf(w.t, []func(string) string{w.compare, w.between, w.in, w.match}, "form")
	return "exact(" + inner(path) + ")"
}

func (w *queryGenerator) search(path string) string {
	terms := rapid.SliceOfN(rapid.SampledFrom(searches), 0, 3).Draw(w.t, "words")
	return "search(" + oneOf(w.t, []string{"Notes", "Notes", path}, "field") + ", " + w.literalOrParam(quote(strings.Join(terms, " "))) +
		oneOf(w.t, []string{")", ", and)", ", or)"}, "operator")
}

var searches = append([]string{"fox*", "*OX", "*er*", "*", `"fox the heron"`, `"heron fox"`, "baked", "the*", "2024-03-08t10"}, words...)

func (w *queryGenerator) byID(string) string {
	ids := append(w.model.IDs(), "things/0", "")
	id := oneOf(w.t, ids, "id")
	form := oneOf(w.t, []string{"id() = %", "id() != %", "id() in (%, 'THINGS/1')", "startsWith(id(), %)", "id(t) > %", "id() <= %", "exact(id() = %)"}, "form")
	return strings.Replace(form, "%", w.literalOrParam(quote(strings.ToUpper(id))), 1)
}

// rare generates one of the rarely used conditions, or the constant true.
func (w *queryGenerator) rare(path string) string {
	switch rapid.IntRange(0, 4).Draw(w.t, "rare") {
	case 0:
		return "true"
	case 1:
		return "fuzzy(" + path + " = " + w.literalOrParam(quote(w.text(path))) + ", " + oneOf(w.t, []string{"0.5", "1", "0.7"}, "similarity") + ")"
	case 2:
		return "proximity(search(Notes, 'fox heron'), " + oneOf(w.t, []string{"0", "1", "3"}, "distance") + ")"
	case 3:
		return "boost(" + w.compare(path) + ", 2)"
	}
	return "intersect(" + w.compare(path) + ", " + w.exists(path) + ")"
}

// value generates a value to compare the field with, usually one that a document has in that field.
func (w *queryGenerator) value(path string, ordered bool) string {
	var v string
	existing := w.model.valuesAt(strings.TrimPrefix(path, "t."))
	if len(existing) > 0 && !chance(w.t, 4, "any value") {
		v = string(oneOf(w.t, existing, "value there").Raw())
	} else {
		v = oneOf(w.t, oneOf(w.t, [][]string{numbers, texts, instants, others}, "kind"), "value")
	}
	if ordered && (v[0] == '{' || v[0] == '[') { // Objects and arrays are unordered.
		v = "7"
	}
	if v[0] == '"' && len(v) < 100 && chance(w.t, 3, "other case") && !strings.Contains(v, `\`) {
		v = strings.ToUpper(v)
	}
	return w.literalOrParam(v)
}

// text returns a string that a document has in the field, or one of a few fixed strings.
func (w *queryGenerator) text(path string) string {
	all := []string{"a", "Ab c", "2024-03"}
	for _, v := range w.model.valuesAt(strings.TrimPrefix(path, "t.")) {
		if v.Kind() == jsondoc.String && len(v.Raw()) < 100 {
			all = append(all, v.Str())
		}
	}
	return oneOf(w.t, all, "text")
}

// literalOrParam returns the RQL for the JSON value v: either a literal or a new parameter.
func (w *queryGenerator) literalOrParam(v string) string {
	literal := v == "null" || v == "true" || v == "false" || v[0] != '"' && v[0] != '[' && v[0] != '{' || v[0] == '"' && !strings.ContainsAny(v, `\'`)
	if literal && !chance(w.t, 3, "parameter") {
		return v
	}
	w.params = append(w.params, v)
	return "$p" + strconv.Itoa(len(w.params)-1)
}

func quote(s string) string { return string(jsondoc.AppendString(nil, s)) }

// orderBy generates an order by clause with up to two orderings.
func (w *queryGenerator) orderBy() string {
	var items []string
	for range rapid.IntRange(0, 2).Draw(w.t, "orderings") {
		by := oneOf(w.t, paths, "by") + oneOf(w.t, []string{"", " as string", " as long", " as double", " as alphaNumeric"}, "as")
		if chance(w.t, 6, "by id") {
			by = "id()"
		}
		items = append(items, by+oneOf(w.t, []string{"", " desc"}, "direction"))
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
