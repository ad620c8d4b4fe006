package clusterapi_test

import (
	"net/http"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestScrub_ReportsAnIntactNode(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	apitest.PutUsers(n, "Ada")
	started := n.Want(http.StatusAccepted, "POST", "/admin/scrub", "")
	ended := n.AwaitOperation("/operations", started.Get(t, "OperationId"))
	ended.WantField(t, "Completed", "Status")
	if problems, ok := ended.Get(t, "Result", "Problems").([]any); !ok || len(problems) > 0 {
		t.Errorf("the scrub ended with %s, want an empty list of problems", ended.Body)
	}
	if read, _ := ended.Get(t, "Result", "ReadBytes").(float64); read == 0 {
		t.Error("the scrub has read no bytes")
	}
}

func TestVerify_RemembersTheLastComparison(t *testing.T) {
	t.Parallel()
	const path = "/databases/db1/admin/verify"
	n := apitest.Start(t)
	apitest.PutUsers(n, "Ada", "Bob")
	n.Want(http.StatusOK, "GET", path, "").WantField(t, nil, "Last")

	n.AwaitStartedOperation(n.Want(http.StatusAccepted, "POST", path, "")).WantField(t, "Completed", "Status")

	status := n.Want(http.StatusOK, "GET", path, "")
	status.WantField(t, "Serving", "State")
	status.WantField(t, "A", "Last", "Nodes", 0)
	status.WantField(t, 0.0, "Last", "Different")
}
