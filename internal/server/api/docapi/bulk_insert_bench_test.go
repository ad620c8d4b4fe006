package docapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// BenchmarkBulkInsert stores 1 KB documents, 10,000 per request, on an in-memory disk.
func BenchmarkBulkInsert(b *testing.B) {
	n := apitest.Start(b)
	line := strings.Repeat(`{"Product":"products/17-A","PricePerUnit":12.5,"Quantity":6},`, 14)
	const count = 10_000
	next := 0
	var stream strings.Builder
	for b.Loop() {
		stream.Reset()
		for i := range count {
			next++
			fmt.Fprintf(&stream, `%c{"Id":"orders/%d","Type":"PUT","Document":{"Company":"companies/7-A","Lines":[%s{}],"@metadata":{"@collection":"Orders"}}}`,
				"[,"[min(i, 1)], next, line) // "[" before the first command, "," before the others
		}
		stream.WriteString("]")
		n.Want(http.StatusNoContent, "POST", bulkInsertPath, stream.String())
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(next), "ns/document")
}
