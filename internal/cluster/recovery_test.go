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
// and returns that leader.
func decideForNobody(s *several) *node {
	s.t.Helper()
	s.decide(s.nodes[0], state.CreateDatabase{Name: "db", ReplicationFactor: 3})
	last := s.leader(s.nodes...)
	lost := s.without(last)
	s.decide(last, state.CreateDatabase{Name: "elsewhere", Prefer: lost[0].Tag()})
	time.Sleep(time.Second) //nolint:forbidigo // in the bubble it is the time of the nodes
	for _, n := range lost {
		s.network.Cut(n.address)
	}
	ctx, cancel := context.WithTimeout(s.t.Context(), tick)
	defer cancel()
	for _, cmd := range []state.Command{
		state.CreateDatabase{Name: "unsure", ReplicationFactor: 1, Prefer: last.Tag()},
		values.NextIdentities{Name: "db", Takes: []values.IdentityTake{{Identity: "users|", Count: 1}}},
	} {
		go func() { _, _ = last.Propose(ctx, cluster.Proposal{Command: cmd}) }() // cannot be committed
		time.Sleep(time.Millisecond)                                             //nolint:forbidigo // in the bubble it is the time of the nodes
	}
	<-ctx.Done()
	for _, n := range s.nodes {
		s.stop(n)
	}
	return last
}

// A recovered node continues as the only node, with its whole log. The other nodes are refused, and
// can rejoin.
func TestRecover_GoesOnAlone(t *testing.T) {
	tiertest.MediumUnderRace(t)
	inBubble(t, func(s *several) {
		t := s.t
		last := decideForNobody(s)
		lost := s.without(last)
		tag := last.Tag()
		plan, err := cluster.Recover(options(last.disk), false)
		if err != nil {
			t.Fatal(err)
		}
		if plan.Node.Tag != tag || len(plan.Lost) != 2 || plan.Unconfirmed < 2 || cmp.Diff(plan.Gone, []string{"elsewhere"}) != "" || cmp.Diff(plan.Shared, []string{"db"}) != "" {
			t.Errorf("the plan is %+v", plan)
		}
		done, err := cluster.Recover(options(last.disk), true)
		if err != nil || cmp.Diff(done, plan) != "" {
			t.Fatalf("Recover = %+v, %v, want the plan of the dry run", done, err)
		}
		s.start(last)
		s.network.Heal(last.address)
		s.decide(last, state.CreateDatabase{Name: "after"})
		for name, want := range map[string]bool{"db": true, "unsure": true, "after": true, "elsewhere": false} {
			if d, ok := last.State().Database(name); ok != want || ok && len(d.Topology.Nodes()) != 1 {
				t.Errorf("database %q: %v", name, d)
			}
		}
		if got := contents(t, last.Cluster, "db"); got != "users| 1\n" {
			t.Errorf("identities are %q", got)
		}

		for _, n := range lost { // they are still a majority of the old configuration
			s.network.Heal(n.address)
			s.start(n)
		}
		time.Sleep(5 * time.Second) //nolint:forbidigo // in the bubble it is the time of the nodes
		for _, p := range lost[0].Peers(t.Context()) {
			if p.Tag == tag && (p.Err == nil || !strings.Contains(p.Err.Error(), "restart that node with --join")) {
				t.Errorf("a node that was left out gets the error %v", p.Err)
			}
		}
		for _, n := range lost {
			if _, err := last.ChangeMembers(t.Context(), cluster.MemberChange{Add: &cluster.NewNode{Address: n.address}}); err != nil {
				t.Fatal(err)
			}
			time.Sleep(tick) //nolint:forbidigo // in the bubble it is the time of the nodes
			if !n.HasFormerDatabases() {
				t.Errorf("node %s does not report its pre-join databases", n.Tag())
			}
		}
		s.wantSame()
		if got := last.State().Voters(); got != 3 {
			t.Errorf("%d nodes vote, want 3", got)
		}
	})
}

// A power cut during a recovery leaves the node either unchanged or fully recovered.
func TestRecover_IsOneStep(t *testing.T) {
	tiertest.MediumUnderRace(t)
	inBubble(t, func(s *several) {
		t := s.t
		last := decideForNobody(s)
		defer func() {
			for _, n := range s.nodes {
				s.start(n)
			}
		}()
		plan, err := cluster.Recover(options(last.disk), false)
		if err != nil {
			t.Fatal(err)
		}
		for op, before := 1, 0; ; op++ {
			disk := last.disk.AfterCrash(memfs.SyncedOnly, 1, memfs.DieAtOp(op))
			_, failed := cluster.Recover(options(disk), true)
			left, err := cluster.Recover(options(disk.AfterCrash(memfs.SyncedOnly, 1)), false)
			_, IsAlone := errors.AsType[*cluster.RecoveryError](err)
			switch {
			case failed == nil && !IsAlone:
				t.Fatalf("cut at operation %d: Recover succeeded, but the node is not recovered: %v", op, err)
			case !IsAlone && (err != nil || cmp.Diff(left, plan) != ""):
				t.Fatalf("cut at operation %d: the node is neither unchanged nor recovered: %+v, %v", op, left, err)
			case !IsAlone:
				before++
			}
			if failed == nil {
				if before < 3 {
					t.Errorf("only %d cuts came before the commit", before)
				}
				return
			}
		}
	})
}

// The lost nodes may have committed more entries, whose indexes are remembered elsewhere.
func TestRecover_DoesNotReuseIndexes(t *testing.T) {
	tiertest.MediumUnderRace(t)
	inBubble(t, func(s *several) {
		behind := s.without(s.leader(s.nodes...))[0]
		s.stop(behind)
		ahead := s.leader(s.without(behind)...)
		for _, name := range []string{"a", "b", "c", "d", "e"} {
			s.decide(ahead, state.CreateDatabase{Name: name})
		}
		committed := ahead.State().Index
		if _, err := cluster.Recover(options(behind.disk), true); err != nil {
			s.t.Fatal(err)
		}
		s.start(behind)
		if got := behind.State().Index; got <= committed {
			s.t.Errorf("the log continues at %d, but the lost nodes have committed %d", got, committed)
		}
	})
}
