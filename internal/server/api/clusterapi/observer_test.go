package clusterapi_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestObserver_SuspendAndDynamicDistributionRoutes(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	wantResponse := func(status int, method, path string, substrings ...string) {
		t.Helper()
		body := n.Want(status, method, path, "").Body
		for _, substring := range substrings {
			if !strings.Contains(body, substring) {
				t.Errorf("%s %s: the response does not contain %s: %s", method, path, substring, body)
			}
		}
	}
	const (
		decisions = "/admin/cluster/observer/decisions"
		suspend   = "/admin/cluster/observer/suspend"
		dynamic   = "/admin/databases/dynamic-node-distribution"
	)
	wantResponse(http.StatusOK, "GET", decisions, `"Suspended":false,"ObserverLog":[]`)
	wantResponse(http.StatusBadRequest, "POST", suspend, "parameter value")
	wantResponse(http.StatusBadRequest, "POST", suspend+"?value=maybe", "true or false")
	wantResponse(http.StatusNoContent, "POST", suspend+"?value=true")
	wantResponse(http.StatusOK, "GET", decisions, `"Suspended":true`, `"Message":"The observer is suspended"`)
	wantResponse(http.StatusOK, "GET", decisions+"?database=db1", `"ObserverLog":[]`)
	wantResponse(http.StatusOK, "GET", "/admin/cluster/status", `"ObserverSuspended":true`)
	wantResponse(http.StatusNoContent, "POST", suspend+"?value=false")
	wantResponse(http.StatusOK, "GET", decisions, `"Suspended":false`, `"Action":"Resume"`)

	wantResponse(http.StatusBadRequest, "POST", dynamic+"?enabled=true", "parameter name")
	wantResponse(http.StatusBadRequest, "POST", dynamic+"?name=db1", "parameter enabled")
	wantResponse(http.StatusServiceUnavailable, "POST", dynamic+"?name=none&enabled=true")
	wantResponse(http.StatusNoContent, "POST", dynamic+"?name=db1&enabled=true")
	wantResponse(http.StatusOK, "GET", "/admin/databases?name=db1", `"DynamicNodesDistribution":true`)
	wantResponse(http.StatusNoContent, "POST", dynamic+"?name=db1&enable=false")
	wantResponse(http.StatusOK, "GET", "/admin/databases?name=db1", `"DynamicNodesDistribution":false`)

	wantResponse(http.StatusOK, "GET", "/admin/cluster/maintenance-stats", `"db1":{"Role":"Member"`)
}
