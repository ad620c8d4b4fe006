package clusterapi_test

import (
	"net/http"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestDatabaseRecord_OfficialClientsGetOneIndexingMode(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{"Name":"a","@metadata":{"@collection":"Users"}}`)
	const query = `{"Query":"from Users where exact(Name = 'a') and search(Name, 'a')"}`
	index := n.Want(http.StatusOK, "POST", apitest.QueriesPath, query).Get(t, "IndexName")
	indexing := []any{"AutoIndexes", index, "MapFields", "Name", "Indexing"}
	for _, path := range []string{"/admin/databases?name=db1", "/databases/db1/admin/record"} {
		record := n.Want(http.StatusOK, "GET", path, "", "Raven-Client-Version", "5.4.0")
		record.WantField(t, "Search", indexing...)
		n.Want(http.StatusCreated, "PUT", "/admin/databases?name=db1", record.Body,
			"Raven-Client-Version", "5.4.0", "ETag", record.DatabaseRecordETag(t))
		n.Want(http.StatusOK, "GET", path, "").WantField(t, "Exact, Search", indexing...)
	}
}
