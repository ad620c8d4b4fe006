package taskapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/load/loadtest"
)

const (
	etlPath            = "/databases/db1/admin/etl"
	etlStatsPath       = "/databases/db1/etl/stats?name=sales"
	etlDeadLettersPath = "/databases/db1/etl/dead-letters?name=sales"
	rejectBadOrders    = `\nif (this.Bad) throw new Error('bad order');\nloadToOrders(this);`
)

// salesTask returns the definition of the ETL task "sales", whose only transform, "main", runs
// script on the collection Orders. An empty script sends the documents unchanged. extraProperties
// is empty, or JSON properties that are each preceded by a comma.
func salesTask(script, extraProperties string) string {
	return `{"Name":"sales","ConnectionStringName":"dw","Transforms":[{"Name":"main","Collections":["Orders"],"Script":"` + script + `"}]` + extraProperties + `}`
}

// startETLNode starts a node whose connection string "dw" points to an in-memory store.
func startETLNode(t *testing.T) (*apitest.Node, *loadtest.Store) {
	t.Helper()
	cfg, _, err := config.Parse([]string{"--DataDir=data"}, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	store := &loadtest.Store{}
	n := apitest.StartWithOptions(t, apitest.NewHandler, server.Options{
		Config: cfg, FS: memfs.New(memfs.WithoutCrashTracking()), Drivers: load.Drivers{load.Rookery: store.Driver},
	})
	n.Want(http.StatusOK, "PUT", "/databases/db1/admin/connection-strings",
		`{"Name":"dw","Type":"Raven","Database":"dw","TopologyDiscoveryUrls":["https://dw.invalid"]}`)
	return n, store
}

func putOrderForETL(n *apitest.Node, number int, bad bool) {
	n.Want(http.StatusCreated, "PUT", fmt.Sprint(apitest.DocsPath, "?id=orders/", number), fmt.Sprintf(`{"Bad":%t,"@metadata":{"@collection":"Orders"}}`, bad))
}

// awaitETL polls path, and returns the first response that contains all parts.
func awaitETL(n *apitest.Node, path string, parts ...string) apitest.Response {
	n.T.Helper()
	for timeout := time.After(time.Minute); ; {
		resp, hasAll := n.Want(http.StatusOK, "GET", path, ""), true
		for _, part := range parts {
			hasAll = hasAll && strings.Contains(resp.Body, part)
		}
		if hasAll {
			return resp
		}
		select {
		case <-time.After(5 * time.Millisecond):
		case <-timeout:
			n.T.Fatalf("timed out waiting for %s to contain %q: %s", path, parts, resp.Body)
		}
	}
}

// The script throws on its second line for orders/2 and orders/3, which become dead letters. The
// test then replaces the script and resets the task. The destination receives 4 deliveries:
// orders/1 before the reset, and all three orders after it.
//
// Finally, the test pauses the task and waits until no node runs it any more. The tombstone of a
// document that is deleted then must be retained for the task.
func TestETL_DeliversDocumentsAndManagesDeadLetters(t *testing.T) {
	t.Parallel()
	n, store := startETLNode(t)
	putOrderForETL(n, 1, false)
	putOrderForETL(n, 2, true)
	putOrderForETL(n, 3, true)
	dryRun := n.Want(http.StatusOK, "POST", etlPath+"/test", `{"Configuration":`+salesTask(rejectBadOrders, "")+`,"DocumentIds":["orders/1","orders/2"]}`)
	dryRun.WantField(t, "PUT", "Results", 0, "Steps", 0, "Action")
	dryRun.WantField(t, 2.0, "Results", 0, "Documents", 1, "Error", "Line")
	n.Want(http.StatusOK, "POST", etlPath+"/check", salesTask("", "")).WantField(t, true, "Results", 0, "Reachable")

	id := n.Want(http.StatusOK, "PUT", etlPath, salesTask(rejectBadOrders, "")).Get(t, "TaskId")
	awaitETL(n, etlStatsPath, `"Processed":1`, `"DeadLetters":2`, `"Status":"Idle"`, `"Guarantee":"AtLeastOnce"`)
	letters := n.Want(http.StatusOK, "GET", etlDeadLettersPath+"&transform=MAIN&pageSize=1", "")
	letters.WantField(t, 2.0, "TotalResults")
	letters.WantField(t, 2.0, "Results", 0, "Line")
	n.Want(http.StatusOK, "GET", "/databases/db1/tasks/status", "").WantField(t, 2.0, "Tasks", 0, "Details", "DeadLetters")

	n.Want(http.StatusOK, "PUT", fmt.Sprint(etlPath, "?id=", id), salesTask("", ""))
	n.Want(http.StatusOK, "POST", etlPath+"/dead-letters/discard?name=sales", `{"Ids":["orders/3"]}`).WantField(t, 1.0, "Count")
	n.Want(http.StatusOK, "RESET", etlPath+"?configurationName=sales&transformationName=main", `{}`)
	awaitETL(n, etlStatsPath, `"Processed":3`, `"DeadLetters":0`)
	n.Want(http.StatusOK, "POST", etlPath+"/dead-letters/retry?name=sales", `{"All":true}`).WantField(t, 0.0, "Count")
	if got := len(store.Record().Deliveries); got != 4 {
		t.Errorf("got %d deliveries, want 4", got)
	}

	n.Want(http.StatusOK, "POST", "/databases/db1/admin/tasks/pause?name=sales", "")
	awaitETL(n, "/databases/db1/tasks/status", `"Holder":null`) // no node runs the task
	n.Want(http.StatusNoContent, "DELETE", apitest.DocsPath+"?id=orders/1", "")
	awaitETL(n, etlStatsPath, `"HeldTombstones":1`, `"Status":"Paused"`)
}

func TestETL_NewScriptResumesSelfPausedTask(t *testing.T) {
	t.Parallel()
	n, _ := startETLNode(t)
	for i := range 20 {
		putOrderForETL(n, i, true)
	}
	id := n.Want(http.StatusOK, "PUT", etlPath, salesTask(rejectBadOrders, "")).Get(t, "TaskId")
	awaitETL(n, etlStatsPath, `"Status":"Paused"`, "20 of the last 20 documents failed")
	awaitETL(n, "/admin/cluster/events", "ETL task sales paused itself")
	// Clients send back the value of Disabled that they have read, which is true for a task that
	// paused itself. The new script must resume the task nevertheless.
	n.Want(http.StatusOK, "PUT", fmt.Sprint(etlPath, "?id=", id), salesTask("", `,"Disabled":true`))
	awaitETL(n, etlStatsPath, `"Processed":20`, `"DeadLetters":0`)
}

func TestETL_RejectsInvalidRequests(t *testing.T) {
	t.Parallel()
	n, _ := startETLNode(t)
	n.Want(http.StatusOK, "PUT", etlPath, salesTask("", ""))
	wantError := func(status int, method, path, body, want string) {
		t.Helper()
		if resp := n.Do(method, path, body); resp.Status != status || !strings.Contains(resp.Body, want) {
			t.Errorf("%s %s: got %d %s, want %d and %q", method, path, resp.Status, resp.Body, status, want)
		}
	}
	otherTask := func(script string) string { return strings.Replace(salesTask(script, ""), "sales", "other", 1) }
	wantError(http.StatusBadRequest, "PUT", etlPath, `{"ConnectionStringName":"dw","Transforms":[{}]}`, "Transforms[0].Collections")
	wantError(http.StatusBadRequest, "PUT", etlPath, otherTask("loadToOrders("), "line 1")
	wantError(http.StatusBadRequest, "PUT", etlPath, strings.Replace(otherTask(""), `"dw"`, `"wd"`, 1), "no connection string")
	wantError(http.StatusBadRequest, "PUT", etlPath, `{"ConnectionStringName":"wd"}`, "; there is")
	wantError(http.StatusBadRequest, "PUT", etlPath+"?id=x", otherTask(""), "parameter id")
	wantError(http.StatusConflict, "PUT", etlPath, salesTask("", ""), "sales")
	wantError(http.StatusBadRequest, "RESET", etlPath, "", "configurationName")
	wantError(http.StatusBadRequest, "RESET", etlPath+"?configurationName=sales&from=soon", "", "not a starting point")
	wantError(http.StatusNotFound, "RESET", etlPath+"?configurationName=sales&transformationName=x", "", "the task has main")
	wantError(http.StatusNotFound, "GET", "/databases/db1/etl/stats?name=x", "", "does not exist")
	wantError(http.StatusBadRequest, "GET", "/databases/db1/etl/dead-letters", "", "parameter name")
	wantError(http.StatusBadRequest, "POST", etlPath+"/test", "{}", "Configuration")
	wantError(http.StatusNotFound, "POST", etlPath+"/test?name=sales", `{"DocumentIds":["orders/9"]}`, "orders/9")
	wantError(http.StatusBadRequest, "POST", etlPath+"/check", "", "a task definition")
}
