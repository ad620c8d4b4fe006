package shoptest

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// Shop is the model of a database: the orders and companies that it should contain.
type Shop struct {
	docs        map[string]document // by lower-case ID
	writeCount  int                 // number of writes so far
	definitions []Definition
}

// document is an order or a company. The type also represents index entries; see Shop.indexEntries.
type document struct {
	id          string
	body        object
	writeNumber int // sequence number of its last write
}

// Write is a put or a delete of one document.
type Write struct {
	ID   string
	Text string // the document as JSON; empty for a delete
}

// The field values of generated documents, as JSON. Many are nearly equal, because such values
// expose bugs. cities also supplies the names of companies, days the dates, and degrees the
// latitudes and longitudes.
//
// The order matters, because the code uses prefixes of the lists: companies[:3] contains only
// company IDs, companies[:7] only strings and null, and numbers[:11] and numbers[:12] only numbers.
var (
	companies = []string{
		`"companies/1"`, `"companies/1"`, `"companies/2"`, `"companies/2"`, `"Companies/3"`, `"companies/9"`, `null`,
		`7`, `["companies/1","companies/3"]`,
	}
	numbers  = []string{`1`, `0`, `7`, `7.0`, `-1`, `10`, `9`, `12.5`, `0.1`, `0.2`, `1e2`, `-0.5`, `"7"`, `null`, `[1,2.5]`}
	cities   = []string{`"Ulm"`, `"ulm"`, `"Bonn"`, `"Köln"`, `"KÖLN"`, `""`, `"7"`, `"10"`, `null`}
	products = []string{`"a"`, `"b"`, `"A"`, `"c"`, `7`, `7.0`, `"7"`, `null`}
	tags     = []string{`["x"]`, `["x","y"]`, `["y","x","x"]`, `[]`, `"x"`, `[["z"],1]`, `[null,"x"]`}
	days     = []string{
		`"2024-03-08"`, `"2024-03-09T10:00:00.0000000Z"`, `"2023-12-31T23:30:00"`, `"2023-12-31T23:30:00-01:00"`, `"soon"`, `null`,
	}
	degrees = []string{`0`, `1`, `2`, `3`, `4`, `2.5`, `-1`, `null`, `"2"`}
)

func oneOf[T any](t *rapid.T, list []T, label string) T {
	return rapid.SampledFrom(list).Draw(t, label)
}

// oneIn draws a boolean that is true about one time in n. It shrinks to false.
func oneIn(t *rapid.T, n int, label string) bool {
	return rapid.IntRange(0, n-1).Draw(t, label) == n-1
}

// DrawWrites draws some puts and deletes, at most one for each document. It applies them to the
// shop and returns them.
func (s *Shop) DrawWrites(t *rapid.T) []Write {
	if s.docs == nil {
		s.docs = map[string]document{}
	}
	var writes []Write
	for range rapid.IntRange(1, 10).Draw(t, "changes") {
		id, draw := "orders/"+strconv.Itoa(rapid.IntRange(1, 14).Draw(t, "order")), drawOrder
		if oneIn(t, 3, "company") {
			id, draw = "companies/"+strconv.Itoa(rapid.IntRange(1, 4).Draw(t, "company")), drawCompany
		}
		if slices.ContainsFunc(writes, func(w Write) bool { return w.ID == id }) {
			continue
		}
		s.writeCount++
		w := Write{ID: id}
		if _, exists := s.docs[id]; exists && oneIn(t, 3, "delete") {
			delete(s.docs, id)
		} else {
			w.Text = draw(t)
			s.docs[id] = document{id: id, body: decode(w.Text).(object), writeNumber: s.writeCount}
		}
		writes = append(writes, w)
	}
	return writes
}

// objectBuilder builds the fields of a JSON object from drawn values. It omits some fields at
// random.
type objectBuilder struct {
	t    *rapid.T
	text strings.Builder
}

func (b *objectBuilder) add(name string, values []string) {
	if !oneIn(b.t, 8, "without "+name) {
		fmt.Fprintf(&b.text, ",%q:%s", name, oneOf(b.t, values, name))
	}
}

