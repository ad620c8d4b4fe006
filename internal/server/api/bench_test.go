package api_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// order is a document of about 1 KB in the usual shape.
func order(i int) string {
	var lines strings.Builder
	for l := range 5 {
		if l > 0 {
			lines.WriteByte(',')
		}
		fmt.Fprintf(&lines, `{"Product":"products/%d-A","ProductName":"Some product with a name %d","PricePerUnit":%d.50,"Quantity":%d,"Discount":0.05}`, l*7, l, l+3, l+1)
	}
	return fmt.Sprintf(`{"Company":"companies/%d-A","Employee":"employees/5-A","OrderedAt":"1997-03-04T00:00:00.0000000","Freight":45.03,`+
		`"ShipTo":{"Line1":"12 Harbour Road","City":"Bristol","PostalCode":"BS1 4ZZ","Country":"UK"},"Lines":[%s],"@metadata":{"@collection":"Orders"}}`, i%91, lines.String())
}

// sink is an http.ResponseWriter that keeps nothing, so that only the handler is measured.
type sink struct{ header http.Header }

func (s *sink) Header() http.Header         { return s.header }
func (s *sink) Write(p []byte) (int, error) { return len(p), nil }
func (s *sink) WriteHeader(int)             {}

func BenchmarkGetDocument(b *testing.B) {
	n := startNode(b)
	for i := range 1000 {
		n.want(http.StatusCreated, "PUT", fmt.Sprintf("%s?id=orders/%d", docs, i), order(i))
	}
	benchRequests(b, n, "GET", "", orderAt)
}

func BenchmarkPutDocument(b *testing.B) { benchRequests(b, startNode(b), "PUT", order(1), orderAt) }

func orderAt(i int) string { return fmt.Sprintf("%s?id=orders/%d", docs, i) }

// BenchmarkQuery_GroupBy asks for all of 1,000 groups, as one does for a report: 100 KB of answer. How many documents they are of makes no difference.
func BenchmarkQuery_GroupBy(b *testing.B) {
	n := startNode(b)
	for i := range 2000 {
		n.want(http.StatusCreated, "PUT", fmt.Sprint(docs, "?id=orders/", i), fmt.Sprintf(`{"Company":"companies/%d-A","Freight":%d.5,"@metadata":{"@collection":"Orders"}}`, i%1000, i))
	}
	const query = `{"Query":"from Orders group by Company select key(), count(), sum(Freight)","WaitForNonStaleResults":true}`
	b.SetBytes(int64(len(n.want(http.StatusOK, "POST", queries, query).body)))
	b.ReportAllocs()
	for b.Loop() {
		n.handler.ServeHTTP(&sink{header: http.Header{}}, httptest.NewRequest("POST", queries, strings.NewReader(query)))
	}
}

// BenchmarkQuery_Page asks for the first 25 of the 44 orders that a company has.
func BenchmarkQuery_Page(b *testing.B) {
	n := startNode(b)
	for i := range 4000 {
		n.want(http.StatusCreated, "PUT", fmt.Sprint(docs, "?id=orders/", i), order(i))
	}
	const query = `{"Query":"from 'Orders' where Company = $p0 limit $p1, $p2","QueryParameters":{"p0":"companies/7-A","p1":0,"p2":25}}`
	b.SetBytes(int64(len(n.want(http.StatusOK, "POST", queries, query).body)))
	benchRequests(b, n, "POST", query, func(int) string { return queries })
}

// benchRequests serves one request after the other. It uses the same one again, so that what is allocated is the handler's.
func benchRequests(b *testing.B, n *node, method, body string, target func(i int) string) {
	b.Helper()
	w, text := &sink{header: http.Header{}}, strings.NewReader(body)
	var requests [1000]*http.Request
	for i := range requests {
		requests[i] = httptest.NewRequestWithContext(b.Context(), method, target(i), io.NopCloser(text))
		requests[i].ContentLength = int64(len(body))
	}
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		text.Reset(body)
		clear(w.header)
		n.handler.ServeHTTP(w, requests[i%len(requests)])
	}
}
