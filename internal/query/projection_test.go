package query_test

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
)

// shopDocuments holds the documents of a small database that many select tests share. It has some
// deliberate edge cases:
//   - Freight has a trailing zero in orders/1, and is the same number in two spellings in orders/2
//     and orders/3.
//   - Big is an integer that a float64 cannot hold exactly.
//   - The name first.name contains a dot.
//   - orders/3 refers to a company that does not exist.
var shopDocuments = map[string]string{
	"companies/1": `{"Name":"Around the Horn","City":"London","Contact":{"Name":"Thomas","Phones":["555-1","555-2"]},"@metadata":{"@collection":"Companies"}}`,
	"companies/2": `{"Name":"Bólido","City":null,"@metadata":{"@collection":"Companies"}}`,
	"products/1":  `{"Name":"Chai","Price":18.50,"@metadata":{"@collection":"Products"}}`,
	"products/2":  `{"Name":"Tofu","Price":23.25,"@metadata":{"@collection":"Products"}}`,
	"orders/1": `{"Company":"companies/1","Freight":32.380,"Big":9007199254740993,"Lines":[{"Product":"products/1","Quantity":12,"Tags":["a","b"]},` +
		`{"Product":"products/2","Quantity":3,"Tags":[]},{"Quantity":1}],"ShipTo":{"City":"London","first.name":"Ann"},"first.name":"Bob","Refs":{"companies/2":"products/2"},"Number":1,` +
		`"OrderedAt":"2024-03-01T10:00:00.0000000Z","ShippedAt":"2024-03-09T10:00:00.0000000Z","@metadata":{"@collection":"Orders","seen":true}}`,
	"orders/2": `{"Company":"companies/2","Freight":11.5,"Lines":[],"ShipTo":null,"OrderedAt":"2024-02-11T23:30:00.0000000Z","@metadata":{"@collection":"Orders"}}`,
	"orders/3": `{"Company":"companies/404","Freight":1.150e1,"OrderedAt":"2023-12-31T00:00:00.0000000Z","@metadata":{"@collection":"Orders"}}`,
}

// newShopDatabase returns a database with shopDocuments, a script engine, and two compare-exchange
// values. It is closed when the test ends.
func newShopDatabase(t testing.TB) *testDatabase {
	t.Helper()
	d := newDatabase(t)
	t.Cleanup(func() { d.close(t) })
	d.scripts = script.New(script.Options{RuntimesMax: 1})
	t.Cleanup(d.scripts.Close)
	d.values = compareExchangeValues{"best": `{"id":"orders/1","by":{"name":"Ann"}}`, "other": `5`}
	for _, id := range []string{"companies/1", "companies/2", "products/1", "products/2", "orders/1", "orders/2", "orders/3"} {
		d.putText(t, id, shopDocuments[id])
	}
	return d
}

// putText writes a document from its JSON text. Unlike put, it does not update the naive model.
func (d *testDatabase) putText(t testing.TB, id, text string) {
	t.Helper()
	data, err := jsondoc.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	d.update(t, func(tx *storage.WriteTx) error {
		_, err := d.store.Put(tx, docstore.Put{ID: id, Data: data})
		return err
	})
}

// queryJSON runs a query and returns its rows as clients receive them.
func (d *testDatabase) queryJSON(t testing.TB, text, params string) (rows []string, err error) {
	t.Helper()
	p, err := planQuery(t, text, params)
	if err != nil {
		return nil, err
	}
	err = d.env.View(func(tx *storage.ReadTx) error {
		r, err := p.Run(context.Background(), tx, d.queryDatabase(), unlimitedPage)
		if err != nil {
			return err
		}
		for row, err := range r.Rows() {
			if err != nil {
				return err
			}
			item, err := r.AppendRow(nil, &row)
			if err != nil {
				return err
			}
			if _, err := jsondoc.Parse(item); err != nil {
				t.Errorf("%s: %v in %s", text, err, item)
			}
			rows = append(rows, string(item))
		}
		return nil
	})
	return rows, err
}

func (d *testDatabase) queryDatabase() query.Database {
	return query.Database{
		Store: d.store, Scripts: d.scripts, CompareExchange: d.values, Now: time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC).Add(d.clockOffset),
		// generous, so that only the step limit stops scripts, even on slow machines
		ScriptLimits: script.Limits{Time: time.Minute},
	}
}

// compareExchangeValues is a fake that maps keys to JSON values.
type compareExchangeValues map[string]string

func (v compareExchangeValues) CompareExchange(key string) (jsondoc.Doc, bool, error) {
	text, ok := v[key]
	if !ok {
		return nil, false, nil
	}
	doc, err := jsondoc.Parse([]byte(text))
	return doc, true, err
}

