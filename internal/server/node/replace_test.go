package node_test

import (
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/server/node/nodetest"
)

// An empty node starts at the URL of a stopped node, and logs that an operator must run "rookery
// node replace". After that request, it joins under the old tag and receives a replica of the
// encrypted database.
func TestReplace_ASecuredNodeGetsItsEncryptedDatabaseBack(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for a node to be marked as down")
	}
	t.Parallel()
	nodes := nodetest.Start(t, t.TempDir()).AddNodes(2)
	a, old := nodes[0], nodes[2]
	tag := old.Server.NodeTag()
	a.WantStatus(a.Admin, 201, "PUT", "/admin/databases?name=Vault&replicationFactor=3", `{"DatabaseName":"Vault","Encrypted":true}`)
	a.WantStatus(a.Admin, 201, "PUT", "/databases/Vault/docs?id=a", `{"Text":"only for replicas"}`)
	old.Close()

	rebuilt := a.StartJoining(t.TempDir(), a.CreateToken(`{"MaxUses":1}`), nil, "--ServerUrl="+old.URL)
	rebuilt.Log.Await(t, "rookery node replace URL "+tag)
	a.WantStatus(a.Admin, 200, "POST", "/admin/cluster/replace?nodeTag="+tag, "")
	rebuilt.AwaitVoters(3)
	rebuilt.Await("its replica is a member", func() bool {
		d, ok := rebuilt.Server.Cluster().State().Database("Vault")
		return ok && slices.Contains(d.Topology.Members, tag)
	})
	wantText(t, rebuilt.WantStatus(a.Admin, 200, "GET", "/databases/Vault/docs?id=a", ""), "only for replicas")
}
