package replication_test

import (
	"testing"
	"time"
)

// A snapshot counts as replicated at once if its last changes came from other replicas, and never
// while its local writes have reached no other replica.
func TestSet_Replicated(t *testing.T) {
	withGroup(t, 3, func(g *group) {
		t, a := g.t, g.replicas[0]
		want := func(byOne, byAll bool) {
			t.Helper()
			<-time.After(200 * time.Millisecond) // shorter than the relay delay
			stats, err := a.db.Stats()
			must(t, err)
			one, _, _ := a.set.Replicated()
			if last, all := stats.Documents.LastEtag, a.set.ReplicatedToAll(); one >= last != byOne || all >= last != byAll {
				t.Errorf("unexpected progress: last etag = %d, Replicated() = %d, ReplicatedToAll() = %d", last, one, all)
			}
		}
		a.put(t, "docs/1", `{}`)
		g.wantSame()
		g.replicas[1].put(t, "docs/2", `{}`)
		want(true, true)
		g.network.Cut("B")
		a.put(t, "docs/3", `{}`)
		want(true, false)
		g.network.Cut("C")
		a.put(t, "docs/4", `{}`)
		want(false, false)
		g.network.Heal("B")
		g.network.Heal("C")
		g.wantSame()
	})
}
