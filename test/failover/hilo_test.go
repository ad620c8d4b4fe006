package failover_test

import (
	"encoding/json"
	"fmt"
	"testing"
	"testing/synctest"
)

// hiLoRange is the response of GET /hilo/next: a range of numbers from which a client generates IDs
// such as "orders/<number>-<ServerTag>". ServerTag is normally the tag of the node. It is unrelated
// to the query parameter "tag", which is the ID prefix.
type hiLoRange struct {
	Low, High int
	ServerTag string
}

// issuedIDs is the set of all IDs that the nodes have issued.
type issuedIDs map[string]bool

// requestRange requests a range from a node, and fails the test if any of its IDs was issued
// before.
func (ids issuedIDs) requestRange(c *testCluster, host string) hiLoRange {
	c.t.Helper()
	var r hiLoRange
	must(c.t, json.Unmarshal([]byte(c.mustDo(host, "GET", "/databases/shop/hilo/next?tag=orders", "")), &r))
	for n := r.Low; n <= r.High; n++ {
		id := fmt.Sprintf("orders/%d-%s", n, r.ServerTag)
		if ids[id] {
			c.t.Fatalf("node %s issued %s again", host, id)
		}
		ids[id] = true
	}
	return r
}

// A client that closes returns the unused remainder of its range: "last" is the last number that it
// used, and "end" is the end of the range. A node of a cluster must ignore this, because another
// node may have issued that range.
func TestHiLo_ReturnedRangeRepeatsNoID(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, ids := newCluster(t), issuedIDs{}
		c.network.Cut("a")
		first, second := ids.requestRange(c, "a"), ids.requestRange(c, "b")
		if first.High != second.High {
			t.Fatalf("got ranges %+v and %+v, want both sides of the partition to issue the same numbers", first, second)
		}
		// The client of node A fails over to node B and closes, so it returns A's range to B, which
		// has issued the same numbers.
		c.mustDo("b", "PUT", "/databases/shop/hilo/return?tag=orders&last=1&end=32", "")
		ids.requestRange(c, "b")
		c.healAndSettle()
		c.mustDo("b", "PUT", "/databases/shop/hilo/return?tag=orders&last=33&end=64", "")
		c.healAndSettle()
		for _, host := range hosts {
			ids.requestRange(c, host)
		}
	})
}

// A replica that has lost its files does not know which ranges it has issued. Until it has caught
// up with a majority, it gives each range a random tag instead of the node's tag.
func TestHiLo_LostReplicaRepeatsNoID(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, ids := newCluster(t), issuedIDs{}
		n := c.nodes["c"]
		ids.requestRange(c, "c")
		c.healAndSettle()

		// Delete the node's replica, which is the most extreme rollback.
		n.stop()
		must(t, n.disk.RemoveAll("data/Databases"))
		c.network.Cut("c")
		c.start("c")
		ids.requestRange(c, "c")
		ids.requestRange(c, "c")
	})
}

// Node A stays down, so the restarted node C can catch up only with B. The two are a majority,
// which is enough for C to use its own tag again.
func TestHiLo_RestartedNodeUsesItsTagAfterCatchingUp(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, ids := newCluster(t), issuedIDs{}
		ids.requestRange(c, "c")
		c.nodes["a"].stop()
		c.nodes["c"].stop()
		c.start("c")
		if got := ids.requestRange(c, "c").ServerTag; got != "C" {
			t.Errorf("got tag %q after catching up with a majority, want the node's own tag C", got)
		}
	})
}
