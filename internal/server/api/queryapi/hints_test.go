package queryapi_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func decodeHints(t testing.TB, body string) []schema.Hint {
	t.Helper()
	var got struct{ Hints []schema.Hint }
	if err := json.Unmarshal([]byte(body), &got); err != nil {
		t.Fatal(err)
	}
	return got.Hints
}

// runQuery runs a query in db1, waiting for its index to be up to date, and requires status 200.
// headers holds the names and values of request headers, in alternation.
func runQuery(n *apitest.Node, text string, headers ...string) apitest.Response {
	return n.Want(http.StatusOK, "POST", apitest.QueriesPath, fmt.Sprintf(`{"Query":%q,"WaitForNonStaleResults":true}`, text), headers...)
}

// The expected hints are separated by spaces, and each is written as "name>suggestion". Nothing
// follows the ">" if the hint has no suggestion.
//
//nolint:misspell // the test is about misspellings
func TestHints_SuggestCorrections(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithShops(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=shops/4",
		`{"Address":{"Street":"Am Tor"},"Lines":[{"Price":1}],"Opened":"2024-01-02","Closed":null,"a.b":1,"first_name":"x","@metadata":{"@collection":"Shops"}}`)
	wantHints := func(query, want string) {
		t.Helper()
		var got []string
		for _, h := range decodeHints(t, runQuery(n, query).Body) {
			got = append(got, h.Name+">"+h.Suggestion)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: hints %q, want %q", query, got, want)
		}
	}
	wantHints("from Shop", "Shop>Shops")
	wantHints("from Person where Name = 'Ada' order by Age select Name", "Person>People")
	wantHints("from Invoices group by Year select count()", "Invoices>")
	wantHints("from Shops where Citty = 'Ulm' or search(Citty, 'x') order by size", "Citty>City size>Size")
	wantHints("from Shops as s where s.Adress.Stret = 'x' select s.Tag, s.Weight", "Adress.Stret>Address.Street Tag>Tags Weight>")
	wantHints("from Shops where Line[].Prise > 1 and Street = 'x' and s.City = 'x'", "Line[].Prise>Lines[].Price Street>Address.Street s.City>City")
	wantHints("from Shops group by city select key(), sum(Sise)", "city>City Sise>Size")
	wantHints("from Shops select facet(Cty, sum(Sizes))", "Cty>City Sizes>Size")
	wantHints("from Shops as s load s.Onwer as o filter s.FirstName = 1 and o.Any = 2 select o.Other include Owners", "Onwer>Owner FirstName>first_name Owners>Owner")
	wantHints("from Shops as s select { c: s.Ctiy }", "Ctiy>City")
	wantHints("from Shops where spatial.within(spatial.point(Size, Lng), spatial.circle(1, 0, 0))", "Lng>")
	wantHints("from @all_docs where Nmae = 'Ada'", "Nmae>Name")
	// Correct queries get no hints.
	wantHints("from shops where City = 'nowhere' and Closed != null and Opened.Year = 1 and exists(Tags) and '@metadata.@id' = 'x' select 'a.b', Lines.Price, id()", "")
	wantHints("from Shops as s select s.Owner as Boss include Boss", "")
	wantHints("from Shops group by City where Total > 1 order by Count select City, sum(Size) as Total", "")

	if got := decodeHints(t, runQuery(n, "from Shops where 'a.b' = 1").Body); len(got) != 1 || !strings.Contains(got[0].Message, "where d.'a.b'") {
		t.Errorf("hints for a name with a dot = %v, want one that suggests an alias", got)
	}

	const want = `"Hints":[{"Kind":"UnknownField","Name":"Sise","Suggestion":"Size","Message":"No document in Shops has the field \"Sise\". Did you mean \"Size\"?"}]`
	update := `{"Query":{"Query":"from shops where Sise = 1 update { this.A = 1 }"}}`
	for _, resp := range []apitest.Response{
		runQuery(n, "from shops where Sise = 1"),
		n.Want(http.StatusOK, "POST", "/databases/db1/streams/queries?format=jsonl", `{"Query":"from Shops select Sise"}`),
		n.Want(http.StatusOK, "POST", "/databases/db1/multi_get", `{"Requests":[{"Url":"/databases/db1/queries","Query":"?query=from Shops order by Sise"}]}`),
		n.Want(http.StatusOK, "PATCH", apitest.QueriesPath+"/test", update),
		n.AwaitStartedOperation(n.Want(http.StatusAccepted, "PATCH", apitest.QueriesPath, update)),
		n.AwaitStartedOperation(n.Want(http.StatusAccepted, "DELETE", apitest.QueriesPath, `{"Query":"from Shops where Sise = 1"}`)),
	} {
		if !strings.Contains(resp.Body, want) {
			t.Errorf("response = %s, want the hint for the misspelled field", resp.Body)
		}
	}

	n.Want(http.StatusCreated, "PUT", "/databases/db1/indexes", `{"Indexes":[{"Name":"Shops/ByCity","Maps":["from s in docs.Shops select new { s.City }"]}]}`)
	wantHints("from index 'Shops/ByCity' select facet(Cty)", "Cty>City")
	n.Do("POST", apitest.QueriesPath, `{"Query":"from index 'Shops_ByCity'"}`).WantError(t, "IndexDoesNotExistException", `did you mean "Shops/ByCity"?`)
	n.Do("POST", apitest.QueriesPath, `{"Query":"from index 'Shops/ByCity' where city = 1"}`).WantError(t, "InvalidQueryException", "did you mean City?")
}

