package task

import (
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
)

func TestTask_ListsAndChanges(t *testing.T) {
	t.Parallel()
	address := clitest.StartSample(t)
	db, err := cli.ParseDatabaseURL(address)
	if err != nil {
		t.Fatal(err)
	}
	f := func(want string, args ...string) {
		t.Helper()
		out, notes, err := program.Run(t, "", append([]string{"task"}, args...)...)
		if err != nil {
			notes += err.Error()
		}
		if !strings.Contains(out+notes, want) {
			t.Errorf("task %q: stdout %q, stderr %q; want them to contain %q", args, out, notes, want)
		}
	}
	f("No tasks", "list", address)
	resp, err := db.Send(t.Context(), http.MethodPost, "/admin/refresh/config", nil, strings.NewReader(`{"Disabled":false}`), "application/json")
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	node, _, _ := strings.Cut(db.BaseURL, "/databases/")
	f("Refresh,Active,A,only node,", "list", node, "-o", "csv")
	f("Task Refresh paused.", "pause", address, "refresh")
	f("Task Refresh assigned. Owner: A", "assign", address, "Refresh", "A", "--pin")
	f(`"Pinned":true,"Paused":true`, "list", address, "-o", "ndjson")
	f("unassigned", "unassign", address, "Refresh")
	f("resumed", "resume", address, "Refresh")
	f(`"PreferredNode":null,"Pinned":false,"Paused":false`, "list", address, "-o", "ndjson")
	f("restarted", "restart", address, "Refresh")
	f(`cannot restart from "noon"`, "restart", address, "Refresh", "--from", "noon")
	f("the database has Refresh", "pause", address, "Expiration")
}
