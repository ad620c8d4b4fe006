package job_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/database/databasetest"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/receipt"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// idleFixture runs one cleanup job on a cluster of one node.
type idleFixture struct {
	*fakeCluster
	db *databasetest.DB
}

// startIdleJob starts j on a database with one document, and checks that it becomes idle. It
// returns 20 seconds after a pass would have been due.
func startIdleJob(t *testing.T, j job.Job) *idleFixture {
	t.Helper()
	f := &idleFixture{fakeCluster: newFakeCluster(t, state.SubscriptionsVersion, "A")}
	f.start([]job.Job{j}, `{}`)
	f.db = f.nodes["A"].db
	if err := f.db.Indexes().ApplyDefinitions(nil, nil); err != nil {
		t.Fatal(err)
	}
	f.db.MustPut("users/1", `{"@metadata":{"@collection":"Users"}}`)
	f.sleep(time.Hour)
	f.wantIdle(time.Hour)
	f.sleep(20 * time.Second)
	return f
}

func (f *idleFixture) jobState() job.State { return f.nodes["A"].States()[0] }

// wantIdle checks that the job has no timer, and runs no pass during d.
func (f *idleFixture) wantIdle(d time.Duration) {
	f.t.Helper()
	before := f.jobState().LastRun
	f.sleep(d)
	if s := f.jobState(); !s.NextRunAt.IsZero() || s.LastRun != before || before.Start.IsZero() {
		f.t.Errorf("the state of the job is %+v, want no next run, and the last run %+v", s, before)
	}
}

// wantPass waits for d, and checks that a pass has just processed the given number of items.
func (f *idleFixture) wantPass(d time.Duration, items int64) {
	f.t.Helper()
	f.sleep(d)
	if got := f.jobState().LastRun; !got.Start.Equal(time.Now()) || got.ItemsProcessed != items || got.Err != nil {
		f.t.Errorf("the last run is %+v, want one at %v with %d items", got, time.Now(), items)
	}
}

// Deleting a subscription writes nothing to the database, so the job must keep its timer while dead
// letters exist.
func TestDeadLetterCleanup_HasTimerOnlyWithDeadLetters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := startIdleJob(t, job.DeadLetterCleanup)
		task := f.state().Index + 1 // counts as deleted once the cluster has reached this index
		f.db.MustDo(&deadletter.Record{Task: task, Put: []deadletter.Entry{{ID: "orders/1", Dead: true}}})
		f.wantPass(40*time.Second, 0)
		f.wantPass(10*time.Minute, 0)
		f.commit(state.PutRecordFields{Name: "db1", Fields: []byte(`{}`)})
		f.wantPass(time.Minute, 1)
		f.wantIdle(time.Hour)
	})
}

func TestTombstoneCleanup_HasTimerOnlyWithDeletionMarkers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := startIdleJob(t, job.TombstoneCleanup)
		f.db.MustDo(&database.Delete{ID: "users/1"})
		f.wantPass(40*time.Second, 0)
		f.wantPass(time.Minute, 1)
		f.wantIdle(time.Hour + 20*time.Second)

		// A document that moves to another collection leaves a departure instead of a tombstone.
		f.db.MustPut("a", `{"@metadata":{"@collection":"Users"}}`)
		f.db.MustDo(&database.Delete{ID: "a"})
		f.db.MustPut("a", `{"@metadata":{"@collection":"Orders"}}`)
		f.wantPass(40*time.Second, 0)
		f.wantPass(time.Minute, 0)
		f.wantIdle(time.Hour)
	})
}

// putReceipt is a command that writes only a receipt, and thus to no collection.
type putReceipt struct{ now time.Time }

func (c *putReceipt) SizeBytes() int { return 0 }

func (c *putReceipt) Traits() database.Traits { return database.Ordinary }

func (c *putReceipt) Run(tx *storage.WriteTx, store *bundle.Store) error {
	r := receipt.Receipt{Writer: "w", Number: 1, Position: "A:1-" + databaseID}
	return store.Receipts().Put(tx, &r, 100, c.now)
}

func TestReceiptCleanup_HasTimerOnlyWithReceipts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const interval = receipt.Retention / 4
		f := startIdleJob(t, job.ReceiptCleanup)
		f.db.MustDo(&putReceipt{now: f.db.Now()})
		f.wantPass(interval-20*time.Second, 0)
		f.db.SetNow(f.db.Now().Add(receipt.Retention + time.Minute))
		f.wantPass(interval, 1)
		f.wantIdle(time.Hour)
	})
}
