package postgres

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/sql"
	"github.com/rookerydb/rookery/internal/tasks/etl/sql/sqltest"
)

// BenchmarkCopy measures the node's work for a batch: rendering the changes and encoding them for
// COPY, which is the last of the rendered statements. columns describes the ID, and then Company,
// At, Freight and Lines.
func BenchmarkCopy(b *testing.B) {
	line := `{"Product":"products/1234-A","PricePerUnit":12.50,"Quantity":12}`
	row := `Orders {"Company":"companies/12-A","At":"1997-01-02T00:00:00.0000000","Freight":12.34,"Lines":[` + strings.Repeat(line+",", 13) + line + `]}`
	batch := &load.Batch{}
	for i := range 1000 {
		batch.Changes = append(batch.Changes, sqltest.Change(b, fmt.Sprint("orders/", i), row))
	}
	d, err := New(sqltest.Options(baseConnectionString))
	if err != nil {
		b.Fatal(err)
	}
	columns := []sql.Column{{}, {}, {Kind: sql.Timestamp, FractionDigits: 6}, {Kind: sql.Decimal}, {}}
	b.SetBytes(int64(1000 * len(row)))
	b.ReportAllocs()
	for b.Loop() {
		r, _ := d.Render(batch)
		statements, _ := r.(sql.Statements)
		if err := (&copyEncoder{w: io.Discard}).encodeRows(statements[len(statements)-1], columns); err != nil {
			b.Fatal(err)
		}
	}
}
