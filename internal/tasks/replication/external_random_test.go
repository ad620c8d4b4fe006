package replication_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/revision"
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
	runs, firstSeed := envUint("ROOKERY_REPLICATION_RUNS", defaultRuns), envUint("ROOKERY_REPLICATION_SEED", 1)
	for seed := firstSeed; seed < firstSeed+runs; seed++ {
		t.Run(fmt.Sprint("ROOKERY_REPLICATION_SEED=", seed), func(t *testing.T) { withEnv(t, func(env *testEnv) { runExternalHistory(env, seed) }) })
	}
}

// externalHistory is a random history that spans all groups of a testEnv.
type externalHistory struct {
	*testEnv
	rng    *rand.Rand
	shared history // performs the actions within a group, and records the actions of all groups
}

// runExternalHistory runs one random history, with two groups for the topologies 0 and 1 and three
// for the others (see connectTopology). It then checks that the groups have the same content, that
// no changes keep circulating, and that all tombstones can be purged. It compares revisions only if
// no step has purged tombstones.
func runExternalHistory(env *testEnv, seed uint64) {
	h := &externalHistory{testEnv: env, rng: rand.New(rand.NewPCG(seed, 2))}
	h.shared.rng, h.shared.runsSchedules = h.rng, usesOrigins(seed)
	topology, keepsConflicts, keepsRevisions := seed%4, h.rng.IntN(3) == 0, h.rng.IntN(2) == 0
	for range 2 + min(topology/2, 1) {
		env.addGroup(1+h.rng.IntN(3), func(g *group) {
			g.configure = func(store *docstore.Store) {
				store.Configure(func(cfg *docpolicy.Config) { cfg.StoresOrigins = usesOrigins(seed) })
				if keepsRevisions {
					store.Configure(func(cfg *docpolicy.Config) {
						cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{}}
					})
				}
				store.Configure(func(cfg *docpolicy.Config) {
					cfg.KeptConflicts = &docpolicy.KeptConflicts{All: keepsConflicts}
				})
			}
		})
	}
	h.connectTopology(topology)
	env.t.Cleanup(func() {
		if env.t.Failed() {
			env.t.Logf("topology %d, conflicts %v, revisions %v\n%s", topology, keepsConflicts, keepsRevisions, strings.Join(h.shared.trace, "\n"))
		}
	})
	for range 20 + h.rng.IntN(80) {
		h.step()
	}
	h.heal()
	if keepsConflicts {
		for _, g := range env.groups { // one group at a time, or the resolutions would conflict with each other
			_, err := (&resolution.Resolver{DB: g.replicas[0].db, Config: &resolution.Configuration{}}).Pass(env.t.Context())
			must(env.t, err)
			settle()
		}
	}
	env.wantSame("", !h.hasPurgedTombstones(), env.groups...)
	h.wantNoTraffic()
	for _, g := range env.groups {
		advanceTime(25 * time.Second)
		// The first purge only completes the tentative deletes (see docstore/tentative.go), and
		// keeps their tombstones.
		g.purgeAndCount()
		g.wantTombstones(0)
		g.wantSameVectors()
	}
}

// connectTopology sets up one of four topologies: two opposite external replications, a sink, a
// ring, or a hub with two sinks whose paths are narrow at first.
func (h *externalHistory) connectTopology(topology uint64) {
	groups := h.groups
	switch topology {
	case 0:
		h.addReplication(groups[0], groups[1])
		h.addReplication(groups[1], groups[0])
	case 1:
		h.addSink(groups[1], groups[0])
	case 2:
		h.addReplication(groups[0], groups[1])
		h.addReplication(groups[1], groups[2])
		h.addReplication(groups[2], groups[0])
	default:
		h.addSink(groups[1], groups[0], "docs/1", "DOCS/2*")
		h.addSink(groups[2], groups[0], "docs/2", "docs/3")
	}
	for _, task := range h.tasks {
		h.reconnect(task)
	}
}

