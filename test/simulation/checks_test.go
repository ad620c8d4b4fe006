package simulation_test

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/server/integrity"
	"github.com/rookerydb/rookery/internal/storage"
)

// convergeTimeout is the time that nodes have to converge once all faults have ended.
const convergeTimeout = 10 * time.Second

// checkCluster verifies the cluster after all faults have ended. size is the number of nodes that
// the cluster was formed with, without the spare node.
func (sim *simulation) checkCluster(size int) {
	sim.checkTasks(size)
	proc := sim.checkData(size)
	sim.checkVerification(proc)
	ctx, cancel := context.WithTimeout(sim.t.Context(), 10*time.Second)
	defer cancel()
	sameSettings := state.PutSettings{Name: dbName, Settings: modeSettings(sim.strictPeriod() != nil)}
	if _, err := proc.Propose(ctx, "", sameSettings); err != nil {
		sim.t.Errorf("the cluster cannot commit a command: %v", err)
	}
	sim.checkIdentities()
	sim.checkRegisters(ctx, proc)
}

// checkData waits until all replicas are equal, and compares one of them with the model. It returns
// the process of that replica.
func (sim *simulation) checkData(size int) *process {
	sim.waitUntil("all replicas have converged", convergeTimeout, func() string {
		if problem := sim.describeDivergence(size); problem != "" {
			return problem
		}
		for _, n := range sim.currentReplicas(size) {
			if problem := describeTotalsMismatch(n.current().db(sim.t.Context())); problem != "" {
				return n.address + ": " + problem
			}
		}
		return ""
	})
	sim.tracef("all replicas have converged")
	replicas := sim.currentReplicas(size)
	proc := replicas[int(sim.seed)%len(replicas)].current()
	db := proc.db(sim.t.Context())
	sim.checkOwned(db)
	err := db.View(func(tx *storage.ReadTx) error {
		sim.checkModel(snapshotReader{db.Store(), tx})
		for c, err := range db.Store().Feed(tx, 0, bundle.ReplicatedKinds) {
			if err != nil {
				return err
			}
			sim.log.coverage[kindCoverageName(c.Kind)]++
		}
		return nil
	})
	if err != nil {
		sim.t.Error(err)
	}
	for _, n := range replicas {
		sim.checkStorage(n)
	}
	return proc
}

// checkStorage checks the invariants of a replica's tables, such as that each attachment has its
// content.
func (sim *simulation) checkStorage(n *node) {
	db := n.current().db(sim.t.Context())
	sim.must("check the storage", db.View(func(tx *storage.ReadTx) error {
		for err := range db.Store().Check(tx) {
			sim.t.Errorf("the storage of %s: %v", n.address, err)
		}
		return nil
	}))
}

// currentReplicas returns the nodes whose replicas must converge. A replica of a strict database
// takes no changes while its node cannot follow the Raft log.
func (sim *simulation) currentReplicas(size int) []*node {
	return slices.DeleteFunc(sim.replicaNodes(size), func(n *node) bool {
		return n == sim.failedLogNode && sim.strictPeriod() != nil
	})
}

// kindCoverageName returns the name under which logChecker.coverage counts a kind of replicated
// item.
func kindCoverageName(k bundle.Kind) string { return fmt.Sprint("kind ", k) }

// describeDivergence describes how the replicas differ, or returns "" if they have converged: each
// knows a leader, and all have the same cluster state and the same documents. If a node can no
// longer follow the Raft log (sim.failedLogNode), only the documents are compared.
func (sim *simulation) describeDivergence(size int) string {
	var firstDump, firstState string
	replicas := sim.currentReplicas(size)
	for i, n := range replicas {
		proc := n.current()
		if proc == nil || proc.Server == nil {
			return n.address + " is not running"
		}
		leader := proc.Cluster().Leadership().Leader
		if leader == "" && sim.failedLogNode == nil {
			return n.address + " knows of no leader"
		}
		db := proc.db(sim.t.Context())
		if db == nil {
			return n.address + " has not opened the database"
		}
		dump, currentState := sim.dumpReplica(proc), stateDigest(proc)
		if i == 0 {
			firstDump, firstState = dump, currentState
		}
		if currentState != firstState && sim.failedLogNode == nil {
			return fmt.Sprintf("the cluster states (Raft index and hash) differ: %s has %s, and %s has %s", replicas[0].address, firstState, n.address, currentState)
		}
		if dump != firstDump {
			return fmt.Sprintf("%s and %s have different documents:\n%s\n%s\n%s", replicas[0].address, n.address,
				lineDifference(firstDump, dump), describeVectors(replicas[0].current()), describeVectors(proc))
		}
	}
	return ""
}

