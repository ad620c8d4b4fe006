package clusterapi_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// This test calls the routes that need a secured node or several nodes, so that apitest compares
// their responses with the descriptions in the route table. It grows the cluster to three nodes,
// drains and resumes the last of them, and then stops that node and reserves its place for a
// replacement.
func TestDescriptions_MatchSecuredClusterResponses(t *testing.T) {
	t.Parallel()
	node := apitest.StartFullNode(t)
	apitest.WantAsAdmin(t, node, http.StatusCreated, "PUT", "/admin/databases?name=db1", `{}`)
	apitest.WantAsAdmin(t, node, http.StatusCreated, "PUT", apitest.SubscriptionsPath, `{"Name":"feed","Query":"from Orders"}`)
	if resp := apitest.WantAsAdmin(t, node, http.StatusOK, "GET", "/info/remote-task/tcp?database=db1&remote-task=feed", ""); !strings.Contains(resp.Body, `"tcp://127.0.0.1:`) {
		t.Errorf("remote-task/tcp returned %s, want a tcp:// URL on 127.0.0.1", resp.Body)
	}

	last := node.AddNodes(2)[2]
	tag := last.Server.NodeTag()
	drain := "/admin/cluster/drain?nodeTag=" + tag
	apitest.WantAsAdmin(t, node, http.StatusOK, "POST", drain, "").WantField(t, true, "Draining")
	apitest.WantAsAdmin(t, node, http.StatusOK, "GET", drain, "").WantField(t, true, "Draining")
	apitest.WantAsAdmin(t, node, http.StatusOK, "DELETE", drain, "").WantField(t, false, "Draining")
	last.Close()
	apitest.WantAsAdmin(t, node, http.StatusOK, "POST", "/admin/cluster/replace?nodeTag="+tag, "").WantField(t, tag, "NodeTag")
}

func TestRoot_NamesTheProduct(t *testing.T) {
	t.Parallel()
	apitest.Start(t).Want(http.StatusOK, "GET", "/", "").WantField(t, "Rookery", "Product")
}
