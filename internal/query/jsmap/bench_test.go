package jsmap_test

import (
	"fmt"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/entry/entrytest"
	"github.com/rookerydb/rookery/internal/query/jsmap"
)

const orderJSON = `{"Company":"companies/58-A","Employee":"employees/2-A","Freight":24.9500,"Lines":[` +
	`{"Discount":0.15,"PricePerUnit":36,"Product":"products/17-A","ProductName":"Alice Mutton","Quantity":30},` +
	`{"Discount":0.0,"PricePerUnit":19.0000,"Product":"products/70-A","ProductName":"Outback Lager","Quantity":20}],` +
	`"OrderedAt":"1998-05-06T00:00:00.0000000","RequireAt":"1998-06-03T00:00:00.0000000",` +
	`"ShipTo":{"City":"México D.F.","Country":"Mexico","Line1":"Calle Dr. Jorge Cash 321","Location":{"Latitude":19.42,"Longitude":-99.13},"PostalCode":"05033"},` +
	`"ShipVia":"shippers/2-A","ShippedAt":null,"@metadata":{"@collection":"Orders"}}`

func BenchmarkMap(b *testing.B) {
	for name, text := range map[string]string{
		"paths":    `map('Orders', o => ({ Company: o.Company, Employee: o.Employee, City: o.ShipTo.City, Freight: o.Freight }))`,
		"computed": `map('Orders', o => { const total = o.Freight * 1.2; return { Company: o.Company, Total: total, Name: o.ShipTo.City + ', ' + o.ShipTo.Country }; })`,
		"lines":    `map('Orders', o => o.Lines.map(l => ({ Product: l.Product, Company: o.Company, Total: l.Quantity * l.PricePerUnit * (1 - l.Discount) })))`,
	} {
		b.Run("map="+name, func(b *testing.B) {
			maps, err := jsmap.Compile(newEngine(b), nil, text, jsmap.Options{})
			if err != nil {
				b.Fatal(err)
			}
			item := entry.Item{ID: "orders/1-A", Value: entrytest.Parse(b, orderJSON).Root()}
			mapCtx := &entrytest.MapContext{}
			b.ReportAllocs()
			for b.Loop() {
				if _, err := maps[0].Map(b.Context(), item, mapCtx); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "docs/s")
		})
	}
}

func BenchmarkReduce(b *testing.B) {
	reducer, err := jsmap.CompileReduce(newEngine(b), nil,
		`groupBy(x => x.Company).aggregate(g => ({ Company: g.key, Count: g.values.reduce((a, v) => a + v.Count, 0) }))`,
		nil, jsmap.Options{})
	if err != nil {
		b.Fatal(err)
	}
	for _, n := range []int{2, 100} {
		b.Run(fmt.Sprintf("rows=%d", n), func(b *testing.B) {
			rows := make([]jsondoc.Value, n)
			for i := range rows {
				rows[i] = entrytest.Parse(b, fmt.Sprintf(`{"Company":"companies/1-A","Count":%d}`, i)).Root()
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
