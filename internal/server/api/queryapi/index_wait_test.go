package queryapi_test

import (
	"fmt"
	"net/http"
	"runtime"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestPatchByQuery_WaitsForIndexesOfMatchedCollections(t *testing.T) {
	t.Parallel()
	const db = "/databases/db1"
	n := apitest.StartWithShops(t)
	n.Want(http.StatusCreated, "PUT", db+"/admin/indexes", `{"Indexes":[
		{"Name":"Paused","Maps":["from s in docs.Shops select new { s.Size }"]},
		{"Name":"Running","Maps":["from s in docs.Shops select new { s.City }"]}]}`)
	n.Want(http.StatusNoContent, "POST", db+"/admin/indexes/stop?name=Paused", "")
	start := func(params, from string) apitest.Response {
		t.Helper()
		return n.Want(http.StatusAccepted, "PATCH", apitest.QueriesPath+"?"+params, `{"Query":{"Query":"from `+from+` update { this.Params = '`+params+`'; }"}}`)
	}
	const long = "waitForIndexesTimeout=01:00:00"
	n.AwaitStartedOperation(start(long, "People")).WantField(t, "Completed", "Status")
	n.AwaitStartedOperation(start(long, "Shops where id() = 'nobody'")).WantField(t, "Completed", "Status")
	n.AwaitStartedOperation(start(long+"&waitForSpecificIndexes=Running", "Shops")).WantField(t, "Completed", "Status")

	faulted := n.AwaitStartedOperation(start("waitForIndexesTimeout=00:00:00.001", "Shops"))
	if !strings.Contains(faulted.Body, "stale indexes: Paused") {
		t.Errorf("got %s, want an error that names the paused index", faulted.Body)
	}

	const ignoringTimeout = long + "&throwOnTimeoutInWaitForIndexes=false"
	waiting := start(ignoringTimeout, "Shops")
	for n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=shops/1", "").Get(t, "Results", 0, "Params") != ignoringTimeout {
		runtime.Gosched()
	}
	n.Want(http.StatusNoContent, "POST", fmt.Sprintf("%s/operations/kill?id=%.0f", db, waiting.Get(t, "OperationId")), "")
	n.AwaitStartedOperation(waiting).WantField(t, "Canceled", "Status")
}