// drawOrder draws an order as JSON. Any field may be missing.
//   - Company and Via refer to companies. Queries load Company, and index definitions load Via.
//   - Freight and Size are numbers, but Freight may also have another type.
//   - Lines is an array of objects with a product P and a number N.
//   - ShipTo.City is a string, Tags an array, and At a date, though not always.
//   - Lat and Lng are a location, and Area is a shape in WKT.
func drawOrder(t *rapid.T) string {
	builder := objectBuilder{t: t}
	cities := cities
	// Sometimes omit Company and put a company ID into City. In an index that groups by both
	// fields, such an order must not fall into the same group as one that has the ID in Company and
	// no City.
	if oneIn(t, 6, "company ID as city") {
		cities = companies[:3]
	} else {
		builder.add("Company", companies)
	}
	builder.add("Via", companies[:7])
	builder.add("Freight", numbers)
	builder.add("Size", numbers[:12])
	builder.add("ShipTo", []string{`{"City":` + oneOf(t, cities, "City") + `}`, `{}`, `"Ulm"`}[:rapid.IntRange(1, 3).Draw(t, "kind of ShipTo")])
	builder.add("Lines", []string{drawLines(t)})
	builder.add("Tags", tags)
	builder.add("At", days)
	builder.add("Lat", degrees)
	builder.add("Lng", degrees)
	builder.add("Area", areas)
	return `{"@metadata":{"@collection":"Orders"}` + builder.text.String() + `}`
}

func drawLines(t *rapid.T) string {
	lines := make([]string, rapid.IntRange(0, 3).Draw(t, "lines"))
	for i := range lines {
		builder := objectBuilder{t: t}
		builder.add("P", products)
		builder.add("N", numbers[:12])
		lines[i] = "{" + strings.TrimPrefix(builder.text.String(), ",") + "}"
	}
	return "[" + strings.Join(lines, ",") + "]"
}

func drawCompany(t *rapid.T) string {
	builder := objectBuilder{t: t}
	builder.add("Name", cities)
	builder.add("Rank", numbers[:12])
	return `{"@metadata":{"@collection":"Companies"}` + builder.text.String() + `}`
}

// collection returns the documents whose IDs begin with prefix, in the order of their last writes.
func (s *Shop) collection(prefix string) []document {
	docs := slices.DeleteFunc(slices.Collect(maps.Values(s.docs)), func(d document) bool { return !strings.HasPrefix(d.id, prefix) })
	slices.SortFunc(docs, func(a, b document) int { return a.writeNumber - b.writeNumber })
	return docs
}

func (s *Shop) orders() []document { return s.collection("orders/") }

// load returns the document with the given ID, or nil.
func (s *Shop) load(id any) object {
	text, _ := id.(string)
	return s.docs[unicode15.ToLower(text)].body
}

// AllFieldsQuery refers to every field that conditions and orderings on orders use. An auto-index
// that serves it also serves most of the other queries.
const AllFieldsQuery = "from Orders as o where exists(o.Company) or exists(o.Freight) or exists(o.Size) or " +
	"exists(o.ShipTo.City) or exists(o.Lines[].P) or exists(o.Tags) or exists(o.At.Year)" +
	" or spatial.within(spatial.point(o.Lat, o.Lng), spatial.circle(1, 1, 1)) or spatial.within(spatial.wkt(o.Area), spatial.circle(1, 1, 1))"

// DrawQuery draws a query with its expected results.
func (s *Shop) DrawQuery(t *rapid.T) Query {
	kinds := []func(*rapid.T) Query{
		s.drawDocumentQuery, s.drawDocumentQuery, s.drawGroupQuery, s.drawGroupQuery, s.drawTotalsQuery,
		s.drawFacetQuery, s.drawSpatialQuery,
	}
	if len(s.definitions) > 0 {
		kinds = append(kinds, s.drawIndexQuery, s.drawIndexQuery, s.drawIndexQuery)
	}
	q := oneOf(t, kinds, "kind of query")(t)
	if q.Params == "" {
		q.Params = "{}"
	}
	return q
}
