package queryapi_test

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestIndexDryRun_ReturnsMapAndReduceResults(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	apitest.PutUsers(n, "Ada", "Bob", "Ada", "Eve")
	const path = "/databases/db1/indexes/test"
	const namesIndex = `{"Name":"Names","Maps":["from u in docs.Users select new { u.name, Count = 1, Part = 6 / u.age }"],
		"Reduce":"from r in results group r by r.name into g select new { name = g.Key, Count = g.Sum(x => x.Count), Part = g.Sum(x => x.Part) }"}`
	resp := n.Want(http.StatusOK, "POST", path, `{"Definition":`+namesIndex+`,"Query":"from index 'names' where Count = $n","QueryParameters":{"n":1}}`)
	resp.WantField(t, 4.0, "Documents")
	resp.WantField(t, "Done", "EndedBy")
	resp.WantField(t, "users/2", "MapResults", 0, "Document")
	resp.WantField(t, "Bob", "MapResults", 0, "Rows", 0, "name")
	resp.WantField(t, "Bob", "ReduceResults", 1, "name")
	resp.WantField(t, "users/1", "Errors", 0, "Document") // The age of users/1 is 0, so the map divides by zero.
	resp.WantField(t, 3.0, "QueryResults", "TotalResults")
	resp.WantField(t, false, "QueryResults", "IsStale")

	resp = n.Want(http.StatusOK, "POST", path, `{"Definition":`+apitest.UsersByName+`,"Ids":["USERS/3","users/9"]}`)
	resp.WantField(t, 1.0, "Documents")
	resp.WantField(t, 4.0, "MapResults", 0, "Rows", 0, "Double")
	resp.WantField(t, nil, "ReduceResults")
	resp.WantField(t, "the document does not exist", "Errors", 0, "Error")
	if n.Want(http.StatusOK, "GET", "/databases/db1/indexes", "").Body != `{"Results":[]}` {
		t.Error("the dry run stored an index")
	}

	wantRejected := func(class, substring, body string) {
		t.Helper()
		n.Want(http.StatusBadRequest, "POST", path, body).WantError(t, class, substring)
	}
	wantRejected("IndexCompilationException", "line 1, column", `{"Definition":{"Name":"I","Maps":["from u in docs.Users select new { u. }"]}}`)
	wantRejected("InvalidQueryException", "line 1, column", fmt.Sprintf(`{"Definition":%s,"Query":"from index 'Users/ByName' where"}`, apitest.UsersByName))
	wantRejected("BadRequestException", "from index 'Users/ByName'", fmt.Sprintf(`{"Definition":%s,"Query":"from Users"}`, apitest.UsersByName))
}
