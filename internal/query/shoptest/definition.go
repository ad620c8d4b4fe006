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

	indexFields []indexField
	fanOut      bool // one index entry for each line of an order
	filtered    bool // only orders with a positive Size are indexed
	multiMap    bool // a second map indexes the companies
	keyCount    int  // number of leading indexFields that form the group key; 0 for a map index
}

// indexField is a field of an index: its expression in each language, and a function that computes
// its value.
type indexField struct {
	name, csharp, javaScript string // the field's name, its C# expression and its JavaScript expression
	// pool holds the literals that conditions compare the field with.
	pool []string
	// value computes the field for the order d and, in a fan-out index, one of its lines. ok is
	// false if the entry has no such field.
	value        func(s *Shop, d document, line any) (v any, ok bool)
	companyField string // the company field that the second map puts here, or "id" for the company's ID
}

// orderValue adapts a function of an order to indexField.value, by ignoring the line.
func orderValue(value func(*Shop, document) (any, bool)) func(*Shop, document, any) (any, bool) {
	return func(s *Shop, d document, _ any) (any, bool) { return value(s, d) }
}

// lineValue returns an indexField.value that reads the named field of the line.
func lineValue(name string) func(*Shop, document, any) (any, bool) {
	return func(_ *Shop, _ document, line any) (any, bool) {
		v, ok := line.(object)[name]
		return v, ok
	}
}

