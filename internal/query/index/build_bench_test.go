package index_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/rookerydb/rookery/internal/query/index"
)

// BenchmarkBuild builds an index on the same four fields in each language. It includes the cost of
// reading documents and writing entries. The map of the case "JavaScript" is simple enough to run
// without the script engine. The case "engine" adds a local variable, written so that the map has
// to run in the script engine.
func BenchmarkBuild(b *testing.B) {
	const documents = 20_000
	db := openDatabase(b)
	for from := 0; from < documents; from += 1000 {
		batch := map[string]string{}
		for i := from; i < from+1000; i++ {
			batch[fmt.Sprintf("orders/%07d", i)] = fmt.Sprintf(`{"Company":"companies/%d","Employee":"employees/%d","Freight":%d.25,"OrderedAt":"1998-05-%02dT00:00:00.0000000",`+
				`"ShipTo":{"City":"City %d","Country":"Mexico","PostalCode":"05033"},"Lines":[{"Product":"products/%d","Quantity":%d,"PricePerUnit":36,"Discount":0.15}]}`,
				i%91, i%9, i%997, 1+i%28, i%70, i%77, i%50)
		}
		db.put("Orders", batch)
	}
	requirements := index.Requirements{
		Collection: "Orders", Fields: []index.RequiredField{{Path: "Company"}, {Path: "Employee"}, {Path: "ShipTo.City"}, {Path: "Freight"}},
	}
	_, missing := db.indexes.Find(requirements)
	automatic, err := json.Marshal(map[string]json.RawMessage{missing.Name: missing.JSON()})
	must(b, err)
	for name, text := range map[string]string{
		"automatic":  "",
		"C#":         "from o in docs.Orders select new { o.Company, o.Employee, o.ShipTo.City, o.Freight }",
		"JavaScript": "map('Orders', o => ({ Company: o.Company, Employee: o.Employee, City: o.ShipTo.City, Freight: o.Freight }))",
		"engine":     "map('Orders', o => { const to = o.ShipTo; return { Company: o.Company, Employee: o.Employee, City: to.City, Freight: o.Freight }; })",
	} {
		b.Run("language="+name, func(b *testing.B) {
			for b.Loop() {
				must(b, db.indexes.ApplyDefinitions(nil, nil))
				if text == "" {
					must(b, db.indexes.ApplyDefinitions(nil, automatic))
				} else {
					definition, err := json.Marshal(map[string]any{"X": map[string]any{"Name": "X", "Maps": []string{text}}})
					must(b, err)
					must(b, db.indexes.ApplyDefinitions(definition, nil))
				}
				for _, x := range db.indexes.All() {
					must(b, x.Wait(b.Context()))
				}
			}
			b.ReportMetric(float64(b.N*documents)/b.Elapsed().Seconds(), "docs/s")
		})
	}
}
