package clusterapi_test

import (
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/config"
)

// startNetworkedNode starts a node that can connect to other nodes. Each node needs a different
// seed.
func startNetworkedNode(t *testing.T, seed uint64) *apitest.Node {
	t.Helper()
	cfg, _, err := config.Parse([]string{"--DataDir=data"}, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	n := apitest.StartWithOptions(t, apitest.NewHandler, server.Options{
		Config: cfg, FS: memfs.New(memfs.WithoutCrashTracking()), Network: &transport.TCP{}, Rand: rand.New(rand.NewPCG(seed, 1)),
	})
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	n.Server.Membership().PublishAddress(n.URL, l.Addr().String())
	served := make(chan struct{})
	go func() {
		defer close(served)
		_ = n.Server.Cluster().Serve(l) // returns when l is closed
	}()
	t.Cleanup(func() {
		_ = l.Close() // makes Serve return
		<-served
	})
	return n
}

// waitForState waits until the cluster state on n satisfies done. description names the condition
// in the failure message.
func waitForState(n *apitest.Node, description string, done func(*state.State) bool) {
	n.T.Helper()
	for {
		st, changed := n.Server.Cluster().Changed()
		if done(st) {
			return
		}
		select {
		case <-changed:
		case <-n.T.Context().Done():
			n.T.Fatalf("gave up waiting until %s", description)
		}
	}
}

// This test takes a node through its life cycle as an operator would: the node joins, changes its
// role in the cluster and in a database group, and is removed. While the cluster has both nodes,
// the test also calls the routes that wait for replication, inspect the cluster, finish an upgrade
// and start an election.
//
// Node b's URL cannot be changed to the URL of node a.
func TestCluster_NodeLifeCycle(t *testing.T) {
	t.Parallel()
	a, b := startNetworkedNode(t, 1), startNetworkedNode(t, 2)
	// Every test node starts with db1, but a node with databases cannot join.
	b.Want(http.StatusOK, "DELETE", "/admin/databases", `{"DatabaseNames":["db1"],"HardDelete":true}`)
	waitForState(b, "b has no databases", func(s *state.State) bool { return s.DatabaseCount() == 0 })
	hasRole := func(want state.Role) func(*state.State) bool {
		return func(s *state.State) bool { n, _ := s.Node("B"); return n.Role == want }
	}
	hasMemberCount := func(want int) func(*state.State) bool {
		return func(s *state.State) bool {
			d, _ := s.Database("db1")
			return d != nil && len(d.Topology.Members) == want
		}
	}

	// FRGN is reserved in change vectors (changevector.ForeignTag).
	a.Want(http.StatusBadRequest, "PUT", "/admin/cluster/node?tag=FRGN&url="+b.URL, "")
	a.Want(http.StatusOK, "PUT", "/admin/cluster/node?url="+b.URL, "").WantField(t, "B", "NodeTag")
	waitForState(a, "B votes", hasRole(state.Member))
	a.Want(http.StatusOK, "POST", "/admin/cluster/demote?nodeTag=B", "")
	waitForState(a, "B is a watcher", hasRole(state.Watcher))
	a.Want(http.StatusOK, "POST", "/admin/cluster/promote?nodeTag=B", "")
	waitForState(a, "B votes again", hasRole(state.Member))
	a.Want(http.StatusBadRequest, "POST", "/admin/cluster/node?nodeTag=B&url="+a.URL, "")
	a.Want(http.StatusOK, "POST", "/admin/cluster/node?nodeTag=B&url="+b.URL, "").WantField(t, "B", "NodeTag")

	a.Want(http.StatusCreated, "PUT", "/admin/databases/node?name=db1&node=B", "")
	a.Want(http.StatusCreated, "POST", "/admin/databases/promote?name=db1&node=B", "")
	waitForState(a, "B is a member of the group of db1", hasMemberCount(2))
	a.Want(http.StatusCreated, "POST", "/admin/databases/reorder?name=db1", `{"MembersOrder":["B","A"]}`)
	waitForState(a, "B comes first", func(s *state.State) bool { d, _ := s.Database("db1"); return d.Topology.Members[0] == "B" })
	for i := range 20 { // A write that waits for replication is on both nodes when the response arrives.
		a.Want(http.StatusCreated, "POST",
			apitest.BulkDocsPath+"?waitForReplicasTimeout=00:00:30&numberOfReplicasToWaitFor="+[]string{"1", "majority"}[i%2],
			fmt.Sprintf(`{"Commands":[{"Type":"PUT","Id":"both/%d","Document":{}}]}`, i))
		b.Want(http.StatusOK, "GET", fmt.Sprintf("%s?id=both/%d", apitest.DocsPath, i), "")
	}
	a.Want(http.StatusInternalServerError, "POST", apitest.BulkDocsPath+"?numberOfReplicasToWaitFor=2",
		`{"Commands":[]}`).WantError(t, "RavenTimeoutException", "only 1 other")
	a.Want(http.StatusOK, "GET", "/databases/db1/debug/replication", "")
	a.Want(http.StatusOK, "GET", "/admin/cluster/status", "").WantField(t, "A", "NodeTag")
	a.Want(http.StatusOK, "GET", "/admin/cluster/log", "")
	a.Want(http.StatusOK, "GET", "/admin/cluster/events?pageSize=1&after=0&kind=node,Membership", "").WantField(t, true, "More")
	for _, bad := range []string{"kind=node,", "severity=bad", "since=yesterday", "after=-1"} {
		a.Want(http.StatusBadRequest, "GET", "/admin/cluster/events?"+bad, "")
	}
	a.Want(http.StatusOK, "GET", "/admin/debug/node/ping?node=B", "")
	a.Want(http.StatusBadRequest, "GET", "/admin/debug/node/ping?url=nowhere", "")

	a.Want(http.StatusOK, "GET", "/admin/cluster/upgrade", "")
	a.Want(http.StatusOK, "POST", "/admin/cluster/upgrade", "")
	a.Want(http.StatusNoContent, "POST", "/admin/cluster/bootstrap", "")
	a.Want(http.StatusNoContent, "POST", "/admin/cluster/reelect", "")
	a.Want(http.StatusNoContent, "POST", "/admin/cluster/timeout", "")
	a.Want(http.StatusOK, "DELETE", "/admin/cluster/node?nodeTag=B", "")
	waitForState(a, "A is the only node", func(s *state.State) bool { return len(s.Nodes) == 1 })
}
