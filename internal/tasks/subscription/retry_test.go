package subscription_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/feed"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

func (ft *fakeTask) retryDeadLetters() {
	ft.t.Helper()
	if _, err := ft.deadLetters().Retry(ft.t.Context(), deadletter.Selection{All: true}, time.Now()); err != nil {
		ft.t.Fatal(err)
	}
}

// The delay doubles from one second up to RetryAfterMax, and the count of failures survives a
// failover. The first failure is reported for "A", because IDs are case-insensitive.
func TestRetries_BackOffUntilDocumentBecomesDeadLetter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		n.put("a", "b")
		task := n.startOrders(options{Retries: 4, RetryAfterMax: 3 * time.Second})
		w := task.connect(workerOptions{}).wantBatch("a b").ack("A")
		task.wantRecords("a Retrying 1")
		w.wantBatchAfter(time.Second, "a").ack("a").wantBatchAfter(2*time.Second, "a").ack("a")
		task.failOver()
		w = task.connect(workerOptions{}).wantBatchAfter(3*time.Second, "a")
		if try := w.batch.Items[0].Try; try != 4 {
			t.Errorf("Try = %d, want 4", try)
		}
		w.ack("a")
		task.wantRecords("a Dead 4")
		if got := w.nextWithin(time.Hour); got != "" || n.hub.Status("orders").Errors[0].Message != "no stock" {
			t.Errorf("got batch %q and status %+v, want no batch and the worker's error in the status", got, n.hub.Status("orders"))
		}
		task.retryDeadLetters()
		w.wantBatch("a").ack().wantBatch("")
		task.wantRecords()
	})
}

// fakeReplicas is a feed.Replicas whose progress the test controls. The field replicated is the
// etag that the other replica has reached. To let that replica catch up for good, the test sets it
// to math.MaxInt64 and closes caughtUp.
type fakeReplicas struct {
	replicated atomic.Int64
	caughtUp   chan struct{}
}

func (r *fakeReplicas) Replicated() (int64, bool, <-chan struct{}) {
	if etag := r.replicated.Load(); etag == math.MaxInt64 {
		return etag, true, nil
	}
	return r.replicated.Load(), true, r.caughtUp
}

func (r *fakeReplicas) ReplicatedToAll() int64 { return r.replicated.Load() }

func TestRetries_AckWaitsUntilAnotherReplicaHasTheRecord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		other := &fakeReplicas{caughtUp: make(chan struct{})}
		n := newNode(t, nil, subscription.Options{Replicas: other})
		n.put("a")
		other.replicated.Store(1)
		task := n.startOrders(options{Retries: 1})
		w := task.connect(workerOptions{}).wantBatch("a")
		start := time.Now()
		time.AfterFunc(10*time.Millisecond, func() {
			other.replicated.Store(math.MaxInt64)
			close(other.caughtUp)
		})
		w.ack("a")
		saved, _ := changevector.Parse(feed.ChangeVector(task.saved))
		if len(saved) != 1 || saved[0].Etag < 1 || time.Since(start) != 10*time.Millisecond {
			t.Errorf("confirmed after %v, with %q saved for other replicas; want 10ms and a change vector with one entry", time.Since(start), saved)
		}
	})
}

func TestRetries_AreUnlimitedByDefault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		n.put("a")
		task := n.startOrders(options{})
		w := task.connect(workerOptions{}).wantBatch("a")
		for i := range 12 {
			w.ack("a").wantBatchAfter(min(time.Second<<i, 15*time.Minute), "a")
		}
		if err := w.Ack(t.Context(), w.batch.ID, []failure{{ID: "a", RetryAfter: time.Hour}}); err != nil {
			t.Fatal(err)
		}
		w.wantBatchAfter(time.Hour, "a")
	})
}

func TestRetries_EndWhenDocumentIsChangedOrDeleted(t *testing.T) {
	// with a limit of 1, the failed documents become dead letters; with 2, retries
	for retries := 1; retries <= 2; retries++ {
		synctest.Test(t, func(t *testing.T) {
			n := newDefaultNode(t)
			n.put("changed", "deleted")
			task := n.startOrders(options{Retries: retries})
			w := task.connect(workerOptions{}).wantBatch("changed deleted").ack("changed", "deleted").wantBatch("")
			n.put("changed")
			w.wantBatch("changed").ack().wantBatch("")
			n.db.MustDo(&database.Delete{ID: "deleted"})
			task.wantRecords()
		})
	}
}

