package simulation_test

import (
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/clustertest"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage"
)

// The tests in this file arrange faults that random seeds rarely combine.

var putAction = &action{name: "put", run: putWriteOnceDocument}

// formStrictCluster starts size nodes with a strict database, and waits until all of them serve it.
func (sim *simulation) formStrictCluster(size int) {
	sim.consistency = consistency{startsStrict: true}
	sim.defaultObserver = true
	sim.formCluster(size)
	latency := clustertest.Faults{DelayMin: time.Millisecond, DelayMax: 2 * time.Millisecond}
	sim.network.SetFaults(latency, rand.New(rand.NewPCG(sim.seed, 15)))
	sim.checkStrictService(sim.nodes...)
}

// simulateStrict runs a scenario on a strict database with size replicas. Afterwards, all replicas
// must serve requests, and have every acknowledged write.
func simulateStrict(t *testing.T, size int, scenario func(*simulation)) {
	t.Helper()
	simulate(t, func(sim *simulation) {
		sim.formStrictCluster(size)
		scenario(sim)
		sim.clients.Wait()
		sim.checkStrictService(sim.nodes...)
		sim.checkData(size)
	})
}

// A node proposes a write set, loses power, and proposes another one before the log has decided on
// the first. Its clock was set back, so the time does not distinguish the two proposals. The second
// must not get the outcome of the first.
func TestStrict_DistinguishesWriteSetsOfTwoProcesses(t *testing.T) {
	simulateStrict(t, 2, func(sim *simulation) {
		leader, follower := sim.nodes[0], sim.nodes[1]
		restartLeader := func() {
			leader.kill(memfs.AllWritten, 0)
			leader.skew -= time.Hour
			leader.start()
		}
		restartLeader()
		sim.waitUntil("the first node leads", convergeTimeout, func() string {
			if proc := leader.current(); proc.Cluster().Leadership().Leader != proc.NodeTag() {
				follower.current().Membership().TransferLeadership(sim.t.Context())
				return "it does not"
			}
			return ""
		})
		sleep(time.Second)

		sim.network.Cut(follower.address)
		sim.clients.Go(func() { sim.runExtraAction(leader, putAction) })
		sleep(50 * time.Millisecond)
		restartLeader()
		sim.clients.Go(func() {
			sim.runExtraAction(leader, putAction)
			sim.checkLogHasOwnWrites(leader)
		})
		sleep(500 * time.Millisecond)
		sim.network.Heal(follower.address)
	})
}

// checkLogHasOwnWrites checks that the log's write sets include the last acknowledged document,
// which n has written. A read would not show that, because replication also delivers the document.
func (sim *simulation) checkLogHasOwnWrites(n *node) {
	proc := n.current()
	db, id := proc.db(sim.t.Context()), strings.TrimPrefix(sim.model.order[len(sim.model.order)-1], "document ")
	var written, required changevector.Vector
	err := db.View(func(tx *storage.ReadTx) error {
		doc, _, err := db.Store().Get(tx, id)
		written, _ = changevector.Parse(doc.ChangeVector)
		return err
	})
	err = errors.Join(err, proc.Cluster().ViewValues(dbName, func(v *values.View) error {
		log, err := v.StrictLog()
		required, _ = changevector.Parse(log.Required)
		return err
	}))
	if err != nil || len(written) == 0 || !changevector.ContainsLocalWrites(required, written) {
		sim.t.Errorf("the log has the writes %s, want %s %s too: %v", required, id, written, err)
	}
}

// A replica has lost its files, and the database is no longer strict. The log still has write sets
// that change documents with attachments, but not the earlier ones with the contents.
func TestStrict_KeepsAttachmentsOfWriteSetsAfterGap(t *testing.T) {
	simulateStrict(t, 3, func(sim *simulation) {
		peer, absent, n := sim.nodes[0], sim.nodes[1], sim.nodes[2]
		attachSeveral := func() {
			for range sharedCount + 1 {
				sim.runExtraAction(peer, &action{name: "attach", run: attach})
			}
		}
		sim.createSharedDocuments()
		attachSeveral()
		sleep(3 * time.Second) // All replicas confirm the write sets, so the log drops them.
		absent.stop()
		attachSeveral()
		sim.runExtraAction(peer, &action{name: "switch", run: toggleMode})
		sleep(time.Second)
		n.stop()
		n.restoreOldFiles(missingDatabases, nil)
		n.start()
		absent.start()
	})
}

// The only surviving replica lacks writes that the log has dropped. It refuses requests until an
// operator gives up those writes by switching the mode twice.
func TestStrict_ContinuesWithoutLostWritesAfterTwoSwitches(t *testing.T) {
	simulate(t, func(sim *simulation) {
		sim.formStrictCluster(2)
		survivor := sim.nodes[0]
		snapshot := survivor.disk.AfterCrash(memfs.AllWritten, 0)
		sim.checkStrictService(sim.nodes...)
		sleep(3 * time.Second) // All replicas confirm the write sets, so the log drops them.
		survivor.stop()
		survivor.restoreOldFiles(oldDatabases, snapshot)
		sim.recoverFrom(survivor)

		sim.withClient(survivor, 1, sim.rand, func(c *client) {
			if err := readStrict(c); !errors.As(err, new(*database.IncompleteError)) {
				sim.t.Errorf("the read returns %v, want an *IncompleteError", err)
			}
			sim.must("switch twice", errors.Join(toggleMode(c), toggleMode(c)))
		})
		sim.checkStrictService(survivor)
	})
}

// The sole replica removes a time series, and keeps no record of that. When a second replica is
// added, the log still has the write set that created the series.
func TestStrict_NewReplicaOmitsWhatSoleReplicaRemoved(t *testing.T) {
	simulate(t, func(sim *simulation) {
		sim.formStrictCluster(1)
		sim.startJobs(1)
		ctx, sole := sim.t.Context(), sim.nodes[0].current()
		d, _ := sole.Cluster().State().Database(dbName)
		defer sole.Cluster().HoldTransactions(d.ID)()
		retention := triggers[slices.IndexFunc(triggers, func(t trigger) bool { return t.name == retentionTrigger })]
		sim.withClient(sim.nodes[0], 1, sim.rand, func(c *client) {
			sim.must("append", c.updateOwned(retention, true))
			sim.must("switch", toggleMode(c))
		})
		sleep(5 * time.Second)

		added := sim.addNode()
		added.start()
		_, err := sole.Membership().ChangeMembers(ctx, cluster.MemberChange{Add: &cluster.NewNode{Address: added.address}})
		sim.must("add a node", err)
		_, err = sole.Cluster().Propose(ctx, cluster.Proposal{Command: state.AddReplica{Name: dbName, Tag: "B"}})
		sim.must("add a replica", err)
		sim.checkData(2)
	})
}
