package api_test

import (
	"net/http"
	"testing"
)

func TestTasks_AreListedAndChanged(t *testing.T) {
	const db = "/databases/db1"
	n := startNode(t)
	post := func(status int, path string) answer {
		t.Helper()
		return n.want(status, "POST", db+"/admin/tasks/"+path, "")
	}
	post(http.StatusNotFound, "pause?name=Expiration")
	n.want(http.StatusOK, "POST", db+"/admin/expiration/config", `{"DeleteFrequencyInSec":1000}`)
	n.want(http.StatusOK, "POST", "/admin/replication/conflicts/solver?name=db1", `{"ResolveToLatest":false}`)
	for _, path := range []string{db + "/tasks/status", "/admin/cluster/tasks"} {
		a := n.want(http.StatusOK, "GET", path, "")
		a.wantMember(t, "Active", "Tasks", 0, "State")
		a.wantMember(t, "A", "Tasks", 0, "Owner")
		a.wantMember(t, "ConflictResolution", "Tasks", 1, "Name")
	}

	post(http.StatusOK, "pause?name=expiration").wantMember(t, "Paused", "Task", "State")
	post(http.StatusOK, "resume?name=Expiration").wantMember(t, "Active", "Task", "State")
	post(http.StatusOK, "assign?name=Expiration&node=a&pin=true").wantMember(t, "A", "Task", "PreferredNode")
	post(http.StatusOK, "assign?name=Expiration").wantMember(t, false, "Task", "Pinned")
	post(http.StatusOK, "restart?name=Expiration")
	post(http.StatusOK, "pause?name=ConflictResolution")
	post(http.StatusOK, "restart?name=ConflictResolution&from=A:7").wantMember(t, "A:7", "Task", "Position")

	for _, path := range []string{
		"pause", "assign?name=Expiration&node=B", "assign?name=Expiration&pin=true", "restart?name=Expiration&from=A:7", "restart?name=ConflictResolution&from=yesterday",
	} {
		post(http.StatusBadRequest, path)
	}
	post(http.StatusNotFound, "resume?name=TombstoneCleanup")
}
