package shoptest

import (
	"fmt"
	"math/big"
	"slices"
	"strings"

	"pgregory.net/rapid"
)

// Definition is the definition of a static index over the shop's documents.
type Definition struct {
	Name   string
	Maps   []string
	Reduce string   // empty for a map index
	Stored []string // the stored fields

	items    []indexField
	fanOut   bool // one index entry for each line of an order
	filtered bool // only orders with a positive Size are indexed
	multiMap bool // a second map indexes the companies
	keyCount int  // number of leading indexFields that form the group key; 0 for a map index
}

// indexField is a field of an index: its expression in each language, and a function that computes
// its value.
type indexField struct {
	name, csharp, script string // the field's name, its C# expression and its JavaScript expression
	pool                 []string
	value                func(s *Shop, d document, line any) (v any, ok bool)
	company              string // the company field that the second map puts here, or "id" for the company's ID
}

func ofOrder(value func(*Shop, document) (any, bool)) func(*Shop, document, any) (any, bool) {
	return func(s *Shop, d document, _ any) (any, bool) { return value(s, d) }
}

func ofLine(name string) func(*Shop, document, any) (any, bool) {
	return func(_ *Shop, _ document, line any) (any, bool) {
		v, ok := line.(object)[name]
		return v, ok
	}
}

// The fields that an index can have. The first of indexOrderFields loads another document. In a
// map-reduce index, the group keys are taken from indexKeyFields and indexLineFields.
var (
	indexKeyFields = []indexField{
		{"Company", "o.Company", "o.Company", companies, ofOrder(fieldAt("Company")), "id"},
		{"City", "o.ShipTo.City", "o.ShipTo.City", cities, ofOrder(fieldAt("ShipTo", "City")), "Name"},
	}
	indexOrderFields = []indexField{
		{"Boss", `LoadDocument(o.Via, "Companies").Name`, "load(o.Via, 'Companies').Name", cities, func(s *Shop, d document, _ any) (any, bool) {
			v, ok := s.load(d.body["Via"])["Name"]
			return v, ok
		}, ""},
		{"Tags", "o.Tags", "o.Tags", []string{`"x"`, `"Y"`, `1`, `null`}, ofOrder(fieldAt("Tags")), ""},
		{"Twice", "(o.Size ?? 0) * 2", "(o.Size || 0) * 2", numbers, func(_ *Shop, d document, _ any) (any, bool) {
			return number(times(numberOr0(d.body["Size"]), big.NewRat(2, 1))), true
		}, ""},
		{"Big", "o.Size > 5", "o.Size > 5", []string{`true`, `false`, `"true"`}, func(_ *Shop, d document, _ any) (any, bool) {
			return numberOr0(d.body["Size"]).Cmp(big.NewRat(5, 1)) > 0, true
		}, ""},
		{"Label", `o.ShipTo.City + "!"`, "(o.ShipTo.City || '') + '!'", []string{`"ulm!"`, `"!"`, `"k"`}, func(s *Shop, d document, _ any) (any, bool) {
			v, _ := fieldAt("ShipTo", "City")(s, d)
			city, _ := v.(string)
			return city + "!", true
		}, ""},
		{"Products", "o.Lines.Select(l => l.P)", "(o.Lines || []).map(l => l.P).filter(p => p !== undefined)", products, ofOrder(func(s *Shop, d document) (any, bool) {
			all, ok := productsOf(s, d)
			if !ok {
				all = []any{}
			}
			return all, true
		}), ""},
		{
			"Order", "Id(o)", "id(o)",
			[]string{`"orders/1"`, `"ORDERS/2"`, `"orders/13"`},
			func(_ *Shop, d document, _ any) (any, bool) { return d.id, true }, "",
		},
	}
	indexLineFields = []indexField{{"P", "l.P", "l.P", products, ofLine("P"), ""}, {"N", "l.N", "l.N", numbers, ofLine("N"), ""}}
)

func numberOr0(v any) *big.Rat {
	if n := numberOf(v); n != nil {
		return n
	}
	return new(big.Rat)
}

