package queryapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestIndexes_PutReadAndDelete(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	apitest.PutUsers(n, "Ada", "Bob", "Ada")
	put := n.Want(http.StatusCreated, "PUT", "/databases/db1/admin/indexes", `{"Indexes":[`+apitest.UsersByName+`]}`)
	put.WantField(t, "Users/ByName", "Results", 0, "Index")
	apitest.WaitForIndex(n, "Users/ByName")
	repeated := n.Want(http.StatusCreated, "PUT", "/databases/db1/indexes?raft-request-id=x", `{"Indexes":[`+apitest.UsersByName+`]}`)
	if repeated.Body == "" {
		t.Error("empty response to putting the same definition again")
	}
	definition := n.Want(http.StatusOK, "GET", "/databases/db1/indexes?name=users/byname", "")
	definition.WantField(t, "Map", "Results", 0, "Type")
	definition.WantField(t, "Yes", "Results", 0, "Fields", "name", "Storage")
	n.Want(http.StatusOK, "GET", "/databases/db1/indexes?start=0&pageSize=10&namesOnly=true", "").WantField(t, "Users/ByName", "Results", 0)
	n.Want(http.StatusOK, "POST", "/databases/db1/indexes/has-changed", apitest.UsersByName).WantField(t, false, "Changed")
	n.Want(http.StatusOK, "POST", "/databases/db1/indexes/has-changed", strings.Replace(apitest.UsersByName, "* 2", "* 3", 1)).WantField(t, true, "Changed")

	terms := n.Want(http.StatusOK, "GET", "/databases/db1/indexes/terms?name=Users/ByName&field=name&fromValue=&pageSize=", "")
	terms.WantField(t, "ada", "Terms", 0)
	terms.WantField(t, "bob", "Terms", 1)
	n.Want(http.StatusOK, "GET", "/databases/db1/indexes/terms?name=Users/ByName&field=name&fromValue=ada&pageSize=1", "").WantField(t, "bob", "Terms", 0)

	stats := n.Want(http.StatusOK, "GET", "/databases/db1/indexes/stats?name=Users/ByName", "")
	stats.WantField(t, 3.0, "Results", 0, "EntriesCount")
	stats.WantField(t, 3.0, "Results", 0, "Collections", "Users", "LastProcessedDocumentEtag")
	n.Want(http.StatusOK, "GET", "/databases/db1/stats", "").WantField(t, "Users/ByName", "Indexes", 0, "Name")
	n.Want(http.StatusOK, "RESET", "/databases/db1/indexes?name=Users/ByName", "")
	apitest.WaitForIndex(n, "Users/ByName")
	n.Want(http.StatusOK, "RESET", "/databases/db1/indexes?name=Users/ByName&mode=SideBySide", "")
	n.Want(http.StatusBadRequest, "RESET", "/databases/db1/indexes?name=Users/ByName&mode=x", "")
	apitest.WaitForIndex(n, "Users/ByName")

	n.Want(http.StatusNoContent, "DELETE", "/databases/db1/indexes?name=Users/ByName", "")
	n.Want(http.StatusNoContent, "DELETE", "/databases/db1/indexes?name=Users/ByName", "")
	n.Want(http.StatusNotFound, "GET", "/databases/db1/indexes?name=Users/ByName", "")
}