func TestRetries_BlockTheirOrderingKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		n.put("a:x", "b:x", "c:y")
		task := n.startOrders(options{OrderBy: "Customer", Retries: 2, RetryAfter: time.Minute})
		task.connect(workerOptions{}).wantBatch("a b c").ack("a", "b")
		task.wantRecords("a Retrying 1")
		n.put("d:x", "e:y")
		task.failOver()
		w := task.connect(workerOptions{}).wantBatch("e").ack().wantBatchAfter(time.Minute, "a b d").ack("a")
		task.wantRecords("a Dead 2")

		// Discarding a retry also unblocks its key.
		w.wantBatch("b d").ack("b").wantBatch("")
		if _, err := task.deadLetters().Discard(t.Context(), deadletter.Selection{IDs: []string{"b"}}); err != nil {
			t.Fatal(err)
		}
		if got := w.nextWithin(2 * time.Second); got != "d" {
			t.Errorf("batch = %q, want d", got)
		}
	})
}

// The position must not wait for a retry, however many documents follow it.
func TestRetries_OfOneKeyDoNotStopOthers(t *testing.T) {
	if testing.Short() {
		t.Skip("stores 20,000 documents; the model test covers this at a small scale")
	}
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		const docs = 20_000
		n.putMany(docs, func(i int) string { return fmt.Sprintf(`"Key":%d`, i%100) })
		task := n.startOrders(options{OrderBy: "Key", Retries: 2, RetryAfter: time.Hour})
		w := task.connect(workerOptions{MaxDocs: 1000})
		w.nextWithin(time.Second)
		for w.ack("o/0"); w.nextWithin(time.Second) != ""; w.ack() {
			continue
		}
		if task.handled != docs-docs/100 {
			t.Fatalf("%d documents were handled, want all, apart from any that a retry still blocks", task.handled)
		}
		task.failOver()
		var want []string
		for i := 0; i < docs; i += 100 {
			want = append(want, fmt.Sprint("o/", i))
		}
		w = task.connect(workerOptions{})
		if got := w.nextWithin(time.Hour); got != strings.Join(want, " ") {
			t.Fatalf("batch = %s, want all documents of the blocked key in order", got)
		}
		w.ack()
		task.wantRecords()
	})
}

// More dead letters are retried than fit into memory at once.
func TestRetries_OfManyDeadLettersAreLoadedIncrementally(t *testing.T) {
	if testing.Short() {
		t.Skip("stores 40,000 documents")
	}
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		const docs = 40_000
		n.putMany(docs, numberField)
		task := n.startOrders(options{Retries: 1})
		w := task.connect(workerOptions{})
		for ids := w.nextWithin(time.Second); ids != ""; ids = w.nextWithin(time.Second) {
			w.ack(strings.Fields(ids)...)
		}
		for task.retryDeadLetters(); w.nextWithin(time.Minute) != ""; w.ack() {
			continue
		}
		if task.wantRecords(); task.handled != docs {
			t.Errorf("%d documents were handled, want all, apart from any that a retry still blocks", task.handled)
		}
	})
}

// The official clients' workers can report a failure only by disconnecting. Here a worker
// disconnects whenever its batch has o/41. The subscription must isolate that document by halving
// the batches, and make it a dead letter.
func TestRetries_FindThePoisonDocumentOfLostBatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		n.putMany(100, numberField)
		task := n.startOrders(options{Retries: 2})
		crashes := 0
		for w := task.connect(workerOptions{}); w.nextWithin(time.Minute) != ""; {
			if !slices.Contains(strings.Fields(batchIDs(w.batch)), "o/41") {
				w.ack()
				continue
			}
			w.Close()
			w, crashes = task.connect(workerOptions{}), crashes+1
		}
		if task.wantRecords("o/41 Dead 2"); task.handled != 99 || crashes > 10 {
			t.Errorf("%d documents were handled, after %d crashes; want 99 after at most 10", task.handled, crashes)
		}

		// A single disconnect creates no dead letter, and without the option Retries no number of
		// disconnects does.
		n.put("a")
		once := n.create("once", "from Orders where id() = 'a'", options{Retries: 1}).start()
		once.connect(workerOptions{}).wantBatch("a").Close()
		once.connect(workerOptions{}).wantBatch("a")
		n.put("b")
		plain := n.create("plain", "from Orders where id() in ('a', 'b')", options{}).start()
		for range 5 {
			plain.connect(workerOptions{}).wantBatch("a b").Close()
		}
	})
}

