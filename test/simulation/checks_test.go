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
	"github.com/rookerydb/rookery/internal/storage"
)

// convergeTimeout is the time that nodes have to converge once all faults have ended.
const convergeTimeout = 10 * time.Second

// checkCluster verifies the cluster after all faults have ended.
func (w *world) check(size int) {
	w.checkTasks(size)
	l := w.checkData(size)
	ctx, cancel := context.WithTimeout(w.t.Context(), 10*time.Second)
	defer cancel()
	if _, err := l.Propose(ctx, "", state.PutSettings{Name: dbName, Settings: []byte("{}")}); err != nil {
		w.t.Errorf("the cluster cannot commit a command: %v", err)
	}
	w.checkIdentities()
	w.checkRegisters(ctx, l)
}

// checkData waits until all replicas are equal, and compares one of them with the model. It returns
// the process of that replica.
func (w *world) checkData(size int) *process {
	w.waitUntil("all replicas have converged", convergeTimeout, func() string {
		if problem := w.divergence(size); problem != "" {
			return problem
		}
		for _, n := range w.replicaNodes(size) {
			if problem := wrongTotals(n.current().db(w.t.Context())); problem != "" {
				return n.address + ": " + problem
			}
		}
		return ""
	})
	w.tracef("all replicas have converged")
	holders := w.replicaNodes(size)
	l := holders[int(w.seed)%len(holders)].current()
	db := l.db(w.t.Context())
	w.checkOwned(db)
	err := db.View(func(tx *storage.ReadTx) error {
		w.checkModel(snapshotReader{db.Store(), tx})
		for c, err := range db.Store().Feed(tx, 0, bundle.Replicated) {
			if err != nil {
				return err
			}
			w.log.seen[kindName(c.Kind)]++
		}
		for err := range db.Store().Check(tx) {
			w.t.Errorf("the storage of %s: %v", l.node.address, err)
		}
		return nil
	})
	if err != nil {
		w.t.Error(err)
	}
	return l
}

func kindName(k bundle.Kind) string { return fmt.Sprint("kind ", k) }

// describeDivergence describes how the nodes differ, or returns "" if they have converged.
func (w *world) divergence(size int) string {
	var first, firstState string
	holders := w.replicaNodes(size)
	for i, n := range holders {
		l := n.current()
		if l == nil || l.Server == nil {
			return n.address + " is not running"
		}
		leader := l.Cluster().Leadership().Leader
		if leader == "" && w.failedLog == nil {
			return n.address + " knows of no leader"
		}
		db := l.db(w.t.Context())
		if db == nil {
			return n.address + " has not opened the database"
		}
		text, currentState := w.contents(l), stateDigest(l)
		if i == 0 {
			first, firstState = text, currentState
		}
		if currentState != firstState && w.failedLog == nil {
			return fmt.Sprintf("%s is at %s, %s at %s", holders[0].address, firstState, n.address, currentState)
		}
		if text != first {
			return fmt.Sprintf("%s and %s have different documents:\n%s\n%s\n%s", holders[0].address, n.address,
				lineDifference(first, text), describeKnowledge(holders[0].current()), describeKnowledge(l))
		}
	}
	return ""
}

// describeVectors formats a replica's known and settled change vectors: which writes it has, and
// what it knows about the other replicas.
func describeKnowledge(l *process) (text string) {
	db := l.db(context.Background())
	err := db.View(func(tx *storage.ReadTx) error {
		known, err := db.Store().KnownVector(tx)
		if err != nil {
			return err
		}
		settled, err := db.Store().SettledVector(tx)
		text = fmt.Sprintf("%s: known vector %s, settled vector %s", l.node.address, known, settled)
		return err
	})
	if err != nil {
		return err.Error()
	}
	return text
}

// holdsDatabase reports whether the cluster has assigned a replica of the database to n.
func (w *world) holdsDatabase(n *node) bool {
	l := w.nodes[0].current()
	if l == nil || l.Server == nil {
		return false
	}
	d, ok := l.Cluster().State().Database(dbName)
	return ok && d.Topology.Has(tagsOf(l)[n.address])
}

