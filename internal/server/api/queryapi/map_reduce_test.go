package queryapi_test

import (
	"net/http"
	"net/url"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// The index Names counts users by name, in the field n. In a response, Result is the reduce result
// of a group, Row is the map result of the requested document, and Nodes is the path through the
// group's reduce tree. The comment on findTreePaths explains the parameters docId, key and through.
func TestMapReduce_ReturnsReduceTreePaths(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	apitest.PutUsers(n, "Ada", "Bob", "Ada")
	n.Want(http.StatusCreated, "PUT", "/databases/db1/indexes",
		`{"Indexes":[`+apitest.UsersByName+`,{"Name":"Names","Maps":["map('Users', u => ({ name: u.name, n: 1 }))"],
		"Reduce":"groupBy(r => r.name).aggregate(g => ({ name: g.key, n: g.values.reduce((sum, r) => sum + r.n, 0) }))"}]}`)
	apitest.WaitForIndex(n, "Names")
	const path = "/databases/db1/indexes/map-reduce?name="
	resp := n.Want(http.StatusOK, "GET", path+"names&docId=USERS/3", "")
	resp.WantField(t, 2.0, "CountOfResults")
	resp.WantField(t, "Ada", "Results", 0, "Key", 0)
	resp.WantField(t, 2.0, "Results", 0, "Result", "n")
	resp.WantField(t, 1.0, "Results", 0, "Row", "n")
	resp.WantField(t, "users/1", "Results", 0, "Nodes", 0, "Items", 0, "Document")
	n.Want(http.StatusOK, "GET", path+"Names&through=1&key="+url.QueryEscape(`["Bob"]`), "").WantField(t, "users/2", "Results", 0, "Nodes", 0, "Items", 0, "Document")
	n.Want(http.StatusOK, "GET", path+"Names&pageSize=1", "").WantField(t, "Ada", "Results", 0, "Key", 0)
	n.Want(http.StatusBadRequest, "GET", path+"Names&key=Bob", "").WantError(t, "BadRequestException", `["London"]`)
	n.Want(http.StatusBadRequest, "GET", path+"Users/ByName", "").WantError(t, "BadRequestException", "a map-reduce index")
	n.Want(http.StatusNotFound, "GET", path+"None", "")

	// IDs are returned in their original case.
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id="+url.QueryEscape("Users/Ärger-A"), `{"name":"Cy","@metadata":{"@collection":"Users"}}`)
	apitest.WaitForIndex(n, "Names")
	for _, params := range []string{"&docId=" + url.QueryEscape("users/ärger-a"), "&through=1&key=" + url.QueryEscape(`["Cy"]`)} {
		n.Want(http.StatusOK, "GET", path+"Names"+params, "").WantField(t, "Users/Ärger-A", "Results", 0, "Nodes", 0, "Items", 0, "Document")
	}

	n.Want(http.StatusOK, "POST", "/databases/db1/queries", `{"Query":"from Users group by name select name, count()","WaitForNonStaleResults":true}`)
	resp = n.Want(http.StatusOK, "GET", path+"Auto/Users/ByCountReducedByname&docId=users/1", "")
	resp.WantField(t, 1.0, "Results", 0, "Row", "Count")
}
