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

func hintsOf(t testing.TB, body string) []schema.Hint {
	t.Helper()
	var got struct{ Hints []schema.Hint }
	if err := json.Unmarshal([]byte(body), &got); err != nil {
		t.Fatal(err)
	}
	return got.Hints
}

func runQuery(n *apitest.Node, text string, headers ...string) apitest.Response {
	return n.Want(http.StatusOK, "POST", apitest.QueriesPath, fmt.Sprintf(`{"Query":%q,"WaitForNonStaleResults":true}`, text), headers...)
}

//nolint:misspell // the test is about misspellings
func TestHints_SuggestCorrections(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithShops(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=shops/4",
		`{"Address":{"Street":"Am Tor"},"Lines":[{"Price":1}],"Opened":"2024-01-02","Closed":null,"a.b":1,"first_name":"x","@metadata":{"@collection":"Shops"}}`)
	f := func(query, want string) {
		t.Helper()
		var got []string
		for _, h := range hintsOf(t, runQuery(n, query).Body) {
			got = append(got, h.Name+">"+h.Suggestion)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: hints %q, want %q", query, got, want)
		}
	}
	f("from Shop", "Shop>Shops")
	f("from Person where Name = 'Ada' order by Age select Name", "Person>People")
	f("from Invoices group by Year select count()", "Invoices>")
	f("from Shops where Citty = 'Ulm' or search(Citty, 'x') order by size", "Citty>City size>Size")
	f("from Shops as s where s.Adress.Stret = 'x' select s.Tag, s.Weight", "Adress.Stret>Address.Street Tag>Tags Weight>")
	f("from Shops where Line[].Prise > 1 and Street = 'x' and s.City = 'x'", "Line[].Prise>Lines[].Price Street>Address.Street s.City>City")
	f("from Shops group by city select key(), sum(Sise)", "city>City Sise>Size")
	f("from Shops select facet(Cty, sum(Sizes))", "Cty>City Sizes>Size")
	f("from Shops as s load s.Onwer as o filter s.FirstName = 1 and o.Any = 2 select o.Other include Owners", "Onwer>Owner FirstName>first_name Owners>Owner")
	f("from Shops as s select { c: s.Ctiy }", "Ctiy>City")
	f("from Shops where spatial.within(spatial.point(Size, Lng), spatial.circle(1, 0, 0))", "Lng>")
	f("from @all_docs where Nmae = 'Ada'", "Nmae>Name")
	// Correct queries get no hints.
	f("from shops where City = 'nowhere' and Closed = null and Opened.Year = 1 and exists(Tags) and '@metadata.@id' = 'x' select 'a.b', Lines.Price, id()", "")
	f("from Shops as s select s.Owner as Boss include Boss", "")
	f("from Shops group by City where Total > 1 order by Count select City, sum(Size) as Total", "")

	if got := hintsOf(t, runQuery(n, "from Shops where 'a.b' = 1").Body); len(got) != 1 || !strings.Contains(got[0].Message, "where d.'a.b'") {
		t.Errorf("hints for a name with a dot = %v, want one that suggests an alias", got)
	}

	const want = `"Hints":[{"Kind":"UnknownField","Name":"Sise","Suggestion":"Size","Message":"No document in Shops has the field \"Sise\". Did you mean \"Size\"?"}]`
	update := `{"Query":{"Query":"from shops where Sise = 1 update { this.A = 1 }"}}`
	for _, a := range []apitest.Response{
		runQuery(n, "from shops where Sise = 1"),
		n.Want(http.StatusOK, "POST", "/databases/db1/streams/queries?format=jsonl", `{"Query":"from Shops select Sise"}`),
		n.Want(http.StatusOK, "POST", "/databases/db1/multi_get", `{"Requests":[{"Url":"/databases/db1/queries","Query":"?query=from Shops order by Sise"}]}`),
		n.Want(http.StatusOK, "PATCH", apitest.QueriesPath+"/test", update),
		n.AwaitStarted(n.Want(http.StatusAccepted, "PATCH", apitest.QueriesPath, update)),
		n.AwaitStarted(n.Want(http.StatusAccepted, "DELETE", apitest.QueriesPath, `{"Query":"from Shops where Sise = 1"}`)),
	} {
		if !strings.Contains(a.Body, want) {
			t.Errorf("response = %s, want the hint for the misspelled field", a.Body)
		}
	}

	n.Want(http.StatusCreated, "PUT", "/databases/db1/indexes", `{"Indexes":[{"Name":"Shops/ByCity","Maps":["from s in docs.Shops select new { s.City }"]}]}`)
	f("from index 'Shops/ByCity' select facet(Cty)", "Cty>City")
	n.Do("POST", apitest.QueriesPath, `{"Query":"from index 'Shops_ByCity'"}`).WantError(t, "IndexDoesNotExistException", `did you mean "Shops/ByCity"?`)
	n.Do("POST", apitest.QueriesPath, `{"Query":"from index 'Shops/ByCity' where city = 1"}`).WantError(t, "InvalidQueryException", "did you mean City?")
}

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
	f := func(results, hints int, headers ...string) {
		t.Helper()
		a := runQuery(n, query, headers...)
		if a.WantField(t, float64(results), "TotalResults"); len(hintsOf(t, a.Body)) != hints {
			t.Errorf("want %d hints: %s", hints, a.Body)
		}
	}
	before, _ := n.LeaseSnapshot()
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=shops/9", `{"Late":1,"@metadata":{"@collection":"Shops"}}`)
	during, _ := n.LeaseSnapshot()
	n.Want(http.StatusNoContent, "DELETE", apitest.DocsPath+"?id=shops/9", "")
	n.Put("shops/10", "Shops")
	f(0, 1)
	f(0, 1, before...)
	f(1, 0, during...) // even though the latest documents are known to lack the field
	n.AdvanceClock(time.Second)
	f(0, 1)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=shops/1", `{"Late":1,"@metadata":{"@collection":"Shops"}}`)
	f(1, 0)
}

// BenchmarkQuery_Repeated runs the same query repeatedly, with and without unknown names in it.
func BenchmarkQuery_Repeated(b *testing.B) {
	n := apitest.Start(b)
	for i := range 1000 {
		n.Want(http.StatusCreated, "PUT", fmt.Sprintf("%s?id=orders/%d", apitest.DocsPath, i), apitest.OrderJSON(i))
	}
	for _, c := range [][2]string{
		{"found", "from Orders where Company = 'companies/1-A' select Freight, ShipTo.City limit 5"},
		{"nothing found", "from Orders where Company = 'none'"},
		{"no index", "from Orders select Freight limit 1"},
		{"absent field", "from Orders where Company = 'none' and Deleted = true"},
		{"empty collection", "from Invoices where Paid = false"},
	} {
		b.Run(c[0], func(b *testing.B) {
			runQuery(n, c[1])
			w, path := &apitest.DiscardWriter{Headers: http.Header{}}, apitest.QueriesPath+"?query="+url.QueryEscape(c[1])
			b.ReportAllocs()
			for b.Loop() {
				clear(w.Headers)
				n.Handler.ServeHTTP(w, httptest.NewRequestWithContext(b.Context(), "GET", path, nil))
			}
		})
	}
}