// DrawDefinition draws an index definition and adds it to the shop.
func (s *Shop) DrawDefinition(t *rapid.T) Definition {
	d := Definition{
		Name: fmt.Sprintf("Orders/%d", len(s.definitions)+1), fanOut: chance(t, 2, "fan-out"),
		filtered: chance(t, 3, "filtered"), multiMap: chance(t, 3, "companies"),
	}
	grouped, script := chance(t, 2, "groups"), chance(t, 2, "JavaScript")
	d.items = rapid.Permutation(indexKeyFields).Draw(t, "keys")
	if d.fanOut && !d.multiMap {
		d.items = rapid.Permutation(append(d.items, indexLineFields...)).Draw(t, "keys")
	}
	if grouped {
		d.keyCount = rapid.IntRange(1, 2).Draw(t, "how many keys")
		d.items = d.items[:d.keyCount]
	} else {
		others := indexOrderFields
		// Favor the field that depends on another document, because a missed update of that
		// document leaves the index wrong for a long time.
		if chance(t, 2, "with a loaded document") {
			d.items, others = append(d.items, others[0]), others[1:]
		}
		d.items = append(d.items, rapid.Permutation(others).Draw(t, "fields")[:rapid.IntRange(0, 3).Draw(t, "how many")]...)
		for _, item := range d.items {
			if chance(t, 3, "stored") {
				d.Stored = append(d.Stored, item.name)
			}
		}
	}
	if script {
		d.writeScript()
	} else {
		d.writeCSharp()
	}
	s.definitions = append(s.definitions, d)
	return d
}

// writeCSharp generates Maps and Reduce in C#.
func (d *Definition) writeCSharp() {
	var fields, ofCompany []string
	for _, item := range d.items {
		fields = append(fields, item.name+" = "+item.csharp)
		if item.company == "id" {
			ofCompany = append(ofCompany, item.name+" = Id(c)")
		} else if item.company != "" {
			ofCompany = append(ofCompany, item.name+" = c."+item.company)
		}
	}
	from := "from o in docs.Orders"
	if d.fanOut {
		from += " from l in o.Lines"
	}
	if d.filtered {
		from += " where o.Size > 0"
	}
	if d.keyCount > 0 {
		amount := "1"
		if d.fanOut {
			amount = "Math.Floor((l.N ?? 0) * 2)"
		}
		fields = append(fields, "Count = 1", "Sum = "+amount, "Most = "+amount)
		ofCompany = append(ofCompany, "Count = 1", "Sum = 5", "Most = 5")
		key, keys := "r."+d.items[0].name, []string{d.items[0].name + " = g.Key"}
		if d.keyCount > 1 {
			key = "new { r." + d.items[0].name + ", r." + d.items[1].name + " }"
			keys = []string{"g.Key." + d.items[0].name, "g.Key." + d.items[1].name}
		}
		d.Reduce = "from r in results group r by " + key + " into g select new { " + strings.Join(keys, ", ") +
			", Count = g.Sum(x => x.Count), Sum = g.Sum(x => x.Sum), Most = g.Max(x => x.Most) }"
	}
	d.Maps = []string{from + " select new { " + strings.Join(fields, ", ") + " }"}
	if d.multiMap {
		d.Maps = append(d.Maps, "from c in docs.Companies select new { "+strings.Join(ofCompany, ", ")+" }")
	}
}

