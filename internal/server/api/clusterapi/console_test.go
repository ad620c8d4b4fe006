package clusterapi_test

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

const consolePath = "/admin/console?serverScript=true"

func scriptBody(script string) string { return `{"Script":` + strconv.Quote(script) + `}` }

// The test drivers of RavenDB's client libraries form clusters by sending these scripts to the
// admin console. test/e2e covers their effect on several nodes.
func TestConsole_AcceptsTestDriverScripts(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	wantResult := func(script string, result any) {
		t.Helper()
		n.Want(http.StatusOK, "POST", consolePath, scriptBody(script)).WantField(t, result, "Result")
	}
	wantResult(`server.ServerStore.EnsureNotPassiveAsync(null, "A").Wait();`, nil)
	wantResult(` server . ServerStore.EnsureNotPassiveAsync( null,'A' )
		.Wait() ;; server.ServerStore.ValidateFixedPort=false`, nil)
	wantResult(`server.ServerStore.WaitForTopology(0, server.ServerStore.ServerShutdown).Wait();`, nil)
	wantResult(`return server.ServerStore.LicenseManager.LicenseStatus.Type !== 'Invalid'`, true)
	// The topology's Etag is a Raft index that the node has applied.
	raftIndex := n.Want(http.StatusOK, "GET", "/cluster/topology", "").Get(t, "Etag")
	wantResult(fmt.Sprintf(`server.ServerStore.Cluster.WaitForIndexNotification("%v").Wait()`, raftIndex), nil)
}

// A script with one unsupported statement has no effect at all. To show that, several scripts begin
// with a supported statement (the constant silence) that would make the node reject further
// requests. The last request checks that the node still serves them.
func TestConsole_RejectsOtherDriverScripts(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	wantError := func(status int, script, wantMessage string) {
		t.Helper()
		class := map[int]string{http.StatusBadRequest: "BadRequestException", http.StatusNotImplemented: "NotSupportedException"}
		n.Want(status, "POST", consolePath, scriptBody(script)).WantError(t, class[status], wantMessage)
	}
	const silence = `server.ServerStore.Initialized = false; `
	wantError(http.StatusNotImplemented, silence+`server.ServerStore.DatabasesLandlord.UnloadAll()`, "server.ServerStore.DatabasesLandlord.UnloadAll()")
	wantError(http.StatusNotImplemented, silence+`return 1 + 1`, "return 1 + 1")
	wantError(http.StatusNotImplemented, silence+`server.ServerStore.ValidateFixedPort = true`, "ValidateFixedPort = true is not supported")
	wantError(http.StatusNotImplemented, silence+`server.Dispose`, "server.Dispose")
	// the node is embedded in the test process
	wantError(http.StatusNotImplemented, `server.Dispose()`, "end the program")
	wantError(http.StatusBadRequest, silence+`server.ServerStore.EnsureNotPassiveAsync(null, "A`, "string")
	wantError(http.StatusBadRequest, `server.ServerStore.EnsureNotPassiveAsync(null, "B").Wait()`, "with which it was started")
	wantError(http.StatusBadRequest, `server.ServerStore.Cluster.WaitForIndexNotification("x").Wait()`, "RaftCommandIndex")
	wantError(http.StatusBadRequest, ` ; `, "Script")
	n.Want(http.StatusBadRequest, "POST", "/admin/console", scriptBody(`server.Dispose()`)).WantError(t, "BadRequestException", "serverScript")
	n.Want(http.StatusOK, "GET", "/databases/db1/stats", "")
}

// Test drivers simulate the failure of a node with this script. The silenced node rejects requests
// with status 503 until it is restarted, even requests for a database that does not exist.
func TestConsole_SilencesANode(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusOK, "POST", consolePath, scriptBody(`server.ServerStore.InitializationCompleted.Reset(true); server.ServerStore.Initialized = false;
		var leader = server.ServerStore.Engine.CurrentLeader; if (leader) leader.StepDown();`))
	for _, path := range []string{"/databases/db1/stats", "/topology?name=db1", "/databases/nope/stats"} {
		resp := n.Want(http.StatusServiceUnavailable, "GET", path, "")
		resp.WantError(t, "DatabaseLoadFailureException", "restart it")
		if resp.Header.Get("Database-Missing") != "" {
			t.Errorf("%s: Database-Missing is set, so clients would not fail over", path)
		}
	}
}

