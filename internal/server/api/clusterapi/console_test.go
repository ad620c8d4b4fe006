package clusterapi_test

import (
	"fmt"
	"net/http"
	"strconv"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

const consolePath = "/admin/console?serverScript=true"

func scriptBody(script string) string { return `{"Script":` + strconv.Quote(script) + `}` }

// Test drivers form clusters with these scripts. test/e2e covers their effect on several nodes.
func TestConsole_AcceptsTestDriverScripts(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	f := func(script string, result any) {
		t.Helper()
		n.Want(http.StatusOK, "POST", consolePath, scriptBody(script)).WantField(t, result, "Result")
	}
	f(`server.ServerStore.EnsureNotPassiveAsync(null, "A").Wait();`, nil)
	f(` server . ServerStore.EnsureNotPassiveAsync( null,'A' )
		.Wait() ;; server.ServerStore.ValidateFixedPort=false`, nil)
	f(`server.ServerStore.WaitForTopology(0, server.ServerStore.ServerShutdown).Wait();`, nil)
	f(`return server.ServerStore.LicenseManager.LicenseStatus.Type !== 'Invalid'`, true)
	index := n.Want(http.StatusOK, "GET", "/cluster/topology", "").Get(t, "Etag")
	f(fmt.Sprintf(`server.ServerStore.Cluster.WaitForIndexNotification("%v").Wait()`, index), nil)
}

// A script with one unsupported statement has no effect at all.
func TestConsole_RejectsOtherScripts(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	f := func(status int, script, wantMessage string) {
		t.Helper()
		class := map[int]string{http.StatusBadRequest: "BadRequestException", http.StatusNotImplemented: "NotSupportedException"}
		n.Want(status, "POST", consolePath, scriptBody(script)).WantError(t, class[status], wantMessage)
	}
	const silence = `server.ServerStore.Initialized = false; `
	f(http.StatusNotImplemented, silence+`server.ServerStore.DatabasesLandlord.UnloadAll()`, "server.ServerStore.DatabasesLandlord.UnloadAll()")
	f(http.StatusNotImplemented, silence+`return 1 + 1`, "return 1 + 1")
	f(http.StatusNotImplemented, silence+`server.ServerStore.ValidateFixedPort = true`, "ValidateFixedPort = true is not supported")
	f(http.StatusNotImplemented, silence+`server.Dispose`, "server.Dispose")
	f(http.StatusNotImplemented, `server.Dispose()`, "end the program") // the node is embedded in the test process
	f(http.StatusBadRequest, silence+`server.ServerStore.EnsureNotPassiveAsync(null, "A`, "string")
	f(http.StatusBadRequest, `server.ServerStore.EnsureNotPassiveAsync(null, "B").Wait()`, "as which it has started")
	f(http.StatusBadRequest, `server.ServerStore.Cluster.WaitForIndexNotification("x").Wait()`, "RaftCommandIndex")
	f(http.StatusBadRequest, ` ; `, "Script")
	n.Want(http.StatusBadRequest, "POST", "/admin/console", scriptBody(`server.Dispose()`)).WantError(t, "BadRequestException", "serverScript")
	n.Want(http.StatusOK, "GET", "/databases/db1/stats", "")
}

func TestConsole_SilencesANode(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusOK, "POST", consolePath, scriptBody(`server.ServerStore.InitializationCompleted.Reset(true); server.ServerStore.Initialized = false;
		var leader = server.ServerStore.Engine.CurrentLeader; if (leader) leader.StepDown();`))
	for _, path := range []string{"/databases/db1/stats", "/topology?name=db1", "/databases/nope/stats"} {
		a := n.Want(http.StatusServiceUnavailable, "GET", path, "")
		a.WantError(t, "DatabaseLoadFailureException", "restart it")
		if a.Header.Get("Database-Missing") != "" {
			t.Errorf("%s: Database-Missing is set, so clients would not fail over", path)
		}
	}
}

func TestConsole_StopsTheProcess(t *testing.T) {
	t.Parallel()
	stopped := 0
	n := apitest.StartWith(t, memfs.New(memfs.WithoutCrashes()), func(o apitest.Options) *apitest.Handler {
		o.Stop = func() { stopped++ }
		return apitest.NewHandler(o)
	})
	n.Want(http.StatusOK, "POST", consolePath, scriptBody(`server.Dispose()`))
	if stopped != 1 {
		t.Errorf("Stop was called %d times, want 1", stopped)
	}
}
