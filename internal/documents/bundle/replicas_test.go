package bundle_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// replica is one replica of a database. Tests replicate its changes by passing the items of its
// feed to other replicas.
type replica struct {
	env   *storage.Env
	store *bundle.Store
	// grouped is the value last passed to setGrouped: whether the store assumes that other replicas
	// exist.
	grouped bool
}

// cleanupTB is a *testing.T or a *rapid.T. A property passes the latter, so that its replicas are
// closed after each history, and not only at the end of the test.
type cleanupTB interface {
	rapid.TB
	Cleanup(func())
}

// newReplicas returns three replicas. Each has its own database ID, as real replicas do, and the
// first two share a node tag. They use one clock, which advances by a second on each reading.
func newReplicas(t cleanupTB) []*replica {
	t.Helper()
	now := time.Unix(1e9, 0)
	clock := func() time.Time { now = now.Add(time.Second); return now }
	return []*replica{
		newReplicaWithClock(t, "A", "0123456789012345678901", clock), newReplicaWithClock(t, "A", "x123456789012345678901", clock),
		newReplicaWithClock(t, "B", "y123456789012345678901", clock),
	}
}

func newReplica(t cleanupTB, tag, id string) *replica {
	t.Helper()
	return newReplicaWithClock(t, tag, id, func() time.Time { return time.Unix(1e9, 0) })
}

func newReplicaWithClock(t cleanupTB, tag, id string, now func() time.Time) *replica {
	t.Helper()
	env, err := storage.Open(storage.Options{
		FS: memfs.New(memfs.WithoutCrashTracking()), Dir: "db", ManualFlush: true, Rand: rand.New(rand.NewPCG(1, 2)),
		Now: func() time.Time { return time.Unix(1e9, 0) },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := env.Close(); err != nil {
			t.Error(err)
		}
	})
	return &replica{env: env, store: bundle.New(bundle.Options{
		NodeTag: tag, DatabaseID: id, Rand: rand.New(rand.NewPCG(1, 2)), Now: now,
	})}
}

func (r *replica) update(t rapid.TB, fn func(tx *storage.WriteTx) error) {
	t.Helper()
	if err := r.env.Update(fn); err != nil {
		t.Fatal(err)
	}
}

func (r *replica) view(t rapid.TB, fn func(tx *storage.ReadTx)) {
	t.Helper()
	if err := r.env.View(func(tx *storage.ReadTx) error { fn(tx); return nil }); err != nil {
		t.Fatal(err)
	}
}

func (r *replica) put(t rapid.TB, id string) {
	t.Helper()
	r.update(t, func(tx *storage.WriteTx) error {
		doc, err := jsondoc.Parse([]byte(`{"a":1}`))
		if err == nil {
			_, err = r.store.Put(tx, docstore.Put{ID: id, Data: doc, Expected: docstore.Any()})
		}
		return err
	})
}

func (r *replica) delete(t rapid.TB, id string) {
	t.Helper()
	r.update(t, func(tx *storage.WriteTx) error {
		_, _, err := r.store.Delete(tx, id, docstore.Any())
		return err
	})
}

func (r *replica) exists(t rapid.TB, id string) (ok bool) {
	t.Helper()
	r.view(t, func(tx *storage.ReadTx) { _, ok, _ = r.store.Get(tx, id) })
	return ok
}

func (r *replica) changeCounter(t rapid.TB, id string, op counter.Op) {
	t.Helper()
	r.update(t, func(tx *storage.WriteTx) error {
		_, err := r.store.ChangeCounters(tx, id, []counter.Op{op})
		return err
	})
}

// counters returns the visible counter values of a document.
func (r *replica) counters(t rapid.TB, id string) map[string]int64 {
	t.Helper()
	values := map[string]int64{}
	r.view(t, func(tx *storage.ReadTx) {
		for c, err := range r.store.Counters(tx, id) {
			if err != nil {
				t.Fatal(err)
			}
			values[c.Name] = c.Total
		}
	})
	return values
}

