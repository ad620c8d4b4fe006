package monitorapi_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// The expected counts are keyed by database, method, route and status. The key of a request without
// an existing database therefore starts with a space. The requests that create db1 and fetch the
// history are ignored.
func TestTrafficHistory_AggregatesRequests(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	wantCounts := func(query string, want map[string]int) {
		t.Helper()
		var resp struct {
			Results []struct {
				DatabaseName, Route       string
				Method                    string `json:"HttpMethod"`
				ResponseStatusCode, Count int
			}
		}
		if err := json.Unmarshal([]byte(n.Want(http.StatusOK, "GET", "/admin/traffic-history"+query, "").Body), &resp); err != nil {
			t.Fatal(err)
		}
		got := map[string]int{}
		for _, s := range resp.Results {
			if s.Route != "/admin/databases" && s.Route != "/admin/traffic-history" {
				got[fmt.Sprintf("%s %s %s %d", s.DatabaseName, s.Method, s.Route, s.ResponseStatusCode)] += s.Count
			}
		}
		if diff := cmp.Diff(got, want); diff != "" {
			t.Errorf("%s (-got +want):\n%s", query, diff)
		}
	}
	n.Want(http.StatusCreated, "PUT", apitest.DocsPath+"?id=a", `{}`)
	n.Want(http.StatusOK, "GET", apitest.DocsPath+"?id=a", "")
	n.Want(http.StatusOK, "GET", "/databases/DB1/docs?id=A", "")
	n.Want(http.StatusNotFound, "GET", apitest.DocsPath+"?id=b", "")
	want := map[string]int{"db1 PUT /databases/{db}/docs 201": 1, "db1 GET /databases/{db}/docs 200": 2, "db1 GET /databases/{db}/docs 404": 1}
	wantCounts("?resourceName=DB1", want)

	// The names of databases that do not exist are not recorded.
	n.Want(http.StatusServiceUnavailable, "GET", "/databases/one/docs?id=a", "")
	n.Want(http.StatusServiceUnavailable, "GET", "/databases/two/docs?id=a", "")
	wantCounts("?resourceName=db1", want)
	want[" GET /databases/{db}/docs 503"] = 2
	wantCounts("", want)
	n.Want(http.StatusBadRequest, "GET", "/admin/traffic-history?seconds=many", "")
}

// A server samples the activity of its databases only if server.Options.Machine is set. It is not
// set here, so the history of db1 is empty.
func TestStatsHistory_OfDatabaseSucceedsWithoutSamples(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	n.Want(http.StatusOK, "GET", "/databases/db1/stats/history", "")
}
