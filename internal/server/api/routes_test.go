package api_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestMissingDatabase_RespondsAsClientsExpect(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for _, path := range []string{"/databases/nope/docs?id=a", "/topology?name=nope", "/databases/nope/stats?failure=check"} {
		resp := n.Want(http.StatusServiceUnavailable, "GET", path, "")
		resp.WantError(t, "DatabaseDoesNotExistException", "nope")
		if got := resp.Header.Get("Database-Missing"); got != "nope" {
			t.Errorf("%s: Database-Missing = %q, want nope", path, got)
		}
	}
}

func TestRoutes_ReportsUnknownRoutes(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusBadRequest, "GET", "/databases/db1/nothing", "").WantError(t, "RouteNotFoundException", "/nothing")
	n.Want(http.StatusBadRequest, "GET", "/nothing", "").WantError(t, "RouteNotFoundException", "/nothing")
	n.Want(http.StatusBadRequest, "HEAD", "/databases/db1/nothing", "")
	n.Want(http.StatusMethodNotAllowed, "PUT", "/databases/db1/stats", "")
	n.Want(http.StatusBadRequest, "POST", "/databases/db1/nothing", "").WantError(t, "RouteNotFoundException", "/nothing")
	n.Want(http.StatusOK, "GET", "/DATABASES/db1/STATS", "")
	n.Want(http.StatusOK, "GET", "/debug/routes", "")
	n.Want(http.StatusOK, "GET", "/", "")
}

// A request for an unsupported feature gets an error that names the feature. Its status is 501,
// because clients would treat 404 as an empty result.
func TestRoutes_MissingFeaturesAreNamed(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	wantUnsupported := func(method, path, feature string) {
		t.Helper()
		n.Want(http.StatusNotImplemented, method, path, "").WantError(t, "NotSupportedException", "does not support "+feature+":")
	}
	wantUnsupported("PUT", "/databases/db1/Admin/AI?id=0", "AI agents")
	wantUnsupported("POST", "/databases/db1/admin/etl/raven/test", "RavenDB's own tests of ETL tasks")
	wantUnsupported("DELETE", "/databases/db1/admin/tasks?id=1&type=GenAi", "tasks of the type GenAi")
	wantUnsupported("GET", "/databases/db1/task?key=1&type=GenAi", "tasks of the type GenAi")
	n.Want(http.StatusBadRequest, "GET", "/databases/db1/etlx", "").WantError(t, "RouteNotFoundException", "")
	for _, path := range api.MissingFeaturePaths() {
		for _, method := range []string{"GET", "PUT", "POST", "DELETE"} {
			if route := apitest.FindRoute(method, strings.Replace(path, "{db}", "/databases/db1", 1)); route != "" {
				t.Errorf("route %s exists but is listed as a missing feature", route)
			}
		}
	}
}
