package replication_test

import (
	"testing"
	"time"
)

// The last etag counts as replicated at once if the latest changes came from other replicas, and
// never while a local write has reached no other replica. wantReplicated checks whether Replicated
// (byOne) and ReplicatedToAll (byAll) have reached the last etag of A.
func TestSet_ReplicatedTracksWhichReplicasHaveLocalWrites(t *testing.T) {
	withGroup(t, 3, func(g *group) {
		t, a := g.t, g.replicas[0]
		wantReplicated := func(byOne, byAll bool) {
			t.Helper()
			<-time.After(200 * time.Millisecond) // shorter than the relay delay
			stats, err := a.db.Stats()
			must(t, err)
			etagOnOne, _, _ := a.set.Replicated()
			if last, etagOnAll := stats.Documents.LastEtag, a.set.ReplicatedToAll(); etagOnOne >= last != byOne || etagOnAll >= last != byAll {
				t.Errorf("last etag = %d, Replicated() = %d, ReplicatedToAll() = %d; want the first to reach the last etag if and only if byOne is set, and the second if and only if byAll is set", last, etagOnOne, etagOnAll)
			}
		}
		a.put(t, "docs/1", `{}`)
		g.wantSame()
		g.replicas[1].put(t, "docs/2", `{}`)
		wantReplicated(true, true)
		g.network.Cut("B")
		a.put(t, "docs/3", `{}`)
		wantReplicated(true, false)
		g.network.Cut("C")
		a.put(t, "docs/4", `{}`)
		wantReplicated(false, false)
		g.network.Heal("B")
		g.network.Heal("C")
		g.wantSame()
	})
}
