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
	usual := uint64(60)
	if testing.Short() {
		usual = 2
	}
	runs, first := numberFrom("ROOKERY_REPLICATION_RUNS", usual), numberFrom("ROOKERY_REPLICATION_SEED", 1)
	for seed := first; seed < first+runs; seed++ {
		t.Run(fmt.Sprint("ROOKERY_REPLICATION_SEED=", seed), func(t *testing.T) { inWorld(t, func(w *world) { playWorld(w, seed) }) })
	}
}

// worldHistory is a random history that spans all groups of a world.
type saga struct {
	*world
	rng *rand.Rand
	log history // records the actions of all groups
}

func playWorld(w *world, seed uint64) {
	s := &saga{world: w, rng: rand.New(rand.NewPCG(seed, 2))}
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
			w.t.Logf("shape %d, conflicts %v, revisions %v\n%s", shape, keepsConflicts, keepsRevisions, strings.Join(s.log.acts, "\n"))
		}
	})
	for range 20 + s.rng.IntN(80) {
		s.step()
	}
	s.heal()
	if keepsConflicts {
		for _, g := range w.groups { // one group at a time, or the resolutions would conflict with each other
			_, err := (&resolution.Resolver{DB: g.copies[0].db, Config: &resolution.Configuration{}}).Pass(w.t.Context())
			must(w.t, err)
			settle()
		}
	}
	w.wantSame("", !s.hasCleaned(), w.groups...)
	s.wantQuiet()
	for _, g := range w.groups {
		pass(25 * time.Second)
		g.clean() // completes tentative deletes
		g.wantTombstones(0)
		g.wantSameVectors()
	}
}

// connectAs sets up one of four topologies: two opposite external replications, a sink, a ring, or
// a hub with two sinks whose paths are narrow at first.
func (s *saga) connectAs(shape uint64) {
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
	for _, l := range s.lines {
		s.reconnect(l)
	}
}

func (s *saga) reconnect(l *line) {
	s.wantNoRefusal(l)
	from, to := s.rng.IntN(len(l.from.copies)), s.rng.IntN(len(l.to.copies))
	s.log.note("", "line %s from %d/%c to %d/%c", l.dials.Link, l.from.base, 'A'+from, l.to.base, 'A'+to)
	l.connect(from, to)
}

// wantNoRefusal disconnects a task, and checks that its session was not refused. The only
// acceptable refusal is for a write that arrived through another group before it arrived directly.
func (s *saga) wantNoRefusal(l *line) {
	l.cut()
	for _, err := range l.errs {
		if r, ok := errors.AsType[*replication.RefusedError](err); ok && !strings.Contains(r.Why, "claims to contain") {
			s.t.Fatal(err)
		}
	}
}

func (s *saga) step() {
	l, g := s.lines[s.rng.IntN(len(s.lines))], s.groups[s.rng.IntN(len(s.groups))]
	switch n := s.rng.IntN(30); {
	case n < 2:
		s.log.note("", "cut line %s", l.dials.Link)
		l.cut()
	case n < 6:
		l.dials.Delay = time.Duration(max(0, s.rng.IntN(8)-5)) * time.Second
		s.reconnect(l)
	case n == 6 && s.rng.IntN(2) == 0:
		s.log.note("", "clean %d", g.base)
		g.clean()
	case n == 7:
		c, id := g.copies[s.rng.IntN(len(g.copies))], s.log.id()
		s.log.note(c.tag, "remove the revisions of %s in %d", id, g.base)
		s.log.group = g
		s.log.check(c.db.Do(s.t.Context(), &database.RemoveRevisions{IDs: []string{id}, States: docstore.States{To: time.Now().Add(time.Hour)}, Most: 1 + s.rng.IntN(3)}))
	default:
		s.log.group = g
		s.log.step()
		s.log.acts[len(s.log.acts)-1] += fmt.Sprint(" in ", g.base)
	}
}

func (s *saga) hasCleaned() bool { return strings.Contains(strings.Join(s.log.acts, "\n"), "clean") }

// heal ends all partitions, and widens all paths.
func (s *saga) heal() {
	for _, g := range s.groups {
		for _, c := range g.copies {
			g.network.Heal(c.tag)
		}
	}
	settle()
	for _, l := range s.lines {
		if l.serves.Send != nil {
			l.serves.Send, l.serves.Receive = flow(s.t, "docs/*"), flow(s.t, "docs/*")
		}
		s.reconnect(l)
	}
	settle()
	settle()
}

// wantNoTraffic checks that no more rows are sent after reconnecting between random nodes.
func (s *saga) wantQuiet() {
	for _, l := range s.lines {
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
		want, _ := g.copies[0].document(g.t, fmt.Sprint("docs/", i))
		for _, c := range g.copies[1:] {
			if got, _ := c.document(g.t, fmt.Sprint("docs/", i)); got.ChangeVector != want.ChangeVector {
				g.t.Errorf("%s has %q on node A of group %d, and %q on %s", want.ID, want.ChangeVector, g.base, got.ChangeVector, c.tag)
			}
		}
	}
}
