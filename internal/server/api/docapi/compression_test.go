package docapi_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestCompression_AppliesToSubsequentWrites(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const configPath = "/databases/db1/documents-compression/config"
	if initial := n.Want(http.StatusOK, "GET", configPath, ""); initial.Body != "null" {
		t.Errorf("initial configuration = %s, want null", initial.Body)
	}
	body := `{"text":"` + strings.Repeat("again and ", 60) + `","@metadata":{"@collection":"Users"}}`
	sizes := func() (stored, uncompressed float64) {
		t.Helper()
		stats := n.Want(http.StatusOK, "GET", "/databases/db1/collections/stats/detailed", "")
		stored, _ = stats.Get(t, "Collections", "Users", "DocumentsSize", "SizeInBytes").(float64)
		uncompressed, _ = stats.Get(t, "Collections", "Users", "DocumentsSizeBeforeCompression", "SizeInBytes").(float64)
		return stored, uncompressed
	}
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users/1", body)
	if stored, uncompressed := sizes(); stored != uncompressed || stored == 0 {
		t.Errorf("without compression, stored size = %v, want the uncompressed size %v", stored, uncompressed)
	}
	resp := n.Want(http.StatusOK, "POST", "/databases/db1/admin/documents-compression/config", `{"Collections":["uSErs"],"CompressRevisions":false}`)
	if index, _ := resp.Get(t, "RaftCommandIndex").(float64); index < 1 {
		t.Errorf("POST response = %s, want a positive RaftCommandIndex", resp.Body)
	}
	n.Want(http.StatusOK, "GET", configPath, "").WantField(t, "uSErs", "Collections", 0)
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=users/1", body)
	if stored, uncompressed := sizes(); stored >= uncompressed/2 {
		t.Errorf("with compression, stored size = %v, want less than half of %v", stored, uncompressed)
	}
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=users/1", "").WantField(t, strings.Repeat("again and ", 60), "Results", 0, "text")

	for _, bad := range []string{`{"Collections":[""]}`, `{"Collections":"Users"}`, `[]`} {
		n.Want(http.StatusBadRequest, "POST", "/databases/db1/admin/documents-compression/config", bad)
	}
	n.Want(http.StatusOK, "GET", configPath, "").WantField(t, "uSErs", "Collections", 0)
}
