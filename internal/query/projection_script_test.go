package query_test

import (
	"fmt"
	"strings"
	"testing"
)

// In the queries given to wantRow, a bare "from" after the declarations marks where the from clause
// for orders/1 is inserted.
func TestSelect_JavaScript(t *testing.T) {
	d := newShopDatabase(t)
	wantRow := func(text, want string) {
		t.Helper()
		declarations, rest, declared := strings.Cut(text, " from ")
		if !declared {
			declarations, rest = "", text
		}
		d.wantRows(t, declarations+" from Orders as o where id() = 'orders/1' "+rest,
			`{"p":"x","min":5,"unused":1,"c":"companies/1","ps":["products/1",null,"products/2"]}`, want)
	}
	// An object whose values are all plain paths, such as o.ShipTo.City, takes a fast path without
	// the script engine (see planPlainObject). The second object runs in the engine, because length
	// may be the JavaScript property. A missing value is null either way.
	wantRow("select { Company: o.Company, 'a b': o.ShipTo.City, Gone: o.Gone.At.All, Lines: o.Lines.Product }",
		`{"Company":"companies/1","a b":"London","Gone":null,"Lines":null}`)
	wantRow("select { Company: o.Company, Gone: o.Gone.At.All, Big: o.Big, n: o.Lines.length }",
		`{"Company":"companies/1","Gone":null,"Big":9007199254740993,"n":3}`)
	wantRow("select { Total: o.Lines.filter(l => l.Product).map(l => l.Quantity).reduce((a, b) => a + b, 0), p: $p }", `{"Total":15,"p":"x"}`)
	wantRow("load $c as c, $ps as ps[] select { c: c.Contact.Name, ps: ps.map(p => p.Name), same: c.Name }",
		`{"c":"Thomas","ps":["Chai","Tofu"],"same":"Around the Horn"}`)
	wantRow("load $c as c, $ps as p select c.Name, p.Name as P", `{"Name":"Around the Horn","P":"Chai"}`)
	wantRow("load o.Company as c, o.Lines[].Product as ps[] select { c: c.Contact.Name.toUpperCase(), ps: ps.map(p => p.Name), i: [id(o), id(c), id(ps[0])] }",
		`{"c":"THOMAS","ps":["Chai","Tofu"],"i":["orders/1","companies/1","products/1"]}`)
	wantRow("select { c: load(o.Company).Name, n: load('none'), m: getMetadata(o)['@collection'], x: cmpxchg('best').by.name, r: loadPath(o, 'Lines[].Product').length }",
		`{"c":"Around the Horn","n":null,"m":"Orders","x":"Ann","r":2}`)
	wantRow("select { d: convertJsTimeToTimeSpanString(new Date(o.ShippedAt) - new Date(o.OrderedAt)), k: Math.round(spatial.distance(48.85, 2.35, 51.5, -0.12)) }",
		`{"d":"8.00:00:00","k":343}`)
	wantRow("select { a: toStringWithFormat(1234567.891, 'N2'), b: toStringWithFormat(o.Freight, '0.0'), c: toStringWithFormat(7, 'D3'), "+
		"d: toStringWithFormat(o.ShippedAt, 'ddd d MMM yyyy, HH:mm'), e: toStringWithFormat('2024-01-02T03:04:05', \"yyyy'y'MM\") }",
		`{"a":"1,234,567.89","b":"32.4","c":"007","d":"Sat 9 Mar 2024, 10:00","e":"2024y01"}`)
	// Declared functions: inside an object, as columns, and as the whole row.
	wantRow("declare function f(x, n) { return x.Lines.filter(l => l.Quantity > n).length } from select { a: f(o, 2) }", `{"a":2}`)
	wantRow("declare function f(x, n) { return x.Lines.filter(l => l.Quantity > n).length } from select f(o, $min) as a, o.Freight, f(o, 100)",
		`{"a":1,"Freight":32.380,"f":0}`)
	wantRow("declare function f(x, $min) { return x.Lines.filter(l => l.Quantity > $min).length } from select f(o, 2)", `{"f":2}`)
	wantRow("declare function g(x) { return { y: h(x.Freight) } } declare function h(n) { return n * 2 } from select g(o)", `{"y":64.76}`)
	wantRow("declare function g(x) { return { y: 1 } } from select g(o) as z", `{"z":{"y":1}}`)
	wantRow("declare function g(x) { return x.Freight } from select g(o)", `{"g":32.38}`)
	wantRow("declare function g(x) { } from select g(o)", `{"g":null}`)
	d.wantRows(t, "declare function late(o) { return o.ShippedAt > '2024' } from Orders as o filter late(o) and Freight > 3 select o.Freight as f",
		"", `{"f":32.380}`)
	d.wantRows(t, "declare function n(o, x) { return (o.Lines || []).length + x } from Orders as o filter not n(o, 1) >= 4 and (n(o, 0) = 0 or n(o, 1) = $three) select id() as i",
		`{"three":3}`, `{"i":"orders/2"}`, `{"i":"orders/3"}`)
	d.wantRows(t, "from Orders as o load o.Company as c select distinct { l: c.City === 'London' }", "", `{"l":true}`, `{"l":false}`)
}

