package failover_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/client"
)

// isolate cuts a node off from the others, and gives all nodes time to notice.
func (c *testCluster) isolate(host string) {
	c.network.Cut(host)
	<-time.After(30 * time.Second)
}

// wantResponse sends a request such as "GET /databases" directly to a node, bypassing all faults.
// It checks the response status, and that the body contains text.
func (c *testCluster) wantResponse(host, request, body string, status int, text string) {
	c.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	w := httptest.NewRecorder()
	c.handler(host).ServeHTTP(w, httptest.NewRequestWithContext(c.t.Context(), method, "http://"+host+path, strings.NewReader(body)))
	if w.Code != status || !strings.Contains(w.Body.String(), text) {
		c.t.Errorf("%s on %s: %d %s, want %d with %q", request, host, w.Code, w.Body, status, text)
	}
}

// An isolated node cannot create an auto-index through the cluster. It still returns the results of
// a query at once, with a warning. After the partition heals, every node has the auto-index, and
// the warning ends.
func TestIsolatedNode_QueriesSucceedWithWarning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		wantQuery := func(wantResults, wantWarnings int) {
			t.Helper()
			var warnings []string
			start := time.Now()
			results, err := client.All(client.Query[account](t.Context(), c.store.Session(), "from Accounts where Balance >= 0", client.Warnings(&warnings)))
			if took := time.Since(start); err != nil || len(results) != wantResults || len(warnings) != wantWarnings || took >= time.Second {
				t.Errorf("%d results after %v with warnings %q, %v; want %d results within a second, with %d warnings", len(results), took, warnings, err, wantResults, wantWarnings)
			}
		}
		c.isolate("a")
		wantQuery(1, 1)
		saveAccount(t, c)
		wantQuery(2, 1)
		c.wantEverywhere("/indexes", "Auto/Accounts/ByBalance")
		wantQuery(2, 0)
	})
}

// Each refusal comes within seconds, and names the unreachable nodes. A ping of another node needs
// no quorum, and reports its error in the body. After healing, the first identity is 1, which shows
// that the refused request has not consumed a number.
func TestIsolatedNode_RefusesRequestsThatNeedAQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.isolate("a")
		wantRefused := func(request, body string) {
			t.Helper()
			start := time.Now()
			c.wantResponse("a", request, body, http.StatusServiceUnavailable, "nodes B, C are unreachable")
			if took := time.Since(start); took > 4*time.Second {
				t.Errorf("%s was refused after %v, want at most 4s", request, took)
			}
		}
		wantRefused("PUT /admin/databases?name=other", `{"DatabaseName":"other"}`)
		wantRefused("PUT /databases/shop/cmpxchg?key=k&index=0", `{"Object":1}`)
		wantRefused("GET /databases/shop/cmpxchg?key=k", "")
		wantRefused("POST /databases/shop/identity/next?name=accounts", "")
		wantRefused("POST /databases/shop/bulk_docs", `{"Commands":[{"Type":"PUT","Id":"x","Document":{}}],"TransactionMode":"ClusterWide"}`)
		wantRefused("POST /admin/cluster/demote?nodeTag=B", "")
		wantRefused("DELETE /admin/cluster/node?nodeTag=B", "")
		c.wantResponse("a", "GET /admin/debug/node/ping?node=B", "", http.StatusOK, `"Error"`)
		c.network.HealAll()
		c.wantResponse("a", "POST /databases/shop/identity/next?name=accounts", "", http.StatusOK, `"NewIdentityValue":1`)
	})
}

// Two replicas with different documents can have the same counts and etags. The ETag of a query
// result must differ between them nevertheless, or a client that fails over would keep its cached
// result from the other node.
func TestIsolatedNode_QueryETagDiffersFromOtherNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.isolate("a")
		c.mustDo("a", "PUT", "/databases/shop/docs?id=accounts/1", `{"Balance":1,"@metadata":{"@collection":"Accounts"}}`)
		c.mustDo("b", "PUT", "/databases/shop/docs?id=accounts/1", `{"Balance":2,"@metadata":{"@collection":"Accounts"}}`)
		etag := func(host string) int64 {
			var result struct{ ResultEtag int64 }
			must(t, json.Unmarshal([]byte(c.mustDo(host, "POST", "/databases/shop/queries", `{"Query":"from Accounts"}`)), &result))
			return result.ResultEtag
		}
		if first, again, other := etag("a"), etag("a"), etag("b"); first != again || first == other {
			t.Errorf("ETags %d and %d on A, %d on B; want the same ETag twice on A, and a different one on B", first, again, other)
		}
	})
}
