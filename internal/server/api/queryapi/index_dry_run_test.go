package queryapi_test

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestIndexTest_ReturnsMapAndReduceResults(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	apitest.PutUsers(n, "Ada", "Bob", "Ada", "Eve")
	const path = "/databases/db1/indexes/test"
	const names = `{"Name":"Names","Maps":["from u in docs.Users select new { u.name, Count = 1, Part = 6 / u.age }"],
		"Reduce":"from r in results group r by r.name into g select new { name = g.Key, Count = g.Sum(x => x.Count), Part = g.Sum(x => x.Part) }"}`
	a := n.Want(http.StatusOK, "POST", path, `{"Definition":`+names+`,"Query":"from index 'names' where Count = $n","QueryParameters":{"n":1}}`)
	a.WantField(t, 4.0, "Documents")
	a.WantField(t, "Done", "EndedBy")
	a.WantField(t, "users/2", "MapResults", 0, "Document")
	a.WantField(t, "Bob", "MapResults", 0, "Rows", 0, "name")
	a.WantField(t, "Bob", "ReduceResults", 1, "name")
	a.WantField(t, "users/1", "Errors", 0, "Document") // its age is 0, so the map divides by zero
	a.WantField(t, 3.0, "QueryResults", "TotalResults")
	a.WantField(t, false, "QueryResults", "IsStale")

	a = n.Want(http.StatusOK, "POST", path, `{"Definition":`+apitest.UsersByName+`,"Ids":["USERS/3","users/9"]}`)
	a.WantField(t, 1.0, "Documents")
	a.WantField(t, 4.0, "MapResults", 0, "Rows", 0, "Double")
	a.WantField(t, nil, "ReduceResults")
	a.WantField(t, "the document does not exist", "Errors", 0, "Error")
	if n.Want(http.StatusOK, "GET", "/databases/db1/indexes", "").Body != `{"Results":[]}` {
		t.Error("the dry run stored an index")
	}

	f := func(class, part, body string) {
		t.Helper()
		n.Want(http.StatusBadRequest, "POST", path, body).WantError(t, class, part)
	}
	f("IndexCompilationException", "line 1, column", `{"Definition":{"Name":"I","Maps":["from u in docs.Users select new { u. }"]}}`)
	f("InvalidQueryException", "line 1, column", fmt.Sprintf(`{"Definition":%s,"Query":"from index 'Users/ByName' where"}`, apitest.UsersByName))
	f("BadRequestException", "from index 'Users/ByName'", fmt.Sprintf(`{"Definition":%s,"Query":"from Users"}`, apitest.UsersByName))
}
