package cluster_test

import (
	"errors"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// restartWithAddresses restarts all nodes. addresses maps old addresses to new ones; a node that is
// not listed keeps its address.
func (tc *testCluster) restartWithAddresses(addresses map[string]string) {
	tc.t.Helper()
	for _, n := range tc.nodes {
		tc.stop(n)
		if to := addresses[n.address]; to != "" {
			n.address = to
		}
	}
	for _, n := range tc.nodes {
		tc.start(n)
	}
}

// Nodes that restart at new addresses find each other through a node that has kept its address.
func TestCluster_FindsNodesAtNewAddresses(t *testing.T) {
	runThreeNodes(t, func(tc *testCluster) {
		tc.mustPropose(tc.nodes[0], state.CreateDatabase{Name: "db"})
		tc.restartWithAddresses(map[string]string{"b": "b2", "c": "c2"})
		tc.mustPropose(tc.nodes[2], state.CreateDatabase{Name: "after"})
		tc.wantConverged()
	})
}

// If all addresses have changed, it is enough to give the other nodes the address of one node.
func TestHandshakeAddress_ReconnectsAfterAllAddressesChange(t *testing.T) {
	runThreeNodes(t, func(tc *testCluster) {
		t := tc.t
		tc.mustPropose(tc.nodes[0], state.CreateDatabase{Name: "db"})
		tc.restartWithAddresses(map[string]string{"a": "a2", "b": "b2", "c": "c2"})
		time.Sleep(10 * time.Second) //nolint:forbidigo // virtual time
		if lead := tc.nodes[0].Leadership(); lead.Leader != "" {
			t.Fatalf("node %s is the leader, although no node knows the new addresses", lead.Leader)
		}
		for _, n := range tc.nodes[1:] {
			if _, err := n.HandshakeAddress(t.Context(), "a2"); err != nil {
				t.Error(err)
			}
		}
		tc.mustPropose(tc.nodes[2], state.CreateDatabase{Name: "after"})
		tc.wantConverged()
	})
}

// An operator can set a node's address while there is no leader. Here no node can reach another, so
// A must use the new address of B to elect the leader that commits the command.
func TestSetAddress_WorksWithoutALeader(t *testing.T) {
	runThreeNodes(t, func(tc *testCluster) {
		t := tc.t
		tc.mustPropose(tc.nodes[0], state.CreateDatabase{Name: "db"})
		tc.restartWithAddresses(map[string]string{"a": "a2", "b": "b2", "c": "c2"})
		if _, err := tc.nodes[0].SetAddress(t.Context(), "", "B", "http://b2", "b2"); err != nil {
			t.Fatal(err)
		}
		if node, _ := tc.nodes[0].State().Node("B"); node.URL != "http://b2" || node.Address != "b2" {
			t.Errorf("node B = %+v, want URL http://b2 and address b2", node)
		}
		_, err := tc.nodes[0].SetAddress(t.Context(), "", "Z", "http://z", "z")
		if _, ok := errors.AsType[*state.NodeMissingError](err); !ok {
			t.Errorf("SetAddress(unknown node) = %v, want *state.NodeMissingError", err)
		}
	})
}
