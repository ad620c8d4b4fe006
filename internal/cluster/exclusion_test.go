package cluster_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
)

// sleepVirtual sleeps for d in the virtual time of the synctest bubble.
func sleepVirtual(d time.Duration) { <-time.After(d) }

// wantExcluded checks that n is excluded for a reason that contains text.
func wantExcluded(t *testing.T, n *node, text string) {
	t.Helper()
	excluded, ok := errors.AsType[*cluster.ExcludedError](n.ExclusionError())
	if !ok || !strings.Contains(excluded.Reason, text) {
		t.Errorf("node %s: Excluded = %v, want a reason with %q", n.Tag(), n.ExclusionError(), text)
	}
}

func wantNotExcluded(t *testing.T, nodes ...*node) {
	t.Helper()
	for _, n := range nodes {
		if err := n.ExclusionError(); err != nil {
			t.Errorf("node %s: Excluded = %v, want nil", n.Tag(), err)
		}
	}
}

// Two nodes that a recovery has left out still elect a leader, but must not accept commands. Their
// exclusion ends with either remedy: they rejoin the recovered node, or they remove it from their
// own cluster. Only a rejoin replaces their data, so only then does an earlier WriteGuard fail.
func TestExcluded_NodesLeftOutOfARecovery(t *testing.T) {
	for _, remedy := range []string{"rejoin", "discard the recovered node"} {
		t.Run(remedy, func(t *testing.T) {
			runThreeNodes(t, func(tc *testCluster) {
				t := tc.t
				recovered, leftOut := tc.nodes[0], tc.nodes[1:]
				tc.mustPropose(recovered, state.CreateDatabase{Name: "db"})
				tc.stop(recovered)
				if _, err := cluster.Recover(testOptions(recovered.disk), true); err != nil {
					t.Fatal(err)
				}
				guard := leftOut[0].WriteGuard()
				tc.start(recovered)
				sleepVirtual(3 * time.Second)
				wantNotExcluded(t, recovered)
				for _, n := range leftOut {
					wantExcluded(t, n, "recovered without")
					_, err := n.Propose(t.Context(), cluster.Proposal{Command: state.CreateDatabase{Name: "lost"}})
					if _, ok := errors.AsType[*cluster.ExcludedError](err); !ok {
						t.Errorf("Propose = %v, want an ExcludedError", err)
					}
				}

				if remedy == "rejoin" {
					for _, n := range leftOut {
						if err := tc.changeMembers(recovered, cluster.MemberChange{Add: &cluster.NewNode{Address: n.address}}); err != nil {
							t.Fatal(err)
						}
					}
				} else {
					tc.network.Cut(recovered.address)
					if err := tc.changeMembers(leftOut[0], cluster.MemberChange{Remove: "A"}); err != nil {
						t.Fatal(err)
					}
				}
				sleepVirtual(time.Second)
				wantNotExcluded(t, tc.nodes...)
				if got, want := isMoved(guard()), remedy == "rejoin"; got != want {
					t.Errorf("write guard from before the exclusion = %v, want a *LogReplacedError only after a rejoin", guard())
				}
			})
		})
	}
}

// B and C restart with empty disks, as unrelated servers at the old addresses. They refuse A, but
// they are not members of its cluster, so their refusals must not exclude it.
func TestExcluded_NotByAnotherServerAtAMembersAddress(t *testing.T) {
	runThreeNodes(t, func(tc *testCluster) {
		for _, n := range tc.nodes[1:] {
			tc.stop(n)
			n.disk = memfs.New()
			tc.start(n)
		}
		sleepVirtual(10 * time.Second)
		wantNotExcluded(tc.t, tc.nodes...)
	})
}

// A node whose Raft loop has failed cannot leave its cluster when it is removed. It must be
// excluded instead. The failure alone does not exclude it.
func TestExcluded_RemovedAfterItsLogHasFailed(t *testing.T) {
	runThreeNodes(t, func(tc *testCluster) {
		n := tc.nodes[2]
		tc.mustPropose(n, state.CreateDatabase{Name: "db"})
		n.FailLog(tc.t.Context())
		<-n.portClosed
		port := tc.network.Join(n.address) // testCluster has closed the port, but a real server keeps listening
		defer func() { _ = port.Close() }()
		go func() { _ = n.Serve(port) }()
		sleepVirtual(time.Second)
		wantNotExcluded(tc.t, n)
		if err := tc.changeMembers(tc.nodes[0], cluster.MemberChange{Remove: n.Tag()}); err != nil {
			tc.t.Fatal(err)
		}
		sleepVirtual(3 * time.Second)
		wantExcluded(tc.t, n, "was removed")
	})
}

// An inconclusive refusal, such as for an expired certificate, may be transient or the refusing
// peer's own fault. Such refusals exclude a node only once they have lasted for refusalGrace (5 s)
// and come from a majority. The exclusion survives a restart. A single conclusive refusal, such as
// for an outdated build, excludes the node at once.
//
// Node A is partitioned from the others, so the test supplies all handshake responses that it gets.
func TestExcluded_DependsOnRefusalReason(t *testing.T) {
	runThreeNodes(t, func(tc *testCluster) {
		t := tc.t
		a, b, c := tc.nodes[0], tc.nodes[1], tc.nodes[2]
		tc.network.Cut(a.address)
		sleepVirtual(time.Second)

		expired := &transport.RefusedError{Reason: "certificate expired"}
		a.RecordHandshake(b.RaftID(), expired)
		a.RecordHandshake(c.RaftID(), expired)
		wantNotExcluded(t, a) // the refusals may be transient
		sleepVirtual(6 * time.Second)
		a.RecordHandshake(b.RaftID(), expired)
		wantNotExcluded(t, a) // a refusal by one node alone may be that node's fault
		a.RecordHandshake(c.RaftID(), expired)
		wantExcluded(t, a, "certificate expired")
		tc.stop(a)
		tc.start(a)
		wantExcluded(t, a, "certificate expired")
		a.RecordHandshake(c.RaftID(), nil)
		wantNotExcluded(t, a)

		a.RecordHandshake(c.RaftID(), &transport.RefusedError{Reason: "older build", OutdatedBuild: true})
		wantExcluded(t, a, "older build")
		tc.network.Heal(a.address)
		sleepVirtual(5 * time.Second)
		wantNotExcluded(t, a)
	})
}