// State is meant to return a number that changes whenever a value changes. The fake returns the
// number of keys, which changes when a test adds a key, but not when a test overwrites a value.
func (v compareExchangeValues) State() (uint64, error) { return uint64(len(v)), nil }

// withoutMetadata returns a row without its @metadata property.
func withoutMetadata(t testing.TB, row string) string {
	t.Helper()
	doc, err := jsondoc.Parse([]byte(row))
	if err == nil {
		doc, err = jsondoc.Remove(doc, []string{"@metadata"})
	}
	if err != nil {
		t.Fatal(err)
	}
	return string(doc.Text())
}

// wantRows runs a query and checks its rows, ignoring their metadata.
func (d *testDatabase) wantRows(t testing.TB, text, params string, want ...string) {
	t.Helper()
	rows, err := d.queryJSON(t, text, params)
	if err != nil {
		t.Errorf("%s: %v", text, err)
		return
	}
	for i := range rows {
		rows[i] = withoutMetadata(t, rows[i])
	}
	if len(rows) != len(want) {
		t.Errorf("%s: %d rows, want %d: %s", text, len(rows), len(want), rows)
		return
	}
	for i := range rows {
		if rows[i] != want[i] {
			t.Errorf("%s\n got %s\nwant %s", text, rows[i], want[i])
		}
	}
}

func TestSelect_ProjectsFieldsAndRelatedDocuments(t *testing.T) {
	d := newShopDatabase(t)
	wantRows := func(text, params string, want ...string) {
		t.Helper()
		d.wantRows(t, text, params, want...)
	}
	wantOrderRow := func(text, want string) {
		t.Helper()
		wantRows("from Orders as o where id() = 'orders/1' "+text, `{"p":"Freight","k":{"a":1}}`, want)
	}
	// Numbers keep their digits, and a missing value is null.
	wantOrderRow("select Freight, o.Big, o.Nothing, Nothing.At.All", `{"Freight":32.380,"Big":9007199254740993,"Nothing":null,"Nothing.At.All":null}`)
	wantOrderRow("select ShipTo.City, ShipTo.City as Town, ShipTo", `{"ShipTo.City":"London","Town":"London","ShipTo":{"City":"London","first.name":"Ann"}}`)
	// A path through an array gives an array, with or without [].
	wantOrderRow("select Lines[].Product, Lines.Quantity as q", `{"Lines[].Product":["products/1","products/2"],"q":[12,3,1]}`)
	wantOrderRow("select Lines[].Tags as t, Lines[].Tags[] as u", `{"t":[["a","b"],[]],"u":["a","b"]}`)
	// A quoted string is a field name or a path.
	wantOrderRow("select 'first.name', ShipTo.'first.name' as f, 'ShipTo.City' as c", `{"first.name":"Bob","f":"Ann","c":"London"}`)
	wantOrderRow("select id(), id() as Id, id(o) as Other", `{"id()":"orders/1","Id":"orders/1","Other":"orders/1"}`)
	wantOrderRow("select 1_000 as n, true as yes, null as nothing, $k, $p as q", `{"n":1000,"yes":true,"nothing":null,"k":{"a":1},"q":"Freight"}`)
	wantOrderRow("select @metadata.@collection as c, @metadata.@id as i, o.@metadata.seen as s, @metadata.@nested-object-types as __PROJECTED_NESTED_OBJECT_TYPES__",
		`{"c":"Orders","i":"orders/1","s":true,"__PROJECTED_NESTED_OBJECT_TYPES__":null}`)
	wantOrderRow("select OrderedAt.Year as y, o.OrderedAt.DayOfWeek as d, Freight.Year as n, 'Refs.$Keys' as k, 'Refs.$Values' as v",
		`{"y":2024,"d":"Friday","n":null,"k":["companies/2"],"v":["products/2"]}`)
	// Related documents.
	wantOrderRow("load Company as c, o.Lines[].Product as ps[] select c.Name, c.Contact.Phones[] as Phones, ps[].Name as Products, id(c) as Id",
		`{"Name":"Around the Horn","Phones":["555-1","555-2"],"Products":["Chai","Tofu"],"Id":"companies/1"}`)
	wantOrderRow("select cmpxchg('best').by.name, cmpxchg('other') as o, cmpxchg('none') as n, counter('likes')", `{"name":"Ann","o":5,"n":null,"likes":null}`)
	wantOrderRow("load Company as c, Lines[].Product as p select c.Name, p.Name", `{"Name":"Around the Horn","p.Name":"Chai"}`)
	wantRows("from Orders as o load o.Company as c select c.Name as n, id(c) as i", "",
		`{"n":"Around the Horn","i":"companies/1"}`, `{"n":"Bólido","i":"companies/2"}`, `{"n":null,"i":null}`)
	// With distinct, equal rows appear once, whichever page is requested. 11.5 and 1.150e1 are
	// equal.
	wantRows("from Orders select Freight as f", "", `{"f":32.380}`, `{"f":11.5}`, `{"f":1.150e1}`)
	wantRows("from Orders select distinct Freight as f", "", `{"f":32.380}`, `{"f":11.5}`)
	wantRows("from Orders select distinct Freight as f limit 1, 5", "", `{"f":11.5}`)
	wantRows("from Orders select distinct Freight as f limit 2, 5", "")
	// filter tests the documents in order, and filter_limit limits how many it tests.
	wantRows("from Orders as o filter o.Freight < 20 select id() as i", "", `{"i":"orders/2"}`, `{"i":"orders/3"}`)
	wantRows("from Orders filter Freight < $max select id() as i limit 1", `{"max":20}`, `{"i":"orders/2"}`)
	wantRows("from Orders filter Freight < 20 filter_limit 2 select id() as i", "", `{"i":"orders/2"}`)
	wantRows("from Orders as o load o.Company as c filter c.City = 'london' or c = null select id() as i", "", `{"i":"orders/1"}`, `{"i":"orders/3"}`)
}

