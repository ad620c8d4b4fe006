package replication_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// requireMajority gives every replica the write concern Majority.
func (g *group) requireMajority() {
	for _, replica := range g.replicas {
		q := replication.Quorum{AcksNeeded: len(g.replicas) / 2, WaitForMajority: true, Timeout: 5 * time.Second}
		for _, other := range g.replicas {
			if other != replica {
				q.Tags = append(q.Tags, other.tag)
			}
		}
		replica.set.SetQuorum(q)
	}
}

// A delete of a document that another replica has already deleted waits until that earlier delete
// has a majority.
func TestAwaitMajority_NoOpWaitsForEarlierWrite(t *testing.T) {
	withGroup(t, 5, func(g *group) {
		t, a, b := g.t, g.replicas[0], g.replicas[1]
		remove := func(replica *testReplica) error {
			return replica.db.WithWriteConcern(t.Context(), func(ctx context.Context) error {
				return replica.db.Do(ctx, &database.Delete{ID: "docs/1"})
			})
		}
		g.requireMajority()
		a.put(t, "docs/1", `{}`)
		g.wantSame()
		for _, tag := range []string{"C", "D", "E"} {
			g.network.Cut(tag)
		}
		for _, replica := range []*testReplica{a, b} {
			got, ok := errors.AsType[*replication.UnconfirmedError](remove(replica))
			if !ok || got.ConfirmedReplicas != 2 || got.Majority != 3 {
				t.Errorf("node %s: got %v, want an UnconfirmedError with Have 2 and Majority 3", replica.tag, got)
			}
		}
		g.network.Heal("C")
		<-time.After(20 * time.Second)
		must(t, remove(b))
	})
}

// B feeds C while it serves clients. It paces itself only if writes do not depend on C: not if B
// cannot reach A, so that it needs C for a majority, and not if a write has been waiting for C for
// longer than pacedWaitMax.
func TestMentor_DoesNotPaceReplicaNeededForWriteConcern(t *testing.T) {
	tiertest.MediumUnderRace(t)
	run := func(name string, wantPaced bool, prepare func(g *group)) {
		t.Run(name, func(t *testing.T) {
			withGroup(t, 3, func(g *group) {
				c := g.replicas[2]
				g.prepareCatchUp("B")
				g.requireMajority()
				prepare(g)
				g.network.Heal("C")
				g.serveUntil(func() bool { return c.set.Traffic().Changes > 0 })
				if got := c.set.Traffic().Changes; got < 2*docsPerMember != wantPaced {
					g.t.Errorf("the mentor sent %d of %d changes at once, want all of them if and only if it is not paced", got, 2*docsPerMember)
				}
			})
		})
	}
	run("the members are a majority", true, func(*group) {})
	run("the other member is unreachable", false, func(g *group) {
		g.network.CutLink("A", "")
		g.network.CutLink("B", "A")
		<-time.After(10 * time.Second)
	})
	run("a write waits for all replicas", false, func(g *group) {
		b := g.replicas[1]
		at := changevector.Entry{Tag: b.tag, Etag: docsPerMember, DatabaseID: b.db.ID()}
		go func() { _, _ = b.set.Await(g.t.Context(), at, 2, func(string) bool { return true }) }()
		<-time.After(2 * time.Second)
	})
}
