package docapi_test

import (
	"net/http"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestRevisions_CountsEachCollection(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusOK, "POST", "/databases/db1/admin/revisions/config", `{"Default":{}}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a&collection=Users", `{"N":1}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a&collection=Users", `{"N":2}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=b&collection=Orders", `{}`)
	stats := n.Want(http.StatusOK, "GET", "/databases/db1/revisions/collections/stats", "")
	stats.WantField(t, 3.0, "CountOfRevisions")
	stats.WantField(t, 2.0, "Collections", "Users")
}
