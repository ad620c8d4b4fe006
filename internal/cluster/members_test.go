package cluster_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// changeMembers calls ChangeMembers on n with the timeout of an operator's request. The extra 7 ms
// keep the deadline from coinciding with a tick or another timer in virtual time.
func (tc *testCluster) changeMembers(n *node, change cluster.MemberChange) error {
	ctx, cancel := context.WithTimeout(tc.t.Context(), 15*time.Second+7*time.Millisecond)
	defer cancel()
	_, err := n.ChangeMembers(ctx, change)
	return err
}

// Six nodes that join concurrently, through different members, are all added. Only seven of the
// nine nodes become voters, which is the limit (votersMax).
func TestChangeMembers_SixJoinAtOnce(t *testing.T) {
	tiertest.MediumUnderRace(t)
	runThreeNodes(t, func(tc *testCluster) {
		t := tc.t
		tc.mustPropose(tc.nodes[0], state.CreateDatabase{Name: "db"})
		members := slices.Clone(tc.nodes)
		var joins sync.WaitGroup
		for i, address := range []string{"p", "q", "r", "s", "t", "u"} {
			n := tc.newNode(address, memfs.New())
			tc.start(n)
			joins.Go(func() {
				if err := tc.changeMembers(members[i%3], cluster.MemberChange{Add: &cluster.NewNode{Address: n.address}}); err != nil {
					t.Errorf("add node at %s: %v", n.address, err)
				}
			})
		}
		joins.Wait()
		tc.wantConverged()
		if current := tc.nodes[8].State(); len(current.Nodes) != 9 || current.VoterCount() != 7 {
			t.Errorf("%d of %d nodes vote, want 7 of 9", current.VoterCount(), len(current.Nodes))
		}
	})
}

// With two voters, the leader cannot remove the other voter while it is unreachable. The error
// explains the remedy.
func TestChangeMembers_NamesUnreachableVoters(t *testing.T) {
	runThreeNodes(t, func(tc *testCluster) {
		t := tc.t
		leader := tc.waitForLeader(tc.nodes...)
		others := tc.nodesExcept(leader)
		tag := others[1].Tag()
		if err := tc.changeMembers(leader, cluster.MemberChange{Remove: others[0].Tag()}); err != nil {
			t.Fatal(err)
		}
		tc.network.Cut(others[1].address)
		for range 2 { // Try once while the node is still the leader, and once after it has stepped down.
			err := tc.changeMembers(leader, cluster.MemberChange{Remove: tag})
			noMajority, ok := errors.AsType[*cluster.NoMajorityError](err)
			if !ok || !slices.Equal(noMajority.Unreachable, []string{tag}) || !strings.Contains(err.Error(), "rookery cluster recover") {
				t.Errorf("got %v, want a NoMajorityError that names the unreachable voter and suggests 'rookery cluster recover'", err)
			}
		}
		tc.network.Heal(others[1].address)
		time.Sleep(5 * time.Second) //nolint:forbidigo // virtual time
		if err := tc.changeMembers(leader, cluster.MemberChange{Remove: tag}); err != nil {
			// the first attempt may have been committed by now
			if _, alreadyRemoved := errors.AsType[*state.NodeMissingError](err); !alreadyRemoved {
				t.Error(err)
			}
		}
		if current := leader.State(); len(current.Nodes) != 1 {
			t.Errorf("nodes = %+v, want only one", current.Nodes)
		}
	})
}

// A node that has never responded to the current leader is not promoted to voter. The test stops
// the node and then has another leader elected, which has received nothing from that node.
func TestChangeMembers_PromotesOnlyReplicatingNodes(t *testing.T) {
	runThreeNodes(t, func(tc *testCluster) {
		leader := tc.waitForLeader(tc.nodes...)
		absent := tc.nodesExcept(leader)[0]
		tag := absent.Tag()
		if err := tc.changeMembers(leader, cluster.MemberChange{Role: &state.ChangeRole{Tag: tag, Role: state.Watcher}}); err != nil {
			tc.t.Fatal(err)
		}
		tc.stop(absent)
		if err := tc.changeMembers(leader, cluster.MemberChange{Reelect: true}); err != nil {
			tc.t.Fatal(err)
		}
		promotion := cluster.MemberChange{Role: &state.ChangeRole{Tag: tag, Role: state.Member}}
		if err := tc.changeMembers(leader, promotion); err == nil || !strings.Contains(err.Error(), "does not follow the leader") {
			tc.t.Errorf("promotion of a stopped node = %v, want an error that it does not follow the leader", err)
		}
		tc.start(absent)
		if err := tc.changeMembers(leader, promotion); err != nil || leader.State().VoterCount() != 3 {
			tc.t.Errorf("promotion after the restart = %v with %d voters, want nil with 3", err, leader.State().VoterCount())
		}
	})
}

// The last voter cannot be removed, and the request fails at once.
func TestChangeMembers_KeepsTheLastVoter(t *testing.T) {
	runThreeNodes(t, func(tc *testCluster) {
		t := tc.t
		leader := tc.waitForLeader(tc.nodes...)
		for _, n := range tc.nodesExcept(leader) {
			if err := tc.changeMembers(leader, cluster.MemberChange{Role: &state.ChangeRole{Tag: n.Tag(), Role: state.Watcher}}); err != nil {
				t.Fatal(err)
			}
		}
		start := time.Now()
		err := tc.changeMembers(leader, cluster.MemberChange{Remove: leader.Tag()})
		if _, ok := errors.AsType[*state.InvalidCommandError](err); !ok || time.Since(start) > time.Second {
			t.Errorf("removal of the last voter returned after %v with %v, want *state.InvalidCommandError within 1s", time.Since(start), err)
		}
	})
}