// A query on a field that the index cannot have fails, both before the index has entries (the first
// pass of the loop) and afterwards. There are two exceptions. A facet on an unknown field is just
// empty. An index with dynamic fields, whose names come from documents, accepts any field.
func TestIndexes_RejectQueriesOnUnknownFields(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	dynamic := `{"Name":"Open","Maps":["from u in docs.Users select new { u.name, _ = CreateField(u.kind, 1) }"]}`
	storedOnly := `{"Name":"Kept","Maps":["from u in docs.Users select new { u.name }"],"Fields":{"name":{"Indexing":"No","Storage":"Yes"}}}`
	n.Want(http.StatusCreated, "PUT", "/databases/db1/indexes", `{"Indexes":[`+apitest.UsersByName+`,`+dynamic+`,`+storedOnly+`]}`)
	wantRejected := func(query, want string) {
		t.Helper()
		if got := n.Want(http.StatusBadRequest, "POST", "/databases/db1/queries", fmt.Sprintf(`{"Query":%q}`, query)); !strings.Contains(got.Body, want) {
			t.Errorf("%s: got %s, want an error with %q", query, got.Body, want)
		}
	}
	wantOK := func(query string) {
		t.Helper()
		n.Want(http.StatusOK, "POST", "/databases/db1/queries", fmt.Sprintf(`{"Query":%q}`, query))
	}
	for range 2 {
		wantRejected("from index 'Users/ByName' where title = 'Ada'", "line 1, column 33: index Users/ByName has no field title")
		wantRejected("from index 'Users/ByName' order by age", "^\\navailable fields: name, Double")
		wantOK("from index 'Users/ByName' as u where u.name = 'Ada' and id() != 'x' order by Double as long, id()")
		wantOK("from index 'Users/ByName' select facet(name, sum(count)), facet(count < 5), facet(count)")
		wantOK("from index 'Open' where Anything = 1")
		apitest.PutUsers(n, "Ada")
		apitest.WaitForIndex(n, "Users/ByName")
	}
	apitest.WaitForIndex(n, "Kept")
	wantRejected("from index 'Kept' where name = 'Ada'", "line 1, column 25: index Kept only stores field name")
	wantOK("from index 'Kept' select name")
}

// The arguments of wantStatus are the overall status of indexing, the status of the index
// Users/ByName, and the status of the index Users/Other.
func TestIndexes_ChangeStatePriorityAndLockMode(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", "/databases/db1/indexes",
		`{"Indexes":[`+apitest.UsersByName+`,`+strings.Replace(apitest.UsersByName, "ByName", "Other", 1)+`]}`)
	wantStatus := func(all, byName, other string) {
		t.Helper()
		resp := n.Want(http.StatusOK, "GET", "/databases/db1/indexes/status", "")
		resp.WantField(t, all, "Status")
		resp.WantField(t, byName, "Indexes", 0, "Status")
		resp.WantField(t, other, "Indexes", 1, "Status")
	}
	post := func(action string) {
		t.Helper()
		n.Want(http.StatusNoContent, "POST", "/databases/db1/admin/indexes/"+action, "")
	}
	wantStatus("Running", "Running", "Running")
	post("stop")
	wantStatus("Paused", "Paused", "Paused")
	post("start")
	post("stop?name=Users/Other")
	wantStatus("Running", "Running", "Paused")
	post("start?name=Users/Other")
	post("disable?name=Users/ByName&clusterWide=true")
	wantStatus("Running", "Disabled", "Running")
	apitest.PutUsers(n, "Ada")
	n.Want(http.StatusOK, "GET", "/databases/db1/indexes/stats?name=Users/ByName", "").WantField(t, true, "Results", 0, "Stale")
	post("enable?name=Users/ByName")
	apitest.WaitForIndex(n, "Users/ByName")

	n.Want(http.StatusNoContent, "POST", "/databases/db1/indexes/set-priority", `{"IndexNames":["Users/ByName"],"Priority":"High"}`)
	n.Want(http.StatusNoContent, "POST", "/databases/db1/indexes/set-lock", `{"IndexNames":["Users/ByName"],"Mode":"LockedIgnore"}`)
	changed := `{"Indexes":[` + strings.Replace(apitest.UsersByName, "* 2", "* 3", 1) + `]}`
	n.Want(http.StatusCreated, "PUT", "/databases/db1/indexes", changed)
	definition := n.Want(http.StatusOK, "GET", "/databases/db1/indexes?name=Users/ByName", "")
	definition.WantField(t, "High", "Results", 0, "Priority")
	if !strings.Contains(definition.Body, "* 2") {
		t.Errorf("a locked index has changed: %s", definition.Body)
	}
	n.Want(http.StatusNoContent, "POST", "/databases/db1/indexes/set-lock", `{"IndexNames":["Users/ByName"],"Mode":"LockedError"}`)
	n.Want(http.StatusConflict, "PUT", "/databases/db1/indexes", changed)
	// A locked index accepts a put of the unchanged definition.
	n.Want(http.StatusCreated, "PUT", "/databases/db1/indexes", `{"Indexes":[`+apitest.UsersByName+`]}`)
	n.Want(http.StatusBadRequest, "POST", "/databases/db1/indexes/set-lock", `{"IndexNames":["None"],"Mode":"Unlock"}`).
		WantField(t, "Raven.Client.Exceptions.Documents.Indexes.IndexDoesNotExistException", "Type")
}