// encodedItem is an item as it is sent between replicas.
type encodedItem []byte

// feed returns the items for all changes after the given etag.
func (r *replica) feed(t rapid.TB, after int64) (items []encodedItem) {
	t.Helper()
	r.view(t, func(tx *storage.ReadTx) {
		for c, err := range r.store.Feed(tx, after, bundle.ReplicatedKinds) {
			if err != nil {
				t.Fatal(err)
			}
			item, ok, err := r.store.MakeItem(tx, c)
			if err != nil {
				t.Fatal(err)
			}
			if ok {
				items = append(items, bundle.AppendItem(nil, &item))
			}
		}
	})
	return items
}

// apply stores items in one transaction, and reports whether they changed anything.
func (r *replica) apply(t rapid.TB, items ...encodedItem) (changed bool) {
	t.Helper()
	r.update(t, func(tx *storage.WriteTx) error {
		before, err := r.store.LastEtag(tx)
		for _, data := range items {
			var item bundle.Item
			if err == nil {
				item, _, err = bundle.DecodeItem(data)
			}
			if err == nil {
				err = r.store.Apply(tx, &item, nil)
			}
		}
		if err != nil {
			return err
		}
		after, err := r.store.LastEtag(tx)
		changed = after > before
		return err
	})
	return changed
}

// check fails the test if the store is inconsistent.
func (r *replica) check(t rapid.TB) {
	t.Helper()
	r.view(t, func(tx *storage.ReadTx) {
		for err := range r.store.Check(tx) {
			t.Fatal(err)
		}
	})
}

// converge exchanges all changes between the replicas until none of them changes.
func converge(t rapid.TB, replicas []*replica) {
	t.Helper()
	for range 10 {
		changed := false
		for _, from := range replicas {
			items := from.feed(t, 0)
			for _, to := range replicas {
				changed = to != from && to.apply(t, items...) || changed
			}
		}
		if !changed {
			return
		}
	}
	t.Fatal("the replicas do not converge")
}

// extensionLists returns a document's list of counters followed by its list of time series, both as
// JSON text.
func (r *replica) extensionLists(t rapid.TB, id string) (lists string) {
	t.Helper()
	r.view(t, func(tx *storage.ReadTx) {
		d, _, err := r.store.Get(tx, id)
		if err != nil {
			t.Fatal(err)
		}
		lists = string(d.Extensions.Counters) + string(d.Extensions.TimeSeries)
	})
	return lists
}

// Replicas end up with the same counters and counter lists, even if the replicated items are
// delivered out of order or repeatedly. The final puts recreate deleted documents, so that hidden
// counters are compared too.
func TestReplicas_AgreeOnCounters(t *testing.T) {
	documents := []string{"users/1", "users/2"}
	rapid.Check(t, func(rt *rapid.T) {
		replicas := newReplicas(rt)
		for _, r := range replicas {
			r.put(rt, documents[0])
		}
		// items that were sent; each may be delivered to any replica, any number of times
		var inFlight []encodedItem
		drawReplica := func(t *rapid.T) *replica { return rapid.SampledFrom(replicas).Draw(t, "replica") }
		rt.Repeat(map[string]func(*rapid.T){
			"put":    func(t *rapid.T) { drawReplica(t).put(t, rapid.SampledFrom(documents).Draw(t, "id")) },
			"delete": func(t *rapid.T) { drawReplica(t).delete(t, rapid.SampledFrom(documents).Draw(t, "id")) },
			"change counter": func(t *rapid.T) {
				r, id := drawReplica(t), rapid.SampledFrom(documents).Draw(t, "id")
				if r.exists(t, id) {
					r.changeCounter(t, id, rapid.Custom(drawOp).Draw(t, "op"))
				}
			},
			"send": func(t *rapid.T) { inFlight = append(inFlight, drawReplica(t).feed(t, 0)...) },
			"deliver": func(t *rapid.T) {
				if len(inFlight) > 0 {
					drawReplica(t).apply(t, rapid.SampledFrom(inFlight).Draw(t, "item"))
				}
			},
			"": func(t *rapid.T) {
				for _, r := range replicas {
					r.check(t)
				}
			},
		})
		converge(rt, replicas)
		for _, id := range documents {
			for _, r := range replicas {
				r.put(rt, id)
				r.check(rt)
				if diff := cmp.Diff(replicas[0].counters(rt, id), r.counters(rt, id)); diff != "" {
					rt.Fatalf("counters of %s differ between replicas:\n%s", id, diff)
				}
				if a, b := replicas[0].extensionLists(rt, id), r.extensionLists(rt, id); a != b {
					rt.Fatalf("%s lists %s on one replica and %s on another", id, a, b)
				}
			}
		}
	})
}