// A function that returns a document passes the document's custom metadata to the row, but cannot
// override the metadata that the server sets.
func TestSelect_JavaScriptMetadata(t *testing.T) {
	d := newShopDatabase(t)
	rows, err := d.queryJSON(t, "declare function all(o) { o.Lines = 1; return o } from Orders as o where id() = 'orders/1' select all(o)", "")
	if err != nil {
		t.Fatal(err)
	}
	for _, part := range []string{`"Lines":1,`, `"@metadata":{"@projection":true,"@id":"orders/1","@collection":"Orders",`, `"seen":true}}`} {
		if !strings.Contains(rows[0], part) {
			t.Errorf("want %s in the row %s", part, rows[0])
		}
	}
}

// Script errors report their position in the query.
func TestSelect_JavaScriptErrors(t *testing.T) {
	d := newShopDatabase(t)
	wantError := func(text, want string) {
		t.Helper()
		_, err := d.queryJSON(t, text, "")
		if err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s\n got %v\nwant %s", text, err, want)
		}
	}
	wantError("declare function f(o) {\n  return o.a.b.c + nothing.x }\nfrom Orders as o select { x: 1 + f(o) }", "script, line 2, column 20: ReferenceError: ")
	wantError("from Orders as o\nselect { x: 1 + o.Company.f() }", "script, line 2, column ")
	wantError("from Orders as o select { x: 1 + }", "script, line 1, column 34: ")
	wantError("from Orders as o select { x: put('a', {}) }", "script, line 1, column ")
	wantError("from Orders as o select { x: (() => { for (;;); })() }", "script stopped: over the limit on steps")
}

// The script of one row may take many steps as long as not all rows do, and no script may run
// forever. Steps are the script engine's measure of work: it counts loop tests, backward branches
// and calls (see script.Limits).
//
// The query has three rows. Their shared budget is about a million steps: initialStepBudgetRuns
// times the limit of 10,000 for one run. That is enough for 200,000 iterations in one row. With
// 400,000 iterations in every row, it runs out in the second row, and with an endless loop in the
// first.
func TestSelect_ScriptsShareStepBudget(t *testing.T) {
	d := newShopDatabase(t)
	wantResult := func(iterations, want string) {
		t.Helper()
		rows, err := d.queryJSON(t,
			"declare function count(o) { const most = "+iterations+"; let n = 0; while (n < most) n++; return n } from Orders as o select { n: count(o) }",
			"")
		if got := fmt.Sprint(len(rows), " rows, ", err); !strings.HasPrefix(got, want) {
			t.Errorf("%s iterations: got %s, want %s", iterations, got, want)
		}
	}
	wantResult("(id(o) === 'orders/2' ? 200000 : 1)", "3 rows, <nil>")
	wantResult("400000", "1 rows, script stopped: over the limit on steps")
	wantResult("1/0", "0 rows, script stopped: over the limit on")
}
