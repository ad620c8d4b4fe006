package taskapi_test

import (
	"net/http"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// The sample data has 1059 documents, of which 830 are orders and 17 have a picture. Each document
// with a picture gets one revision.
func TestSampleData_FillsAnEmptyDatabaseOnce(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusNoContent, "POST",
		"/databases/db1/studio/sample-data?operateOnTypes=Documents&operateOnTypes=Indexes&operateOnTypes=RevisionDocuments",
		"")
	stats := n.Want(http.StatusOK, "GET", "/databases/db1/stats", "")
	stats.WantField(t, 1059.0, "CountOfDocuments")
	stats.WantField(t, 17.0, "CountOfUniqueAttachments")
	stats.WantField(t, 17.0, "CountOfRevisionDocuments")
	n.Want(http.StatusBadRequest, "POST", "/databases/db1/studio/sample-data", "").WantError(t, "BadRequestException", "1059")
	resp := n.Want(http.StatusOK, "POST", "/databases/db1/queries?queryHash=1", `{"Query":"from Orders include Company limit 2"}`)
	resp.WantField(t, 830.0, "TotalResults")
	if got := len(resp.Get(t, "Results").([]any)); got != 2 {
		t.Errorf("%d results, want 2", got)
	}
	if got := len(resp.Get(t, "Includes").(map[string]any)); got == 0 {
		t.Error("the query included no documents, want the companies of the orders")
	}
}