// writeScript generates Maps and Reduce in JavaScript.
func (d *Definition) writeScript() {
	var fields, ofCompany []string
	for _, item := range d.items {
		fields = append(fields, item.name+": "+item.script)
		if item.company == "id" {
			ofCompany = append(ofCompany, item.name+": id(c)")
		} else if item.company != "" {
			ofCompany = append(ofCompany, item.name+": c."+item.company)
		}
	}
	if d.keyCount > 0 {
		amount := "1"
		if d.fanOut {
			amount = "Math.floor((l.N || 0) * 2)"
		}
		fields = append(fields, "Count: 1", "Sum: "+amount, "Most: "+amount)
		ofCompany = append(ofCompany, "Count: 1", "Sum: 5", "Most: 5")
		key, keys := "x."+d.items[0].name, d.items[0].name+": g.key"
		if d.keyCount > 1 {
			a, b := d.items[0].name, d.items[1].name
			key = fmt.Sprintf("({ %s: x.%s, %s: x.%s })", a, a, b, b)
			keys = fmt.Sprintf("%s: g.key.%s, %s: g.key.%s", a, a, b, b)
		}
		d.Reduce = "groupBy(x => " + key + ").aggregate(g => ({ " + keys +
			", Count: g.values.reduce((a, v) => a + v.Count, 0), Sum: g.values.reduce((a, v) => a + v.Sum, 0), Most: g.values.reduce((a, v) => Math.max(a, v.Most), -1000) }))"
	}
	row := "({ " + strings.Join(fields, ", ") + " })"
	if d.fanOut {
		row = "(o.Lines || []).map(l => " + row + ")"
	}
	if d.filtered {
		row = "{ if (!(o.Size > 0)) return null; return " + row + "; }"
	}
	d.Maps = []string{"map('Orders', o => " + row + ")"}
	if d.multiMap {
		d.Maps = append(d.Maps, "map('Companies', c => ({ "+strings.Join(ofCompany, ", ")+" }))")
	}
}

// indexEntries returns the entries that the index must contain, each with the ID of its document
// and its fields. Reduce results have no ID.
func (s *Shop) indexEntries(d *Definition) []document {
	var all []document
	add := func(doc document, line any) {
		row := object{}
		for _, item := range d.items {
			if v, ok := item.value(s, doc, line); ok {
				row[item.name] = v
			}
		}
		if d.keyCount > 0 {
			amount := big.NewRat(1, 1)
			if d.fanOut {
				n := line.(object)["N"]
				amount = floor(times(numberOr0(n), big.NewRat(2, 1)))
			}
			row["Sum"] = number(amount)
		}
		all = append(all, document{id: doc.id, body: row})
	}
	for _, doc := range s.orders() {
		if n := numberOf(doc.body["Size"]); d.filtered && (n == nil || n.Sign() <= 0) {
			continue
		}
		if !d.fanOut {
			add(doc, nil)
			continue
		}
		lines, _ := doc.body["Lines"].([]any)
		for _, line := range lines {
			add(doc, line)
		}
	}
	if d.multiMap {
		all = append(all, s.companyEntries(d)...)
	}
	if d.keyCount > 0 {
		return reduce(all, d.items[:d.keyCount])
	}
	// An entry without fields is not indexed.
	return slices.DeleteFunc(all, func(row document) bool { return len(row.body) == 0 })
}

func floor(r *big.Rat) *big.Rat {
	// Div rounds toward negative infinity, because the denominator is positive.
	n := new(big.Int).Div(r.Num(), r.Denom())
	return new(big.Rat).SetInt(n)
}

func (s *Shop) companyEntries(d *Definition) (all []document) {
	for _, c := range s.collection("companies/") {
		row := object{}
		for _, item := range d.items {
			if item.company == "id" {
				row[item.name] = c.id
			} else if v, ok := c.body[item.company]; ok {
				row[item.name] = v
			}
		}
		if d.keyCount > 0 {
			row["Sum"] = number(big.NewRat(5, 1))
		}
		all = append(all, document{id: c.id, body: row})
	}
	return all
}

// reduce combines the entries that have the same keys into one result each.
func reduce(rows []document, keys []indexField) (all []document) {
	indexOf := map[string]int{}
	for _, row := range rows {
		result := object{}
		for _, k := range keys {
			result[k.name] = row.body[k.name] // A missing key is null.
		}
		name := canonical(result)
		i, ok := indexOf[name]
		if !ok {
			i = len(all)
			indexOf[name] = i
			result["Count"], result["Sum"], result["Most"] = number(new(big.Rat)), number(new(big.Rat)), row.body["Sum"]
			all = append(all, document{body: result})
		}
		group := all[i].body
		n := numberOf(row.body["Sum"])
		group["Count"] = number(new(big.Rat).Add(numberOf(group["Count"]), big.NewRat(1, 1)))
		group["Sum"] = number(new(big.Rat).Add(numberOf(group["Sum"]), n))
		if n.Cmp(numberOf(group["Most"])) > 0 {
			group["Most"] = number(n)
		}
	}
	return all
}

