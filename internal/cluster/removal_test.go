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
	runThreeNodes(t, func(s *testCluster) {
		t := s.t
		s.mustPropose(s.nodes[0], state.CreateDatabase{Name: "db"})
		gone := s.without(s.leader(s.nodes...))[0]
		s.network.Cut(gone.address)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		waited, proposed := make(chan error, 1), make(chan error, 1)
		go func() { waited <- gone.Barrier(ctx) }()
		go func() {
			_, err := gone.Propose(ctx, cluster.Proposal{Command: state.CreateDatabase{Name: "late"}})
			proposed <- err
		}()
		if _, err := s.without(gone)[0].ChangeMembers(t.Context(), cluster.MemberChange{Remove: gone.Tag()}); err != nil {
			t.Fatal(err)
		}
		s.network.Heal(gone.address)
		if err := <-waited; err != nil && !isMoved(err) { // the leader's response may already have been in flight
			t.Errorf("Barrier = %v, want nil or a *MovedError", err)
		}
		if err := <-proposed; !isMoved(err) {
			t.Errorf("Propose = %v, want a *MovedError", err)
		}
		time.Sleep(tick) //nolint:forbidigo // virtual time
		now := gone.State()
		if len(now.Nodes) != 1 || now.DatabaseCount() != 0 || now.Nodes[0].RaftID == 0 {
			t.Errorf("the removed node has %d databases and nodes %+v, want no databases and one node with a new Raft ID", now.DatabaseCount(), now.Nodes)
		}
	})
}

func isMoved(err error) bool {
	_, ok := errors.AsType[*cluster.MovedError](err)
	return ok
}

// The leader does not keep dialing a node that was removed while it was down. That would delay all
// its other membership work.
func TestRemoval_StopsDialingDeadNode(t *testing.T) {
	tiertest.MediumUnderRace(t)
	runThreeNodes(t, func(s *testCluster) {
		t := s.t
		gone := s.without(s.leader(s.nodes...))[0]
		s.network.Cut(gone.address)
		if err := s.change(s.without(gone)[0], cluster.MemberChange{Remove: gone.Tag()}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(20 * time.Second) //nolint:forbidigo // virtual time
		before := s.network.Dials(gone.address)
		time.Sleep(time.Minute) //nolint:forbidigo // virtual time
		if more := s.network.Dials(gone.address) - before; more > 0 {
			t.Errorf("the removed node was dialed %d more times, want 0", more)
		}
		s.network.Heal(gone.address)
		time.Sleep(10 * time.Second) //nolint:forbidigo // virtual time
		if now := gone.State(); len(now.Nodes) != 1 {
			t.Errorf("after its return, the node still acts as a member: %+v", now.Nodes)
		}
	})
}

// A node that was removed from a two-node cluster, and has not been notified yet, does not serve
// reads as if it were a single-node cluster.
func TestRemoval_PreventsStaleReads(t *testing.T) {
	tiertest.MediumUnderRace(t)
	runThreeNodes(t, func(s *testCluster) {
		t := s.t
		leader := s.leader(s.nodes...)
		others := s.without(leader)
		for _, n := range others {
			// The leader notifies removed nodes every 100 ms. Remove the node between two of those
			// times, so that the link is cut before the notice is sent.
			time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(4007 * time.Millisecond))) //nolint:forbidigo // virtual time
			if err := s.change(leader, cluster.MemberChange{Remove: n.Tag()}); err != nil {
				t.Fatal(err)
			}
		}
		gone := others[1]
		for len(gone.State().Nodes) != 1 {
			time.Sleep(time.Millisecond) //nolint:forbidigo // virtual time
		}
		s.network.Cut(gone.address)
		if gone.State().ClusterID != leader.State().ClusterID {
			t.Fatal("test setup failed: the node was already notified")
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := gone.Barrier(ctx); err == nil {
			t.Error("Barrier succeeded on a removed node")
		}
	})
}

// A sole voter does not store its commit index, so it must commit its log again before Open
// returns. That includes a node whose snapshot still lists the voters that it has removed since.
func TestRemoval_LastNodeRestartsWithAllItsCommits(t *testing.T) {
	tiertest.MediumUnderRace(t)
	runThreeNodes(t, func(s *testCluster) {
		t := s.t
		last := s.leader(s.nodes...)
		for _, n := range s.without(last) {
			if err := s.change(last, cluster.MemberChange{Remove: n.Tag()}); err != nil {
				t.Fatal(err)
			}
		}
		s.mustPropose(last, state.CreateDatabase{Name: "db"})
		s.stop(last)
		s.start(last)
		mustDatabase(t, last.Cluster, "db")
	})
}
