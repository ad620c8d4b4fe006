package query_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/storage"
)

// BenchmarkRun measures queries that need no index, including reading their rows and includes. The
// field "one" holds a document ID (see testDatabase.put).
func BenchmarkRun(b *testing.B) {
	d := newDatabase(b)
	defer d.close(b)
	for i := range 1000 {
		d.put(b, modelDoc{id: fmt.Sprintf("users/%d-A", i), collection: "Users", refs: []string{"users/7-A"}})
	}
	for _, q := range []struct{ name, text string }{
		{"id", "from Users where id() = 'users/500-A'"},
		{"collection/rows=25", "from Users limit 25"},
		{"collection/rows=25/include=on", "from Users include one limit 25"},
		{"prefix/matches=111/rows=25", "from Users where startsWith(id(), 'users/1') limit 25"},
	} {
		b.Run(q.name, func(b *testing.B) {
			p, err := planQuery(b, q.text, "")
			if err != nil {
				b.Fatal(err)
			}
			b.ReportAllocs()
			for b.Loop() {
				err := d.env.View(func(tx *storage.ReadTx) error {
					r, err := p.Run(context.Background(), tx, query.Database{Store: d.store}, unlimitedPage)
					if err != nil {
						return err
					}
					_, err = readOutcome(r)
					return err
				})
				if err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func BenchmarkNewPlan(b *testing.B) {
	b.ReportAllocs()
	for b.Loop() {
		if _, err := planQuery(b, "from 'Users' where id() = $p0", `{"p0":"users/1-A"}`); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkProject measures the output of one 1 KiB row: whole, as selected fields, and as a
// JavaScript projection. object=plain takes the fast path of planPlainObject. object=engine is the
// same projection, forced through the script engine by appending an empty string. object=total also
// computes a sum in the script.
func BenchmarkProject(b *testing.B) {
	d := newShopDatabase(b)
	lines := strings.Repeat(`{"Product":"products/11-A","ProductName":"Queso Cabrales","PricePerUnit":14.50,"Quantity":12,"Discount":0.05},`, 6)
	d.putText(b, "orders/9", `{"Company":"companies/85-A","Employee":"employees/5-A","Freight":32.38,"Lines":[`+lines[:len(lines)-1]+
		`],"OrderedAt":"1996-07-04T00:00:00.0000000","ShipTo":{"City":"Reims","Country":"France","Line1":"59 rue de l'Abbaye"},"@metadata":{"@collection":"Orders"}}`)
	for _, q := range []struct{ name, text string }{
		{"whole", "from Orders where id() = 'orders/9'"},
		{"fields=3", "from Orders as o where id() = 'orders/9' select o.Company, o.Freight, o.ShipTo.City as City"},
		{"object=plain", "from Orders as o where id() = 'orders/9' select { Company: o.Company, Freight: o.Freight, City: o.ShipTo.City }"},
		{"object=engine", "from Orders as o where id() = 'orders/9' select { Company: o.Company, Freight: o.Freight, City: o.ShipTo.City + '' }"},
		{
			"object=total", "from Orders as o where id() = 'orders/9' select { Company: o.Company, Total: o.Lines.reduce((t, l) => t + l.PricePerUnit * l.Quantity, 0) }",
		},
		{"fields=3/array=1", "from Orders as o where id() = 'orders/9' select o.Company, o.Freight, o.Lines[].ProductName as Names"},
	} {
		b.Run(q.name, func(b *testing.B) {
			p, err := planQuery(b, q.text, "")
			if err != nil {
				b.Fatal(err)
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
					var out []byte
					b.ReportAllocs()
					for b.Loop() {
						if out, err = r.AppendRow(out[:0], &row); err != nil {
							return err
						}
					}
				}
				return nil
			})
			if err != nil {
				b.Fatal(err)
			}
		})
	}
}

// BenchmarkRun_OnIndex measures queries on an index. Their cost should depend on the size of the
// page, not on the number of matches.
func BenchmarkRun_OnIndex(b *testing.B) {
	x := newIndexedDatabase(b)
	for i := range 10_000 {
		x.write(b, fmt.Sprintf("shops/%d", i), fmt.Sprintf(`{"city":"city %d","size":%d,"note":"a shop like many"}`, i%100, i))
	}
	for _, q := range []struct{ name, text string }{
		{"equal/matches=100/rows=25", "from Shops where city = 'city 7' limit 25"},
		{"order/matches=10000/rows=25", "from Shops order by size as long desc limit 25"},
		{"page=200/rows=25", "from Shops order by size as long limit 5000, 25"},
	} {
		b.Run(q.name, func(b *testing.B) {
			p, err := planQuery(b, q.text, "")
			if err != nil {
				b.Fatal(err)
			}
			b.ReportAllocs()
			for b.Loop() {
				x.runPlan(b, p, unlimitedPage, func(*query.Result, *query.Row) {})
			}
		})
	}
}
