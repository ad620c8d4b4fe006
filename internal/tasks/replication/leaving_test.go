package replication_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

func (c *copyOf) member() replication.Member {
	return replication.Member{Tag: c.tag, Replica: replicaID(c.number)}
}

// handOverAfterOutage makes C write while it is partitioned, get removed from the group, miss ten
// deletes, and return much later to hand over. It returns the content of the other replicas
// afterwards, and the number of tombstones that they had purged.
func (g *group) returnToLeave(away func(c *copyOf)) (got string, forgotten int) {
	t, a, b, c := g.t, g.copies[0], g.copies[1], g.copies[2]
	t.Helper()
	for i := range 12 {
		g.copies[i%3].put(t, fmt.Sprint("docs/", i), `{}`)
	}
	g.wantSame()
	g.network.Cut("C")
	away(c)
	g.stop(c)
	a.set.Follow([]replication.Member{b.member()}, c.member())
	b.set.Follow([]replication.Member{a.member()}, c.member())
	<-time.After(time.Second)
	for i := range 10 {
		must(t, a.db.Do(t.Context(), &database.Delete{ID: fmt.Sprint("docs/", i)}))
	}
	<-time.After(2 * time.Minute)
	b.put(t, "docs/later", `{}`)
	<-time.After(time.Minute)
	forgotten = g.without(c).forget()
	c.handsOver = true
	g.network.Heal("C")
	g.start(c)
	got = g.without(c).wantSame()
	stats, err := c.db.Stats()
	must(t, err)
	for _, l := range c.set.States() {
		if l.Whole < stats.Documents.LastEtag {
			t.Errorf("the handover to %s has not ended: %+v", l.Tag, l)
		}
	}
	return got, forgotten
}

func (g *group) without(c *copyOf) *group {
	rest := &group{t: g.t}
	for _, other := range g.copies {
		if other != c {
			rest.copies = append(rest.copies, other)
		}
	}
	return rest
}

func TestSet_HandsOverAfterTheOthersHaveForgottenDeletes(t *testing.T) {
	inBubble(t, 3, func(g *group) {
		g.limit(5)
		got, forgotten := g.returnToLeave(func(c *copyOf) { c.put(g.t, "docs/own", `{}`) })
		if forgotten != 20 || strings.Count(got, "docs/") != 4 || !strings.Contains(got, "docs/own") {
			g.t.Errorf("they had purged %d tombstones, want 20; and have\n%s", forgotten, got)
		}
	})
}

func TestSet_ALaterDeleteWinsAgainstWhatIsHandedOver(t *testing.T) {
	inBubble(t, 3, func(g *group) {
		got, _ := g.returnToLeave(func(c *copyOf) { c.put(g.t, "docs/1", `{"changed":"away"}`) })
		if strings.Contains(got, "docs/1 A") || strings.Contains(got, "docs/1 B") {
			g.t.Errorf("a deleted document is back:\n%s", got)
		}
	})
}

func TestSet_ForgetsWhoHasLeftWhileItWasClosed(t *testing.T) {
	inBubble(t, 3, func(g *group) {
		g.wantSame()
		g.stop(g.copies[2])
		g.copies = g.copies[:2]
		g.limit(g.heldMax)
		g.copies[0].put(g.t, "docs/1", `{}`)
		must(g.t, g.copies[0].db.Do(g.t.Context(), &database.Delete{ID: "docs/1"}))
		g.wantSame()
		if n := g.forget(); n != 2 {
			g.t.Errorf("purged %d tombstones, want those of both replicas", n)
		}
	})
}
