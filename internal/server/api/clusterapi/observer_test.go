package clusterapi_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestObserver_Routes(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	f := func(status int, method, path string, parts ...string) {
		t.Helper()
		body := n.Want(status, method, path, "").Body
		for _, part := range parts {
			if !strings.Contains(body, part) {
				t.Errorf("%s %s: the response does not contain %s: %s", method, path, part, body)
			}
		}
	}
	const (
		decisions = "/admin/cluster/observer/decisions"
		suspend   = "/admin/cluster/observer/suspend"
		dynamic   = "/admin/databases/dynamic-node-distribution"
	)
	f(http.StatusOK, "GET", decisions, `"Suspended":false,"ObserverLog":[]`)
	f(http.StatusBadRequest, "POST", suspend, "parameter value")
	f(http.StatusBadRequest, "POST", suspend+"?value=maybe", "true or false")
	f(http.StatusNoContent, "POST", suspend+"?value=true")
	f(http.StatusOK, "GET", decisions, `"Suspended":true`, `"Message":"The observer is suspended"`)
	f(http.StatusOK, "GET", decisions+"?database=db1", `"ObserverLog":[]`)
	f(http.StatusOK, "GET", "/admin/cluster/status", `"ObserverSuspended":true`)
	f(http.StatusNoContent, "POST", suspend+"?value=false")
	f(http.StatusOK, "GET", decisions, `"Suspended":false`, `"Action":"Resume"`)

	f(http.StatusBadRequest, "POST", dynamic+"?enabled=true", "parameter name")
	f(http.StatusBadRequest, "POST", dynamic+"?name=db1", "parameter enabled")
	f(http.StatusServiceUnavailable, "POST", dynamic+"?name=none&enabled=true")
	f(http.StatusNoContent, "POST", dynamic+"?name=db1&enabled=true")
	f(http.StatusOK, "GET", "/admin/databases?name=db1", `"DynamicNodesDistribution":true`)
	f(http.StatusNoContent, "POST", dynamic+"?name=db1&enable=false")
	f(http.StatusOK, "GET", "/admin/databases?name=db1", `"DynamicNodesDistribution":false`)

	f(http.StatusOK, "GET", "/admin/cluster/maintenance-stats", `"db1":{"Role":"Member"`)
}