// Hints appear and disappear as documents change. To keep repeated queries cheap, the server
// remembers what it has found out about a name, and computes a suggestion for it or checks it again
// at most once per second. The test therefore advances the clock where it needs a fresh hint.
func TestHints_TrackDocumentChanges(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithShops(t)
	path := apitest.QueriesPath + "?query=" + url.QueryEscape("from Invoice")
	etag := n.Want(http.StatusOK, "GET", path, "").Header.Get("ETag")
	n.Want(http.StatusNotModified, "GET", path, "", "If-None-Match", etag)
	n.Put("invoices/1", "Invoices")
	n.AdvanceClock(time.Second)
	n.Want(http.StatusOK, "GET", path, "", "If-None-Match", etag).WantField(t, "Invoices", "Hints", 0, "Suggestion")

	const query = "from Shops where Late = 1"
	wantCounts := func(results, hints int, headers ...string) {
		t.Helper()
		resp := runQuery(n, query, headers...)
		if resp.WantField(t, float64(results), "TotalResults"); len(decodeHints(t, resp.Body)) != hints {
			t.Errorf("want %d hints: %s", hints, resp.Body)
		}
	}
	snapshotWithoutField, _ := n.LeaseSnapshot()
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=shops/9", `{"Late":1,"@metadata":{"@collection":"Shops"}}`)
	snapshotWithField, _ := n.LeaseSnapshot()
	n.Want(http.StatusNoContent, "DELETE", apitest.DocsPath+"?id=shops/9", "")
	n.Put("shops/10", "Shops")
	wantCounts(0, 1)
	wantCounts(0, 1, snapshotWithoutField...)
	// The snapshot has the field, so there is no hint, although the latest documents are known to
	// lack it.
	wantCounts(1, 0, snapshotWithField...)
	n.AdvanceClock(time.Second)
	wantCounts(0, 1)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=shops/1", `{"Late":1,"@metadata":{"@collection":"Shops"}}`)
	wantCounts(1, 0)
}

// BenchmarkQuery_Repeated runs the same query repeatedly, with and without unknown names in it.
func BenchmarkQuery_Repeated(b *testing.B) {
	n := apitest.Start(b)
	for i := range 1000 {
		n.Want(http.StatusCreated, "PUT", fmt.Sprintf("%s?id=orders/%d", apitest.DocsPath, i), apitest.OrderJSON(i))
	}
	for _, tc := range [][2]string{
		{"found", "from Orders where Company = 'companies/1-A' select Freight, ShipTo.City limit 5"},
		{"nothing found", "from Orders where Company = 'none'"},
		{"no index", "from Orders select Freight limit 1"},
		{"absent field", "from Orders where Company = 'none' and Deleted = true"},
		{"empty collection", "from Invoices where Paid = false"},
	} {
		b.Run(tc[0], func(b *testing.B) {
			runQuery(n, tc[1])
			w, path := &apitest.DiscardWriter{Headers: http.Header{}}, apitest.QueriesPath+"?query="+url.QueryEscape(tc[1])
			b.ReportAllocs()
			for b.Loop() {
				clear(w.Headers)
				n.Handler.ServeHTTP(w, httptest.NewRequestWithContext(b.Context(), "GET", path, nil))
			}
		})
	}
}
