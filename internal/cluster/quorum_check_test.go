package cluster_test

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

func changeRole(n *node, role state.Role) cluster.MemberChange {
	return cluster.MemberChange{Role: &state.ChangeRole{Tag: n.Tag(), Role: role}}
}

func TestChangeMembers_KeepsAReachableMajority(t *testing.T) {
	runThreeNodes(t, func(s *testCluster) {
		t := s.t
		s.mustPropose(s.nodes[0], state.CreateDatabase{Name: "db"})
		passTime(time.Second) // wait until both followers have acknowledged the entry, not only a majority
		leader := s.leader(s.nodes...)
		follower, down := s.without(leader)[0], s.without(leader)[1]
		refused := func(change cluster.MemberChange, want string) {
			t.Helper()
			err := s.change(follower, change)
			if !cluster.IsUnsafeChange(err) || !strings.Contains(err.Error(), want) {
				t.Errorf("%+v: got %v, want a refusal with %q", change, err, want)
			}
		}
		allowed := func(change cluster.MemberChange) {
			t.Helper()
			if err := s.change(follower, change); err != nil {
				t.Fatalf("%+v: %v", change, err)
			}
		}

		s.network.Cut(down.address)
		passTime(time.Millisecond) // its last messages arrive, and its connections still look healthy
		lost := "needs 2 of 2 voting nodes (not responding: " + down.Tag() + ")"
		for _, n := range []*node{follower, leader} {
			refused(changeRole(n, state.Watcher), lost)
			refused(cluster.MemberChange{Remove: n.Tag()}, lost)
			refused(cluster.MemberChange{CheckRemoval: n.Tag()}, lost)
		}
		allowed(cluster.MemberChange{CheckRemoval: down.Tag()})
		allowed(changeRole(down, state.Watcher))
		refused(changeRole(down, state.Member), "it does not respond")
		allowed(changeRole(follower, state.Watcher))
		refused(changeRole(down, state.Member), lost)

		forced := changeRole(down, state.Member)
		forced.Force = true
		if err := s.change(leader, forced); err != nil || leader.State().Voters() != 2 {
			t.Errorf("forced promotion: got %v and %d voters, want 2", err, leader.State().Voters())
		}
	})
}

// With four of five voters up, one demotion is safe, and so is a second one; a third is not.
func TestChangeMembers_ChecksConcurrentChangesInTurn(t *testing.T) {
	runThreeNodes(t, func(s *testCluster) {
		t := s.t
		for _, address := range []string{"d", "e"} {
			s.start(s.add(address, memfs.New()))
			if err := s.change(s.nodes[0], cluster.MemberChange{Add: &cluster.NewNode{Address: address}}); err != nil {
				t.Fatal(err)
			}
		}
		passTime(2 * time.Second)
		leader := s.leader(s.nodes...)
		others := s.without(leader)
		s.network.Cut(others[0].address)
		passTime(time.Millisecond)
		var changes sync.WaitGroup
		for _, n := range others[1:] {
			changes.Go(func() {
				if err := s.change(leader, changeRole(n, state.Watcher)); err != nil && !cluster.IsUnsafeChange(err) {
					t.Error(err)
				}
			})
		}
		changes.Wait()
		if got := leader.State().Voters(); got != 3 {
			t.Errorf("got %d voters, want 3", got)
		}
		s.mustPropose(leader, state.CreateDatabase{Name: "db"})
	})
}