func TestSelect_IncludesDocumentMetadata(t *testing.T) {
	d := newShopDatabase(t)
	rows, err := d.queryJSON(t, "from Orders where id() = 'orders/2' select Freight", "")
	if err != nil {
		t.Fatal(err)
	}
	var row struct {
		Metadata map[string]any `json:"@metadata"`
	}
	if err := json.Unmarshal([]byte(rows[0]), &row); err != nil {
		t.Fatal(err)
	}
	m := row.Metadata
	if rows, err := d.queryJSON(t, "from Orders where id() = 'orders/1' select @metadata, Freight", ""); err != nil ||
		!strings.HasPrefix(rows[0], `{"Freight":32.380,"@metadata":{`) ||
		!strings.Contains(rows[0], `,"seen":true}}`) {
		t.Errorf("select @metadata gave %s, %v, want the row with the document's custom metadata", rows, err)
	}
	if m["@projection"] != true || m["@id"] != "orders/2" || m["@collection"] != "Orders" || m["@last-modified"] == nil || m["@change-vector"] == nil {
		t.Errorf("got the metadata %v, want @projection, @id, @collection, @last-modified and @change-vector", m)
	}
}

func TestSelect_RejectsInvalidClauses(t *testing.T) {
	wantError := func(text, want string) {
		t.Helper()
		if _, err := planQuery(t, text, ""); err == nil || err.Error() != want {
			t.Errorf("%s\n got %v\nwant %s", text, err, want)
		}
	}
	wantError("from Orders select Freight as a, Company as a", `line 1, column 34: duplicate column "a"; rename one of them with as`)
	wantError("from Orders select Freight as '@metadata'", `line 1, column 20: @metadata is reserved and cannot be a column name; rename the column with as`)
	wantError("from Orders as o load Company as o select o.Name", `line 1, column 23: "o" is already the alias of the from clause; each loaded document needs its own alias`)
	wantError("from Orders load Company as c, Employee as c select c.Name", `line 1, column 32: duplicate alias "c"; each loaded document needs its own alias`)
	wantError("from Orders select $p", "line 1, column 20: parameter $p has no value")
}

// Result.Total counts the rows that remain after filter and select distinct, on all pages.
// Result.Scanned counts the documents that the filter tested, and is 0 for a query with neither
// filter nor filter_limit. wantCounts takes the two numbers in this order.
func TestRun_TotalCountsFilteredRows(t *testing.T) {
	d := newShopDatabase(t)
	wantCounts := func(text string, total, scanned int64) {
		t.Helper()
		p, err := planQuery(t, text, "")
		if err != nil {
			t.Fatal(err)
		}
		err = d.env.View(func(tx *storage.ReadTx) error {
			r, err := p.Run(context.Background(), tx, d.queryDatabase(), unlimitedPage)
			if err == nil && (r.Total != total || r.Scanned != scanned) {
				t.Errorf("%s: Total = %d, Scanned = %d, want %d and %d", text, r.Total, r.Scanned, total, scanned)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	wantCounts("from Orders", 3, 0)
	wantCounts("from Orders filter Freight < 20", 2, 3)
	wantCounts("from Orders filter Freight < 20 limit 0, 0", 2, 3)
	wantCounts("from Orders filter Freight < 20 filter_limit 2", 1, 2)
	wantCounts("from Orders filter_limit 1", 1, 1)
	wantCounts("from Orders select distinct Freight", 2, 0)
}
