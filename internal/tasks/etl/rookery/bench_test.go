package rookery_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/node/nodetest"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// BenchmarkLoad renders and loads batches of 4,096 new documents of 1 KB.
func BenchmarkLoad(b *testing.B) {
	db := newTestDatabase(b, nodetest.Start(b, b.TempDir()), 1)
	o := db.newOwner(db.newOptions("", "Orders"), 1)
	o.begin()
	line := `{"Product":"products/11-A","Name":"Queso Cabrales","Price":14.5,"Quantity":12}`
	template := orderChange("", `{"Lines":[`+strings.Repeat(line+",", 11)+line+`],"@metadata":{"@collection":"Orders"}}`, "Orders")
	changes, sent := make([]load.Change, 4096), 0
	for b.Loop() {
		for i := range changes {
			sent++
			changes[i], changes[i].ID = template, fmt.Sprint("orders/", sent)
		}
		must(b, o.send("", changes...))
	}
	b.ReportMetric(float64(sent)/b.Elapsed().Seconds(), "documents/s")
}
