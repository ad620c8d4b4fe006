package replication_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/tasks/replication"
	"github.com/rookerydb/rookery/internal/tasks/resolution"
)

// Groups converge after any sequence of writes, partitions, restarts and changes of the sending and
// receiving nodes. The environment variables are the same as for TestSet_RandomHistories.
func TestExchange_RandomHistories(t *testing.T) {
	defaultRuns := uint64(60)
	if testing.Short() {
		defaultRuns = 2
	}
	runs, first := envUint("ROOKERY_REPLICATION_RUNS", defaultRuns), envUint("ROOKERY_REPLICATION_SEED", 1)
	for seed := first; seed < first+runs; seed++ {
		t.Run(fmt.Sprint("ROOKERY_REPLICATION_SEED=", seed), func(t *testing.T) { withWorld(t, func(w *world) { playWorld(w, seed) }) })
	}
}

// externalHistory is a random history that spans all groups of a testEnv.
type worldHistory struct {
	*world
	rng *rand.Rand
	log history // records the actions of all groups
}

func playWorld(w *world, seed uint64) {
	s := &worldHistory{world: w, rng: rand.New(rand.NewPCG(seed, 2))}
	s.log.rng, s.log.schedules = s.rng, usesOrigins(seed)
	shape, keepsConflicts, keepsRevisions := seed%4, s.rng.IntN(3) == 0, s.rng.IntN(2) == 0
	for range 2 + min(shape/2, 1) {
		w.add(1+s.rng.IntN(3), func(g *group) {
			g.configure = func(store *docstore.Store) {
				store.SetOrigins(usesOrigins(seed))
				if keepsRevisions {
					store.SetRevisionPolicies(&docstore.RevisionPolicies{Default: &docstore.RevisionPolicy{}})
				}
				store.SetKeptConflicts(&docstore.KeptConflicts{All: keepsConflicts})
			}
		})
	}
	s.connectAs(shape)
	w.t.Cleanup(func() {
		if w.t.Failed() {
			w.t.Logf("topology %d, conflicts %v, revisions %v\n%s", shape, keepsConflicts, keepsRevisions, strings.Join(s.log.trace, "\n"))
		}
	})
	for range 20 + s.rng.IntN(80) {
		s.step()
	}
	s.heal()
	if keepsConflicts {
		for _, g := range w.groups { // one group at a time, or the resolutions would conflict with each other
			_, err := (&resolution.Resolver{DB: g.replicas[0].db, Config: &resolution.Configuration{}}).Pass(w.t.Context())
			must(w.t, err)
			settle()
		}
	}
	w.wantSame("", !s.hasCleaned(), w.groups...)
	s.wantNoTraffic()
	for _, g := range w.groups {
		advanceTime(25 * time.Second)
		g.purgeAndCount() // completes tentative deletes
		g.wantTombstones(0)
		g.wantSameVectors()
	}
}

// connectTopology sets up one of four topologies: two opposite external replications, a sink, a
// ring, or a hub with two sinks whose paths are narrow at first.
func (h *worldHistory) connectAs(shape uint64) {
	g := h.groups
	switch shape {
	case 0:
		h.replicate(g[0], g[1])
		h.replicate(g[1], g[0])
	case 1:
		h.sink(g[1], g[0])
	case 2:
		h.replicate(g[0], g[1])
		h.replicate(g[1], g[2])
		h.replicate(g[2], g[0])
	default:
		h.sink(g[1], g[0], "docs/1", "DOCS/2*")
		h.sink(g[2], g[0], "docs/2", "docs/3")
	}
	for _, l := range h.tasks {
		h.reconnect(l)
	}
}

func (h *worldHistory) reconnect(l *externalTask) {
	h.wantNoRefusal(l)
	from, to := h.rng.IntN(len(l.from.replicas)), h.rng.IntN(len(l.to.replicas))
	h.log.logf("", "connect task %s from %d/%c to %d/%c", l.clientSession.Link, l.from.base, 'A'+from, l.to.base, 'A'+to)
	l.connect(from, to)
}

// wantNoRefusal disconnects a task, and checks that its session was not refused. The only
// acceptable refusal is for a write that arrived through another group before it arrived directly.
func (h *worldHistory) wantNoRefusal(l *externalTask) {
	l.disconnect()
	for _, err := range l.errs {
		if r, ok := errors.AsType[*replication.RefusedError](err); ok && !strings.Contains(r.Reason, "claims to contain") {
			h.t.Fatal(err)
		}
	}
}

func (h *worldHistory) step() {
	l, g := h.tasks[h.rng.IntN(len(h.tasks))], h.groups[h.rng.IntN(len(h.groups))]
	switch n := h.rng.IntN(30); {
	case n < 2:
		h.log.logf("", "disconnect task %s", l.clientSession.Link)
		l.disconnect()
	case n < 6:
		l.clientSession.Delay = time.Duration(max(0, h.rng.IntN(8)-5)) * time.Second
		h.reconnect(l)
	case n == 6 && h.rng.IntN(2) == 0:
		h.log.logf("", "clean %d", g.base)
		g.purgeAndCount()
	case n == 7:
		c, id := g.replicas[h.rng.IntN(len(g.replicas))], h.log.id()
		h.log.logf(c.tag, "remove the revisions of %s in %d", id, g.base)
		h.log.group = g
		h.log.check(c.db.Do(h.t.Context(), &database.RemoveRevisions{
			IDs: []string{id}, Filter: docstore.RevisionFilter{To: time.Now().Add(time.Hour)}, Limit: 1 + h.rng.IntN(3),
		}))
	default:
		h.log.group = g
		h.log.step()
		h.log.trace[len(h.log.trace)-1] += fmt.Sprint(" in ", g.base)
	}
}

func (h *worldHistory) hasCleaned() bool {
	return strings.Contains(strings.Join(h.log.trace, "\n"), "clean")
}

// heal ends all partitions, and widens all paths.
func (h *worldHistory) heal() {
	for _, g := range h.groups {
		for _, c := range g.replicas {
			g.network.Heal(c.tag)
		}
	}
	settle()
	for _, l := range h.tasks {
		if l.serverSession.Send != nil {
			l.serverSession.Send, l.serverSession.Receive = flow(h.t, "docs/*"), flow(h.t, "docs/*")
		}
		h.reconnect(l)
	}
	settle()
	settle()
}

// wantNoTraffic checks that no more rows are sent after reconnecting between random nodes.
func (h *worldHistory) wantNoTraffic() {
	for _, l := range h.tasks {
		out, back := l.rows()
		h.reconnect(l)
		settle()
		l.wantRows(out, back)
	}
}

// wantSameVectors checks that clients see the same change vectors on all replicas.
func (g *group) wantSameVectors() {
	g.t.Helper()
	for i := range 6 {
		want, _ := g.replicas[0].document(g.t, fmt.Sprint("docs/", i))
		for _, c := range g.replicas[1:] {
			if got, _ := c.document(g.t, fmt.Sprint("docs/", i)); got.ChangeVector != want.ChangeVector {
				g.t.Errorf("%s has change vector %q on node A of group %d, but %q on node %s", want.ID, want.ChangeVector, g.base, got.ChangeVector, c.tag)
			}
		}
	}
}