func lineDifference(a, b string) string {
	one, other := strings.Split(a, "\n"), strings.Split(b, "\n")
	for i := range min(len(one), len(other)) {
		if one[i] != other[i] {
			return "< " + strings.Join(one[i:min(len(one), i+8)], "\n< ") + "\n> " + strings.Join(other[i:min(len(other), i+8)], "\n> ")
		}
	}
	return fmt.Sprintf("%d and %d lines", len(one), len(other))
}

func stateDigest(l *process) string {
	s := l.Cluster().State()
	return fmt.Sprintf("%d %x", s.Index, sha256.Sum256(state.AppendState(nil, s)))
}

// dumpReplica returns everything in proc's replica of the database, as text that is comparable
// between nodes.
func (w *world) contents(l *process) string {
	var b strings.Builder
	db := l.db(w.t.Context())
	err := db.View(func(tx *storage.ReadTx) error {
		store := db.Store()
		for d, err := range store.ByID(tx, "") {
			if err != nil {
				return err
			}
			if d.Flags&docstore.FromIndex != 0 {
				continue // each replica writes its own output documents; see describeTotalsMismatch
			}
			current := fmt.Sprint(d.ChangeVector, " ", d.Flags, " ", string(d.Data.Text()))
			series := string(d.Extensions.TimeSeries)
			if strings.HasSuffix(d.ID, "/"+retentionTrigger) {
				series = "" // a series that retention empties is removed only on the node that runs the job
			}
			fmt.Fprintln(&b, d.ID, string(d.Extensions.Attachments), string(d.Extensions.Counters), series)
			// The revisions and conflicting versions are sorted below, because each node keeps them
			// in arrival order.
			var versions []string
			for r, err := range store.Revisions(tx, d.ID) {
				if err != nil {
					return err
				}
				versions = append(versions, fmt.Sprintln("  revision", r.ChangeVector, string(r.Data.Text())))
			}
			for v, err := range store.Versions(tx, d.ID) {
				if err != nil {
					return err
				}
				current = "in conflict" // d is whichever version reached this node first
				versions = append(versions, fmt.Sprintln("  version", v.ChangeVector, v.Deleted, string(v.Data.Text())))
			}
			fmt.Fprintln(&b, d.ID, current)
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

func writeSeries(to io.Writer, r snapshotReader, id string) error {
	series, _, ok, err := r.store.Series(r.tx, id, "heart")
	if err != nil || !ok {
		return err
	}
	for e, err := range series.Range(timeseries.InstantMin, timeseries.InstantMax) {
		if err != nil {
			return err
		}
		fmt.Fprintln(to, "  entry", e.At, e.Values, e.Tag)
	}
	return nil
}

// checkModel compares the model with the contents of one replica.
func (w *world) checkModel(r snapshotReader) {
	for _, key := range w.model.order {
		f := w.model.items[key]
		value, ok, err := r.find(key)
		switch {
		case err != nil:
			w.t.Errorf("%s: %v", key, err)
		case ok && value != f.value:
			w.t.Errorf("%s is %.50q, want %.50q", key, value, f.value)
		case ok && f.deleted:
			w.t.Errorf("%s was deleted, and has reappeared", key)
		case !ok && f.acked && !f.deleting:
			w.t.Errorf("%s was acknowledged, and is lost", key)
		}
	}
	for _, key := range sortedKeys(w.model.counters) {
		s := w.model.counters[key]
		c, _, err := r.store.Counter(r.tx, key, "likes")
		if err != nil || c.Total < s.acked+s.unackedDecrements || c.Total > s.acked+s.unackedIncrements {
			w.t.Errorf("the counter of %s is %d, want %d to %d: %v", key, c.Total, s.acked+s.unackedDecrements, s.acked+s.unackedIncrements, err)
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
func (w *world) checkIdentities() {
	for _, name := range sortedKeys(w.model.identities) {
		for number, times := range w.model.identities[name] {
			if times > 1 {
				w.t.Errorf("%s has issued the value %d to %d clients", name, number, times)
			}
		}
	}
}