func (s *Shop) pickDefinition(t *rapid.T) *Definition {
	return &s.definitions[rapid.IntRange(0, len(s.definitions)-1).Draw(t, "index")]
}

// fields returns the index fields that conditions can refer to.
func (d *Definition) fields() (all []field[document]) {
	at := func(name string, pool []string) {
		all = append(all, field[document]{
			"o." + name, func(d document) []any { return valuesAt(d.body, name) }, pool,
			func(d document) bool { return existsAt(d.body, name) },
		})
	}
	for _, item := range d.items {
		at(item.name, item.pool)
	}
	if d.keyCount > 0 {
		for _, name := range aggregateFields {
			at(name, numbers[:11])
		}
	}
	return all
}

// aggregateFields lists the fields of a reduce result other than its keys.
var aggregateFields = []string{"Sum", "Count", "Most"}

// numericFields returns the fields that can be summed.
func (d *Definition) numericFields() (all []string) {
	if d.keyCount > 0 {
		return aggregateFields
	}
	for _, item := range d.items {
		if item.name == "N" || item.name == "Twice" {
			all = append(all, item.name)
		}
	}
	return all
}

// drawIndexQuery draws a query on one of the static indexes.
func (s *Shop) drawIndexQuery(t *rapid.T) Query {
	d := s.pickDefinition(t)
	rows, fields := s.indexEntries(d), d.fields()
	text, found := "from index '"+d.Name+"' as o", rows
	if chance(t, 3, "where") {
		c := drawCondition(t, fields, 2)
		if d.fanOut && d.keyCount == 0 && chance(t, 3, "intersect") {
			c = intersection(rows, c, drawCondition(t, fields, 1))
		}
		found = slices.DeleteFunc(slices.Clone(rows), func(d document) bool { return !c.matches(d) })
		text += " where " + c.text
	}
	var orders []ordering[document]
	for range rapid.IntRange(0, 2).Draw(t, "orderings") {
		orders = append(orders, drawOrdering(t, oneOf(t, fields, "by")))
	}
	by, ranks := orderByClause(t, orders)
	q := Query{Text: text + by, Size: -1}
	q.KeepDuplicates = d.fanOut && chance(t, 2, "keep duplicates")
	deduplicate := d.fanOut && d.keyCount == 0 && !q.KeepDuplicates
	if !deduplicate {
		q.drawPage(t)
	}
	var columns []string
	if d.keyCount == 0 && !deduplicate {
		columns = append(columns, d.Stored...)
	}
	if len(columns) > 0 {
		q.Text += " select o." + strings.Join(columns, ", o.")
	}
	for _, r := range found {
		want := row{id: r.id, sortKeys: ranks(r)}
		if d.keyCount > 0 {
			want.projection = r.body
		}
		if len(columns) > 0 {
			want.projection = s.storedValues(r, columns)
		}
		q.Want.rows = append(q.Want.rows, want)
	}
	if deduplicate {
		q.Want.total = len(found)
		q.Want.rows = firstPerDocument(q.Want.rows)
	}
	return q
}

// storedValues returns the stored values of an entry for the given columns. A value that the entry
// lacks is taken from the document.
func (s *Shop) storedValues(r document, columns []string) object {
	values := object{}
	for _, name := range columns {
		v, ok := r.body[name]
		if !ok {
			v = s.docs[r.id].body[name]
		}
		values[name] = v
	}
	return values
}

// firstPerDocument keeps only the first row of each document, in sort order.
func firstPerDocument(rows []row) []row {
	slices.SortStableFunc(rows, compareRows)
	seen := map[string]bool{}
	return slices.DeleteFunc(rows, func(r row) bool {
		duplicate := seen[r.id]
		seen[r.id] = true
		return duplicate
	})
}

// intersection returns the condition intersect(a, b). It matches all entries of the documents that
// have one entry matching a and one matching b.
func intersection(rows []document, a, b condition[document]) condition[document] {
	some := func(id string, c condition[document]) bool {
		return slices.ContainsFunc(rows, func(d document) bool { return d.id == id && c.matches(d) })
	}
	return condition[document]{"intersect(" + a.text + ", " + b.text + ")", func(d document) bool { return some(d.id, a) && some(d.id, b) }}
}
