package replication_test

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// docsPerMember is the number of documents that each of two members has written before a third
// replica catches up.
const docsPerMember = 400

// prepareCatchUp marks C as a new replica, and makes A and B write while C is partitioned. It calls
// setTombstoneLimit only to restart the replicas, so that g.mentoring takes effect. It returns a
// pointer through which the test can change C's mentor. C remains partitioned.
func (g *group) prepareCatchUp(initialMentor string) *atomic.Pointer[string] {
	var mentor atomic.Pointer[string]
	mentor.Store(&initialMentor)
	g.mentoring = func(_, to string) (m replication.Mentoring) {
		if to == "C" {
			m = replication.Mentoring{Mentor: *mentor.Load(), IsNew: true}
		}
		return m
	}
	g.network.Cut("C")
	g.setTombstoneLimit(g.heldTombstonesMax)
	g.replicas[2].caughtUpFrom.Store(nil) // a member may have reached C before the partition, with nothing to send
	doc, err := jsondoc.Parse([]byte(`{}`))
	must(g.t, err)
	for _, member := range g.replicas[:2] {
		batch := &database.Batch{Failed: -1}
		for i := range docsPerMember {
			batch.Commands = append(batch.Commands, &database.Put{In: docstore.Put{ID: fmt.Sprint("docs/", member.tag, i), Data: doc}})
		}
		must(g.t, member.db.Do(g.t.Context(), batch))
	}
	<-time.After(10 * time.Second)
	return &mentor
}

// serveUntil simulates client requests on A and B, which makes a mentor on either node pace itself,
// until done reports true. It returns how long that took.
func (g *group) serveUntil(done func() bool) time.Duration {
	g.t.Helper()
	start := time.Now()
	for ; !done(); <-time.After(time.Millisecond) {
		g.replicas[0].requests.Add(1)
		g.replicas[1].requests.Add(1)
		if time.Since(start) > time.Minute {
			g.t.Fatalf("timed out; C has received %+v", g.replicas[2].set.Traffic())
		}
	}
	return time.Since(start)
}

func (r *testReplica) isCaughtUp() bool { return r.caughtUpFrom.Load() != nil }

// wantCaughtUpFrom checks that C has caught up from the node with the given tag, and has received
// exactly the given number of changes, so none twice.
func (g *group) wantCaughtUpFrom(tag string, changes int) {
	g.t.Helper()
	c := g.replicas[2]
	g.wantSame()
	if mentor, got := c.caughtUpFrom.Load(), c.set.Traffic(); mentor == nil || mentor.Tag != tag || got.Changes != changes {
		g.t.Errorf("C caught up from %v with traffic %+v, want from %s with %d changes", mentor, got, tag, changes)
	}
}

func TestMentor_IsOnlySenderAndIsNotPacedWhenIdle(t *testing.T) {
	tiertest.MediumUnderRace(t)
	withGroup(t, 3, func(g *group) {
		g.prepareCatchUp("B")
		g.replicas[2].put(g.t, "docs/own", `{}`) // a replica in rehab may have writes of its own
		g.network.Heal("C")
		for g.replicas[2].set.Traffic().Changes == 0 {
			<-time.After(time.Millisecond)
		}
		if got := g.replicas[2].set.Traffic().Changes; got != 2*docsPerMember {
			g.t.Errorf("the idle mentor paused after %d changes, want the whole backlog at once", got)
		}
		g.wantCaughtUpFrom("B", 2*docsPerMember)
	})
}

// The mentor sends small batches because its node is busy, and still finishes although A keeps
// writing. On both A and B, States()[1] is the link to C.
func TestMentor_IsPacedAndCatchesUpWithWriters(t *testing.T) {
	tiertest.MediumUnderRace(t)
	withGroup(t, 3, func(g *group) {
		a, b, c := g.replicas[0], g.replicas[1], g.replicas[2]
		g.prepareCatchUp("B")
		g.network.Heal("C")
		g.serveUntil(func() bool { return c.set.Traffic().Changes > 0 })
		if linkFromB, linkFromA := b.set.States()[1], a.set.States()[1]; !linkFromB.Feeding || linkFromA.Feeding || c.isCaughtUp() {
			g.t.Errorf("after the first batch, the link from B is %+v and the link from A is %+v; want only B feeding, and C not caught up", linkFromB, linkFromA)
		}
		writes := 0
		g.serveUntil(func() bool {
			writes++
			a.put(g.t, fmt.Sprint("new/", writes), `{}`)
			return c.isCaughtUp()
		})
		// The writes after the mentor's last batch may arrive twice, if A leaves standby at the
		// moment when B relays them.
		g.wantSame()
		repeated := min(c.set.Traffic().RepeatedChanges, writes)
		g.wantCaughtUpFrom("B", 2*docsPerMember+writes+repeated)
	})
}

func TestMentor_NewMentorResumesWithoutResending(t *testing.T) {
	tiertest.MediumUnderRace(t)
	run := func(name string, replaceMentor func(g *group, mentor *atomic.Pointer[string])) {
		t.Run(name, func(t *testing.T) {
			withGroup(t, 3, func(g *group) {
				c := g.replicas[2]
				mentor := g.prepareCatchUp("B")
				g.network.Heal("C")
				g.serveUntil(func() bool { return c.set.Traffic().Changes > docsPerMember })
				replaceMentor(g, mentor)
				g.serveUntil(c.isCaughtUp)
				g.network.Heal("B")
				g.wantCaughtUpFrom("A", 2*docsPerMember)
			})
		})
	}
	run("the mentor is partitioned", func(g *group, _ *atomic.Pointer[string]) { g.network.Cut("B") })
	run("the cluster designates another mentor", func(_ *group, mentor *atomic.Pointer[string]) { mentor.Store(new("A")) })
}
