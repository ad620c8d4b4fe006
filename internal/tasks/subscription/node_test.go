package subscription_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/database/databasetest"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

const databaseID = "kR0AAAAAAAAAAAAAAAAAAA"

type (
	options       = state.SubscriptionOptions
	workerOptions = subscription.WorkerOptions
	failure       = subscription.Failure
)

// node is a Hub on a real database. It also implements subscription.Cluster, as node A of a fake
// cluster with the nodes A and B.
type node struct {
	t   testing.TB
	db  *databasetest.DB
	hub *subscription.Hub

	mu      sync.Mutex
	state   *state.State
	changed chan struct{}
}

func newDefaultNode(t testing.TB) *node {
	t.Helper()
	return newNode(t, nil, subscription.Options{})
}

// newNode returns a node whose Hub has the options o. scripts may be nil if no query needs the
// script engine.
func newNode(t testing.TB, scripts *script.Engine, o subscription.Options) *node {
	t.Helper()
	s, err := state.DecodeState([]byte(`{"Version":1,"Index":1,"ClusterID":"c","Nodes":[{"Tag":"A","URL":"http://a"}],"TopologyEtag":1}`))
	if err != nil {
		t.Fatal(err)
	}
	n := &node{t: t, db: databasetest.OpenWith(t, time.Now(), scripts), state: s, changed: make(chan struct{})}
	n.apply(state.RaiseVersion{To: state.SubscriptionsVersion})
	n.apply(state.AddNode{URL: "http://b", Address: "b", Instance: "b", RaftID: 101})
	n.apply(state.ChangeRole{Tag: "B", Role: state.Member})
	n.apply(state.CreateDatabase{
		Name: "db1", Record: json.RawMessage(`{"Topology":{"Members":["A","B"]}}`), DatabaseID: databaseID,
		TopologyID: databaseID, ClusterTransactionID: databaseID,
	})
	o.DB, o.DatabaseID, o.Cluster = n.db.DB, databaseID, n
	n.hub = subscription.New(o)
	t.Cleanup(func() {
		n.hub.Close()
		n.db.MustClose()
	})
	return n
}

func (n *node) Tag() string                        { return "A" }
func (n *node) HasLeader() (bool, <-chan struct{}) { return true, nil }
func (n *node) Barrier(context.Context) error      { return nil }

func (n *node) Changed() (*state.State, <-chan struct{}) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.state, n.changed
}

func (n *node) apply(cmd state.Command) {
	n.t.Helper()
	n.mu.Lock()
	defer n.mu.Unlock()
	next, result := state.Apply(n.state, state.Entry{Index: n.state.Index + 1, Term: 1, Command: cmd})
	if result.Err != nil {
		n.t.Fatal(result.Err)
	}
	close(n.changed)
	n.state, n.changed = next, make(chan struct{})
}

// put stores orders, each given as "id" or "id:customer".
func (n *node) put(orders ...string) {
	n.t.Helper()
	for _, order := range orders {
		id, customer, _ := strings.Cut(order, ":")
		n.db.MustPut(id, fmt.Sprintf(`{"Customer":%q,"@metadata":{"@collection":"Orders"}}`, customer))
	}
}

// putMany stores the orders o/0, o/1 and so on, with the fields returned by the callback.
func (n *node) putMany(count int, fields func(i int) string) {
	n.t.Helper()
	var batch database.Batch
	for i := range count {
		data, err := jsondoc.Parse(fmt.Appendf(nil, `{%s,"@metadata":{"@collection":"Orders"}}`, fields(i)))
		if err != nil {
			n.t.Fatal(err)
		}
		batch.Commands = append(batch.Commands, &database.Put{In: docstore.Put{ID: fmt.Sprint("o/", i), Data: data}})
		if len(batch.Commands) == 1000 || i == count-1 {
			n.db.MustDo(&batch)
			batch = database.Batch{}
		}
	}
}

// numberField is an argument for putMany that gives each order the field N with its number.
func numberField(i int) string { return fmt.Sprintf(`"N":%d`, i) }

// fakeTask implements subscription.Task, and controls the subscription's run.
type fakeTask struct {
	*node
	def state.Subscription
	// stop cancels the run that start has begun, and returns the error of Hub.Run.
	stop func() error

	mu sync.Mutex
	// position is the last position passed to Advance, and saved is its value at the last
	// successful Save.
	position, saved string
	// handled is the sum of the arguments of Count.
	handled int64
	// saveErr and confirmErr are the errors that Save and Confirm return.
	saveErr, confirmErr error
}

func (ft *fakeTask) withLock(f func()) {
	ft.mu.Lock()
	defer ft.mu.Unlock()
	f()
}

func (ft *fakeTask) Position() (p string) { ft.withLock(func() { p = ft.position }); return p }

func (ft *fakeTask) Advance(p string) { ft.withLock(func() { ft.position = p }) }

func (ft *fakeTask) AddProcessed(n int64)                 { ft.withLock(func() { ft.handled += n }) }
func (ft *fakeTask) Report(error)                         {}
func (ft *fakeTask) Connected()                           {}
func (ft *fakeTask) Term(context.Context) (uint64, error) { return 7, nil }

func (ft *fakeTask) Confirm(context.Context) (err error) {
	ft.withLock(func() { err = ft.confirmErr })
	return err
}

