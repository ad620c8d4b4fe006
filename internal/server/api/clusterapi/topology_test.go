package clusterapi_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// Besides the two topologies, this test calls the other small routes with which clients inspect a
// node. ProductVersion is the RavenDB version that the server is compatible with, not Rookery's own
// version.
func TestTopology_DescribesSingleNodeCluster(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	dbTopology := n.Want(http.StatusOK, "GET", "/topology?name=db1&first-topology-update&applicationIdentifier=x", "")
	dbTopology.WantField(t, n.URL, "Nodes", 0, "Url")
	dbTopology.WantField(t, "db1", "Nodes", 0, "Database")
	dbTopology.WantField(t, "A", "Nodes", 0, "ClusterTag")
	dbTopology.WantField(t, "Member", "Nodes", 0, "ServerRole")
	if etag, _ := dbTopology.Get(t, "Etag").(float64); etag < 1 {
		t.Errorf("Etag = %v, want > 0", etag)
	}
	clusterTopology := n.Want(http.StatusOK, "GET", "/cluster/topology?tag", "")
	clusterTopology.WantField(t, n.URL, "Topology", "Members", "A")
	clusterTopology.WantField(t, "A", "Leader")
	for _, name := range []string{"AllNodes", "Promotables", "Watchers"} {
		if _, ok := clusterTopology.Get(t, "Topology", name).(map[string]any); !ok {
			t.Errorf("Topology.%s is not an object: %s", name, clusterTopology.Body)
		}
	}
	if _, ok := clusterTopology.Get(t, "Status").(map[string]any); !ok {
		t.Errorf("Status is not an object: %s", clusterTopology.Body)
	}
	n.Want(http.StatusOK, "GET", "/cluster/node-info", "").WantField(t, "A", "NodeTag")
	n.Want(http.StatusNoContent, "GET", "/rachis/waitfor?index=1", "")
	n.Want(http.StatusBadRequest, "GET", "/rachis/waitfor?index=first", "")
	n.Want(http.StatusOK, "GET", "/build/version", "").WantField(t, "5.4", "ProductVersion")
	n.Want(http.StatusOK, "GET", "/info/tcp?tcp=health-check", "").WantField(t, nil, "Certificate")
	n.Want(http.StatusNoContent, "GET", "/databases/db1/healthcheck", "")
}

func TestClientConfiguration_IsStoredAndTriggersRefreshHeaders(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	if got := n.Want(http.StatusOK, "GET", "/databases/db1/configuration/client", "").Body; got != `{"Etag":-2,"Configuration":null}` {
		t.Errorf("unset configuration = %s, want Etag -2 and a null Configuration", got)
	}
	n.Want(http.StatusNoContent, "PUT", "/databases/db1/admin/configuration/client?raft-request-id=a", `{"Etag":0,"MaxNumberOfRequestsPerSession":80}`)
	resp := n.Want(http.StatusOK, "GET", "/databases/db1/configuration/client", "")
	if !strings.HasPrefix(resp.Body, `{"Etag":`) {
		t.Errorf("the body must begin with its etag: %s", resp.Body)
	}
	resp.WantField(t, 80.0, "Configuration", "MaxNumberOfRequestsPerSession")
	staleConfigResp := n.Want(http.StatusOK, "GET", "/databases/db1/stats", "", "Client-Configuration-Etag", `"0"`)
	if staleConfigResp.Header.Get("Refresh-Client-Configuration") != "true" {
		t.Error("no Refresh-Client-Configuration for a client with an old etag")
	}
	staleTopologyResp := n.Want(http.StatusOK, "GET", "/databases/db1/stats", "", "Topology-Etag", `"0"`)
	if staleTopologyResp.Header.Get("Refresh-Topology") != "true" {
		t.Error("no Refresh-Topology for a client with an old etag")
	}
	if errorResp := n.Want(http.StatusBadRequest, "PUT", "/databases/db1/docs?id=a", `{`, "Topology-Etag", `"0"`); errorResp.Header.Get("Refresh-Topology") != "true" {
		t.Error("no Refresh-Topology on an error response, so a client would retry the same node")
	}
	if h := n.Want(http.StatusOK, "GET", "/databases/db1/stats", "").Header; h.Get("Refresh-Topology") != "" || h.Get("Refresh-Client-Configuration") != "" {
		t.Error("got refresh headers for a client that sent no etags")
	}
}
