package queryapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// The helper wantResults takes a query, the name of the auto-index that must serve it, and the
// expected results in order. The expected results are written without @metadata, which is the same
// in all of them; the helper inserts it before each closing brace.
func TestQueries_GroupByCreatesMapReduceAutoIndexes(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for i, text := range []string{
		`"Company":"companies/1","Freight":1.1,"ShipTo":{"City":"Ulm"},"Lines":[{"Product":"a","Quantity":2},{"Product":"b","Quantity":1}]`,
		`"Company":"companies/1","Freight":2.2,"ShipTo":{"City":"Ulm"},"Lines":[{"Product":"a","Quantity":5}]`,
		`"Company":"companies/2","Freight":30,"Lines":[{"Product":"b","Quantity":10},{"Product":"a","Quantity":1}]`,
	} {
		n.Want(http.StatusCreated, "PUT", fmt.Sprint(apitest.DocsPath, "?id=orders/", i), `{`+text+`,"@metadata":{"@collection":"Orders"}}`)
	}
	wantResults := func(query, wantIndexName string, rows ...string) {
		t.Helper()
		resp := n.Want(http.StatusOK, "POST", apitest.QueriesPath, `{"Query":"`+query+`","WaitForNonStaleResults":true}`)
		resp.WantField(t, wantIndexName, "IndexName")
		resp.WantField(t, float64(len(rows)), "TotalResults")
		const metadataSuffix = `,"@metadata":{"@projection":true,"@index-score":1}}`
		want := `"Results":[`
		for i, row := range rows {
			if i > 0 {
				want += ","
			}
			want += row[:len(row)-1] + metadataSuffix
		}
		if want += "]"; !strings.Contains(resp.Body, want) {
			t.Errorf("%s\ngot  %s\nwant %s", query, resp.Body, want)
		}
	}
	const byCompany = "Auto/Orders/ByCountAndFreightReducedByCompany"
	wantResults("from Orders group by Company order by count() select key(), count(), sum(Freight)", byCompany,
		`{"Company":"companies/2","Count":1,"Freight":30}`, `{"Company":"companies/1","Count":2,"Freight":3.3}`)
	wantResults("from Orders group by Company where count() > 1 and sum(Freight) < 4 select Company as C, count() as N", byCompany, `{"C":"companies/1","N":2}`)
	wantResults("from Orders group by Company where Company = 'COMPANIES/2' select sum(Freight) as F", byCompany, `{"F":30}`)
	wantResults("from Orders group by Lines[].Product order by sum(Lines[].Quantity) desc select key() as P, sum(Lines[].Quantity) as Q, count() as N",
		"Auto/Orders/ByCountAndLines[].QuantityReducedByLines[].Product", `{"P":"b","Q":11,"N":2}`, `{"P":"a","Q":8,"N":3}`)
	wantResults("from Orders group by ShipTo.City order by ShipTo.City select ShipTo.City as City, count() as N",
		"Auto/Orders/ByCountReducedByShipTo.City", `{"City":null,"N":1}`, `{"City":"Ulm","N":2}`)
	wantResults("from Orders group by array(Lines[].Product) where sum(Freight) > 2 order by sum(Freight) select key() as P",
		"Auto/Orders/ByCountAndFreightReducedByArray(Lines[].Product)", `{"P":["a"]}`, `{"P":["b","a"]}`)
	// Counts and sums also sort numerically when they are referenced by their select aliases.
	wantResults("from Orders group by Lines[].Product order by Q desc select key() as P, sum(Lines[].Quantity) as Q",
		"Auto/Orders/ByCountAndLines[].QuantityReducedByLines[].Product", `{"P":"b","Q":11}`, `{"P":"a","Q":8}`)
	// A query can select fields of the documents that the group keys refer to.
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=companies/2", `{"Name":"Blue","@metadata":{"@collection":"Companies"}}`)
	wantResults("from Orders group by Company order by count() load Company as c select c.Name, count() as N", byCompany, `{"Name":"Blue","N":1}`, `{"Name":null,"N":2}`)
}