// The new definition computes the field Double as age * 3 instead of age * 2. The ages are 0 and 1,
// so the second term of that field must become "3".
func TestIndexes_ChangedDefinitionReplacesOldIndex(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	apitest.PutUsers(n, "Ada", "Bob")
	n.Want(http.StatusCreated, "PUT", "/databases/db1/indexes", `{"Indexes":[`+apitest.UsersByName+`]}`)
	apitest.WaitForIndex(n, "Users/ByName")
	n.Want(http.StatusCreated, "PUT", "/databases/db1/indexes", `{"Indexes":[`+strings.Replace(apitest.UsersByName, "* 2", "* 3", 1)+`]}`)
	// The old index exists until the new index has caught up.
	for n.Want(http.StatusOK, "GET", "/databases/db1/stats", "").Get(t, "CountOfIndexes") != 1.0 {
	}
	apitest.WaitForIndex(n, "Users/ByName")
	n.Want(http.StatusOK, "GET", "/databases/db1/indexes/terms?name=Users/ByName&field=Double", "").WantField(t, "3", "Terms", 1)
}

// With waitForIndexesTimeout, a bulk_docs request responds only when the indexes have processed its
// writes, so a query right after it is not stale. The loop alternates between naming no index and
// naming one. The test then pauses indexing, so that a wait of 1 ms times out; waitForIndexThrow
// decides whether that is an error.
func TestIndexes_BulkDocsRequestWaitsForIndexing(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", "/databases/db1/indexes", `{"Indexes":[`+apitest.UsersByName+`]}`)
	const longWaitPath = "/databases/db1/bulk_docs?waitForIndexesTimeout=00:00:15"
	put := func(i int) string {
		return fmt.Sprintf(`{"Commands":[{"Type":"PUT","Id":"users/%d","Document":{"name":"Ada","@metadata":{"@collection":"Users"}}}]}`, i)
	}
	for i := range 20 {
		n.Want(http.StatusCreated, "POST", longWaitPath+"&waitForSpecificIndex="+[]string{"", "users/byname"}[i%2], put(i))
		resp := n.Want(http.StatusOK, "POST", "/databases/db1/queries", `{"Query":"from index 'Users/ByName' where name = 'ada'"}`)
		resp.WantField(t, false, "IsStale")
		resp.WantField(t, float64(i+1), "TotalResults")
	}
	n.Want(http.StatusNoContent, "POST", "/databases/db1/admin/indexes/stop", "")
	const shortWaitPath = "/databases/db1/bulk_docs?waitForIndexesTimeout=00:00:00.0010000"
	n.Want(http.StatusCreated, "POST", shortWaitPath+"&waitForIndexThrow=false", put(100))
	n.Want(http.StatusInternalServerError, "POST", shortWaitPath+"&waitForIndexThrow=true", put(101)).
		WantError(t, "RavenTimeoutException", "was written, but could not verify that all indexes were updated within 1ms; stale indexes: Users/ByName")
	// This request does not wait, because it writes to no collection that the index covers.
	n.Want(http.StatusCreated, "POST", shortWaitPath, `{"Commands":[{"Type":"PUT","Id":"x","Document":{}}]}`)
	n.Want(http.StatusBadRequest, "POST", longWaitPath+"&waitForSpecificIndex=None", put(102)).WantError(t, "IndexDoesNotExistException", "None")
	n.Want(http.StatusNotFound, "GET", "/databases/db1/docs?id=users/102", "")
}

