package queryapi_test

import (
	"encoding/json"
	"net/http"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// A query on an index of counters or time series returns the index entries, because an entry does
// not correspond to a document. A patch by query on such an index still changes the documents that
// own the counters or time series. It patches cats/1 only once, although two of its counters match.
func TestQueries_CounterAndTimeSeriesIndexesReturnEntries(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=cats/1", `{"x":1,"@metadata":{"@collection":"Cats"}}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=dogs/1", `{"@metadata":{"@collection":"Dogs"}}`)
	n.Want(http.StatusOK, "POST", apitest.CountersPath,
		apitest.CounterOps("cats/1", `{"Type":"Increment","CounterName":"A","Delta":7},{"Type":"Increment","CounterName":"B","Delta":9}`))
	n.Want(http.StatusOK, "POST", apitest.CountersPath, apitest.CounterOps("dogs/1", `{"Type":"Increment","CounterName":"A","Delta":1}`))
	n.Want(http.StatusNoContent, "POST", apitest.SeriesPath+"?docId=cats/1",
		`{"Name":"H","Appends":[{"Timestamp":"2024-01-01T00:00:00Z","Values":[3]},{"Timestamp":"2024-01-01T00:01:00Z","Values":[4]}]}`)
	n.Want(http.StatusCreated, "PUT", "/databases/db1/admin/indexes", `{"Indexes":[
		{"Name":"Counters","Maps":["counters.map(c => ({v: c.Value, name: c.Name}))"]},
		{"Name":"Entries","Maps":["from s in timeSeries from e in s.Entries select new { e.Value }"]}]}`)
	apitest.WaitForIndex(n, "Counters")
	apitest.WaitForIndex(n, "Entries")
	wantEntries := func(query string, want ...string) {
		t.Helper()
		resp := n.Want(http.StatusOK, "POST", apitest.QueriesPath, `{"Query":"`+query+`"}`)
		resp.WantField(t, float64(len(want)), "TotalResults")
		rows, _ := resp.Get(t, "Results").([]any)
		if len(rows) != len(want) {
			t.Fatalf("%s: response = %s, want exactly one result for each expected entry", query, resp.Body)
		}
		for i, row := range rows {
			row, _ := row.(map[string]any)
			metadata, _ := row["@metadata"].(map[string]any)
			delete(row, "@metadata")
			if got := toJSON(t, row); got != want[i] || metadata["@projection"] != true || metadata["@id"] == nil {
				t.Errorf("%s: result %d is %s, want %s; its metadata is %v, want @projection and @id", query, i, got, want[i], metadata)
			}
		}
	}
	wantEntries("from index 'Counters' order by v as long", `{"name":"A","v":1}`, `{"name":"A","v":7}`, `{"name":"B","v":9}`)
	wantEntries("from index 'Counters' as c where v > 5 order by v as long select c", `{"name":"A","v":7}`, `{"name":"B","v":9}`)
	wantEntries("from index 'Entries' order by Value as long", `{"Value":3}`, `{"Value":4}`)

	n.AwaitStartedOperation(n.Want(http.StatusAccepted, "PATCH", apitest.QueriesPath,
		`{"Query":{"Query":"from index 'Counters' where v > 5 update { this.seen = (this.seen || 0) + 1 }"}}`)).
		WantField(t, 1.0, "Result", "Total")
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=cats/1", "").WantField(t, 1.0, "Results", 0, "seen")
}

// The pseudo-field "X_IsArray" has the single term "true" once any document has an array in field
// X, even an empty array. Otherwise it has no terms.
func TestIndexTerms_ReportArrayFields(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", "/databases/db1/admin/indexes",
		`{"Indexes":[{"Name":"I","Maps":["map('Cats', c => ({names: c.names, one: c.one, few: c.few}))"]}]}`)
	wantTerms := func(field, want string) {
		t.Helper()
		apitest.WaitForIndex(n, "I")
		if got := toJSON(t, n.Want(http.StatusOK, "GET", "/databases/db1/indexes/terms?name=I&field="+field, "").Get(t, "Terms")); got != want {
			t.Errorf("terms of %s: %s, want %s", field, got, want)
		}
	}
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=cats/1", `{"names":[],"one":"x","few":"y","@metadata":{"@collection":"Cats"}}`)
	wantTerms("names_IsArray", `["true"]`)
	wantTerms("few_IsArray", `[]`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=cats/2", `{"few":["z"],"@metadata":{"@collection":"Cats"}}`)
	wantTerms("few_IsArray", `["true"]`)
	wantTerms("few", `["y","z"]`)
	wantTerms("one_IsArray", `[]`)
	wantTerms("none_IsArray", `[]`)
}

func toJSON(t *testing.T, v any) string {
	t.Helper()
	text, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
