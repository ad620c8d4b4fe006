package task

import (
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
)

// Turning on the refresh of documents creates the task "Refresh", on which the commands act. The
// last step names a task that the database does not have, and the error must list the existing one.
func TestTask_ListsPausesAssignsAndRestarts(t *testing.T) {
	t.Parallel()
	address := clitest.StartSample(t)
	db, err := cli.ParseDatabaseURL(address)
	if err != nil {
		t.Fatal(err)
	}
	wantOutput := func(want string, args ...string) {
		t.Helper()
		out, stderr, err := program.Run(t, "", append([]string{"task"}, args...)...)
		if err != nil {
			stderr += err.Error()
		}
		if !strings.Contains(out+stderr, want) {
			t.Errorf("task %q: stdout %q, stderr %q; want them to contain %q", args, out, stderr, want)
		}
	}
	wantOutput("No tasks", "list", address)
	resp, err := db.Send(t.Context(), http.MethodPost, "/admin/refresh/config", nil, strings.NewReader(`{"Disabled":false}`), "application/json")
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	serverURL, _, _ := strings.Cut(db.BaseURL, "/databases/")
	wantOutput("Refresh,Active,A,only node,", "list", serverURL, "-o", "csv")
	wantOutput("Task Refresh paused.", "pause", address, "refresh")
	wantOutput("Task Refresh assigned. Owner: A", "assign", address, "Refresh", "A", "--pin")
	wantOutput(`"Pinned":true,"Paused":true`, "list", address, "-o", "ndjson")
	wantOutput("unassigned", "unassign", address, "Refresh")
	wantOutput("resumed", "resume", address, "Refresh")
	wantOutput(`"PreferredNode":null,"Pinned":false,"Paused":false`, "list", address, "-o", "ndjson")
	wantOutput("restarted", "restart", address, "Refresh")
	wantOutput(`cannot restart from "noon"`, "restart", address, "Refresh", "--from", "noon")
	wantOutput("the database has Refresh", "pause", address, "Expiration")
}