// The age of users/1 is 0, so the map divides by zero for that document.
func TestIndexes_ErrorsAreListedAndCleared(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	apitest.PutUsers(n, "Ada", "Bob", "Eve", "Joe", "Kim", "Lea", "Max", "Ned")
	n.Want(http.StatusCreated, "PUT", "/databases/db1/indexes", `{"Indexes":[{"Name":"I","Maps":["from u in docs.Users select new { Part = 5 / u.age }"]}]}`)
	apitest.WaitForIndex(n, "I")
	list := n.Want(http.StatusOK, "GET", "/databases/db1/indexes/errors?&name=I", "")
	list.WantField(t, "users/1", "Results", 0, "Errors", 0, "Document")
	list.WantField(t, "Map", "Results", 0, "Errors", 0, "Action")
	n.Want(http.StatusNoContent, "DELETE", "/databases/db1/indexes/errors", "")
	if list := n.Want(http.StatusOK, "GET", "/databases/db1/indexes/errors", ""); !strings.Contains(list.Body, `"Errors":[]`) {
		t.Errorf("indexing errors after they were cleared = %s, want none", list.Body)
	}
}

func TestIndexes_RejectInvalidDefinitions(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	wantRejected := func(definition, want string) {
		t.Helper()
		resp := n.Want(http.StatusBadRequest, "PUT", "/databases/db1/admin/indexes", `{"Indexes":[`+definition+`]}`)
		resp.WantField(t, "Raven.Client.Exceptions.Documents.Compilation.IndexCompilationException", "Type")
		if !strings.Contains(resp.Body, want) {
			t.Errorf("%s: want %s in %s", definition, want, resp.Body)
		}
	}
	wantRejected(`{"Name":"I","Maps":["from u in docs.Users select { A = u.A }"]}`, `cannot create index \"I\"`)
	wantRejected(`{"Name":"I","Maps":["from u in docs.Users select new { u.A }"],"Fields":{"A":{"Analyzer":"Mine"}}}`, "Cannot find analyzer type 'Mine' for field: A")
	wantRejected(`{"Name":"I","Maps":["from u in docs.Users select new { u.A }"],"AdditionalAssemblies":[{"PackageName":"P","PackageVersion":"1"}]}`,
		"Cannot load NuGet package 'P'")
	wantRejected(`{"Name":"Auto/I","Maps":["from u in docs.Users select new { u.A }"]}`, "reserved for auto-indexes")
}

// Decimals that an index computes are returned with all their digits, even if a float64 cannot hold
// that many.
func TestIndexes_SelectExactDecimals(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", "/databases/db1/docs?id=o/1", `{"Company":"c","Total":12345678901234567.89,"@metadata":{"@collection":"Orders"}}`)
	n.Want(http.StatusCreated, "PUT", "/databases/db1/docs?id=b/1", `{"Company":"c","Total":0.1,"@metadata":{"@collection":"Bills"}}`)
	n.Want(http.StatusCreated, "PUT", "/databases/db1/indexes", `{"Indexes":[
		{"Name":"Map","Maps":["from o in docs.WhereEntityIs(\"Orders\", \"Bills\") where o.Total > 1 select new { Gross = o.Total * 1.19m }"],"Fields":{"Gross":{"Storage":"Yes"}}},
		{"Name":"Sums","Maps":["from o in docs.WhereEntityIs(\"Orders\", \"Bills\") select new { o.Company, o.Total }"],
			"Reduce":"from r in results group r by r.Company into g select new { Company = g.Key, Total = g.Sum(x => x.Total) }"}]}`)
	wantResult := func(query, want string) {
		t.Helper()
		if got := n.Want(http.StatusOK, "POST", "/databases/db1/queries",
			fmt.Sprintf(`{"Query":%q,"WaitForNonStaleResults":true}`, query)); !strings.Contains(got.Body, want) {
			t.Errorf("%s: got %s, want %s", query, got.Body, want)
		}
	}
	wantResult("from index 'Map' select Gross", `"Gross":14691357892469135.7891`)
	wantResult("from index 'Sums' as s select { Sum: s.Total }", `"Sum":12345678901234567.99`)
	wantResult("from index 'Sums'", `"Total":12345678901234567.99`)
	wantResult("from index 'Sums' select Total as Sum", `"Sum":12345678901234567.99`)
}
