package monitorapi_test

import (
	"net/http"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// Collection names are case-insensitive, so u1 and u2 are both in Users. The document x has no
// collection, and is counted under "@empty". The three puts and the delete bring the etag of node A
// to 4, which the database's change vector shows.
func TestStats_CountDocumentsAndCollections(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=u1", `{"@metadata":{"@collection":"Users"}}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=u2", `{"@metadata":{"@collection":"users"}}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=x", `{}`)
	n.Want(http.StatusNoContent, "DELETE", apitest.DocsPath+"?id=u2", "")
	stats := n.Want(http.StatusOK, "GET", "/databases/db1/stats?wait-for-indexing", "")
	stats.WantField(t, 2.0, "CountOfDocuments")
	n.Want(http.StatusOK, "GET", "/databases/db1/stats/essential", "").WantField(t, 2.0, "CountOfDocuments")
	stats.WantField(t, 1.0, "CountOfTombstones")
	stats.WantField(t, true, "Is64Bit")
	id, _ := stats.Get(t, "DatabaseId").(string)
	cv, _ := stats.Get(t, "DatabaseChangeVector").(string)
	if len(id) != 22 || cv != "A:4-"+id {
		t.Errorf("DatabaseId = %q, DatabaseChangeVector = %q; want 22 characters and A:4-<ID>", id, cv)
	}
	collections := n.Want(http.StatusOK, "GET", "/databases/db1/collections/stats", "")
	collections.WantField(t, 1.0, "Collections", "Users")
	collections.WantField(t, 1.0, "Collections", "@empty")
	detailed := n.Want(http.StatusOK, "GET", "/databases/db1/collections/stats/detailed", "")
	detailed.WantField(t, 1.0, "Collections", "Users", "CountOfDocuments")
	n.Want(http.StatusOK, "GET", "/databases/db1/stats/detailed", "").WantField(t, 0.0, "CountOfIdentities")
}