// describeVectors formats two change vectors of a replica. The known vector covers the writes that
// the replica has, and the settled vector the writes that it knows all replicas to have.
func describeVectors(proc *process) (text string) {
	db := proc.db(context.Background())
	err := db.View(func(tx *storage.ReadTx) error {
		known, err := db.Store().KnownVector(tx)
		if err != nil {
			return err
		}
		settled, err := db.Store().SettledVector(tx)
		text = fmt.Sprintf("%s: known vector %s, settled vector %s", proc.node.address, known, settled)
		return err
	})
	if err != nil {
		return err.Error()
	}
	return text
}

// holdsDatabase reports whether the cluster has assigned a replica of the checked database to n,
// according to the first node. It returns false while the first node is down.
func (sim *simulation) holdsDatabase(n *node) bool {
	proc := sim.nodes[0].current()
	if proc == nil || proc.Server == nil {
		return false
	}
	d, ok := proc.Cluster().State().Database(dbName)
	return ok && d.Topology.Has(tagsByAddress(proc)[n.address])
}

// lineDifference shows up to eight lines each of a and b, starting at the first line in which they
// differ. If one text merely has more lines than the other, it returns their numbers of lines.
func lineDifference(a, b string) string {
	linesA, linesB := strings.Split(a, "\n"), strings.Split(b, "\n")
	for i := range min(len(linesA), len(linesB)) {
		if linesA[i] != linesB[i] {
			return "< " + strings.Join(linesA[i:min(len(linesA), i+8)], "\n< ") + "\n> " + strings.Join(linesB[i:min(len(linesB), i+8)], "\n> ")
		}
	}
	return fmt.Sprintf("%d and %d lines", len(linesA), len(linesB))
}

// stateDigest returns the log index and the hash of the cluster state that proc has applied.
func stateDigest(proc *process) string {
	s := proc.Cluster().State()
	return fmt.Sprintf("%d %x", s.Index, sha256.Sum256(state.AppendState(nil, s)))
}

