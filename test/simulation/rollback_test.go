package simulation_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/clustertest"
	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// unreplicatedPrefix starts the IDs of documents that exist only on the part of a disk that is
// rolled back. They may be lost, but the replicas must agree on that.
const unreplicatedPrefix = "unreplicated/"

// rollbackActions lists the writes before and after a rollback. Each of them is recorded in the
// model.
var rollbackActions = []action{
	{name: "put", run: putWriteOnceDocument},
	{name: "delete", run: deleteWriteOnceDocument},
	{name: "increment", run: increment},
	{name: "append", run: appendEntry},
	{name: "delete range", run: deleteEntry},
	{name: "attach", run: attach},
	{name: "detach", run: detach},
	{name: "update owned", run: func(c *client) error { return c.updateOwned(triggers[0], false) }},
	{name: "take range", run: func(c *client) error {
		_, err := c.takeRange(hiLoPrefix, rangeSize)
		return err
	}},
}

// rollbackKind specifies which older files a node comes back with.
type rollbackKind string

const (
	oldDisk          rollbackKind = "an old snapshot of its disk"
	oldDatabases     rollbackKind = "an old copy of its folder Databases"
	missingDatabases rollbackKind = "no folder Databases"
)

// rollBack is the rollback stage. It rolls back the files of one node in a healthy cluster. The
// node then accepts writes before it reaches a peer, and in a quarter of the seeds loses power once
// more in between. Every write that had reached a peer, and every write after the rollback, must
// end up on all replicas.
//
// This is a separate stage, not one of the random faults. A node that loses its Raft log uses up
// the cluster's fault tolerance, so a second fault at the same time may lose committed entries.
func (sim *simulation) rollBack(size int, workers *consumer) {
	replicas := sim.replicaNodes(size)
	if len(replicas) < 2 {
		return
	}
	i := sim.rand.IntN(len(replicas))
	n, peer := replicas[i], replicas[(i+1)%len(replicas)]
	mode := []rollbackKind{oldDisk, oldDisk, oldDatabases, missingDatabases}[sim.rand.IntN(4)]
	if mode == missingDatabases && sim.consistency.encrypted {
		mode = oldDatabases // The folder holds the key, without which the database stays closed.
	}
	if mode == oldDisk { // the observer's timeouts are so short that it would replace the replica at once
		_, err := n.current().Propose(sim.t.Context(), "", state.SuspendObserver{Suspended: true})
		sim.must("suspend the observer", err)
	}
	// Without latency, two nodes that keep rejecting each other's messages would never both be
	// blocked, and virtual time would stop.
	latency := clustertest.Faults{DelayMin: time.Millisecond, DelayMax: time.Duration(2+sim.rand.IntN(20)) * time.Millisecond}
	sim.network.SetFaults(latency, rand.New(rand.NewPCG(sim.seed, 12)))

	snapshot := n.disk.AfterCrash(memfs.AllWritten, 0)
	sim.tracef("%s: disk snapshot taken", n.address)
	sim.writeRandomItems(n)
	sim.runExtraAction(n, &action{name: "transaction", run: putInClusterTransaction})
	sim.waitUntil("the peers have all writes", convergeTimeout, func() string { return sim.describeDivergence(size) })
	if sim.rand.IntN(2) == 0 {
		for _, replica := range replicas {
			sim.runExtraAction(replica, &action{name: "clean tombstones", run: cleanTombstones})
		}
	}
	sim.network.Cut(n.address)
	for range sim.rand.IntN(3) {
		sim.runExtraAction(n, &action{name: "put unreplicated", run: putUnreplicated})
	}

	workers.allowRepeats()
	n.kill(memfs.AllWritten, 0)
	n.restoreOldFiles(mode, snapshot)
	if sim.consistency.switches && mode != oldDisk && sim.rand.IntN(2) == 0 {
		sim.runExtraAction(peer, &action{name: "switch", run: toggleMode})
	}
	for range 1 + sim.rand.IntN(4)/3 {
		n.kill(memfs.SyncedOnly, 0)
		n.start()
		// One or two rounds, so that the node makes either fewer or more writes than were rolled
		// back.
		for range 1 + sim.rand.IntN(2) {
			sim.writeRandomItems(n)
		}
	}
	sim.writeRandomItems(peer)
	sim.network.Heal(n.address)
	sleep(time.Duration(sim.rand.IntN(1000)) * time.Millisecond)
	sim.writeRandomItems(n) // perhaps while it catches up
	sim.log.coverage[rollbackStage]++

	if mode == oldDisk && sim.awaitLogOrFailure(n) {
		sim.failedLogNode = n
	} else {
		sim.checkGroups()
		sim.checkStrictService(sim.replicaNodes(size)...)
	}
	sim.checkData(size)
	sim.checkHistory()
	if sim.failedLogNode == nil {
		sim.checkSubscription(workers, size)
	}
}

// restoreOldFiles rolls back the files of a stopped node as mode specifies. snapshot is an earlier
// copy of the node's disk, from which the old files are taken.
func (n *node) restoreOldFiles(mode rollbackKind, snapshot *memfs.FS) {
	sim, folder := n.sim, path.Join(dataDir, "Databases")
	sim.tracef("%s comes back with %s", n.address, mode)
	n.rollbacks++
	n.skew = n.highestSkew // docs/reference/cluster.md requires that the clock is not set earlier than the lost writes
	if mode == oldDisk {
		n.disk = snapshot
		return
	}
	sim.must("remove the databases", n.disk.RemoveAll(folder))
	sim.must("sync the data directory", n.disk.SyncDir(dataDir))
	if mode == missingDatabases {
		return
	}
	for _, name := range snapshot.Files() {
		if strings.HasPrefix(name, folder+"/") {
			data, err := vfs.ReadFile(snapshot, name)
			sim.must("read "+name, err)
			sim.must("create the folder of "+name, n.disk.MkdirAll(path.Dir(name)))
			sim.must("write "+name, vfs.WriteFileDurable(n.disk, name, data))
		}
	}
}

// awaitLogOrFailure waits until a node either follows the cluster's Raft log again, or returns a
// *raft.LibraryError because it has lost entries that it had acknowledged. failed is true in the
// second case. The node's databases must replicate in both cases.
func (sim *simulation) awaitLogOrFailure(n *node) (failed bool) {
	sim.waitUntil("the node follows the log, or reports that it cannot", regroupTimeout, func() string {
		ctx, cancel := context.WithTimeout(sim.t.Context(), time.Second)
		defer cancel()
		err := n.current().Cluster().Barrier(ctx)
		if failed = errors.As(err, new(*raft.LibraryError)); err != nil && !failed {
			return err.Error()
		}
		return ""
	})
	return failed
}

// writeRandomItems runs a put and about half of the other rollbackActions on a node.
func (sim *simulation) writeRandomItems(n *node) {
	for i := range rollbackActions {
		if i == 0 || sim.rand.IntN(2) == 0 {
			sim.runExtraAction(n, &rollbackActions[i])
		}
	}
	if sim.strictPeriod() != nil {
		for _, i := range sim.rand.Perm(len(strictActions))[:2] {
			sim.runExtraAction(n, &strictActions[i])
		}
	}
}

func putUnreplicated(c *client) error {
	return c.runCommand(&database.Put{In: docstore.Put{ID: fmt.Sprint(unreplicatedPrefix, c.number), Data: c.parseDoc(`{}`)}})
}

// mayVanish reports whether a document may disappear without a deletion.
func mayVanish(id string) bool { return strings.HasPrefix(id, unreplicatedPrefix) }
