package api_test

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
	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/config"
)

// startMember starts a node that connects to others. Each needs a seed of its own.
func startMember(t *testing.T, seed uint64) *node {
	t.Helper()
	cfg, _, err := config.Parse([]string{"--DataDir=data"}, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	n := startNodeOf(t, api.New, server.Options{Config: cfg, FS: memfs.New(memfs.WithoutCrashes()), Network: &transport.TCP{}, Rand: rand.New(rand.NewPCG(seed, 1))})
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	n.server.TellAddress(n.url, l.Addr().String())
	served := make(chan struct{})
	go func() {
		defer close(served)
		_ = n.server.Cluster().Serve(l) // it ends with l
	}()
	t.Cleanup(func() {
		_ = l.Close() // nobody connects any more
		<-served
	})
	return n
}

// until waits for the cluster to decide what is wanted, as n sees it.
func (n *node) until(what string, is func(*state.State) bool) {
	n.t.Helper()
	for {
		now, changed := n.server.Cluster().Changed()
		if is(now) {
			return
		}
		select {
		case <-changed:
		case <-n.t.Context().Done():
			n.t.Fatalf("never: %s", what)
		}
	}
}

// TestCluster_Members lets a node join, change its part in the cluster and in a database, and go, as an operator does it.
func TestCluster_Members(t *testing.T) {
	a, b := startMember(t, 1), startMember(t, 2)
	b.want(http.StatusOK, "DELETE", "/admin/databases", `{"DatabaseNames":["db1"],"HardDelete":true}`)
	b.until("b is empty", func(s *state.State) bool { return s.DatabaseCount() == 0 })
	role := func(want state.Role) func(*state.State) bool {
		return func(s *state.State) bool { n, _ := s.Node("B"); return n.Role == want }
	}
	members := func(want int) func(*state.State) bool {
		return func(s *state.State) bool {
			d, _ := s.Database("db1")
			return d != nil && len(d.Topology.Members) == want
		}
	}

	a.want(http.StatusBadRequest, "PUT", "/admin/cluster/node?tag=FRGN&url="+b.url, "")
	a.want(http.StatusOK, "PUT", "/admin/cluster/node?url="+b.url, "").wantMember(t, "B", "NodeTag")
	a.until("B votes", role(state.Member))
	a.want(http.StatusOK, "POST", "/admin/cluster/demote?nodeTag=B", "")
	a.until("B follows", role(state.Watcher))
	a.want(http.StatusOK, "POST", "/admin/cluster/promote?nodeTag=B", "")
	a.until("B votes again", role(state.Member))
	a.want(http.StatusBadRequest, "POST", "/admin/cluster/node?nodeTag=B&url="+a.url, "")
	a.want(http.StatusOK, "POST", "/admin/cluster/node?nodeTag=B&url="+b.url, "").wantMember(t, "B", "NodeTag")

	a.want(http.StatusCreated, "PUT", "/admin/databases/node?name=db1&node=B", "")
	a.want(http.StatusCreated, "POST", "/admin/databases/promote?name=db1&node=B", "")
	a.until("B has db1", members(2))
	a.want(http.StatusCreated, "POST", "/admin/databases/reorder?name=db1", `{"MembersOrder":["B","A"]}`)
	a.until("B comes first", func(s *state.State) bool { d, _ := s.Database("db1"); return d.Topology.Members[0] == "B" })
	for i := range 20 { // what a client wanted on two nodes is on both when it is answered
		a.want(http.StatusCreated, "POST", bulk+"?waitForReplicasTimeout=00:00:30&numberOfReplicasToWaitFor="+[]string{"1", "majority"}[i%2], fmt.Sprintf(`{"Commands":[{"Type":"PUT","Id":"both/%d","Document":{}}]}`, i))
		b.want(http.StatusOK, "GET", fmt.Sprintf("%s?id=both/%d", docs, i), "")
	}
	a.want(http.StatusInternalServerError, "POST", bulk+"?numberOfReplicasToWaitFor=2", `{"Commands":[]}`).wantError(t, "RavenTimeoutException", "only 1 other")
	a.want(http.StatusOK, "GET", "/databases/db1/debug/replication", "")
	a.want(http.StatusOK, "GET", "/admin/cluster/status", "").wantMember(t, "A", "NodeTag")
	a.want(http.StatusOK, "GET", "/admin/cluster/log", "")
	a.want(http.StatusOK, "GET", "/admin/cluster/events?pageSize=1&after=0&kind=node,Membership", "").wantMember(t, true, "More")
	for _, bad := range []string{"kind=node,", "severity=bad", "since=yesterday", "after=-1"} {
		a.want(http.StatusBadRequest, "GET", "/admin/cluster/events?"+bad, "")
	}
	a.want(http.StatusOK, "GET", "/admin/debug/node/ping?node=B", "")
	a.want(http.StatusBadRequest, "GET", "/admin/debug/node/ping?url=nowhere", "")

	a.want(http.StatusOK, "GET", "/admin/cluster/upgrade", "")
	a.want(http.StatusOK, "POST", "/admin/cluster/upgrade", "")
	a.want(http.StatusNoContent, "POST", "/admin/cluster/bootstrap", "")
	a.want(http.StatusNoContent, "POST", "/admin/cluster/reelect", "")
	a.want(http.StatusNoContent, "POST", "/admin/cluster/timeout", "")
	a.want(http.StatusOK, "DELETE", "/admin/cluster/node?nodeTag=B", "")
	a.until("A is alone", func(s *state.State) bool { return len(s.Nodes) == 1 })
}
