package replication_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/counter"
)

// purgeTombstones makes every replica purge the tombstones that it need not retain, whatever their
// etags, and returns the total number of purged tombstones.
func (g *group) purgeTombstones() (n int) {
	g.t.Helper()
	for _, replica := range g.replicas {
		removed, err := replica.db.CleanTombstones(g.t.Context(), 1<<60)
		must(g.t, err)
		n += removed
	}
	return n
}

// A replica that was offline beyond the tombstone limit applies the missed deletes and keeps its
// own writes. All replicas end up equal.
//
// A deletes 10 of the 20 documents and recreates docs/0, which leaves 9 tombstones on each of A and
// B. The 13 documents at the end are the 10 that were never deleted, docs/0, and the two that C
// wrote.
func TestSet_CensusAfterLongOutage(t *testing.T) {
	withGroup(t, 3, func(g *group) {
		t, a, c := g.t, g.replicas[0], g.replicas[2]
		g.setTombstoneLimit(5)
		for i := range 20 {
			g.replicas[i%3].put(t, fmt.Sprint("docs/", i), `{}`)
		}
		g.wantSame()
		must(t, a.db.Do(t.Context(), &database.ChangeCounters{ID: "docs/1", Ops: []counter.Op{{Kind: counter.Increment, Name: "likes", Value: 3}}}))
		g.wantSame()
		g.network.Cut("C")
		for i := range 10 {
			must(t, a.db.Do(t.Context(), &database.Delete{ID: fmt.Sprint("docs/", i)}))
		}
		a.put(t, "docs/0", `{"again":true}`)
		c.put(t, "docs/2", `{"changed":"away"}`)
		c.put(t, "docs/new", `{}`)
		time.Sleep(time.Minute) //nolint:forbidigo // virtual time
		if n := g.purgeTombstones(); n < 18 {
			t.Errorf("purged %d tombstones, want at least 18 from the two connected replicas", n)
		}
		states := a.set.States()
		if !states[1].OverTombstoneLimit || states[0].OverTombstoneLimit {
			t.Errorf("link states = %+v, want only the link to C overdue", states)
		}
		g.stop(a)
		g.start(a)
		g.network.Heal("C")
		got := g.wantSame()
		if strings.Count(got, "docs/") != 13 || !strings.Contains(got, "again") || !strings.Contains(got, "away") || !strings.Contains(got, "docs/new") {
			t.Errorf("after the outage, want 13 documents, including the recreated docs/0 and both writes of C; got\n%s", got)
		}
		c.put(t, "docs/1", `{}`)
		if got := g.wantSame(); strings.Contains(got, "likes") {
			t.Errorf("a recreated document has the old counters:\n%s", got)
		}
	})
}

// Replicas converge regardless of which ones are offline and how often tombstones are purged. The
// environment variables are the same as for TestSet_RandomHistories.
func TestSet_RandomOutages(t *testing.T) {
	tiertest.Medium(t)
	runs, firstSeed := envUint("ROOKERY_REPLICATION_RUNS", 20), envUint("ROOKERY_REPLICATION_SEED", 1)
	for seed := firstSeed; seed < firstSeed+runs; seed++ {
		t.Run(fmt.Sprint("ROOKERY_REPLICATION_SEED=", seed), func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 2))
			withGroup(t, 2+rng.IntN(2), func(g *group) {
				h := &history{group: g, rng: rng}
				g.setTombstoneLimit(int64(rng.IntN(3)))
				g.t.Cleanup(func() {
					if g.t.Failed() {
						g.t.Log(strings.Join(h.trace, "\n"))
					}
				})
				for range 10 + rng.IntN(80) {
					h.outageStep()
				}
				for _, replica := range g.replicas {
					g.network.Heal(replica.tag)
				}
				time.Sleep(time.Minute) //nolint:forbidigo // virtual time
				g.wantSame()
			})
		})
	}
}

// outageStep performs one random action: a partition, its end, a pause, a purge, a delete or a put.
func (h *history) outageStep() {
	replica, id := h.replicas[h.rng.IntN(len(h.replicas))], h.randomID()
	switch h.rng.IntN(8) {
	case 0:
		h.logf(replica.tag, "partition")
		h.network.Cut(replica.tag)
	case 1:
		h.logf(replica.tag, "heal")
		h.network.Heal(replica.tag)
	case 2:
		pause := time.Duration(h.rng.IntN(20)) * time.Second
		h.logf("", "pause %s", pause)
		time.Sleep(pause) //nolint:forbidigo // virtual time
	case 3:
		h.logf("", "purges %d tombstones", h.purgeTombstones())
	case 4, 5:
		h.logf(replica.tag, "delete %s", id)
		h.checkWriteError(replica.db.Do(h.t.Context(), &database.Delete{ID: id}))
	default:
		h.logf(replica.tag, "put %s", id)
		replica.put(h.t, id, fmt.Sprintf(`{"n":%d}`, len(h.trace)))
	}
}

// setTombstoneLimit sets HeldTombstonesMax, and restarts all replicas. Some tests pass the current
// limit just to restart them.
func (g *group) setTombstoneLimit(limit int64) {
	g.heldTombstonesMax = limit
	for _, replica := range g.replicas {
		g.stop(replica)
		g.start(replica)
	}
}

func TestSet_ReleasesTombstonesAlthoughSessionsAreShort(t *testing.T) {
	withGroup(t, 2, func(g *group) {
		a := g.replicas[0]
		a.put(g.t, "docs/1", `{}`)
		a.do(g.t, &database.Delete{ID: "docs/1"})
		for range 5 {
			advanceTime(4 * time.Second)
			g.rollBack(a, a.snapshot())
		}
		if got := g.purgeTombstones(); got != 2 {
			g.t.Errorf("%d tombstones were removed, want 2", got)
		}
	})
}
