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
func passTime(d time.Duration) { <-time.After(d) }

// wantExcluded checks that n is excluded for a reason that contains text.
func wantExcluded(t *testing.T, n *node, text string) {
	t.Helper()
	excluded, ok := errors.AsType[*cluster.ExcludedError](n.Excluded())
	if !ok || !strings.Contains(excluded.Reason, text) {
		t.Errorf("node %s: Excluded = %v, want a reason with %q", n.Tag(), n.Excluded(), text)
	}
}

func wantNotExcluded(t *testing.T, nodes ...*node) {
	t.Helper()
	for _, n := range nodes {
		if err := n.Excluded(); err != nil {
			t.Errorf("node %s: Excluded = %v, want nil", n.Tag(), err)
		}
	}
}

// Two nodes that a recovery has left out still elect a leader, but must not accept commands.
func TestExcluded_NodesLeftOutOfARecovery(t *testing.T) {
	for _, remedy := range []string{"rejoin", "discard the recovered node"} {
		t.Run(remedy, func(t *testing.T) {
			runThreeNodes(t, func(s *testCluster) {
				t := s.t
				recovered, leftOut := s.nodes[0], s.nodes[1:]
				s.mustPropose(recovered, state.CreateDatabase{Name: "db"})
				s.stop(recovered)
				if _, err := cluster.Recover(options(recovered.disk), true); err != nil {
					t.Fatal(err)
				}
				guard := leftOut[0].WriteGuard()
				s.start(recovered)
				passTime(3 * time.Second)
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
						if err := s.change(recovered, cluster.MemberChange{Add: &cluster.NewNode{Address: n.address}}); err != nil {
							t.Fatal(err)
						}
					}
				} else {
					s.network.Cut(recovered.address)
					if err := s.change(leftOut[0], cluster.MemberChange{Remove: "A"}); err != nil {
						t.Fatal(err)
					}
				}
				passTime(time.Second)
				wantNotExcluded(t, s.nodes...)
				if got, want := isMoved(guard()), remedy == "rejoin"; got != want {
					t.Errorf("write guard from before the recovery = %v, want a *MovedError only after a rejoin", guard())
				}
			})
		})
	}
}

func TestExcluded_NotByAnotherServerAtAMembersAddress(t *testing.T) {
	runThreeNodes(t, func(s *testCluster) {
		for _, n := range s.nodes[1:] {
			s.stop(n)
			n.disk = memfs.New()
			s.start(n)
		}
		passTime(10 * time.Second)
		wantNotExcluded(s.t, s.nodes...)
	})
}

func TestExcluded_RemovedAfterItsLogHasFailed(t *testing.T) {
	runThreeNodes(t, func(s *testCluster) {
		n := s.nodes[2]
		s.mustPropose(n, state.CreateDatabase{Name: "db"})
		n.FailLog(s.t.Context())
		<-n.served
		port := s.network.Join(n.address) // a real server keeps listening
		defer func() { _ = port.Close() }()
		go func() { _ = n.Serve(port) }()
		passTime(time.Second)
		wantNotExcluded(s.t, n)
		if err := s.change(s.nodes[0], cluster.MemberChange{Remove: n.Tag()}); err != nil {
			s.t.Fatal(err)
		}
		passTime(3 * time.Second)
		wantExcluded(s.t, n, "was removed")
	})
}

// Node A is partitioned from the others, so the test supplies all handshake responses that it gets.
func TestExcluded_ByCause(t *testing.T) {
	runThreeNodes(t, func(s *testCluster) {
		t := s.t
		a, b, c := s.nodes[0], s.nodes[1], s.nodes[2]
		s.network.Cut(a.address)
		passTime(time.Second)

		expired := &transport.RefusedError{Reason: "certificate expired"}
		a.RecordHandshake(b.RaftID(), expired)
		a.RecordHandshake(c.RaftID(), expired)
		wantNotExcluded(t, a) // the refusals may be transient
		passTime(6 * time.Second)
		a.RecordHandshake(b.RaftID(), expired)
		wantNotExcluded(t, a) // a refusal by one node alone may be that node's fault
		a.RecordHandshake(c.RaftID(), expired)
		wantExcluded(t, a, "certificate expired")
		s.stop(a)
		s.start(a)
		wantExcluded(t, a, "certificate expired")
		a.RecordHandshake(c.RaftID(), nil)
		wantNotExcluded(t, a)

		a.RecordHandshake(c.RaftID(), &transport.RefusedError{Reason: "older build", Outdated: true})
		wantExcluded(t, a, "older build")
		s.network.Heal(a.address)
		passTime(5 * time.Second)
		wantNotExcluded(t, a)
	})
}
