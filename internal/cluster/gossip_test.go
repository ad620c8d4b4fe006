package cluster_test

import (
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/gossip"
)

// statusAges lists the tags of the nodes whose status n knows, each followed by one dot for each
// second of the status's age.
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
	runThreeNodes(t, func(s *testCluster) {
		a, b, c := s.nodes[0], s.nodes[1], s.nodes[2]
		rounds := func(count int, nodes ...*node) {
			for range count {
				for _, n := range nodes {
					if err := n.PublishStatus(gossip.Record{Version: n.Tag()}); err != nil {
						t.Fatal(err)
					}
				}
				time.Sleep(time.Second) //nolint:forbidigo // virtual time
			}
		}
		wants := func(n *node, want string) {
			t.Helper()
			if got := n.statusAges(t); got != want {
				t.Errorf("status ages on node %s = %q, want %q", n.Tag(), got, want)
			}
		}
		s.leader(a, b, c)
		rounds(3, a, b, c)
		for _, n := range s.nodes {
			wants(n, "A. B. C. ")
		}
		s.network.Cut("c")
		rounds(5, a, b, c)
		wants(a, "A. B. C...... ")
		wants(c, "A...... B...... C. ")
		s.network.Heal("c")
		rounds(20, a, b, c) // an idle connection times out after 15 s
		wants(a, "A. B. C. ")
		wants(c, "A. B. C. ")
	})
}
