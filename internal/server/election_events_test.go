package server_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/clustertest"
)

// Before it joins, a node has the Raft ID of the cluster's first node. If it still gossips under
// that ID afterward, the first node moves to a new generation, which looks like a restart.
func TestEvents_JoinIsNoRestart(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		network := &clustertest.Network{}
		nodes := []*testNode{startNode(t, network, "a")}
		for _, host := range []string{"b", "c"} {
			<-time.After(3400 * time.Millisecond)
			n := startNode(t, network, host)
			synctest.Wait()
			if err := nodes[0].add(n); err != nil {
				t.Fatal(err)
			}
			nodes = append(nodes, n)
		}
		<-time.After(5 * time.Second)
		for _, n := range nodes {
			if n.hasEvent("restarted") {
				t.Errorf("node %s logged a restart, but no node restarted", n.NodeTag())
			}
		}
	})
}

func TestEvents_RecordCandidacyAndVote(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		nodes := startThreeNodes(t)
		nodes[0].stop()
		<-time.After(3 * time.Second)
		winner, voter := nodes[1], nodes[2]
		if winner.Cluster().Leadership().Leader != winner.NodeTag() {
			winner, voter = voter, winner
		}
		if !winner.hasEvent("Node " + winner.NodeTag() + " is a candidate in term") {
			t.Error("the new leader did not log its candidacy")
		}
		if !voter.hasEvent("votes for node " + winner.NodeTag()) {
			t.Error("the follower did not log its vote")
		}
	})
}
