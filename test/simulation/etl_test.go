package simulation_test

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	kind "github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/clustertest"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/load/loadtest"
)

var etlSeedsFlag = flag.Int("etl-seeds", 0, "how many seeds TestETLFailovers runs")

const etlTask = "export"

// The owner of an ETL task is lost repeatedly under load, while the task's fenced destination
// fails, responds late and loses commits. The destination must end up with the final state of each
// document, and must receive no version twice.
func TestETLFailovers(t *testing.T) {
	if *etlSeedsFlag == 0 {
		t.Skip("no -etl-seeds: see make etl-failovers")
	}
	for seed := *firstFlag; seed < *firstFlag+uint64(*etlSeedsFlag); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			if o := runSeed(t, "TestETLFailoverSeed", seed); o.failed {
				t.Errorf("run TestETLFailoverSeed with -seed %d\n%s", seed, errorsOf(o.text))
			}
		})
	}
}

// TestETLFailoverSeed runs one seed of TestETLFailovers in this process:
//
//	go test ./test/simulation -run TestETLFailoverSeed -v -args -seed 7 -tell
func TestETLFailoverSeed(t *testing.T) {
	if *seedFlag == 0 {
		t.Skip("no -seed")
	}
	simulate(t, func(w *world) {
		w.defaultObserver = true
		w.formCluster(3)
		w.createETLTask()
		pause(joinGracePeriod)
		w.network.SetFaults(clustertest.Faults{DelayMax: time.Duration(1+w.rand.IntN(5)) * time.Millisecond}, rand.New(rand.NewPCG(w.seed, 4)))
		for range 10 {
			w.failETLOwner()
		}
		w.waitUntil("all replicas have converged", convergeTimeout, func() string { return w.divergence(3) })
		w.checkExport(w.nodes[0].current())
		seen := map[string]bool{}
		for _, d := range w.etlDestination.Record().Deliveries {
			if version := d.ID + " " + d.ChangeVector; seen[version] {
				w.t.Errorf("%s was loaded again in term %d, want each version loaded once", version, d.At.Term)
			} else {
				seen[version] = true
			}
		}
	})
}

// createETLTask creates an ETL task for the orders. Its destination stores positions, and fails one
// call in twenty.
func (w *world) createETLTask() {
	faults := rand.New(rand.NewPCG(w.seed, 9))
	w.etlDestination.Configure(func(b *loadtest.Behavior) {
		b.Fenced = true
		b.Fault = func(*load.Batch) loadtest.Fault {
			if faults.IntN(20) > 0 {
				return loadtest.NoFault
			}
			return []loadtest.Fault{loadtest.Down, loadtest.LostCommit, loadtest.LostCommit, loadtest.Late}[faults.IntN(4)]
		}
	})
	ctx, cancel := context.WithTimeout(w.t.Context(), time.Minute)
	defer cancel()
	l := w.nodes[0].current()
	to := connection.String{
		Name: etlTask, Type: connection.Raven, RavenSettings: connection.RavenSettings{Database: "copy", URLs: []string{"https://copy.invalid"}},
	}
	_, err := l.Ongoing().PutConnectionString(ctx, "", dbName, to, false)
	if err == nil {
		_, err = l.Ongoing().PutETL(ctx, "", dbName, 0,
			fmt.Appendf(nil, `{"Name":%q,"ConnectionStringName":%[1]q,"Transforms":[{"Name":"all","Collections":["Orders"]}]}`, etlTask))
	}
	if err != nil {
		w.t.Fatal(err)
	}
}

// failETLOwner cuts the power or the network of the task's owner at a random time. It restores the
// node once another node has loaded a batch.
func (w *world) failETLOwner() {
	writing, stop := context.WithCancel(w.t.Context())
	defer w.clients.Wait()
	defer stop()
	w.clients.Go(func() { w.writeOrders(writing) })
	pause(time.Duration(300_000+w.rand.IntN(700_000)) * time.Microsecond)
	var owner *node
	var term uint64
	w.waitUntil("a node holds the task", convergeTimeout, func() string {
		for _, n := range w.nodes {
			if t, err := n.current().Task(dbName, etlTask); err == nil && t.Task.Holder == n.current().NodeTag() {
				owner, term = n, t.Task.Term
				return ""
			}
		}
		return "no node owns the task"
	})
	isCut := w.rand.IntN(3) == 0
	if w.tracef("the owner %s is lost", owner.address); isCut {
		w.network.Cut(owner.address)
	} else {
		owner.kill(memfs.CrashModes()[w.rand.IntN(len(memfs.CrashModes()))], w.rand.Uint64())
	}
	w.waitUntil("another node loads", 4*loadtest.LateBy, func() string {
		if all := w.etlDestination.Record().Deliveries; len(all) == 0 || all[len(all)-1].At.Term <= term {
			return "no node has loaded a batch in a later term"
		}
		return ""
	})
	if isCut {
		w.network.Heal(owner.address)
	} else {
		owner.start()
	}
	pause(time.Duration(w.rand.IntN(2)*w.rand.IntN(800)) * time.Millisecond) // the task may move back meanwhile
	stop()
	w.waitUntil("the node is back", regroupTimeout, w.notHealthy)
}

// checkExport ends the destination's faults. It then checks that the destination gets the final
// state of each order, and keeps no deleted order.
func (w *world) checkExport(l *process) {
	w.etlDestination.Configure(func(b *loadtest.Behavior) { b.Fault = nil })
	for _, paused := range []bool{true, false} { // pausing and resuming ends the task's backoff
		w.waitUntil("the task is paused or resumed", convergeTimeout, func() string {
			if _, err := l.ChangeTask(w.t.Context(), "", dbName, etlTask, server.TaskChange{Paused: &paused}); err != nil {
				return err.Error()
			}
			return ""
		})
		pause(100 * time.Millisecond)
	}
	w.waitUntil("the destination has all orders", convergeTimeout, func() string { return w.exportMismatch(l) })
	pause(loadtest.LateBy) // late commits must change nothing
	if problem, complaints := w.exportMismatch(l), w.etlDestination.Record().Violations; problem != "" || len(complaints) > 0 {
		w.t.Errorf("after the late commits: mismatch: %s, violations %q; want none", problem, complaints)
	}
}

func (w *world) exportMismatch(l *process) string {
	db, latest := l.db(w.t.Context()), w.etlDestination.Record().Latest("all")
	if db == nil {
		return l.node.address + " has not opened the database"
	}
	if err := db.View(func(tx *storage.ReadTx) error {
		for doc, err := range db.Store().InCollection(tx, "Orders", 0) {
			if err != nil {
				return err
			}
			has, _ := changevector.Parse(latest[strings.ToLower(doc.ID)].ChangeVector)
			if want, _ := changevector.Parse(doc.ChangeVector); changevector.Compare(has, want) != changevector.Equal {
				return fmt.Errorf("the destination has %s at %q, want %q", doc.ID, has, want)
			}
			delete(latest, strings.ToLower(doc.ID))
		}
		maps.DeleteFunc(latest, func(id string, _ loadtest.Delivery) bool {
			_, _, err := db.Store().Get(tx, id)
			return kind.Of(err) == kind.Conflict // the document is sent once its conflict is resolved
		})
		return nil
	}); err != nil {
		return err.Error()
	}
	if len(latest) > 0 {
		return fmt.Sprintf("the deletes of %q were missed", sortedKeys(latest))
	}
	return ""
}