func (ft *fakeTask) Save(context.Context) (err error) {
	ft.withLock(func() {
		if err = ft.saveErr; err == nil {
			ft.saved = ft.position
		}
	})
	return err
}

// create defines a subscription, without running it. This node owns it, because it is the task's
// preferred node (Assignment.Mentor).
func (n *node) create(name, query string, o options) *fakeTask {
	n.t.Helper()
	def := state.Subscription{Name: name, Query: query, SubscriptionOptions: o}
	n.apply(state.CreateSubscription{Name: "db1", DatabaseID: databaseID, Subscription: def, Assign: state.Assignment{Mentor: "A"}})
	s, _ := n.Changed()
	d, _ := s.Database("db1")
	def, _ = d.Subscription(name)
	return &fakeTask{node: n, def: def}
}

// startOrders creates and runs a subscription to all orders.
func (n *node) startOrders(o options) *fakeTask { return n.create("orders", "from Orders", o).start() }

func (ft *fakeTask) start() *fakeTask {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() {
		_, err := ft.hub.Run(ctx, ft.def, ft)
		ended <- err
	}()
	stop := sync.OnceValue(func() error { cancel(); return <-ended })
	ft.stop = stop
	ft.t.Cleanup(func() { _ = stop() })
	return ft
}

// failOver restarts the run from the saved position, as a new owner would.
func (ft *fakeTask) failOver() {
	ft.t.Helper()
	if err := ft.stop(); err != nil {
		ft.t.Fatal(err)
	}
	ft.withLock(func() { ft.position = ft.saved })
	ft.start()
}

// wantRecords checks the stored retries and dead letters. Each is given as its document ID, its
// state and its number of failed deliveries, such as "a Retrying 1" or "a Dead 2".
func (ft *fakeTask) wantRecords(want ...string) {
	ft.t.Helper()
	synctest.Wait()
	var got []string
	ft.db.MustView(func(tx *storage.ReadTx) error {
		for e, err := range ft.deadLetters().All(tx, deadletter.AnyState) {
			if err != nil {
				return err
			}
			got = append(got, fmt.Sprint(e.ID, " ", e.State(), " ", e.Tries))
		}
		return nil
	})
	if slices.Sort(got); !slices.Equal(got, want) {
		ft.t.Fatalf("got the records %q, want %q", got, want)
	}
}

func (ft *fakeTask) deadLetters() deadletter.List {
	return deadletter.List{DB: ft.db.DB, Task: ft.def.ID}
}

// worker wraps a subscription.Worker, and fails the test on errors. batch is the last batch that it
// has received.
type worker struct {
	*subscription.Worker
	t     testing.TB
	batch *subscription.Batch
}

func (ft *fakeTask) connect(o workerOptions) *worker {
	ft.t.Helper()
	w, err := ft.hub.Connect(ft.t.Context(), ft.def.Name, o)
	if err != nil {
		ft.t.Fatal(err)
	}
	return &worker{Worker: w, t: ft.t}
}

func (ft *fakeTask) connectConcurrent(maxDocs int) *worker {
	ft.t.Helper()
	return ft.connect(workerOptions{Strategy: subscription.Concurrent, MaxDocs: maxDocs})
}

// nextWithin returns the IDs of the next batch, or "" if none arrives within d.
func (w *worker) nextWithin(d time.Duration) string {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.t.Context(), d)
	defer cancel()
	b, err := w.Next(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		return ""
	}
	if err != nil {
		w.t.Fatal(err)
	}
	w.batch = b
	return batchIDs(b)
}

// wantBatch checks the space-separated IDs of the batch that is ready now. If ids is empty, there
// must be no batch.
func (w *worker) wantBatch(ids string) *worker {
	w.t.Helper()
	if got := w.nextWithin(time.Microsecond); got != ids {
		w.t.Fatalf("got the batch %q, want %q", got, ids)
	}
	return w
}

// wantBatchAfter checks that a batch arrives after exactly d.
func (w *worker) wantBatchAfter(d time.Duration, ids string) *worker {
	w.t.Helper()
	start := time.Now()
	if got := w.nextWithin(24 * time.Hour); got != ids || time.Since(start).Round(time.Millisecond) != d {
		w.t.Fatalf("got the batch %q after %v, want %q after %v", got, time.Since(start), ids, d)
	}
	return w
}

// ack acknowledges the last batch, and reports the given documents as failed.
func (w *worker) ack(failed ...string) *worker {
	w.t.Helper()
	var failures []failure
	for _, id := range failed {
		failures = append(failures, failure{ID: id, Error: "no stock"})
	}
	if err := w.Ack(w.t.Context(), w.batch.ID, failures); err != nil {
		w.t.Fatal(err)
	}
	return w
}

func batchIDs(b *subscription.Batch) string {
	var ids []string
	for _, item := range b.Items {
		ids = append(ids, item.ID)
	}
	return strings.Join(ids, " ")
}

// wantError checks that err has the type E and that its message contains text, and returns it as an
// E.
func wantError[E error](t testing.TB, err error, text string) E {
	t.Helper()
	e, ok := errors.AsType[E](err)
	if !ok || !strings.Contains(err.Error(), text) {
		t.Fatalf("got the error %v, want a %T with %q", err, e, text)
	}
	return e
}

func advanceTime(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}
