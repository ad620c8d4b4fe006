package api_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestTrafficHistory_AddsUpRequests(t *testing.T) {
	n := startNode(t)
	f := func(query string, want map[string]int) {
		t.Helper()
		var told struct {
			Results []struct {
				DatabaseName, Route       string
				Method                    string `json:"HttpMethod"`
				ResponseStatusCode, Count int
			}
		}
		if err := json.Unmarshal([]byte(n.want(http.StatusOK, "GET", "/admin/traffic-history"+query, "").body), &told); err != nil {
			t.Fatal(err)
		}
		got := map[string]int{}
		for _, s := range told.Results {
			if s.Route != "/admin/databases" && s.Route != "/admin/traffic-history" {
				got[fmt.Sprintf("%s %s %s %d", s.DatabaseName, s.Method, s.Route, s.ResponseStatusCode)] += s.Count
			}
		}
		if diff := cmp.Diff(got, want); diff != "" {
			t.Errorf("%s (-got +want):\n%s", query, diff)
		}
	}
	n.want(http.StatusCreated, "PUT", docs+"?id=a", `{}`)
	n.want(http.StatusOK, "GET", docs+"?id=a", "")
	n.want(http.StatusOK, "GET", "/databases/DB1/docs?id=A", "")
	n.want(http.StatusNotFound, "GET", docs+"?id=b", "")
	want := map[string]int{"db1 PUT /databases/{db}/docs 201": 1, "db1 GET /databases/{db}/docs 200": 2, "db1 GET /databases/{db}/docs 404": 1}
	f("?resourceName=DB1", want)

	// Names that callers make up are not kept.
	n.want(http.StatusServiceUnavailable, "GET", "/databases/one/docs?id=a", "")
	n.want(http.StatusServiceUnavailable, "GET", "/databases/two/docs?id=a", "")
	f("?resourceName=db1", want)
	want[" GET /databases/{db}/docs 503"] = 2
	f("", want)
	n.want(http.StatusBadRequest, "GET", "/admin/traffic-history?seconds=many", "")
}

// A server without a Machine, as this one, samples nothing.
func TestHistories_MayBeEmpty(t *testing.T) {
	n := startNode(t)
	n.want(http.StatusCreated, "PUT", "/databases/db1/subscriptions", `{"Name":"Orders","Query":"from Orders"}`)
	n.want(http.StatusOK, "GET", "/databases/db1/stats/history", "")
	n.want(http.StatusOK, "GET", "/databases/db1/subscriptions/history?name=orders", "").wantMember(t, "A", "Owner")
	n.want(http.StatusBadRequest, "GET", "/databases/db1/subscriptions/history?name=none", "").wantError(t, "SubscriptionDoesNotExistException", "none")
	n.want(http.StatusBadRequest, "GET", "/databases/db1/subscriptions/history", "")
}