// A leader that shuts down gracefully transfers leadership first, so no node waits for an election
// timeout.
func TestHandOver_ElectsSuccessorWithoutTimeout(t *testing.T) {
	tiertest.MediumUnderRace(t)
	// Start the transfer after each number of ticks up to two election timeouts. Some of those
	// times fall right after Raft's periodic quorum check, when no follower counts as active.
	for delayTicks := range time.Duration(20) {
		runThreeNodes(t, func(tc *testCluster) {
			t := tc.t
			tc.mustPropose(tc.nodes[0], state.CreateDatabase{Name: "db"})
			oldLeader := tc.waitForLeader(tc.nodes...)
			<-time.After(delayTicks * tick) // virtual time
			start := time.Now()
			if err := oldLeader.HandOver(t.Context()); err != nil {
				t.Fatal(err)
			}
			newLeader := tc.waitForLeader(tc.nodesExcept(oldLeader)...)
			if newLeader == oldLeader || time.Since(start) > 5*tick {
				t.Errorf("node %s succeeded node %s after %v, want another leader within 5 ticks", newLeader.Tag(), oldLeader.Tag(), time.Since(start))
			}
		})
	}
}

// New nodes that are configured to join each other in a ring end up in one cluster. The ring has
// two nodes for even seeds, and three for odd seeds.
func TestChangeMembers_RingOfJoinsFormsOneCluster(t *testing.T) {
	for seed := range uint64(6) {
		cryptotest.SetGlobalRandom(t, seed)
		synctest.Test(t, func(t *testing.T) {
			tc := &testCluster{t: t}
			for _, address := range []string{"a", "b", "c"}[:2+seed%2] {
				tc.start(tc.newNode(address, memfs.New()))
			}
			defer func() {
				for _, n := range tc.nodes {
					tc.stop(n)
				}
			}()
			var joins sync.WaitGroup
			for i, n := range tc.nodes { // retry in the same way as the --join flag
				target := tc.nodes[(i+1)%len(tc.nodes)]
				joins.Go(func() {
					for range 60 {
						if len(n.State().Nodes) == 1 {
							// Ignore errors: the node that adds n may itself join another cluster
							// before it sends the log.
							_ = tc.changeMembers(target, cluster.MemberChange{Add: &cluster.NewNode{Address: n.address}})
						} else if !n.IsForming() {
							return
						}
						time.Sleep(500*time.Millisecond + time.Duration(i)*time.Millisecond) //nolint:forbidigo // virtual time
					}
				})
			}
			joins.Wait()
			time.Sleep(10 * time.Second) //nolint:forbidigo // virtual time
			for _, n := range tc.nodes {
				if current := n.State(); current.ClusterID != tc.nodes[0].State().ClusterID || current.VoterCount() != len(tc.nodes) {
					t.Errorf("seed %d: node at %s is in cluster %s with %+v, want all nodes as voters of one cluster", seed, n.address, current.ClusterID, current.Nodes)
				}
			}
		})
	}
}

// Adding an existing member changes nothing. That includes the first node of the cluster.
func TestChangeMembers_AddsAMemberOnce(t *testing.T) {
	runThreeNodes(t, func(tc *testCluster) {
		t := tc.t
		leader := tc.waitForLeader(tc.nodes...)
		for _, n := range tc.nodesExcept(leader) {
			result, err := leader.ChangeMembers(t.Context(), cluster.MemberChange{Add: &cluster.NewNode{Address: n.address}})
			if err != nil || result.Tag != n.Tag() || len(leader.State().Nodes) != 3 {
				t.Errorf("adding member %s again = %+v, %v, want its current tag and no new node", n.Tag(), result, err)
			}
		}
	})
}

// A node whose address changes before it has received its new cluster's snapshot is found when it
// is added again, at its new address.
func TestChangeMembers_FindsJoiningNodeAtNewAddress(t *testing.T) {
	runThreeNodes(t, func(tc *testCluster) {
		t := tc.t
		tc.mustPropose(tc.nodes[0], state.CreateDatabase{Name: "db"})
		n := tc.newNode("p", memfs.New())
		tc.start(n)
		leader := tc.waitForLeader(tc.nodes[:3]...)
		if err := tc.changeMembers(leader, cluster.MemberChange{Add: &cluster.NewNode{Address: n.address}}); err != nil {
			t.Fatal(err)
		}
		tc.stop(n)
		n.address = "q"
		tc.start(n)
		if err := tc.changeMembers(leader, cluster.MemberChange{Add: &cluster.NewNode{Address: n.address}}); err != nil {
			t.Fatal(err)
		}
		tc.wantConverged()
	})
}

func TestBarrier_LimitsWaitersWithoutMajority(t *testing.T) {
	runThreeNodes(t, func(tc *testCluster) {
		isolated := tc.nodes[0]
		tc.network.Cut(isolated.address)
		<-time.After(20 * time.Second)
		ctx, cancel := context.WithTimeout(tc.t.Context(), time.Minute)
		defer cancel()
		const waitersMax, excess = 1024, 5
		errs := make(chan error, waitersMax+excess)
		for range cap(errs) {
			go func() { errs <- isolated.Barrier(ctx) }()
		}
		synctest.Wait()
		if len(errs) != excess {
			tc.t.Errorf("%d reads failed at once, want %d", len(errs), excess)
		}
		for range cap(errs) {
			err := <-errs
			if _, ok := errors.AsType[*cluster.NoMajorityError](err); !ok {
				tc.t.Fatalf("Barrier = %v, want a NoMajorityError", err)
			}
		}
	})
}
