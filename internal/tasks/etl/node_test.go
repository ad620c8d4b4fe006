package etl_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/database/databasetest"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/etl"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/load/loadtest"
)

const (
	taskKey = 7
	// throwingScript throws in its second line for documents with Bad set.
	throwingScript = "const n = this.N;\nif (this.Bad) throw new Error('bad order ' + n);\nloadToOrders({N: n, Long: this.Long});"
)

// node is a Runner on a real database, with a fake destination, in virtual time. The test acts as
// the cluster: term and savedPosition are what the cluster state would hold for the task.
type node struct {
	t           *testing.T
	db          *databasetest.DB
	destination *loadtest.Store
	options     etl.Options
	runner      *etl.Runner
	def         etldef.Definition
	ownership   *fakeOwnership
	stop        func() error // stops the current Run; nil if there is none
	// etag is the Etag of the task that node.status passes to the Runner. Each call increments it,
	// so that the Runner does not use a cached definition.
	etag uint64

	mu            sync.Mutex // guards the fields below
	term          uint64
	savedPosition string
	events        []etl.Event
}

// withNode runs test with a task that has the transform "main", and is not started yet. The
// transform's script throws for documents with "Bad":true, and the destination refuses documents
// with "Long":true.
func withNode(t *testing.T, s etl.Settings, test func(n *node)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		engine := script.New(script.Options{})
		defer engine.Close()
		n := &node{t: t, db: databasetest.OpenWith(t, time.Now(), engine), destination: &loadtest.Store{}}
		defer n.db.MustClose()
		n.options = etl.Options{
			DB: n.db.DB, DatabaseID: "id", Scripts: engine, Memory: memory.NewBudget(memory.BudgetOptions{LimitBytes: 1 << 30}), Settings: s,
			Now: time.Now, Logger: slog.New(slog.DiscardHandler),
			OnEvent: func(e etl.Event) { n.withLock(func() { n.events = append(n.events, e) }) },
		}
		n.def = etldef.Definition{
			Name: "sales", ConnectionStringName: "dw", EtlType: connection.Queue,
			Transforms: []etldef.Transform{{Name: "main", Collections: []string{"Orders"}, Script: throwingScript}},
		}
		n.def.Queues = []etldef.Queue{{Name: "Orders", SendDeletes: true}}
		n.destination.Configure(func(b *loadtest.Behavior) { b.Refuses = isLong })
		n.takeOver()
		defer func() {
			_ = n.stopRun()
			advanceClock(loadtest.LateBy)
			if r := n.destination.Record(); len(r.Violations) > 0 || r.OpenDestinations != 0 || n.reservedBytes() != 0 {
				t.Errorf("after the test, %d destinations are open, %d bytes are reserved, violations = %q; want none", r.OpenDestinations, n.reservedBytes(), r.Violations)
			}
		}()
		test(n)
	})
}

// isLong reports whether a change has Long set, which represents a value that is too long for a
// column. By default, the test's destination refuses such changes.
func isLong(c *load.Change) bool {
	return len(c.Rows) > 0 && strings.Contains(string(c.Rows[0].Body.Root().Raw()), `"Long":true`)
}

// advanceClock lets virtual time pass.
func advanceClock(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

func (n *node) withLock(f func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f()
}

func (n *node) task() etl.Task {
	// The API key makes the word "destination" a secret, so that tests can see that errors are
	// redacted.
	conn := connection.String{Name: "dw", Type: connection.Raven, APIKey: "destination"}
	return etl.Task{Key: taskKey, Definition: n.def, Connection: conn, Driver: n.destination.Driver}
}

// takeOver starts a new term from the saved position, as if in another process.
func (n *node) takeOver() {
	n.withLock(func() {
		n.term++
		n.ownership, n.runner = &fakeOwnership{node: n, term: n.term, position: n.savedPosition}, etl.New(n.options)
	})
}

// start starts a Run, after stopping the previous one.
func (n *node) start() { n.startWith(n.task()) }

func (n *node) startWith(task etl.Task) {
	_ = n.stopRun()
	ctx, cancel := context.WithCancel(n.t.Context())
	ended, runner, ownership := make(chan error, 1), n.runner, n.ownership
	n.withLock(func() { ownership.pauseErr = nil })
	go func() { ended <- runner.Run(ctx, task, ownership) }()
	n.stop = func() error {
		cancel()
		return <-ended
	}
	synctest.Wait()
}

func (n *node) stopRun() (err error) {
	if n.stop != nil {
		err, n.stop = n.stop(), nil
	}
	return err
}

// reset does what the server does for a RESET request: it saves a progress in which the transform
// restarts at the given point, and starts a new term. An empty transform means all transforms.
func (n *node) reset(transform, from string) {
	_ = n.stopRun()
	transforms, _ := n.def.Select(transform)
	progress, err := etl.ParseProgress(n.ownership.Position()).Reset(n.db.DB, transforms, from)
	n.must(err)
	n.withLock(func() { n.savedPosition = progress.String() })
	n.takeOver()
	n.start()
}

func (n *node) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *node) put(id, fields string) {
	n.db.MustPut(id, `{`+fields+`,"@metadata":{"@collection":"Orders"}}`)
}