func TestConsole_StopsTheProcess(t *testing.T) {
	t.Parallel()
	stopped := 0
	n := apitest.StartWith(t, memfs.New(memfs.WithoutCrashTracking()), func(o apitest.Options) *apitest.Handler {
		o.Stop = func() { stopped++ }
		return apitest.NewHandler(o)
	})
	n.Want(http.StatusOK, "POST", consolePath, scriptBody(`server.Dispose()`))
	if stopped != 1 {
		t.Errorf("Stop was called %d times, want 1", stopped)
	}
}

func TestConsole_RunsAndAuditsScripts(t *testing.T) {
	t.Parallel()
	n := apitest.StartWith(t, memfs.New(memfs.WithoutCrashTracking()), apitest.NewHandler, "--Security.AuditLog.FolderPath=audit")
	n.Put("orders/1", "Orders")
	n.Want(http.StatusCreated, "PUT", "/databases/db1/admin/indexes",
		`{"Indexes":[{"Name":"Orders/All","Maps":["map('Orders', o => ({Name: o.Name}))"]}]}`)
	const script = `
		output([server.databases(), server.cluster().NodeTag, typeof server.stats(), typeof server.alerts()].join());
		for (const verb of ['reset', 'stop', 'start', 'enable', 'disable']) database[verb + 'Index']('Orders/All');
		return [database.stats().CountOfDocuments, database.collections().Orders, database.indexes()[0].State].join();`
	resp := n.Want(http.StatusOK, "POST", "/admin/console?database=db1", scriptBody(script))
	resp.WantField(t, "db1,A,object,object", "Output", 0)
	resp.WantField(t, "1,1,Disabled", "Result")

	log := n.Want(http.StatusOK, "GET", "/admin/audit", "").Body
	hash := fmt.Sprintf("sha256=%x", sha256.Sum256([]byte(script)))
	for _, want := range []string{hash, "POST /databases/{db}/admin/indexes/disable", "database=db1 name=Orders/All (for " + hash} {
		if !strings.Contains(log, want) {
			t.Errorf("the audit log lacks %q: %s", want, log)
		}
	}
}

func TestConsole_ReportsErrorsAndLimits(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for script, want := range map[string]string{
		"\nthrow new Error('x')":             "line 2",
		"server.database('db1').stopIndex()": "needs the name of an index",
		"server.database(7).stats()":         "needs the name of a database",
		"server.database('missing').stats()": "missing",
		"throw {a: [1]}":                     `:[1]}`,
		"server.stats(1)":                    "too many arguments",
		"load('orders/1')":                   "not available",
		"server.ServerStore.Secrets":         "NotSupportedException",
		"for (;;) server.databases()":        "over the limit",
	} {
		got := n.Do("POST", consolePath, scriptBody(script))
		if got.Status == http.StatusOK || !strings.Contains(got.Body, want) {
			t.Errorf("%s: got %s, want an error with %q", script, got.Body, want)
		}
	}
}

func TestConsole_KeepsOutputOfFailedScript(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for _, failure := range []string{
		"throw 1", "const f = () => f(); f()", "server.database('missing').stats()", "server.ServerStore.Secrets",
		"const a = []; a.push(a); return a",
	} {
		got := n.Do("POST", consolePath, scriptBody("output('did'); "+failure))
		if got.Status == http.StatusOK || !strings.Contains(got.Body, `"Output":["did"]`) {
			t.Errorf("%s: got %s, want an error with the output", failure, got.Body)
		}
	}
}

func TestConsole_ManualExampleSkipsDisabledDatabase(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../../../docs/operate/console.md")
	if err != nil {
		t.Fatal(err)
	}
	_, example, _ := strings.Cut(string(page), "```js")
	example, _, _ = strings.Cut(example, "```")
	n := apitest.Start(t)
	n.Want(http.StatusCreated, "PUT", "/admin/databases?name=a", `{"Disabled":true}`)
	if got := n.Want(http.StatusOK, "POST", consolePath, scriptBody(example)).Body; !strings.Contains(got, "disabled") {
		t.Errorf("got %s, want output about the disabled database", got)
	}
}
