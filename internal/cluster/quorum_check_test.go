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

func newRoleChange(n *node, role state.Role) cluster.MemberChange {
	return cluster.MemberChange{Role: &state.ChangeRole{Tag: n.Tag(), Role: role}}
}

// With one of three voters down, neither of the other two may be demoted or removed, but the node
// that is down may. That node is then not promoted again while it does not respond, unless the
// change is forced.
func TestChangeMembers_KeepsAReachableMajority(t *testing.T) {
	runThreeNodes(t, func(tc *testCluster) {
		t := tc.t
		tc.mustPropose(tc.nodes[0], state.CreateDatabase{Name: "db"})
		sleepVirtual(time.Second) // wait until both followers have acknowledged the entry, not only a majority
		leader := tc.waitForLeader(tc.nodes...)
		follower, down := tc.nodesExcept(leader)[0], tc.nodesExcept(leader)[1]
		wantRefused := func(change cluster.MemberChange, want string) {
			t.Helper()
			err := tc.changeMembers(follower, change)
			if !cluster.IsUnsafeChange(err) || !strings.Contains(err.Error(), want) {
				t.Errorf("%+v: got %v, want a refusal with %q", change, err, want)
			}
		}
		wantAllowed := func(change cluster.MemberChange) {
			t.Helper()
			if err := tc.changeMembers(follower, change); err != nil {
				t.Fatalf("%+v: %v", change, err)
			}
		}

		tc.network.Cut(down.address)
		// Let the last messages from the partitioned node arrive. Its connections still look
		// healthy.
		sleepVirtual(time.Millisecond)
		majorityLostText := "needs 2 of 2 voting nodes (not responding: " + down.Tag() + ")"
		for _, n := range []*node{follower, leader} {
			wantRefused(newRoleChange(n, state.Watcher), majorityLostText)
			wantRefused(cluster.MemberChange{Remove: n.Tag()}, majorityLostText)
			wantRefused(cluster.MemberChange{CheckRemoval: n.Tag()}, majorityLostText)
		}
		wantAllowed(cluster.MemberChange{CheckRemoval: down.Tag()})
		wantAllowed(newRoleChange(down, state.Watcher))
		wantRefused(newRoleChange(down, state.Member), "it does not respond")
		wantAllowed(newRoleChange(follower, state.Watcher))
		wantRefused(newRoleChange(down, state.Member), majorityLostText)

		forced := newRoleChange(down, state.Member)
		forced.Force = true
		if err := tc.changeMembers(leader, forced); err != nil || leader.State().VoterCount() != 2 {
			t.Errorf("forced promotion: got %v and %d voters, want 2", err, leader.State().VoterCount())
		}
	})
}

// Four of five voters are up, and three of those four are demoted concurrently. Each demotion is
// safe alone, and so are any two. All three would leave two voters of which one is down, so one
// demotion must be refused.
func TestChangeMembers_ChecksConcurrentChangesSerially(t *testing.T) {
	runThreeNodes(t, func(tc *testCluster) {
		t := tc.t
		for _, address := range []string{"d", "e"} {
			tc.start(tc.newNode(address, memfs.New()))
			if err := tc.changeMembers(tc.nodes[0], cluster.MemberChange{Add: &cluster.NewNode{Address: address}}); err != nil {
				t.Fatal(err)
			}
		}
		sleepVirtual(2 * time.Second)
		leader := tc.waitForLeader(tc.nodes...)
		others := tc.nodesExcept(leader)
		tc.network.Cut(others[0].address)
		sleepVirtual(time.Millisecond)
		var changes sync.WaitGroup
		for _, n := range others[1:] {
			changes.Go(func() {
				if err := tc.changeMembers(leader, newRoleChange(n, state.Watcher)); err != nil && !cluster.IsUnsafeChange(err) {
					t.Error(err)
				}
			})
		}
		changes.Wait()
		if got := leader.State().VoterCount(); got != 3 {
			t.Errorf("got %d voters, want 3", got)
		}
		tc.mustPropose(leader, state.CreateDatabase{Name: "db"})
	})
}