// The fields that an index can have. The first of indexOrderFields, Boss, loads another document:
// it is the name of the company that the order's Via refers to. In a map-reduce index, the group
// keys are taken from indexKeyFields and indexLineFields.
var (
	indexKeyFields = []indexField{
		{"Company", "o.Company", "o.Company", companies, orderValue(fieldReader("Company")), "id"},
		{"City", "o.ShipTo.City", "o.ShipTo.City", cities, orderValue(fieldReader("ShipTo", "City")), "Name"},
	}
	indexOrderFields = []indexField{
		{"Boss", `LoadDocument(o.Via, "Companies").Name`, "load(o.Via, 'Companies').Name", cities, func(s *Shop, d document, _ any) (any, bool) {
			v, ok := s.load(d.body["Via"])["Name"]
			return v, ok
		}, ""},
		{"Tags", "o.Tags", "o.Tags", []string{`"x"`, `"Y"`, `1`, `null`}, orderValue(fieldReader("Tags")), ""},
		{"Twice", "(o.Size ?? 0) * 2", "(o.Size || 0) * 2", numbers, func(_ *Shop, d document, _ any) (any, bool) {
			return toJSONNumber(times(numberOrZero(d.body["Size"]), big.NewRat(2, 1))), true
		}, ""},
		{"Big", "o.Size > 5", "o.Size > 5", []string{`true`, `false`, `"true"`}, func(_ *Shop, d document, _ any) (any, bool) {
			return numberOrZero(d.body["Size"]).Cmp(big.NewRat(5, 1)) > 0, true
		}, ""},
		{"Label", `o.ShipTo.City + "!"`, "(o.ShipTo.City || '') + '!'", []string{`"ulm!"`, `"!"`, `"k"`}, func(s *Shop, d document, _ any) (any, bool) {
			v, _ := fieldReader("ShipTo", "City")(s, d)
			city, _ := v.(string)
			return city + "!", true
		}, ""},
		{"Products", "o.Lines.Select(l => l.P)", "(o.Lines || []).map(l => l.P).filter(p => p !== undefined)", products, orderValue(func(s *Shop, d document) (any, bool) {
			all, ok := orderProducts(s, d)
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
	indexLineFields = []indexField{{"P", "l.P", "l.P", products, lineValue("P"), ""}, {"N", "l.N", "l.N", numbers, lineValue("N"), ""}}
)

func numberOrZero(v any) *big.Rat {
	if n := toRat(v); n != nil {
		return n
	}
	return new(big.Rat)
}

// DrawDefinition draws an index definition and adds it to the shop.
func (s *Shop) DrawDefinition(t *rapid.T) Definition {
	d := Definition{
		Name: fmt.Sprintf("Orders/%d", len(s.definitions)+1), fanOut: oneIn(t, 2, "fan-out"),
		filtered: oneIn(t, 3, "filtered"), multiMap: oneIn(t, 3, "companies"),
	}
	grouped, useJavaScript := oneIn(t, 2, "groups"), oneIn(t, 2, "JavaScript")
	d.indexFields = rapid.Permutation(indexKeyFields).Draw(t, "keys")
	if d.fanOut && !d.multiMap {
		d.indexFields = rapid.Permutation(append(d.indexFields, indexLineFields...)).Draw(t, "keys")
	}
	if grouped {
		d.keyCount = rapid.IntRange(1, 2).Draw(t, "how many keys")
		d.indexFields = d.indexFields[:d.keyCount]
	} else {
		others := indexOrderFields
		// Favor the field that depends on another document, because a missed update of that
		// document leaves the index wrong for a long time.
		if oneIn(t, 2, "with a loaded document") {
			d.indexFields, others = append(d.indexFields, others[0]), others[1:]
		}
		d.indexFields = append(d.indexFields, rapid.Permutation(others).Draw(t, "fields")[:rapid.IntRange(0, 3).Draw(t, "how many")]...)
		for _, item := range d.indexFields {
			if oneIn(t, 3, "stored") {
				d.Stored = append(d.Stored, item.name)
			}
		}
	}
	if useJavaScript {
		d.writeJavaScript()
	} else {
		d.writeCSharp()
	}
	s.definitions = append(s.definitions, d)
	return d
}

// writeCSharp generates Maps and Reduce in C#.
func (d *Definition) writeCSharp() {
	var fields, companyFields []string
	for _, item := range d.indexFields {
		fields = append(fields, item.name+" = "+item.csharp)
		if item.companyField == "id" {
			companyFields = append(companyFields, item.name+" = Id(c)")
		} else if item.companyField != "" {
			companyFields = append(companyFields, item.name+" = c."+item.companyField)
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
		companyFields = append(companyFields, "Count = 1", "Sum = 5", "Most = 5")
		key, keys := "r."+d.indexFields[0].name, []string{d.indexFields[0].name + " = g.Key"}
		if d.keyCount > 1 {
			key = "new { r." + d.indexFields[0].name + ", r." + d.indexFields[1].name + " }"
			keys = []string{"g.Key." + d.indexFields[0].name, "g.Key." + d.indexFields[1].name}
		}
		d.Reduce = "from r in results group r by " + key + " into g select new { " + strings.Join(keys, ", ") +
			", Count = g.Sum(x => x.Count), Sum = g.Sum(x => x.Sum), Most = g.Max(x => x.Most) }"
	}
	d.Maps = []string{from + " select new { " + strings.Join(fields, ", ") + " }"}
	if d.multiMap {
		d.Maps = append(d.Maps, "from c in docs.Companies select new { "+strings.Join(companyFields, ", ")+" }")
	}
}

// writeJavaScript generates Maps and Reduce in JavaScript. The maximum in the reduce starts from
// -1000, which is less than any amount (see aggregateFields).
func (d *Definition) writeJavaScript() {
	var fields, companyFields []string
	for _, item := range d.indexFields {
		fields = append(fields, item.name+": "+item.javaScript)
		if item.companyField == "id" {
			companyFields = append(companyFields, item.name+": id(c)")
		} else if item.companyField != "" {
			companyFields = append(companyFields, item.name+": c."+item.companyField)
		}
	}
	if d.keyCount > 0 {
		amount := "1"
		if d.fanOut {
			amount = "Math.floor((l.N || 0) * 2)"
		}
		fields = append(fields, "Count: 1", "Sum: "+amount, "Most: "+amount)
		companyFields = append(companyFields, "Count: 1", "Sum: 5", "Most: 5")
		key, keys := "x."+d.indexFields[0].name, d.indexFields[0].name+": g.key"
		if d.keyCount > 1 {
			a, b := d.indexFields[0].name, d.indexFields[1].name
			key = fmt.Sprintf("({ %s: x.%s, %s: x.%s })", a, a, b, b)
			keys = fmt.Sprintf("%s: g.key.%s, %s: g.key.%s", a, a, b, b)
		}
		d.Reduce = "groupBy(x => " + key + ").aggregate(g => ({ " + keys +
			", Count: g.values.reduce((a, v) => a + v.Count, 0), Sum: g.values.reduce((a, v) => a + v.Sum, 0), " +
			"Most: g.values.reduce((a, v) => Math.max(a, v.Most), -1000) }))"
	}
	entry := "({ " + strings.Join(fields, ", ") + " })"
	if d.fanOut {
		entry = "(o.Lines || []).map(l => " + entry + ")"
	}
	if d.filtered {
		entry = "{ if (!(o.Size > 0)) return null; return " + entry + "; }"
	}
	d.Maps = []string{"map('Orders', o => " + entry + ")"}
	if d.multiMap {
		d.Maps = append(d.Maps, "map('Companies', c => ({ "+strings.Join(companyFields, ", ")+" }))")
	}
}

// indexEntries returns the entries that the index must contain. Each is represented as a document,
// with the ID of its source document and the entry's fields as its body. Reduce results have no ID.
func (s *Shop) indexEntries(d *Definition) []document {
	var entries []document
	add := func(doc document, line any) {
		entry := object{}
		for _, item := range d.indexFields {
			if v, ok := item.value(s, doc, line); ok {
				entry[item.name] = v
			}
		}
		if d.keyCount > 0 {
			amount := big.NewRat(1, 1)
			if d.fanOut {
				n := line.(object)["N"]
				amount = floor(times(numberOrZero(n), big.NewRat(2, 1)))
			}
			entry["Sum"] = toJSONNumber(amount)
		}
		entries = append(entries, document{id: doc.id, body: entry})
	}
	for _, doc := range s.orders() {
		if n := toRat(doc.body["Size"]); d.filtered && (n == nil || n.Sign() <= 0) {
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
		entries = append(entries, s.companyEntries(d)...)
	}
	if d.keyCount > 0 {
		return reduce(entries, d.indexFields[:d.keyCount])
	}
	// An entry without fields is not indexed.
	return slices.DeleteFunc(entries, func(entry document) bool { return len(entry.body) == 0 })
}

func floor(r *big.Rat) *big.Rat {
	// Div rounds toward negative infinity, because the denominator is positive.
	n := new(big.Int).Div(r.Num(), r.Denom())
	return new(big.Rat).SetInt(n)
}

// companyEntries returns the entries that the second map of d yields, one for each company.
func (s *Shop) companyEntries(d *Definition) (entries []document) {
	for _, c := range s.collection("companies/") {
		entry := object{}
		for _, item := range d.indexFields {
			if item.companyField == "id" {
				entry[item.name] = c.id
			} else if v, ok := c.body[item.companyField]; ok {
				entry[item.name] = v
			}
		}
		if d.keyCount > 0 {
			entry["Sum"] = toJSONNumber(big.NewRat(5, 1))
		}
		entries = append(entries, document{id: c.id, body: entry})
	}
	return entries
}

// reduce combines the entries that have the same keys into one result each.
func reduce(entries []document, keys []indexField) (results []document) {
	indexOf := map[string]int{}
	for _, entry := range entries {
		result := object{}
		for _, k := range keys {
			result[k.name] = entry.body[k.name] // A missing key is null.
		}
		keyText := canonicalText(result)
		i, ok := indexOf[keyText]
		if !ok {
			i = len(results)
			indexOf[keyText] = i
			result["Count"], result["Sum"], result["Most"] = toJSONNumber(new(big.Rat)), toJSONNumber(new(big.Rat)), entry.body["Sum"]
			results = append(results, document{body: result})
		}
		group := results[i].body
		n := toRat(entry.body["Sum"])
		group["Count"] = toJSONNumber(new(big.Rat).Add(toRat(group["Count"]), big.NewRat(1, 1)))
		group["Sum"] = toJSONNumber(new(big.Rat).Add(toRat(group["Sum"]), n))
		if n.Cmp(toRat(group["Most"])) > 0 {
			group["Most"] = toJSONNumber(n)
		}
	}
	return results
}

func (s *Shop) pickDefinition(t *rapid.T) *Definition {
	return &s.definitions[rapid.IntRange(0, len(s.definitions)-1).Draw(t, "index")]
}

// fields returns the index fields that conditions can refer to.
func (d *Definition) fields() (fields []field[document]) {
	addField := func(name string, pool []string) {
		fields = append(fields, field[document]{
			"o." + name, func(d document) []any { return valuesAt(d.body, name) }, pool,
			func(d document) bool { return existsAt(d.body, name) },
		})
	}
	for _, item := range d.indexFields {
		addField(item.name, item.pool)
	}
	if d.keyCount > 0 {
		for _, name := range aggregateFields {
			addField(name, numbers[:11])
		}
	}
	return fields
}

// aggregateFields lists the fields of a reduce result other than its keys. Count is the number of
// map results in the group, and Sum and Most are the sum and the maximum of their amounts. The
// amount is arbitrary: 1 for an order, 2*N rounded down for a line, and 5 for a company.
var aggregateFields = []string{"Sum", "Count", "Most"}

// numericFields returns the fields that can be summed.
func (d *Definition) numericFields() (names []string) {
	if d.keyCount > 0 {
		return aggregateFields
	}
	for _, item := range d.indexFields {
		if item.name == "N" || item.name == "Twice" {
			names = append(names, item.name)
		}
	}
	return names
}

// drawIndexQuery draws a query on one of the static indexes. In a map index with fan-out, several
// entries of one document can match, and the database returns the document once unless
// KeepDuplicates is set. For such a deduplicated query, no page and no stored fields are drawn.
func (s *Shop) drawIndexQuery(t *rapid.T) Query {
	d := s.pickDefinition(t)
	entries, fields := s.indexEntries(d), d.fields()
	text, matches := "from index '"+d.Name+"' as o", entries
	if oneIn(t, 3, "where") {
		c := drawCondition(t, fields, 2)
		if d.fanOut && d.keyCount == 0 && oneIn(t, 3, "intersect") {
			c = intersection(entries, c, drawCondition(t, fields, 1))
		}
		matches = slices.DeleteFunc(slices.Clone(entries), func(d document) bool { return !c.matches(d) })
		text += " where " + c.text
	}
	var orderings []ordering[document]
	for range rapid.IntRange(0, 2).Draw(t, "orderings") {
		orderings = append(orderings, drawOrdering(t, oneOf(t, fields, "by")))
	}
	orderBy, sortKeys := drawOrderBy(t, orderings)
	q := Query{Text: text + orderBy, Size: -1}
	q.KeepDuplicates = d.fanOut && oneIn(t, 2, "keep duplicates")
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
	for _, r := range matches {
		want := row{id: r.id, sortKeys: sortKeys(r)}
		if d.keyCount > 0 {
			want.projection = r.body
		}
		if len(columns) > 0 {
			want.projection = s.storedValues(r, columns)
		}
		q.Want.rows = append(q.Want.rows, want)
	}
	if deduplicate {
		q.Want.total = len(matches)
		q.Want.rows = firstPerDocument(q.Want.rows)
	}
	return q
}

// storedValues returns the stored values of an entry for the given columns. A value that the entry
// lacks is taken from the document.
func (s *Shop) storedValues(entry document, columns []string) object {
	values := object{}
	for _, name := range columns {
		v, ok := entry.body[name]
		if !ok {
			v = s.docs[entry.id].body[name]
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
func intersection(entries []document, a, b condition[document]) condition[document] {
	hasMatchingEntry := func(id string, c condition[document]) bool {
		return slices.ContainsFunc(entries, func(d document) bool { return d.id == id && c.matches(d) })
	}
	return condition[document]{
		"intersect(" + a.text + ", " + b.text + ")",
		func(d document) bool { return hasMatchingEntry(d.id, a) && hasMatchingEntry(d.id, b) },
	}
}
