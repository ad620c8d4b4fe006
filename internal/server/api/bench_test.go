package api_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func BenchmarkGetDocument(b *testing.B) {
	n := apitest.Start(b)
	for i := range 1000 {
		n.Want(http.StatusCreated, "PUT", fmt.Sprintf("%s?id=orders/%d", apitest.DocsPath, i), apitest.OrderJSON(i))
	}
	benchRequests(b, n, "GET", "", orderPath)
}

func BenchmarkPutDocument(b *testing.B) {
	benchRequests(b, apitest.Start(b), "PUT", apitest.OrderJSON(1), orderPath)
}

func orderPath(i int) string { return fmt.Sprintf("%s?id=orders/%d", apitest.DocsPath, i) }

// BenchmarkQuery_GroupBy fetches all 1,000 groups, as a report would, in a response of 100 KB. The
// number of documents in each group does not affect the measured time.
func BenchmarkQuery_GroupBy(b *testing.B) {
	n := apitest.Start(b)
	for i := range 2000 {
		n.Want(http.StatusCreated, "PUT", fmt.Sprint(apitest.DocsPath, "?id=orders/", i),
			fmt.Sprintf(`{"Company":"companies/%d-A","Freight":%d.5,"@metadata":{"@collection":"Orders"}}`, i%1000, i))
	}
	const query = `{"Query":"from Orders group by Company select key(), count(), sum(Freight)","WaitForNonStaleResults":true}`
	b.SetBytes(int64(len(n.Want(http.StatusOK, "POST", apitest.QueriesPath, query).Body)))
	b.ReportAllocs()
	for b.Loop() {
		n.Handler.ServeHTTP(&apitest.DiscardWriter{Headers: http.Header{}}, httptest.NewRequest("POST", apitest.QueriesPath, strings.NewReader(query)))
	}
}

// BenchmarkQuery_Page fetches the first 25 of a company's 44 orders.
func BenchmarkQuery_Page(b *testing.B) {
	n := apitest.Start(b)
	for i := range 4000 {
		n.Want(http.StatusCreated, "PUT", fmt.Sprint(apitest.DocsPath, "?id=orders/", i), apitest.OrderJSON(i))
	}
	const query = `{"Query":"from 'Orders' where Company = $p0 limit $p1, $p2","QueryParameters":{"p0":"companies/7-A","p1":0,"p2":25}}`
	b.SetBytes(int64(len(n.Want(http.StatusOK, "POST", apitest.QueriesPath, query).Body)))
	benchRequests(b, n, "POST", query, func(int) string { return apitest.QueriesPath })
}

// benchRequests serves requests sequentially. It cycles through 1,000 request objects, so that only
// the handler's allocations are counted. target returns the path and query of the i-th of them.
func benchRequests(b *testing.B, n *apitest.Node, method, body string, target func(i int) string) {
	b.Helper()
	w, text := &apitest.DiscardWriter{Headers: http.Header{}}, strings.NewReader(body)
	var requests [1000]*http.Request
	for i := range requests {
		requests[i] = httptest.NewRequestWithContext(b.Context(), method, target(i), io.NopCloser(text))
		requests[i].ContentLength = int64(len(body))
	}
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		text.Reset(body)
		clear(w.Headers)
		n.Handler.ServeHTTP(w, requests[i%len(requests)])
	}
}
