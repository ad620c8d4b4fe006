package cluster_test

import (
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/gossip"
)

// statusAges lists the tags of the nodes whose status n knows, each followed by one dot for each
// second of the status's age: "B.. " is a status of B that is 2 s old. It also checks the payloads:
// in this test, each node publishes its own tag as Record.Version.
func (n *node) statusAges(t *testing.T) string {
	t.Helper()
	var b strings.Builder
	for _, status := range n.PeerStatuses() {
		if r, err := gossip.DecodeRecord(status.Payload); err != nil || r.Version != status.Tag {
			t.Errorf("status of node %s = %+v, %v, want a record whose Version is the node's tag", status.Tag, r, err)
		}
		b.WriteString(status.Tag + strings.Repeat(".", int(time.Since(status.At)/time.Second)) + " ")
	}
	return b.String()
}

func TestPublishStatus_ReachesAllNodes(t *testing.T) {
	runThreeNodes(t, func(tc *testCluster) {
		a, b, c := tc.nodes[0], tc.nodes[1], tc.nodes[2]
		publishRounds := func(count int, nodes ...*node) {
			for range count {
				for _, n := range nodes {
					if err := n.PublishStatus(gossip.Record{Version: n.Tag()}); err != nil {
						t.Fatal(err)
					}
				}
				time.Sleep(time.Second) //nolint:forbidigo // virtual time
			}
		}
		wantStatusAges := func(n *node, want string) {
			t.Helper()
			if got := n.statusAges(t); got != want {
				t.Errorf("status ages on node %s = %q, want %q", n.Tag(), got, want)
			}
		}
		tc.waitForLeader(a, b, c)
		publishRounds(3, a, b, c)
		for _, n := range tc.nodes {
			wantStatusAges(n, "A. B. C. ")
		}
		tc.network.Cut("c")
		publishRounds(5, a, b, c)
		wantStatusAges(a, "A. B. C...... ")
		wantStatusAges(c, "A...... B...... C. ")
		tc.network.Heal("c")
		publishRounds(20, a, b, c) // long enough to reconnect, since a dead connection times out after 15 s
		wantStatusAges(a, "A. B. C. ")
		wantStatusAges(c, "A. B. C. ")
	})
}
