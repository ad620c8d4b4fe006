package linq_test

import (
	"fmt"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/entry/entrytest"
	"github.com/rookerydb/rookery/internal/query/linq"
)

const orderJSON = `{"Company":"companies/58-A","Employee":"employees/2-A","Freight":24.9500,"Long":0.30000000000000004,"Lines":[` +
	`{"Discount":0.15,"PricePerUnit":36,"Product":"products/17-A","ProductName":"Alice Mutton","Quantity":30},` +
	`{"Discount":0.0,"PricePerUnit":19.0000,"Product":"products/70-A","ProductName":"Outback Lager","Quantity":20}],` +
	`"OrderedAt":"1998-05-06T00:00:00.0000000","RequireAt":"1998-06-03T00:00:00.0000000",` +
	`"ShipTo":{"City":"México D.F.","Country":"Mexico","Line1":"Calle Dr. Jorge Cash 321","Location":{"Latitude":19.42,"Longitude":-99.13},"PostalCode":"05033"},` +
	`"ShipVia":"shippers/2-A","ShippedAt":null,"@metadata":{"@collection":"Orders"}}`

// BenchmarkMap measures several kinds of map on one order. "transparent" yields the same fields as
// "paths", but through the intermediate object (this0, a transparent identifier) that the C#
// compiler generates for a let clause. "long" calculates with results that have too many digits for
// 64 bits, and so measures package decimal.
func BenchmarkMap(b *testing.B) {
	for name, text := range map[string]string{
		"paths":       `from o in docs.Orders select new { o.Company, o.Employee, o.ShipTo.City, o.Freight }`,
		"transparent": `docs.Orders.Select(o => new { o = o, to = o.ShipTo }).Select(this0 => new { this0.o.Company, this0.o.Employee, this0.to.City, this0.o.Freight })`,
		"computed":    `from o in docs.Orders let total = o.Freight * 1.2M select new { o.Company, Total = total, Month = o.OrderedAt.Month, Name = o.ShipTo.City + ", " + o.ShipTo.Country }`,
		"lines":       `from o in docs.Orders from l in o.Lines select new { l.Product, o.Company, Total = l.Quantity * l.PricePerUnit * (1 - l.Discount) }`,
		"long":        `from o in docs.Orders select new { A = o.Long * o.Long + o.Long, B = o.Freight / 7 }`,
		"aggregated":  `from o in docs.Orders select new { o.Company, Total = o.Lines.Sum(l => l.Quantity * l.PricePerUnit * (1 - l.Discount)) }`,
	} {
		b.Run("map="+name, func(b *testing.B) {
			m, err := linq.Compile(text)
			if err != nil {
				b.Fatal(err)
			}
			item := entry.Item{ID: "orders/1-A", Value: entrytest.Parse(b, orderJSON).Root()}
			mapCtx := &entrytest.MapContext{}
			b.ReportAllocs()
			for b.Loop() {
				if _, err := m.Map(b.Context(), item, mapCtx); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "docs/s")
		})
	}
}

func BenchmarkReduce(b *testing.B) {
	reducer, err := linq.CompileReduce(`from r in results group r by r.Company into g select new { Company = g.Key, Count = g.Sum(x => x.Count), Total = g.Sum(x => x.Total) }`,
		nil)
	if err != nil {
		b.Fatal(err)
	}
	for _, n := range []int{2, 100} {
		b.Run(fmt.Sprintf("rows=%d", n), func(b *testing.B) {
			rows := make([]jsondoc.Value, n)
			for i := range rows {
				rows[i] = entrytest.Parse(b, fmt.Sprintf(`{"Company":"companies/1-A","Count":1,"Total":%d.25}`, i)).Root()
			}
			b.ReportAllocs()
			var dst []byte
			for b.Loop() {
				if dst, err = reducer.Reduce(b.Context(), dst[:0], rows); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(b.N*n)/b.Elapsed().Seconds(), "rows/s")
		})
	}
}
