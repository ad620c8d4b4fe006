package shoptest

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// column is an item of a select list. text is the item as written in the query, and name is its
// name in the result. value returns its value for a document, or false if there is none.
type column struct {
	text, name string
	value      func(s *Shop, d document) (any, bool)
}

func orderColumns() []column {
	return []column{
		{"o.Company", "Company", fieldReader("Company")},
		{"o.Freight as F", "F", fieldReader("Freight")},
		{"o.ShipTo.City", "ShipTo.City", fieldReader("ShipTo", "City")},
		{"o.Lines[].P as Products", "Products", orderProducts},
		{"o.Tags", "Tags", fieldReader("Tags")},
		{"o.At.Month as Month", "Month", func(_ *Shop, d document) (any, bool) { return lookupField(d.body["At"], "Month") }},
		{"id() as Id", "Id", func(_ *Shop, d document) (any, bool) { return d.id, true }},
		{"7.50 as Seven", "Seven", func(*Shop, document) (any, bool) { return json.Number("7.5"), true }},
		{"c.Name as Boss", "Boss", func(s *Shop, d document) (any, bool) {
			name, ok := s.company(d)["Name"]
			return name, ok
		}},
		{"about(o) as About", "About", func(_ *Shop, d document) (any, bool) { return evalAbout(d), true }},
	}
}

// fieldReader returns a function that reads a nested field. The path passes only through objects,
// not arrays.
func fieldReader(names ...string) func(*Shop, document) (any, bool) {
	return func(_ *Shop, d document) (any, bool) {
		var v any = d.body
		for _, name := range names {
			members, _ := v.(object)
			next, ok := members[name]
			if !ok {
				return nil, false
			}
			v = next
		}
		return v, true
	}
}

// orderProducts returns the value of o.Lines[].P: the product of each line that has one. It returns
// false if the order has no array of lines.
func orderProducts(_ *Shop, d document) (any, bool) {
	lines, ok := d.body["Lines"].([]any)
	if !ok {
		return nil, false
	}
	products := []any{}
	for _, line := range lines {
		if p, ok := line.(object)["P"]; ok {
			products = append(products, p)
		}
	}
	return products, true
}

// company returns the document that "load o.Company" finds: the first existing one that Company
// refers to.
func (s *Shop) company(d document) object {
	for _, id := range valuesAt(d.body, "Company") {
		if c := s.load(id); c != nil {
			return c
		}
	}
	return nil
}

const aboutDeclaration = "declare function about(o) { return o.Lines ? o.Lines.length + ' lines' : id(o); }\n"

// evalAbout computes the result of the JavaScript function in aboutDeclaration.
func evalAbout(d document) string {
	if lines, ok := d.body["Lines"].([]any); ok {
		return strconv.Itoa(len(lines)) + " lines"
	}
	return d.id
}

