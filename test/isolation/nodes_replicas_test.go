package isolation_test

import (
	"testing"

	"github.com/rookerydb/rookery/test/nodes"
)

func mustDo(t *testing.T, c *nodes.Cluster, node int, request string, body any) {
	t.Helper()
	if err := c.Do(t.Context(), node, request, body, nil); err != nil {
		t.Fatalf("%s on %s: %v", request, nodes.Tag(node), err)
	}
}

// wantValueOne checks that a node has the given document, and that its Value is 1.
func wantValueOne(t *testing.T, c *nodes.Cluster, node int, id string) {
	t.Helper()
	if docs, err := c.Load(t.Context(), node, id); err != nil || docs[0].Value != 1 {
		t.Errorf("%s on %s: got %v, %v; want 1", id, nodes.Tag(node), docs, err)
	}
}

// A replica that has confirmed a node's write also has the cluster-wide transactions that the node
// applied before that write. Otherwise, the confirmation of a later write would satisfy a client
// that waits for such a transaction to be replicated, although the replica lacks it.
func TestReplicas_ConfirmClusterWideTransactions(t *testing.T) {
	t.Parallel()
	c := nodes.Start(t, nodes.Options{})
	createClusterWide(t, c, nodeA, "x")
	mustDo(t, c, nodeA, "POST bulk_docs?numberOfReplicasToWaitFor=2", nodes.Batch(nodes.Put("y", nodes.Object{})))
	wantValueOne(t, c, nodeB, "x")
	wantValueOne(t, c, nodeC, "x")
}

// A new replica must have the writes of all members before it is promoted. Nodes A and B each write
// a document whose ID is the node's tag. C is cut off from B, so it gets B's write only through A.
// A member sends its own writes before it relays other nodes' writes, so having all of A's own
// writes is not enough.
//
// A replica refuses cluster-wide loads until it is a member, so the test uses such a load to detect
// the promotion.
func TestReplicas_BecomeMembersWithTheWritesOfAllNodes(t *testing.T) {
	t.Parallel()
	c := nodes.Start(t, nodes.Options{Replicas: 2})
	for _, node := range []int{nodeA, nodeB} {
		mustDo(t, c, node, "POST bulk_docs?numberOfReplicasToWaitFor=1", nodes.Batch(nodes.Put(nodes.Tag(node), nodes.Object{"Value": 1})))
	}
	c.Cut(nodes.Between(nodeB, nodeC, nodes.Replication)...)
	mustDo(t, c, nodeC, "PUT /admin/databases/node?node=C&name="+nodes.Database, nil)
	c.WaitUntil("C is a member", func() error {
		_, err := c.LoadClusterWide(t.Context(), nodeC, "A")
		return err
	})
	wantValueOne(t, c, nodeC, "B")
}