func (h *externalHistory) reconnect(task *externalTask) {
	h.wantNoRefusal(task)
	from, to := h.rng.IntN(len(task.from.replicas)), h.rng.IntN(len(task.to.replicas))
	h.shared.logf("", "connect task %s from %d/%c to %d/%c", task.clientSession.Link, task.from.idBase, 'A'+from, task.to.idBase, 'A'+to)
	task.connect(from, to)
}

// wantNoRefusal disconnects a task, and checks that its session was not refused. The only
// acceptable refusal is a *bundle.UnknownWriteError ("claims to contain"), for a write that arrived
// through another group before it arrived directly.
func (h *externalHistory) wantNoRefusal(task *externalTask) {
	task.disconnect()
	for _, err := range task.errs {
		if refusal, ok := errors.AsType[*replication.RefusedError](err); ok && !strings.Contains(refusal.Reason, "claims to contain") {
			h.t.Fatal(err)
		}
	}
}

// step performs one random action. It disconnects a task, reconnects it between random nodes and
// sometimes with a delay of 1 or 2 seconds, purges tombstones, removes revisions, or, most often,
// performs an action within one group (see history.step).
func (h *externalHistory) step() {
	task, g := h.tasks[h.rng.IntN(len(h.tasks))], h.groups[h.rng.IntN(len(h.groups))]
	switch n := h.rng.IntN(30); {
	case n < 2:
		h.shared.logf("", "disconnect task %s", task.clientSession.Link)
		task.disconnect()
	case n < 6:
		task.clientSession.Delay = time.Duration(max(0, h.rng.IntN(8)-5)) * time.Second
		h.reconnect(task)
	case n == 6 && h.rng.IntN(2) == 0:
		h.shared.logf("", "clean %d", g.idBase)
		g.purgeAndCount()
	case n == 7:
		replica, id := g.replicas[h.rng.IntN(len(g.replicas))], h.shared.randomID()
		h.shared.logf(replica.tag, "remove the revisions of %s in %d", id, g.idBase)
		h.shared.group = g
		h.shared.checkWriteError(replica.db.Do(h.t.Context(), &database.RemoveRevisions{
			IDs: []string{id}, Filter: revision.Filter{To: time.Now().Add(time.Hour)}, Limit: 1 + h.rng.IntN(3),
		}))
	default:
		h.shared.group = g
		h.shared.step()
		h.shared.trace[len(h.shared.trace)-1] += fmt.Sprint(" in ", g.idBase)
	}
}

// hasPurgedTombstones reports whether any step has purged tombstones. Such a step is logged as
// "clean".
func (h *externalHistory) hasPurgedTombstones() bool {
	return strings.Contains(strings.Join(h.shared.trace, "\n"), "clean")
}

// heal ends all partitions, widens the paths of each hub to all documents of the test, and
// reconnects all tasks.
func (h *externalHistory) heal() {
	for _, g := range h.groups {
		for _, replica := range g.replicas {
			g.network.Heal(replica.tag)
		}
	}
	settle()
	for _, task := range h.tasks {
		if task.serverSession.Send != nil {
			task.serverSession.Send, task.serverSession.Receive = newFlow(h.t, "docs/*"), newFlow(h.t, "docs/*")
		}
		h.reconnect(task)
	}
	settle()
	settle()
}

// wantNoTraffic checks that no more rows are sent after reconnecting between random nodes.
func (h *externalHistory) wantNoTraffic() {
	for _, task := range h.tasks {
		sent, received := task.rows()
		h.reconnect(task)
		settle()
		task.wantRows(sent, received)
	}
}

// wantSameVectors checks that clients see the same change vectors on all replicas, for the
// documents docs/0 to docs/5.
func (g *group) wantSameVectors() {
	g.t.Helper()
	for i := range 6 {
		want, _ := g.replicas[0].document(g.t, fmt.Sprint("docs/", i))
		for _, replica := range g.replicas[1:] {
			if got, _ := replica.document(g.t, fmt.Sprint("docs/", i)); got.ChangeVector != want.ChangeVector {
				g.t.Errorf("%s has change vector %q on node A of group %d, but %q on node %s", want.ID, want.ChangeVector, g.idBase, got.ChangeVector, replica.tag)
			}
		}
	}
}
