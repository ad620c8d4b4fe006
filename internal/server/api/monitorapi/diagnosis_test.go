package monitorapi_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestCPU_ValidatesDuration(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusOK, "GET", "/admin/debug/cpu?seconds=0.1", "")
	for _, seconds := range []string{"0", "-1", "61", "NaN", "x"} {
		n.Want(http.StatusBadRequest, "GET", "/admin/debug/cpu?seconds="+seconds, "")
	}
}

func TestClusterInfoPackage_OmitsQueryValues(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Put("users/1", "Users")
	const query = `{"Query":"from Users where id() = 'Confidential'"}`
	n.Want(http.StatusOK, "POST", "/databases/db1/queries", query)
	n.AwaitStartedOperation(n.Want(http.StatusAccepted, "DELETE", "/databases/db1/queries", query))
	n.Want(http.StatusCreated, "PUT", "/databases/db1/subscriptions", `{"Name":"mail","Query":"from Users where Name = 'Confidential'"}`)
	files := n.GetArchive("/admin/debug/cluster-info-package")
	if got := files["nodes/A/databases/db1/subscriptions.json"]; !strings.Contains(got, `"mail"`) {
		t.Errorf("subscriptions.json = %s, want the subscription", got)
	}
	for name, text := range files {
		if strings.Contains(text, "Confidential") {
			t.Errorf("%s has a value from a query: %s", name, text)
		}
	}
}
