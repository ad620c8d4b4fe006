package queryapi_test

import (
	"net/http"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// The index stores the first name that its script has seen, as a cache would.
func TestJavaScriptIndexes_ShareNoVariablesAcrossDatabases(t *testing.T) {
	t.Parallel()
	const definition = `{"Indexes":[{"Name":"First","Maps":["map('Users', u => ({ Name: firstSeen(u.Name) }))"],
		"AdditionalSources":{"cache":"var cached; function firstSeen(name) { return cached ??= name }"}}]}`
	n := apitest.Start(t)
	for _, name := range []string{"east", "west", "north"} {
		base := "/databases/" + name
		n.Want(http.StatusCreated, "PUT", "/admin/databases?name="+name, `{"DatabaseName":"`+name+`"}`)
		n.Want(http.StatusCreated, "PUT", base+"/docs?id=users/1", `{"Name":"`+name+`","@metadata":{"@collection":"Users"}}`)
		n.Want(http.StatusCreated, "PUT", base+"/admin/indexes", definition)
		n.Want(http.StatusOK, "POST", base+"/queries", `{"Query":"from index First","WaitForNonStaleResults":true}`)
		n.Want(http.StatusOK, "GET", base+"/indexes/terms?name=First&field=Name", "").WantField(t, name, "Terms", 0)
	}
}
