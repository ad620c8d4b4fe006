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
	"github.com/rookerydb/rookery/internal/server/ongoing"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/load/loadtest"
)

var etlSeedsFlag = flag.Int("etl-seeds", 0, "how many seeds TestETLFailovers runs")

const etlTask = "export"

// The owner of an ETL task is lost repeatedly under load. Meanwhile the task's destination
// sometimes fails, responds late, or commits a batch and still reports an error. The destination is
// fenced: it stores the task's position and the owner's term, so that it can reject a former owner.
// It must end up with the final state of each document, and must receive no version twice.
func TestETLFailovers(t *testing.T) {
	if *etlSeedsFlag == 0 {
		t.Skip("no -etl-seeds: see make etl-failovers")
	}
	for seed := *firstSeedFlag; seed < *firstSeedFlag+uint64(*etlSeedsFlag); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			if result := runSeed(t, "TestETLFailoverSeed", seed); result.failed {
				t.Errorf("run TestETLFailoverSeed with -seed %d\n%s", seed, extractErrors(result.output))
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
	simulate(t, func(sim *simulation) {
		sim.defaultObserver = true
		sim.formCluster(3)
		sim.createETLTask()
		sleep(joinGracePeriod)
		sim.network.SetFaults(clustertest.Faults{DelayMax: time.Duration(1+sim.rand.IntN(5)) * time.Millisecond}, rand.New(rand.NewPCG(sim.seed, 4)))
		for range 10 {
			sim.failETLOwner()
		}
		sim.waitUntil("all replicas have converged", convergeTimeout, func() string { return sim.describeDivergence(3) })
		sim.checkETLDestination(sim.nodes[0].current())
		seen := map[string]bool{}
		for _, d := range sim.etlDestination.Record().Deliveries {
			if version := d.ID + " " + d.ChangeVector; seen[version] {
				sim.t.Errorf("%s was loaded again in term %d, want each version loaded once", version, d.At.Term)
			} else {
				seen[version] = true
			}
		}
	})
}

// createETLTask creates an ETL task for the collection Orders. Its destination is fenced, and one
// call in twenty gets a fault.
func (sim *simulation) createETLTask() {
	faults := rand.New(rand.NewPCG(sim.seed, 9))
	sim.etlDestination.Configure(func(b *loadtest.Behavior) {
		b.Fenced = true
		b.Fault = func(*load.Batch) loadtest.Fault {
			if faults.IntN(20) > 0 {
				return loadtest.NoFault
			}
			return []loadtest.Fault{loadtest.Down, loadtest.LostCommit, loadtest.LostCommit, loadtest.Late}[faults.IntN(4)]
		}
	})
	ctx, cancel := context.WithTimeout(sim.t.Context(), time.Minute)
	defer cancel()
	proc := sim.nodes[0].current()
	connectionString := connection.String{
		Name: etlTask, Type: connection.Raven, Database: "copy", URLs: []string{"https://copy.invalid"},
	}
	_, err := proc.Ongoing().PutConnectionString(ctx, "", dbName, connectionString, ongoing.ConnectionOptions{})
	if err == nil {
		_, err = proc.Ongoing().PutETL(ctx, dbName, ongoing.PutETLOptions{},
			fmt.Appendf(nil, `{"Name":%q,"ConnectionStringName":%[1]q,"Transforms":[{"Name":"all","Collections":["Orders"]}]}`, etlTask))
	}
	if err != nil {
		sim.t.Fatal(err)
	}
}

// failETLOwner cuts the power or the network of the task's owner at a random time, while clients
// write orders. It restarts or reconnects the node once another node has taken over the task, and
// has loaded a batch into the destination.
func (sim *simulation) failETLOwner() {
	writeCtx, stop := context.WithCancel(sim.t.Context())
	defer sim.clients.Wait()
	defer stop()
	sim.clients.Go(func() { sim.writeOrders(writeCtx) })
	sleep(time.Duration(300_000+sim.rand.IntN(700_000)) * time.Microsecond)
	var owner *node
	var term uint64
	sim.waitUntil("a node owns the task", convergeTimeout, func() string {
		for _, n := range sim.nodes {
			if t, err := n.current().Task(dbName, etlTask); err == nil && t.Task.Holder == n.current().NodeTag() {
				owner, term = n, t.Task.Term
				return ""
			}
		}
		return "no node owns the task"
	})
	partitioned := sim.rand.IntN(3) == 0
	if sim.tracef("the owner %s is lost", owner.address); partitioned {
		sim.network.Cut(owner.address)
	} else {
		owner.kill(memfs.CrashModes()[sim.rand.IntN(len(memfs.CrashModes()))], sim.rand.Uint64())
	}
	sim.waitUntil("another node loads a batch into the destination", 4*loadtest.LateBy, func() string {
		if deliveries := sim.etlDestination.Record().Deliveries; len(deliveries) == 0 || deliveries[len(deliveries)-1].At.Term <= term {
			return "no node has loaded a batch in a later term"
		}
		return ""
	})
	if partitioned {
		sim.network.Heal(owner.address)
	} else {
		owner.start()
	}
	sleep(time.Duration(sim.rand.IntN(2)*sim.rand.IntN(800)) * time.Millisecond) // the task may move back meanwhile
	stop()
	sim.waitUntil("the node is back", regroupTimeout, sim.describeUnhealthy)
}

// checkETLDestination ends the destination's faults. It then checks that the destination gets the
// final state of each order, and keeps no deleted order.
func (sim *simulation) checkETLDestination(proc *process) {
	sim.etlDestination.Configure(func(b *loadtest.Behavior) { b.Fault = nil })
	for _, paused := range []bool{true, false} { // pausing and resuming ends the task's backoff
		sim.waitUntil("the task is paused or resumed", convergeTimeout, func() string {
			if _, err := proc.ChangeTask(sim.t.Context(), "", dbName, etlTask, server.TaskChange{Paused: &paused}); err != nil {
				return err.Error()
			}
			return ""
		})
		sleep(100 * time.Millisecond)
	}
	sim.waitUntil("the destination has all orders", convergeTimeout, func() string { return sim.describeETLMismatch(proc) })
	sleep(loadtest.LateBy) // calls that the fault loadtest.Late has delayed must change nothing when they complete
	if problem, violations := sim.describeETLMismatch(proc), sim.etlDestination.Record().Violations; problem != "" || len(violations) > 0 {
		sim.t.Errorf("after the late commits: mismatch: %s, violations of the load.Destination contract: %q; want neither", problem, violations)
	}
}

// describeETLMismatch describes how the orders in the destination differ from the orders in proc's
// replica, or returns "".
func (sim *simulation) describeETLMismatch(proc *process) string {
	db, latest := proc.db(sim.t.Context()), sim.etlDestination.Record().Latest("all")
	if db == nil {
		return proc.node.address + " has not opened the database"
	}
	if err := db.View(func(tx *storage.ReadTx) error {
		for doc, err := range db.Store().InCollection(tx, "Orders", 0) {
			if err != nil {
				return err
			}
			got, _ := changevector.Parse(latest[strings.ToLower(doc.ID)].ChangeVector)
			if want, _ := changevector.Parse(doc.ChangeVector); changevector.Compare(got, want) != changevector.Equal {
				return fmt.Errorf("the destination has %s with the change vector %q, want %q", doc.ID, got, want)
			}
			delete(latest, strings.ToLower(doc.ID))
		}
		maps.DeleteFunc(latest, func(id string, _ loadtest.Delivery) bool {
			_, _, err := db.Store().Get(tx, id)
			// not a missed delete: a document in conflict is sent once it is resolved
			return kind.Of(err) == kind.Conflict
		})
		return nil
	}); err != nil {
		return err.Error()
	}
	if len(latest) > 0 {
		return fmt.Sprintf("missed the deletes of %q", sortedKeys(latest))
	}
	return ""
}
