package query_test

import (
	"context"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
)

// Every query that parses is either planned or rejected. A plan without an index yields rows that
// are valid JSON, or fails with an error that blames the query.
func FuzzRows(f *testing.F) {
	for _, text := range []string{
		"from Orders as o load o.Company as c, o.Lines[].Product as p[] filter c.City = 'x' or p.Price > 3 select c, p, o, id(c), c.Name, p[].Name, o.'a.b'",
		"declare function f(a, b) { return a.x.y + b } from Orders as o filter f(o, 1) > 2 or f(o, $p) select distinct f(o, 2) as x, f(id(), null)",
		"declare timeseries s(p, q) { from p.H between q and $p where Value > 1 group by 1h, tag select max() } from People as a select s(a, 'x'), timeseries(from a.H last 3 days) as t",
		"from Orders as o select { a: o.ShipTo.City, 'b c': o.Lines } include a, 'Lines[].Product', counters(Company, $p), timeseries(Company, 'x', last(3, 'Day')), cmpxchg(a)",
		"from @all_docs select @metadata.@collection, @metadata, @metadata.@flags as f, cmpxchg($p).a.b, counter(Company, 'x') include revisions($p), revisions(Company)",
		"from Orders select Freight, * limit 3", "from Orders select $p, -1.5e3 as a, true as b, 007 as c filter_limit 2",
		"declare function f(o) { return 1 } from Orders as o where f(o) = 2 order by f(o)",
		"from Orders o left join Companies c on id(c) = o.Company unnest o.Lines l group by M having count(distinct l) > 1 " +
			"order by M select date_trunc('month', $p, 'Europe/Berlin') + 1mo as M, percentile(-l.Quantity * (Freight - 1), 95)",
		"from Orders a join Orders b on b.Company = a.Company where any(a.Lines as l where l.Quantity % 2 in ($list)) " +
			"order by b.Freight / $n select case when b.Company like 'c%' then concat(a.Freight, 'x') else a.Lines[0] end",
	} {
		f.Add(text)
	}
	d := newHeartRateDatabase(f)
	params, err := jsondoc.Parse([]byte(`{"p":"2024-01-01","n":3,"list":["a",1,null]}`))
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, text string) {
		q, err := rql.Parse(text)
		if err != nil {
			return
		}
		p, err := query.NewPlan(q, params)
		if err != nil || p.NeedsIndex() {
			return
		}
		db := d.queryDatabase()
		db.ScriptLimits = script.Limits{Time: 100 * time.Millisecond}
		err = d.env.View(func(tx *storage.ReadTx) error {
			r, err := p.Run(context.Background(), tx, db, query.Page{Size: 5})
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
				if doc, err := jsondoc.Parse(item); err != nil || doc.Root().Kind() != jsondoc.Object {
					t.Fatalf("got the row %s (%v), want a JSON object", item, err)
				}
			}
			_, err = includedDocuments(r)
			return err
		})
		if kind := fault.Of(err); err != nil && kind != fault.Invalid && kind != fault.TooLarge && kind != fault.Timeout {
			t.Fatalf("got an error of kind %s: %v; want an error that blames the query", kind, err)
		}
	})
}
