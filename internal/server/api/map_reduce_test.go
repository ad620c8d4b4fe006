package api_test

import (
	"net/http"
	"net/url"
	"testing"
)

func TestMapReduce_TellsHowResultsComeAbout(t *testing.T) {
	n := startNode(t)
	putUsers(n, "Ada", "Bob", "Ada")
	n.want(http.StatusCreated, "PUT", "/databases/db1/indexes", `{"Indexes":[`+usersByName+`,{"Name":"Names","Maps":["map('Users', u => ({ name: u.name, n: 1 }))"],
		"Reduce":"groupBy(r => r.name).aggregate(g => ({ name: g.key, n: g.values.reduce((sum, r) => sum + r.n, 0) }))"}]}`)
	settle(n, "Names")
	const path = "/databases/db1/indexes/map-reduce?name="
	a := n.want(http.StatusOK, "GET", path+"names&docId=USERS/3", "")
	a.wantMember(t, 2.0, "CountOfResults")
	a.wantMember(t, "Ada", "Results", 0, "Key", 0)
	a.wantMember(t, 2.0, "Results", 0, "Result", "n")
	a.wantMember(t, 1.0, "Results", 0, "Row", "n")
	a.wantMember(t, "users/1", "Results", 0, "Nodes", 0, "Items", 0, "Document")
	n.want(http.StatusOK, "GET", path+"Names&through=1&key="+url.QueryEscape(`["Bob"]`), "").wantMember(t, "users/2", "Results", 0, "Nodes", 0, "Items", 0, "Document")
	n.want(http.StatusOK, "GET", path+"Names&pageSize=1", "").wantMember(t, "Ada", "Results", 0, "Key", 0)
	n.want(http.StatusBadRequest, "GET", path+"Names&key=Bob", "").wantError(t, "BadRequestException", `["London"]`)
	n.want(http.StatusBadRequest, "GET", path+"Users/ByName", "").wantError(t, "BadRequestException", "a map-reduce index")
	n.want(http.StatusNotFound, "GET", path+"None", "")

	// IDs are told as they were written.
	n.want(http.StatusCreated, "PUT", docs+"?id="+url.QueryEscape("Users/Ärger-A"), `{"name":"Cy","@metadata":{"@collection":"Users"}}`)
	settle(n, "Names")
	for _, asked := range []string{"&docId=" + url.QueryEscape("users/ärger-a"), "&through=1&key=" + url.QueryEscape(`["Cy"]`)} {
		n.want(http.StatusOK, "GET", path+"Names"+asked, "").wantMember(t, "Users/Ärger-A", "Results", 0, "Nodes", 0, "Items", 0, "Document")
	}

	n.want(http.StatusOK, "POST", "/databases/db1/queries", `{"Query":"from Users group by name select name, count()","WaitForNonStaleResults":true}`)
	a = n.want(http.StatusOK, "GET", path+"Auto/Users/ByCountReducedByname&docId=users/1", "")
	a.wantMember(t, 1.0, "Results", 0, "Row", "Count")
}