// Deleting a document removes, on every replica, the increments that the deleting replica had seen,
// even if the document is recreated. Concurrent increments survive.
func TestReplicas_DeleteRemovesObservedCounters(t *testing.T) {
	replicas := newReplicas(t)
	a, b := replicas[0], replicas[1]
	for _, r := range replicas {
		r.put(t, "users/1")
	}
	a.changeCounter(t, "users/1", counter.Op{Kind: counter.Increment, Name: "likes", Value: 100})
	staleItems := a.feed(t, 0)
	converge(t, replicas)
	a.delete(t, "users/1")
	b.changeCounter(t, "users/1", counter.Op{Kind: counter.Increment, Name: "likes", Value: 7})
	if got := a.counters(t, "users/1"); len(got) > 0 {
		t.Errorf("a deleted document has the counters %v, want none", got)
	}
	for _, item := range staleItems {
		a.apply(t, item) // a repeated delivery
	}
	converge(t, replicas)
	a.put(t, "users/1")
	converge(t, replicas)
	for _, r := range replicas {
		if diff := cmp.Diff(map[string]int64{"likes": 7}, r.counters(t, "users/1")); diff != "" {
			t.Errorf("counters of the recreated document (-want +got):\n%s", diff)
		}
		if r.extensionLists(t, "users/1") != `["likes"]` {
			t.Errorf("the document lists %s, want only the counter likes", r.extensionLists(t, "users/1"))
		}
		r.check(t)
	}
}

// Applying replicated counters does not count as a write of the receiving replica. There, the
// counter group and the document get the same change vectors as on the sender. Only a later local
// write adds an entry for the receiving replica.
func TestApplyCounters_AddsNoVectorEntry(t *testing.T) {
	replicas := newReplicas(t)
	a, b := replicas[0], replicas[2]
	for _, r := range replicas {
		r.put(t, "users/1")
	}
	vectors := func(r *replica) (groupVector, documentVector string) {
		r.view(t, func(tx *storage.ReadTx) {
			c, _, _ := r.store.Counter(tx, "users/1", "x")
			d, _, _ := r.store.Get(tx, "users/1")
			groupVector, documentVector = c.ChangeVector, d.ChangeVector
		})
		return groupVector, documentVector
	}
	converge(t, replicas)
	a.changeCounter(t, "users/1", counter.Op{Kind: counter.Increment, Name: "x", Value: 1})
	sentGroupVector, documentVector := vectors(a)
	items := a.feed(t, 0)
	if !b.apply(t, items...) || b.apply(t, items...) {
		t.Error("want the items to change the replica the first time only")
	}
	if groupVector, got := vectors(b); groupVector != sentGroupVector || got != documentVector {
		t.Errorf("the counter group and the document have vectors %s and %s, want %s and %s", groupVector, got, sentGroupVector, documentVector)
	}
	b.changeCounter(t, "users/1", counter.Op{Kind: counter.Increment, Name: "x", Value: 1})
	if got, _ := vectors(b); len(got) <= len(sentGroupVector) {
		t.Errorf("vector after a local write = %s, want the replicated entry and a local one", got)
	}
}
