package transform_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
)

func BenchmarkApply(b *testing.B) {
	benchmark := func(name string, def etldef.Definition, source string) {
		b.Run(name, func(b *testing.B) {
			s := newSourceDB(b)
			s.put("orders/1", "Orders", `"Company":"companies/85-A","Employee":"employees/5-A","Freight":32.38,"OrderedAt":"1996-07-04T00:00:00.0000000",`+
				`"ShipTo":{"City":"Reims","Country":"France"},"Lines":[{"Product":"products/11-A","Price":14.5,"Quantity":12},{"Product":"products/42-A","Price":9.8,"Quantity":10}]`)
			task := s.newTask(def, ordersTransform(source))
			b.ReportAllocs()
			must(b, s.View(func(tx *storage.ReadTx) error {
				row, _, err := task.cursor.Get(tx, "orders/1", 0)
				for b.Loop() && err == nil {
					_, err = task.Apply(b.Context(), s.DB, tx, &row)
				}
				return err
			}))
		})
	}
	const columns = "Company: this.Company, Employee: this.Employee, Freight: this.Freight, OrderedAt: this.OrderedAt, City: this.ShipTo.City"
	benchmark("empty/Raven", ravenDef, "")
	benchmark("empty/Sql", sqlDef, "")
	benchmark("this", ravenDef, "loadToOrders(this)")
	benchmark("columns", sqlDef, "loadToOrders({"+columns+"})")
	benchmark("computed", sqlDef, "loadToOrders({"+columns+", Heavy: this.Freight > 30})")
	benchmark("lines", sqlDef, "loadToOrders({"+columns+"}); for (const l of this.Lines) loadToLines({Product: l.Product, Total: l.Price * l.Quantity})")
}