func TestVisibilityTimeout_RedeliversBatchToAnotherWorker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		n.put("a", "b")
		task := n.startOrders(options{VisibilityTimeout: 10 * time.Second})
		slow, other := task.connectConcurrent(0), task.connectConcurrent(0)
		slow.wantBatch("a")
		other.wantBatch("b").ack()
		advanceTime(9 * time.Second)
		if err := n.hub.Extend("orders", slow.batch.ID, 0); err != nil {
			t.Fatal(err)
		}
		other.wantBatchAfter(10*time.Second, "a").ack()
		_ = wantError[*subscription.BatchExpiredError](t, slow.Ack(t.Context(), slow.batch.ID, nil), "not in flight")
		n.hub.Drop("orders", "")

		// A hung worker is replaced by its standby. A batch that times out repeatedly is split.
		n.put("c", "d")
		hung := task.connect(workerOptions{}).wantBatch("c d")
		standby := task.connectAsync(t.Context(), subscription.WaitForFree)
		advanceTime(10 * time.Second)
		wantConnects(t, "accepted", standby)
		_ = wantError[*subscription.ClosedError](t, hung.Err(), "visibility timeout")
		standby.worker.wantBatch("c d").wantBatchAfter(10*time.Second, "c").ack().wantBatch("d")
	})
}

// Each "a" in a batch is another revision of that document. A failure reported for "a" counts
// against its oldest revision in the batch, and the later ones are redelivered after it. They are
// handled once the oldest has become a dead letter.
func TestRevisions_AreDeliveredInOrderAndFailIndividually(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		n.db.Store().Configure(func(cfg *docpolicy.Config) {
			cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{}}
		})
		n.put("a", "a:x", "b")
		task := n.create("steps", "from Orders (Revisions = true)", options{Retries: 2}).start()
		w := task.connect(workerOptions{}).wantBatch("a a b")
		first := w.batch.Items[0].ChangeVector
		w.ack("a")
		n.put("a:y")
		task.failOver()
		w = task.connect(workerOptions{}).wantBatchAfter(time.Second, "a a a")
		if got := w.batch.Items[0].ChangeVector; got != first {
			t.Errorf("got %s first, want %s", got, first)
		}
		w.ack("a").wantBatch("a a").ack()
		task.wantRecords("a Dead 2")
	})
}

// clusterPut is the command that applies a cluster-wide put of the document "a".
type clusterPut struct {
	index      int64
	collection string
}

func (c clusterPut) SizeBytes() int          { return 0 }
func (c clusterPut) Traits() database.Traits { return database.Ordinary }

func (c clusterPut) Run(tx *storage.WriteTx, store *bundle.Store) error {
	data, err := jsondoc.Parse(fmt.Appendf(nil, `{"@metadata":{"@collection":%q}}`, c.collection))
	if err != nil {
		return err
	}
	clusterTx := docstore.ClusterTx{Index: c.index, ID: "c123456789012345678901", At: time.Now()}
	return store.ApplyClusterWrite(tx, &docstore.ClusterWrite{Tx: clusterTx, ID: "a", Data: data})
}

// The delete revision and the put revision of a cluster-wide change of collection have the same
// change vector. Each gets its own dead letter, and is retried as it was first delivered.
func TestRevisions_OfCollectionChangeAreRetriedSeparately(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newDefaultNode(t)
		n.db.Store().Configure(func(cfg *docpolicy.Config) {
			cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{}}
		})
		task := n.create("steps", "from @all_docs (Revisions = true)", options{Retries: 1}).start()
		n.db.MustDo(clusterPut{1, "Old"})
		w := task.connect(workerOptions{}).wantBatch("a").ack()
		n.db.MustDo(clusterPut{2, "New"})
		readPair := func() []string {
			items := w.wantBatch("a a").batch.Items
			return []string{string(items[0].Data), string(items[1].Data)}
		}
		want := readPair()
		w.ack("a").wantBatch("a").ack("a")
		task.wantRecords("a Dead 1", "a Dead 1")

		task.retryDeadLetters()
		if got := readPair(); !slices.Equal(got, want) {
			t.Errorf("the retries are %q, want %q", got, want)
		}
		w.ack()
		task.wantRecords()
	})
}

func TestScriptErrors_CountAsFailedDeliveriesOnlyWithRetryLimit(t *testing.T) {
	if testing.Short() {
		t.Skip("starts the script engine")
	}
	synctest.Test(t, func(t *testing.T) {
		scripts := script.New(script.Options{RuntimesMax: 2})
		t.Cleanup(scripts.Close)
		n := newNode(t, scripts, subscription.Options{})
		n.put("a:bad", "b:good")
		const query = `declare function f(o) { if (o.Customer == 'bad') throw new Error('boom'); return o; } from Orders as o select f(o)`
		w := n.create("plain", query, options{}).start().connect(workerOptions{}).wantBatch("a b")
		if got := w.batch.Items[0].Exception; !strings.Contains(got, "boom") {
			t.Errorf("Exception = %q, want it to contain boom", got)
		}
		task := n.create("retried", query, options{Retries: 2}).start()
		task.connect(workerOptions{}).wantBatch("b").ack().nextWithin(time.Minute)
		task.wantRecords("a Dead 2")
	})
}