// drawDocumentQuery draws a query for documents or for projections of them.
func (s *Shop) drawDocumentQuery(t *rapid.T) Query {
	fields := orderFields()
	text, matches := "from Orders as o", s.orders()
	applyFilter := func(c condition[document]) {
		matches = slices.DeleteFunc(matches, func(d document) bool { return !c.matches(d) })
	}
	inWriteOrder := true // Results are in the order of their last writes, unless an index serves the query.
	if oneIn(t, 3, "where") {
		c := drawCondition(t, fields, 2)
		applyFilter(c)
		text += " where " + c.text
		inWriteOrder = false
	}
	var orderings []ordering[document]
	for range rapid.IntRange(0, 2).Draw(t, "orderings") {
		orderings = append(orderings, drawOrdering(t, oneOf(t, fields, "by")))
	}
	if oneIn(t, 4, "by id") {
		orderings = append(orderings, ordering[document]{"id()", func(d document) sortKey { return sortKey{present: true, text: d.id} }})
	}
	orderBy, sortKeys := drawOrderBy(t, orderings)
	text += orderBy + " load o.Company as c"
	if oneIn(t, 4, "filter") {
		c := drawCondition(t, fields, 1)
		if oneIn(t, 3, "by function") {
			c = condition[document]{"about(o) = '2 lines'", func(d document) bool { return evalAbout(d) == "2 lines" }}
		} else if oneIn(t, 3, "on the loaded document") {
			c = condition[document]{"c.Rank > 0", func(d document) bool {
				return slices.ContainsFunc(valuesAt(s.company(d), "Rank"), func(v any) bool { n := toRat(v); return n != nil && n.Sign() > 0 })
			}}
		}
		applyFilter(c)
		text += " filter " + c.text
	}
	q := Query{}
	selected := s.drawProjection(t, &q.Want)
	text += selected.text
	if strings.Contains(text, "about(") {
		text = aboutDeclaration + text
	}
	q.drawPage(t)
	if !q.Want.distinct && q.Size < 0 && oneIn(t, 3, "include") {
		text += " include o.Company"
		q.Want.included = s.referencedCompanies(matches)
	}
	if q.Size >= 0 && oneIn(t, 2, "limit") {
		text += fmt.Sprintf(" limit %d, %d", q.Start, q.Size)
	}
	for _, d := range matches {
		r := row{id: d.id, projection: selected.apply(d), sortKeys: sortKeys(d)}
		if inWriteOrder && len(orderings) == 0 {
			r.sortKeys = []sortKey{intKey(d.writeNumber)}
		}
		q.Want.rows = append(q.Want.rows, r)
	}
	q.Text = text
	return q
}

// referencedCompanies returns the sorted IDs of the existing companies that the orders refer to.
func (s *Shop) referencedCompanies(orders []document) []string {
	ids := []string{}
	for _, d := range orders {
		for _, v := range valuesAt(d.body, "Company") {
			if id, ok := v.(string); ok && s.load(id) != nil {
				ids = append(ids, unicode15.ToLower(id))
			}
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// projection is a select clause, with a function that applies it to a document.
type projection struct {
	text  string
	apply func(document) any
}

// drawProjection draws a select clause, and sets w.distinct. The clause is absent, a list of
// columns, or the same columns as a JavaScript object. In JavaScript, columns that use RQL features
// are rewritten to equivalent expressions. A date of 19 characters has no time zone, and gets a Z
// so that it is read as UTC.
func (s *Shop) drawProjection(t *rapid.T, w *Want) projection {
	form := rapid.IntRange(0, 3).Draw(t, "select")
	if form == 0 {
		return projection{"", func(document) any { return nil }}
	}
	columns := rapid.Permutation(orderColumns()).Draw(t, "columns")[:rapid.IntRange(1, 3).Draw(t, "how many")]
	if w.distinct = oneIn(t, 3, "distinct"); w.distinct {
		columns = columns[:1]
	}
	text, isJavaScript := " select ", form == 3
	if w.distinct {
		text += "distinct "
	}
	if isJavaScript {
		text += "{ "
	}
	for i, c := range columns {
		if i > 0 {
			text += ", "
		}
		if isJavaScript {
			expression, _, _ := strings.Cut(c.text, " as ")
			expression = strings.Replace(expression, "o.At.Month",
				"/^[0-9]/.test(o.At) ? new Date(o.At + (o.At.length == 19 ? 'Z' : '')).getUTCMonth() + 1 : null", 1)
			expression = strings.ReplaceAll(strings.Replace(expression, "id()", "id(o)", 1), "o.Lines[].P",
				"o.Lines && o.Lines.map(l => l.P).filter(p => p !== undefined)")
			text += strconv.Quote(c.name) + ": " + expression
		} else {
			text += c.text
		}
	}
	if isJavaScript {
		text += " }"
	}
	return projection{text, func(d document) any {
		result := object{}
		for _, c := range columns {
			result[c.name], _ = c.value(s, d)
		}
		return result
	}}
}
