package cluster_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

// stopWithUncommittedEntries stops all nodes while the leader has entries that no other node has,
// and returns that leader. The database "db" is on all nodes, and "elsewhere" is only on a
// follower. The two uncommitted entries create the database "unsure", and increment the identity
// (the counter for document IDs) "users|" in "db".
func stopWithUncommittedEntries(tc *testCluster) *node {
	tc.t.Helper()
	tc.mustPropose(tc.nodes[0], state.CreateDatabase{Name: "db", ReplicationFactor: 3})
	survivor := tc.waitForLeader(tc.nodes...)
	lost := tc.nodesExcept(survivor)
	tc.mustPropose(survivor, state.CreateDatabase{Name: "elsewhere", Prefer: lost[0].Tag()})
	time.Sleep(time.Second) //nolint:forbidigo // virtual time
	for _, n := range lost {
		tc.network.Cut(n.address)
	}
	ctx, cancel := context.WithTimeout(tc.t.Context(), tick)
	defer cancel()
	for _, cmd := range []state.Command{
		state.CreateDatabase{Name: "unsure", ReplicationFactor: 1, Prefer: survivor.Tag()},
		values.NextIdentities{Name: "db", Takes: []values.IdentityRequest{{Identity: "users|", Count: 1}}},
	} {
		go func() { _, _ = survivor.Propose(ctx, cluster.Proposal{Command: cmd}) }() // cannot be committed
		time.Sleep(time.Millisecond)                                                 //nolint:forbidigo // virtual time
	}
	<-ctx.Done()
	for _, n := range tc.nodes {
		tc.stop(n)
	}
	return survivor
}

// A recovered node continues as the only node, with its whole log. The other nodes are refused, and
// can rejoin.
func TestRecover_ContinuesAsSingleNode(t *testing.T) {
	tiertest.MediumUnderRace(t)
	runThreeNodes(t, func(tc *testCluster) {
		t := tc.t
		survivor := stopWithUncommittedEntries(tc)
		lost := tc.nodesExcept(survivor)
		tag := survivor.Tag()
		plan, err := cluster.Recover(testOptions(survivor.disk), false)
		if err != nil {
			t.Fatal(err)
		}
		if plan.Node.Tag != tag || len(plan.LostNodes) != 2 || plan.UnconfirmedEntries < 2 ||
			cmp.Diff(plan.LostDatabases, []string{"elsewhere"}) != "" || cmp.Diff(plan.IncompleteDatabases, []string{"db"}) != "" {
			t.Errorf("plan = %+v, want 2 lost nodes, at least 2 unconfirmed entries, the database 'elsewhere' lost and the database 'db' incomplete", plan)
		}
		executed, err := cluster.Recover(testOptions(survivor.disk), true)
		if err != nil || cmp.Diff(executed, plan) != "" {
			t.Fatalf("Recover = %+v, %v, want the plan of the dry run", executed, err)
		}
		tc.start(survivor)
		tc.network.Heal(survivor.address)
		tc.mustPropose(survivor, state.CreateDatabase{Name: "after"})
		for name, want := range map[string]bool{"db": true, "unsure": true, "after": true, "elsewhere": false} {
			if d, ok := survivor.State().Database(name); ok != want || ok && len(d.Topology.Nodes()) != 1 {
				t.Errorf("database %q = %v, want a single replica, or no database if it was only on a lost node", name, d)
			}
		}
		if got := formatValues(t, survivor.Cluster, "db"); got != "users| 1\n" {
			t.Errorf("identities = %q, want users| 1", got)
		}

		for _, n := range lost { // they are still a majority of the old configuration
			tc.network.Heal(n.address)
			tc.start(n)
		}
		time.Sleep(5 * time.Second) //nolint:forbidigo // virtual time
		for _, p := range lost[0].Peers(t.Context()) {
			if p.Tag == tag && (p.Err == nil || !strings.Contains(p.Err.Error(), "restart that node with --join")) {
				t.Errorf("a node that was left out gets the error %v, want a hint to use --join", p.Err)
			}
		}
		for _, n := range lost {
			if _, err := survivor.ChangeMembers(t.Context(), cluster.MemberChange{Add: &cluster.NewNode{Address: n.address}}); err != nil {
				t.Fatal(err)
			}
			time.Sleep(tick) //nolint:forbidigo // virtual time
			if !n.HasPreJoinDatabases() {
				t.Errorf("node %s does not report its pre-join databases", n.Tag())
			}
		}
		tc.wantConverged()
		if got := survivor.State().VoterCount(); got != 3 {
			t.Errorf("%d nodes vote, want 3", got)
		}
	})
}

// A power cut during a recovery leaves the node either unchanged or fully recovered. A dry run
// after the power cut shows which: it returns the original plan for an unchanged node, and a
// *RecoveryError for a recovered node, which has no peers left.
func TestRecover_IsAtomic(t *testing.T) {
	tiertest.MediumUnderRace(t)
	runThreeNodes(t, func(tc *testCluster) {
		t := tc.t
		survivor := stopWithUncommittedEntries(tc)
		defer func() {
			for _, n := range tc.nodes {
				tc.start(n)
			}
		}()
		plan, err := cluster.Recover(testOptions(survivor.disk), false)
		if err != nil {
			t.Fatal(err)
		}
		for op, crashesBeforeCommit := 1, 0; ; op++ {
			disk := survivor.disk.AfterCrash(memfs.SyncedOnly, 1, memfs.DieAtOp(op))
			_, recoverErr := cluster.Recover(testOptions(disk), true)
			planAfterCrash, err := cluster.Recover(testOptions(disk.AfterCrash(memfs.SyncedOnly, 1)), false)
			_, recovered := errors.AsType[*cluster.RecoveryError](err)
			switch {
			case recoverErr == nil && !recovered:
				t.Fatalf("power cut at operation %d: Recover succeeded, but the node is not recovered: %v", op, err)
			case !recovered && (err != nil || cmp.Diff(planAfterCrash, plan) != ""):
				t.Fatalf("power cut at operation %d: the node is neither unchanged nor recovered: %+v, %v", op, planAfterCrash, err)
			case !recovered:
				crashesBeforeCommit++
			}
			if recoverErr == nil {
				if crashesBeforeCommit < 3 {
					t.Errorf("only %d power cuts came before the commit, want at least 3", crashesBeforeCommit)
				}
				return
			}
		}
	})
}

// The lost nodes may have committed more entries, and the Raft indexes of those entries may be
// stored outside the log. The recovered log must not use these indexes again.
func TestRecover_DoesNotReuseRaftIndexes(t *testing.T) {
	tiertest.MediumUnderRace(t)
	runThreeNodes(t, func(tc *testCluster) {
		survivor := tc.nodesExcept(tc.waitForLeader(tc.nodes...))[0]
		tc.stop(survivor)
		lostLeader := tc.waitForLeader(tc.nodesExcept(survivor)...)
		for _, name := range []string{"a", "b", "c", "d", "e"} {
			tc.mustPropose(lostLeader, state.CreateDatabase{Name: name})
		}
		committed := lostLeader.State().Index
		if _, err := cluster.Recover(testOptions(survivor.disk), true); err != nil {
			tc.t.Fatal(err)
		}
		tc.start(survivor)
		if got := survivor.State().Index; got <= committed {
			tc.t.Errorf("the log continues at %d, but the lost nodes have committed %d", got, committed)
		}
	})
}
