package api_test

import (
	"net/http"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// Clients read these properties without checking that they exist, so they must be present even if
// they are empty or null.
func TestResponses_HavePropertiesThatClientsRequire(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Put("a", "As")
	n.Want(http.StatusCreated, "PUT", "/databases/db1/indexes", `{"Indexes":[{"Name":"I","Maps":["map('As', a => ({n: a.n}))"]}]}`)
	wantProperties := func(method, path, body string, jsonPath []any, names ...string) {
		t.Helper()
		resp := n.Want(http.StatusOK, method, path, body)
		properties, ok := resp.Get(t, jsonPath...).(map[string]any)
		for _, name := range names {
			if _, has := properties[name]; !ok || !has {
				t.Errorf("%s %s: the property %s is missing from %s", method, path, name, resp.Body)
			}
		}
	}
	wantProperties("POST", apitest.CountersPath, apitest.CounterOps("a", `{"Type":"Increment","CounterName":"likes"}`), []any{"Counters", 0}, "CounterValues")
	wantProperties("GET", apitest.CountersPath+"?docId=a&counter=likes", "", []any{"Counters", 0}, "CounterValues")
	wantProperties("GET", apitest.DocsPath+"?id=a&counter=likes", "", []any{"CounterIncludes", "a", 0}, "CounterValues")
	indexProperties := []string{"Reduce", "Fields", "Configuration", "AdditionalSources", "AdditionalAssemblies", "OutputReduceToCollection"}
	wantProperties("GET", "/databases/db1/indexes?name=I", "", []any{"Results", 0}, indexProperties...)
	wantProperties("GET", "/databases/db1/admin/record", "", []any{"Indexes", "I"}, indexProperties...)
	wantProperties("GET", "/admin/databases?name=db1", "", []any{"Indexes", "I"}, indexProperties...)
	wantProperties("PATCH", apitest.DocsPath+"?id=none", `{"Patch":{"Script":"this.a = 1"}}`, nil, "ChangeVector", "LastModified",
		"Collection", "ModifiedDocument", "OriginalDocument", "Debug")
	wantProperties("GET", "/databases/db1/replication/conflicts?docId=a", "", nil, "TotalResults", "LargestEtag")
}
