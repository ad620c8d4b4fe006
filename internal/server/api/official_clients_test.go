package api_test

import (
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// testdata/node_client_routes.txt lists the requests that the npm package ravendb 5.4.3 and 7.2.10
// can send: those of its createRequest methods, and the WebSocket for changes.
func TestNodeClientRoutes_ExistOrNameDocumentedFeature(t *testing.T) {
	t.Parallel()
	routes, err := os.ReadFile("testdata/node_client_routes.txt")
	if err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile("../../../docs/start/from-ravendb.md")
	if err != nil {
		t.Fatal(err)
	}
	_, unsupported, _ := strings.Cut(string(page), "## Unsupported")
	unsupported, _, _ = strings.Cut(unsupported, "## ")
	n := apitest.Start(t)
	for line := range strings.Lines(strings.ReplaceAll(string(routes), "{db}", "db1")) {
		method, path, _ := strings.Cut(strings.TrimSpace(line), " ")
		if apitest.FindRoute(method, path) != "" {
			continue
		}
		message, _ := n.Want(http.StatusNotImplemented, method, path, "").Get(t, "Message").(string)
		_, feature, _ := strings.Cut(message, "does not support ")
		feature, _, _ = strings.Cut(feature, ":")
		if feature == "" || !strings.Contains(unsupported, feature) {
			t.Errorf("%s %s: %q names no feature that the manual lists as unsupported", method, path, message)
		}
	}
}

func TestErrors_OnlyLookupsGiveOfficialClients404(t *testing.T) {
	t.Parallel()
	const db = "/databases/{db}"
	lookups := []string{
		"POST " + db + "/docs", "POST " + db + "/attachments", "POST " + db + "/queries", "POST " + db + "/streams/queries",
		"PATCH " + db + "/docs",
	}
	n := apitest.StartWith(t, memfs.New(), func(o api.Options) *api.Handler {
		return api.NewWithInjectedError(o, fault.Errorf(fault.NotFound, "injected"))
	})
	for _, rt := range api.Routes() {
		if rt.Method == http.MethodGet || rt.Method == http.MethodHead || rt.Method == http.MethodDelete {
			continue
		}
		want := http.StatusBadRequest
		if slices.Contains(lookups, rt.Method+" "+rt.Path) {
			want = http.StatusNotFound
		}
		path := strings.Replace(rt.Path, "{db}", "db1", 1)
		n.Want(want, rt.Method, path, "", "Raven-Client-Version", "5.4.0").WantError(t, "RavenException", "injected")
	}
}
