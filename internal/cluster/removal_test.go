package cluster_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// Requests that are pending on a node fail when the node is removed. A pending proposal is not
// applied to the node's new single-node cluster instead.
func TestRemoval_FailsPendingRequests(t *testing.T) {
	tiertest.MediumUnderRace(t)
	runThreeNodes(t, func(tc *testCluster) {
		t := tc.t
		tc.mustPropose(tc.nodes[0], state.CreateDatabase{Name: "db"})
		removed := tc.nodesExcept(tc.waitForLeader(tc.nodes...))[0]
		tc.network.Cut(removed.address)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		barrierErr, proposeErr := make(chan error, 1), make(chan error, 1)
		go func() { barrierErr <- removed.Barrier(ctx) }()
		go func() {
			_, err := removed.Propose(ctx, cluster.Proposal{Command: state.CreateDatabase{Name: "late"}})
			proposeErr <- err
		}()
		if _, err := tc.nodesExcept(removed)[0].ChangeMembers(t.Context(), cluster.MemberChange{Remove: removed.Tag()}); err != nil {
			t.Fatal(err)
		}
		tc.network.Heal(removed.address)
		// the leader's response may already have been in flight
		if err := <-barrierErr; err != nil && !isMoved(err) {
			t.Errorf("Barrier = %v, want nil or a *LogReplacedError", err)
		}
		if err := <-proposeErr; !isMoved(err) {
			t.Errorf("Propose = %v, want a *LogReplacedError", err)
		}
		time.Sleep(tick) //nolint:forbidigo // virtual time
		current := removed.State()
		if len(current.Nodes) != 1 || current.DatabaseCount() != 0 || current.Nodes[0].RaftID == 0 {
			t.Errorf("the removed node has %d databases and nodes %+v, want no databases and one node with a new Raft ID", current.DatabaseCount(), current.Nodes)
		}
	})
}

func isMoved(err error) bool {
	_, ok := errors.AsType[*cluster.LogReplacedError](err)
	return ok
}

// The leader does not keep dialing a node that was removed while it was down. That would delay all
// its other membership work.
func TestRemoval_StopsDialingDeadNode(t *testing.T) {
	tiertest.MediumUnderRace(t)
	runThreeNodes(t, func(tc *testCluster) {
		t := tc.t
		removed := tc.nodesExcept(tc.waitForLeader(tc.nodes...))[0]
		tc.network.Cut(removed.address)
		if err := tc.changeMembers(tc.nodesExcept(removed)[0], cluster.MemberChange{Remove: removed.Tag()}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(20 * time.Second) //nolint:forbidigo // virtual time
		before := tc.network.Dials(removed.address)
		time.Sleep(time.Minute) //nolint:forbidigo // virtual time
		if newDials := tc.network.Dials(removed.address) - before; newDials > 0 {
			t.Errorf("the removed node was dialed %d more times, want 0", newDials)
		}
		tc.network.Heal(removed.address)
		time.Sleep(10 * time.Second) //nolint:forbidigo // virtual time
		if current := removed.State(); len(current.Nodes) != 1 {
			t.Errorf("after its return, the node still acts as a member: %+v", current.Nodes)
		}
	})
}

// A node that was removed from a two-node cluster, and has not been notified yet, does not serve
// reads as if it were a single-node cluster.
func TestRemoval_PreventsStaleReads(t *testing.T) {
	tiertest.MediumUnderRace(t)
	runThreeNodes(t, func(tc *testCluster) {
		t := tc.t
		leader := tc.waitForLeader(tc.nodes...)
		others := tc.nodesExcept(leader)
		for _, n := range others {
			// The leader checks for removed nodes to notify every 100 ms (reconcileInterval).
			// Remove the node a few seconds from now and 7 ms after a whole second, which is
			// between two of those checks, so that the link is cut before the notice is sent.
			time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(4007 * time.Millisecond))) //nolint:forbidigo // virtual time
			if err := tc.changeMembers(leader, cluster.MemberChange{Remove: n.Tag()}); err != nil {
				t.Fatal(err)
			}
		}
		removed := others[1]
		for len(removed.State().Nodes) != 1 {
			time.Sleep(time.Millisecond) //nolint:forbidigo // virtual time
		}
		tc.network.Cut(removed.address)
		if removed.State().ClusterID != leader.State().ClusterID {
			t.Fatal("test setup failed: the node was already notified")
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := removed.Barrier(ctx); err == nil {
			t.Error("Barrier succeeded on a removed node")
		}
	})
}

// A sole voter does not store its commit index, so it must commit its log again before Open
// returns. That includes a node whose snapshot still lists the voters that it has removed since.
func TestRemoval_LastNodeRestartsWithAllItsCommits(t *testing.T) {
	tiertest.MediumUnderRace(t)
	runThreeNodes(t, func(tc *testCluster) {
		t := tc.t
		survivor := tc.waitForLeader(tc.nodes...)
		for _, n := range tc.nodesExcept(survivor) {
			if err := tc.changeMembers(survivor, cluster.MemberChange{Remove: n.Tag()}); err != nil {
				t.Fatal(err)
			}
		}
		tc.mustPropose(survivor, state.CreateDatabase{Name: "db"})
		tc.stop(survivor)
		tc.start(survivor)
		mustDatabase(t, survivor.Cluster, "db")
	})
}