// dumpReplica returns everything in proc's replica of the database, as text that is comparable
// between nodes.
func (sim *simulation) dumpReplica(proc *process) string {
	var b strings.Builder
	db := proc.db(sim.t.Context())
	err := db.View(func(tx *storage.ReadTx) error {
		store := db.Store()
		for d, err := range store.ByID(tx, "") {
			if err != nil {
				return err
			}
			if d.Flags&docstore.FromIndex != 0 {
				continue // each replica's totalsIndex writes its own output documents; see describeTotalsMismatch
			}
			currentVersion := fmt.Sprint(d.ChangeVector, " ", d.Flags, " ", string(d.Data.Text()))
			series := string(d.Extensions.TimeSeries)
			counters := string(d.Extensions.Counters)
			if d.Flags&docstore.Conflicted != 0 {
				counters = "" // A counter that arrives during a conflict is listed only after the resolution.
			}
			fmt.Fprintln(&b, d.ID, string(d.Extensions.Attachments), counters, series)
			// Conflicting versions are sorted below, because each node keeps them in arrival order.
			var versions []string
			for r, err := range store.Revisions().List(tx, d.ID) {
				if err != nil {
					return err
				}
				fmt.Fprintln(&b, "  revision", r.ChangeVector, r.Flags, string(r.Data.Text()))
			}
			for v, err := range store.Versions(tx, d.ID) {
				if err != nil {
					return err
				}
				currentVersion = "in conflict" // d is whichever version reached this node first
				versions = append(versions, fmt.Sprintln("  version", v.ChangeVector, v.Deleted, string(v.Data.Text())))
			}
			fmt.Fprintln(&b, d.ID, currentVersion)
			slices.Sort(versions)
			b.WriteString(strings.Join(versions, ""))
			for c, err := range store.Counters(tx, d.ID) {
				if err != nil {
					return err
				}
				fmt.Fprintln(&b, "  counter", c.Name, c.Total, c.Parts)
			}
			if err := writeSeries(&b, snapshotReader{store, tx}, d.ID); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err.Error()
	}
	return b.String()
}

// writeSeries prints the entries of a document's time series "heart", which appendEntry writes.
func writeSeries(out io.Writer, r snapshotReader, id string) error {
	series, _, ok, err := r.store.Series(r.tx, id, "heart")
	if err != nil || !ok {
		return err
	}
	for e, err := range series.Range(timeseries.InstantMin, timeseries.InstantMax) {
		if err != nil {
			return err
		}
		fmt.Fprintln(out, "  entry", e.At, e.Values, e.Tag)
	}
	return nil
}

// checkModel compares the model with the contents of one replica.
func (sim *simulation) checkModel(r snapshotReader) {
	for _, key := range sim.model.order {
		item := sim.model.items[key]
		value, ok, err := r.find(key)
		switch {
		case err != nil:
			sim.t.Errorf("%s: %v", key, err)
		case ok && value != item.value:
			sim.t.Errorf("%s is %.50q, want %.50q", key, value, item.value)
		case ok && item.deleted:
			sim.t.Errorf("%s was deleted, and has reappeared", key)
		case !ok && item.acked && !item.deleting:
			sim.t.Errorf("%s was acknowledged, and is lost", key)
		}
	}
	for _, key := range sortedKeys(sim.model.counters) {
		bounds := sim.model.counters[key]
		c, _, err := r.store.Counter(r.tx, key, "likes")
		if err != nil || c.Total < bounds.acked+bounds.unackedDecrements || c.Total > bounds.acked+bounds.unackedIncrements {
			sim.t.Errorf("the counter of %s is %d, want %d to %d: %v", key, c.Total, bounds.acked+bounds.unackedDecrements, bounds.acked+bounds.unackedIncrements, err)
		}
	}
}

func sortedKeys[V any](m map[string]V) (list []string) {
	for key := range m {
		list = append(list, key)
	}
	slices.Sort(list)
	return list
}

// snapshotReader looks up the model's items in one snapshot.
type snapshotReader struct {
	store *bundle.Store
	tx    *storage.ReadTx
}

// find returns the value of the item with the given key, and whether the item exists. See
// model.items for the keys and values.
func (r snapshotReader) find(key string) (value string, ok bool, err error) {
	kind, rest, _ := strings.Cut(key, " ")
	switch kind {
	case "document":
		d, ok, err := r.store.Get(r.tx, rest)
		if err != nil || !ok {
			return "", false, err
		}
		v, _ := d.Data.Root().Field("v")
		text := string(v.Bytes(nil))
		return text, true, nil
	case "attachment":
		id, name, _ := strings.Cut(rest, " ")
		_, ok, err := r.store.Attachment(r.tx, id, name)
		return "", ok, err
	default:
		var id string
		var number int
		if _, err := fmt.Sscanf(rest, "%s %d", &id, &number); err != nil {
			return "", false, err
		}
		series, _, ok, err := r.store.Series(r.tx, id, "heart")
		if err != nil || !ok {
			return "", false, err
		}
		for e, err := range series.Range(entryTime(number), entryTime(number)) {
			if err != nil {
				return "", false, err
			}
			return fmt.Sprint(e.Values[0]), true, nil
		}
		return "", false, nil
	}
}

// checkIdentities checks that the cluster has not issued any identity value twice.
func (sim *simulation) checkIdentities() {
	for _, name := range sortedKeys(sim.model.identities) {
		for number, times := range sim.model.identities[name] {
			if times > 1 {
				sim.t.Errorf("the identity %s has issued the value %d to %d clients, want each value issued once", name, number, times)
			}
		}
	}
}

// checkVerification checks that the server's own comparison agrees with checkData.
func (sim *simulation) checkVerification(proc *process) {
	sim.waitUntil("the replicas can be compared", time.Minute, func() string {
		report, err := proc.Integrity().Verify(sim.t.Context(), integrity.VerifyRequest{Database: dbName})
		if err != nil {
			return err.Error()
		}
		if report.Different > 0 {
			sim.t.Errorf("%sthe comparison of the replicas has found %+v", sim.stagePrefix(), report.Differences)
		}
		return ""
	})
}
