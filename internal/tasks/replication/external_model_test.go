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

// worldHistory is a random history that spans all groups of a world.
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
			w.t.Logf("shape %d, conflicts %v, revisions %v\n%s", shape, keepsConflicts, keepsRevisions, strings.Join(s.log.trace, "\n"))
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

// connectAs sets up one of four topologies: two opposite external replications, a sink, a ring, or
// a hub with two sinks whose paths are narrow at first.
func (s *worldHistory) connectAs(shape uint64) {
	g := s.groups
	switch shape {
	case 0:
		s.replicate(g[0], g[1])
		s.replicate(g[1], g[0])
	case 1:
		s.sink(g[1], g[0])
	case 2:
		s.replicate(g[0], g[1])
		s.replicate(g[1], g[2])
		s.replicate(g[2], g[0])
	default:
		s.sink(g[1], g[0], "docs/1", "DOCS/2*")
		s.sink(g[2], g[0], "docs/2", "docs/3")
	}
	for _, l := range s.tasks {
		s.reconnect(l)
	}
}

func (s *worldHistory) reconnect(l *externalTask) {
	s.wantNoRefusal(l)
	from, to := s.rng.IntN(len(l.from.replicas)), s.rng.IntN(len(l.to.replicas))
	s.log.logf("", "line %s from %d/%c to %d/%c", l.clientSession.Link, l.from.base, 'A'+from, l.to.base, 'A'+to)
	l.connect(from, to)
}

// wantNoRefusal disconnects a task, and checks that its session was not refused. The only
// acceptable refusal is for a write that arrived through another group before it arrived directly.
func (s *worldHistory) wantNoRefusal(l *externalTask) {
	l.disconnect()
	for _, err := range l.errs {
		if r, ok := errors.AsType[*replication.RefusedError](err); ok && !strings.Contains(r.Reason, "claims to contain") {
			s.t.Fatal(err)
		}
	}
}

func (s *worldHistory) step() {
	l, g := s.tasks[s.rng.IntN(len(s.tasks))], s.groups[s.rng.IntN(len(s.groups))]
	switch n := s.rng.IntN(30); {
	case n < 2:
		s.log.logf("", "cut line %s", l.clientSession.Link)
		l.disconnect()
	case n < 6:
		l.clientSession.Delay = time.Duration(max(0, s.rng.IntN(8)-5)) * time.Second
		s.reconnect(l)
	case n == 6 && s.rng.IntN(2) == 0:
		s.log.logf("", "clean %d", g.base)
		g.purgeAndCount()
	case n == 7:
		c, id := g.replicas[s.rng.IntN(len(g.replicas))], s.log.id()
		s.log.logf(c.tag, "remove the revisions of %s in %d", id, g.base)
		s.log.group = g
		s.log.check(c.db.Do(s.t.Context(), &database.RemoveRevisions{IDs: []string{id}, Filter: docstore.RevisionFilter{To: time.Now().Add(time.Hour)}, Limit: 1 + s.rng.IntN(3)}))
	default:
		s.log.group = g
		s.log.step()
		s.log.trace[len(s.log.trace)-1] += fmt.Sprint(" in ", g.base)
	}
}

func (s *worldHistory) hasCleaned() bool {
	return strings.Contains(strings.Join(s.log.trace, "\n"), "clean")
}

// heal ends all partitions, and widens all paths.
func (s *worldHistory) heal() {
	for _, g := range s.groups {
		for _, c := range g.replicas {
			g.network.Heal(c.tag)
		}
	}
	settle()
	for _, l := range s.tasks {
		if l.serverSession.Send != nil {
			l.serverSession.Send, l.serverSession.Receive = flow(s.t, "docs/*"), flow(s.t, "docs/*")
		}
		s.reconnect(l)
	}
	settle()
	settle()
}

// wantNoTraffic checks that no more rows are sent after reconnecting between random nodes.
func (s *worldHistory) wantNoTraffic() {
	for _, l := range s.tasks {
		out, back := l.rows()
		s.reconnect(l)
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
				g.t.Errorf("%s has %q on node A of group %d, and %q on %s", want.ID, want.ChangeVector, g.base, got.ChangeVector, c.tag)
			}
		}
	}
}