// putMany stores the documents orders/i for i in [from, to). Each has the property N, followed by
// the result of fields(i), which is empty or JSON properties with a leading comma.
func (n *node) putMany(from, to int, fields func(i int) string) {
	var batch database.Batch
	for i := from; i < to; i++ {
		data, err := jsondoc.Parse(fmt.Appendf(nil, `{"N":%d%s,"@metadata":{"@collection":"Orders"}}`, i, fields(i)))
		n.must(err)
		batch.Commands = append(batch.Commands, &database.Put{In: docstore.Put{ID: fmt.Sprint("orders/", i), Data: data}})
	}
	n.db.MustDo(&batch)
}

// validFields is an argument for putMany that adds no properties, so that the documents are
// delivered.
func validFields(int) string { return "" }

// throwingFields is an argument for putMany that makes throwingScript throw for every document.
func throwingFields(int) string { return `,"Bad":true` }

func (n *node) deadLetterList() deadletter.List { return deadletter.List{DB: n.db.DB, Task: taskKey} }

func (n *node) deadLetters() (page []deadletter.Entry) {
	n.db.MustView(func(tx *storage.ReadTx) (err error) {
		page, _, err = n.deadLetterList().Page(tx, deadletter.AnyState, 0, 1<<20)
		return err
	})
	return page
}

func (n *node) retryAll() {
	_, err := n.deadLetterList().Retry(n.t.Context(), deadletter.Selection{All: true}, time.Now())
	n.must(err)
}

// status returns the status of the first transform.
func (n *node) status() etl.Status {
	n.etag++
	task := state.OngoingTask{Key: taskKey, Etag: n.etag, Kind: etl.TaskKind(n.def.EtlType), Name: n.def.Name, Definition: state.MustMarshal(n.def)}
	list, err := n.runner.Status(task, n.ownership.Position(), n.ownership.pauseReason() != nil)
	n.must(err)
	return list[0]
}

// wantCounts waits a moment, and checks the number of changes delivered since the start of the
// test, and the current number of dead letters.
func (n *node) wantCounts(delivered, letters int) {
	n.t.Helper()
	advanceClock(3 * time.Second)
	if gotDelivered, gotLetters := len(n.destination.Record().Deliveries), len(n.deadLetters()); gotDelivered != delivered || gotLetters != letters {
		n.t.Fatalf("%d delivered and %d dead letters, want %d and %d; the status is %+v", gotDelivered, gotLetters, delivered, letters, n.status().TransformProgress)
	}
}

// fakeOwnership is one owner's etl.Ownership. The node's lock guards it.
type fakeOwnership struct {
	node        *node
	term        uint64
	position    string
	reportedErr error
	pauseErr    error
	saves       int
	failConfirm func() bool // if not nil, decides whether a call of Confirm fails although the term is current
}

var errFenced = errors.New("fenced")

func (o *fakeOwnership) Position() (p string) { o.node.withLock(func() { p = o.position }); return p }

func (o *fakeOwnership) Advance(p string) { o.node.withLock(func() { o.position = p }) }

func (o *fakeOwnership) Report(err error)                     { o.node.withLock(func() { o.reportedErr = err }) }
func (o *fakeOwnership) AddProcessed(int64)                   {}
func (o *fakeOwnership) Term(context.Context) (uint64, error) { return o.term, nil }
func (o *fakeOwnership) pauseReason() (reason error) {
	o.node.withLock(func() { reason = o.pauseErr })
	return reason
}

func (o *fakeOwnership) Confirm(ctx context.Context) (err error) {
	o.node.withLock(func() {
		if err = ctx.Err(); o.term != o.node.term || o.failConfirm != nil && o.failConfirm() {
			err = errFenced
		}
	})
	return err
}

func (o *fakeOwnership) Save(context.Context) (err error) {
	o.node.withLock(func() {
		if o.saves++; o.term == o.node.term {
			o.node.savedPosition = o.position
		} else {
			err = errFenced
		}
	})
	return err
}

func (o *fakeOwnership) Pause(ctx context.Context, reason error) error {
	if o.Save(ctx) == nil {
		o.node.withLock(func() { o.pauseErr = reason })
	}
	return reason
}

// lastReported returns the error that the task last reported.
func (o *fakeOwnership) lastReported() (err error) {
	o.node.withLock(func() { err = o.reportedErr })
	return err
}

func (n *node) reservedBytes() int64 {
	held := n.options.Memory.Stats().HeldBytes
	return held[memory.Delivery] + held[memory.Job]
}
