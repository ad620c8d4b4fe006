package replication_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

func (r *testReplica) member() replication.Member {
	return replication.Member{Tag: r.tag, ReplicaID: replicaID(r.index)}
}

// handOverAfterOutage writes docs/0 to docs/11, partitions C and calls whileOffline. It then marks
// C as leaving, deletes docs/0 to docs/9, and writes docs/later. Minutes later, C returns to hand
// over. The function returns the content of A and B afterwards, and the number of tombstones that
// they had purged before C returned.
func (g *group) handOverAfterOutage(whileOffline func(c *testReplica)) (got string, purged int) {
	t, a, b, c := g.t, g.replicas[0], g.replicas[1], g.replicas[2]
	t.Helper()
	for i := range 12 {
		g.replicas[i%3].put(t, fmt.Sprint("docs/", i), `{}`)
	}
	g.wantSame()
	g.network.Cut("C")
	whileOffline(c)
	g.stop(c)
	a.set.SetMembers([]replication.Member{b.member()}, c.member())
	b.set.SetMembers([]replication.Member{a.member()}, c.member())
	<-time.After(time.Second)
	for i := range 10 {
		must(t, a.db.Do(t.Context(), &database.Delete{ID: fmt.Sprint("docs/", i)}))
	}
	<-time.After(2 * time.Minute)
	b.put(t, "docs/later", `{}`)
	<-time.After(time.Minute)
	purged = g.groupWithout(c).purgeTombstones()
	c.handsOver = true
	g.network.Heal("C")
	g.start(c)
	got = g.groupWithout(c).wantSame()
	stats, err := c.db.Stats()
	must(t, err)
	for _, l := range c.set.States() {
		if l.CaughtUpTo < stats.Documents.LastEtag {
			t.Errorf("link to %s after the handover = %+v, want CaughtUpTo to have reached the last etag of C", l.Tag, l)
		}
	}
	return got, purged
}

// groupWithout returns a group with only the other replicas, for use in assertions.
func (g *group) groupWithout(excluded *testReplica) *group {
	rest := &group{t: g.t}
	for _, other := range g.replicas {
		if other != excluded {
			rest.replicas = append(rest.replicas, other)
		}
	}
	return rest
}

// A and B each purge ten tombstones. C's write must still arrive, and the deleted documents must
// not, which leaves docs/10, docs/11, docs/later and docs/own.
func TestSet_HandsOverAfterTombstonesWerePurged(t *testing.T) {
	withGroup(t, 3, func(g *group) {
		g.setTombstoneLimit(5)
		got, purged := g.handOverAfterOutage(func(c *testReplica) { c.put(g.t, "docs/own", `{}`) })
		if purged != 20 || strings.Count(got, "docs/") != 4 || !strings.Contains(got, "docs/own") {
			g.t.Errorf("purged %d tombstones, want 20; want 4 documents including docs/own, got\n%s", purged, got)
		}
	})
}

// The line of a live document in a dump is its ID followed by its change vector, so "docs/1 A" or
// "docs/1 B" means that docs/1 exists. The losing write may remain as a revision.
func TestSet_LaterDeleteWinsOverHandedOverWrite(t *testing.T) {
	withGroup(t, 3, func(g *group) {
		got, _ := g.handOverAfterOutage(func(c *testReplica) { c.put(g.t, "docs/1", `{"changed":"away"}`) })
		if strings.Contains(got, "docs/1 A") || strings.Contains(got, "docs/1 B") {
			g.t.Errorf("the deleted document docs/1 was resurrected:\n%s", got)
		}
	})
}

// A and B restart without C as a member; the call of setTombstoneLimit only serves to restart them.
// If they kept the change feed consumers of their links to C, they could not purge the tombstone.
func TestSet_RemovesConsumersOfMembersThatLeftWhileClosed(t *testing.T) {
	withGroup(t, 3, func(g *group) {
		g.wantSame()
		g.stop(g.replicas[2])
		g.replicas = g.replicas[:2]
		g.setTombstoneLimit(g.heldTombstonesMax)
		g.replicas[0].put(g.t, "docs/1", `{}`)
		must(g.t, g.replicas[0].db.Do(g.t.Context(), &database.Delete{ID: "docs/1"}))
		g.wantSame()
		if n := g.purgeTombstones(); n != 2 {
			g.t.Errorf("purged %d tombstones, want 2, one on each replica", n)
		}
	})
}
