package taskapi_test

import (
	"net/http"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// The built-in tasks Expiration and ConflictResolution exist only once they are configured. Of the
// two, only ConflictResolution can restart from a position. TombstoneCleanup is not found, because
// it is a job that runs on each node rather than a task.
func TestTasks_AreListedAndChanged(t *testing.T) {
	t.Parallel()
	const db = "/databases/db1"
	n := apitest.Start(t)
	post := func(status int, path string) apitest.Response {
		t.Helper()
		return n.Want(status, "POST", db+"/admin/tasks/"+path, "")
	}
	post(http.StatusNotFound, "pause?name=Expiration")
	n.Want(http.StatusOK, "POST", db+"/admin/expiration/config", `{"DeleteFrequencyInSec":1000}`)
	n.Want(http.StatusOK, "POST", "/admin/replication/conflicts/solver?name=db1", `{"ResolveToLatest":false}`)
	for _, path := range []string{db + "/tasks/status", "/admin/cluster/tasks"} {
		resp := n.Want(http.StatusOK, "GET", path, "")
		resp.WantField(t, "Active", "Tasks", 0, "State")
		resp.WantField(t, "A", "Tasks", 0, "Owner")
		resp.WantField(t, "ConflictResolution", "Tasks", 1, "Name")
	}

	post(http.StatusOK, "pause?name=expiration").WantField(t, "Paused", "Task", "State")
	post(http.StatusOK, "resume?name=Expiration").WantField(t, "Active", "Task", "State")
	post(http.StatusOK, "assign?name=Expiration&node=a&pin=true").WantField(t, "A", "Task", "PreferredNode")
	post(http.StatusOK, "assign?name=Expiration").WantField(t, false, "Task", "Pinned")
	post(http.StatusOK, "restart?name=Expiration")
	post(http.StatusOK, "pause?name=ConflictResolution")
	post(http.StatusOK, "restart?name=ConflictResolution&from=A:7").WantField(t, "A:7", "Task", "Position")

	for _, path := range []string{
		"pause", "assign?name=Expiration&node=B", "assign?name=Expiration&pin=true", "restart?name=Expiration&from=A:7",
		"restart?name=ConflictResolution&from=yesterday",
	} {
		post(http.StatusBadRequest, path)
	}
	post(http.StatusNotFound, "resume?name=TombstoneCleanup")
}
