package monitorapi_test

import (
	"net/http"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestStatsAndCollections(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=u1", `{"@metadata":{"@collection":"Users"}}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=u2", `{"@metadata":{"@collection":"users"}}`)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=x", `{}`)
	n.Want(http.StatusNoContent, "DELETE", apitest.DocsPath+"?id=u2", "")
	s := n.Want(http.StatusOK, "GET", "/databases/db1/stats?wait-for-indexing", "")
	s.WantField(t, 2.0, "CountOfDocuments")
	n.Want(http.StatusOK, "GET", "/databases/db1/stats/essential", "").WantField(t, 2.0, "CountOfDocuments")
	s.WantField(t, 1.0, "CountOfTombstones")
	s.WantField(t, true, "Is64Bit")
	id, _ := s.Get(t, "DatabaseId").(string)
	cv, _ := s.Get(t, "DatabaseChangeVector").(string)
	if len(id) != 22 || cv != "A:4-"+id {
		t.Errorf("DatabaseId = %q, DatabaseChangeVector = %q; want 22 characters and A:4-<ID>", id, cv)
	}
	c := n.Want(http.StatusOK, "GET", "/databases/db1/collections/stats", "")
	c.WantField(t, 1.0, "Collections", "Users")
	c.WantField(t, 1.0, "Collections", "@empty")
	d := n.Want(http.StatusOK, "GET", "/databases/db1/collections/stats/detailed", "")
	d.WantField(t, 1.0, "Collections", "Users", "CountOfDocuments")
	n.Want(http.StatusOK, "GET", "/databases/db1/stats/detailed", "").WantField(t, 0.0, "CountOfIdentities")
}
