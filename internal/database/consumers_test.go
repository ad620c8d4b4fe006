package database_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/database/databasetest"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// openWithoutIndexes opens a database and applies an empty set of index definitions. Until
// definitions are applied, the database lists a placeholder consumer named "indexes" at position 0,
// which retains all tombstones.
func openWithoutIndexes(t *testing.T) *databasetest.DB {
	t.Helper()
	db := databasetest.Open(t, time.Unix(1_700_000_000, 0))
	must(t, db.Indexes().ApplyDefinitions(nil, nil))
	return db
}

func wantConsumers(t *testing.T, db *databasetest.DB, want ...database.ConsumerState) {
	t.Helper()
	got, err := db.Consumers()
	must(t, err)
	if diff := cmp.Diff(got, want); diff != "" {
		t.Errorf("consumers (-got +want):\n%s", diff)
	}
}

// The tombstones that a consumer has not acknowledged are retained until it is removed, whether it
// is running or not.
func TestConsumer_RetainsTombstones(t *testing.T) {
	t.Parallel()
	db := openWithoutIndexes(t)
	defer func() { db.MustClose() }()
	wantPurged := func(want int) {
		t.Helper()
		if got, err := db.CleanTombstones(t.Context(), 1000); got != want || err != nil {
			t.Errorf("%d tombstones were removed, want %d; %v", got, want, err)
		}
	}
	c, err := db.OpenConsumer(t.Context(), "etl/a")
	must(t, err)
	for _, id := range []string{"users/1", "users/2", "users/3"} { // the tombstones get etags 2, 4 and 6
		db.MustPut(id, `{}`)
		db.MustDo(&database.Delete{ID: id})
	}
	wantPurged(0)
	must(t, c.Acknowledge(t.Context(), 3))
	must(t, c.Acknowledge(t.Context(), 1)) // the position never decreases
	c.SetStallReason("disk full")
	wantConsumers(t, db, database.ConsumerState{Name: "etl/a", Position: 3, RetainedMarkers: 2, Status: "disk full"})
	wantPurged(1)
	c.Close()
	wantConsumers(t, db, database.ConsumerState{Name: "etl/a", Position: 3, RetainedMarkers: 2, Status: "Not running"})

	db.MustReopen()
	wantConsumers(t, db, database.ConsumerState{Name: "indexes", RetainedMarkers: 2, Status: "Starting"}, database.ConsumerState{Name: "etl/a", Position: 3, RetainedMarkers: 2, Status: "Not running"})
	must(t, db.Indexes().ApplyDefinitions(nil, nil))
	wantPurged(0)
	c, err = db.OpenConsumer(t.Context(), "etl/a")
	must(t, err)
	if c.Position() != 3 {
		t.Errorf("got position %d, want 3", c.Position())
	}
	must(t, c.Acknowledge(t.Context(), 1<<40)) // beyond the last etag
	wantConsumers(t, db, database.ConsumerState{Name: "etl/a", Position: 6, Status: "Running"})
	db.MustPut("users/4", `{}`)
	db.MustDo(&database.Delete{ID: "users/4"})
	wantPurged(2)
	must(t, db.RemoveConsumer(t.Context(), "etl/a"))
	must(t, db.RemoveConsumer(t.Context(), "etl/a"))
	wantPurged(1)
	if err := c.Acknowledge(t.Context(), 8); fault.Of(err) != fault.NotFound {
		t.Errorf("Acknowledge of a removed consumer = %v, want kind NotFound", err)
	}
	db.MustView(func(*storage.ReadTx) error { return nil })
}

// Deleted ranges of time series are retained like tombstones. The loop cleans up twice: the range
// must remain before the consumer has acknowledged it, and be purged afterwards.
func TestConsumer_RetainsDeletedRanges(t *testing.T) {
	t.Parallel()
	db := openWithoutIndexes(t)
	defer db.MustClose()
	c, err := db.OpenConsumer(t.Context(), "backup")
	must(t, err)
	db.MustPut("users/1", `{}`)
	db.MustDo(&database.ChangeSeries{
		In: bundle.SeriesChange{ID: "users/1", Name: "HR", Appends: []timeseries.Entry{{At: 1, Values: []float64{1}}, {At: 2, Values: []float64{1}}}},
	})
	db.MustDo(&database.ChangeSeries{In: bundle.SeriesChange{ID: "users/1", Name: "HR", Deletes: []bundle.SeriesRange{{From: 1, To: 1}}}})
	for _, want := range []int64{1, 0} {
		_, err := db.CleanTombstones(t.Context(), 1000)
		must(t, err)
		s, err := db.Stats()
		must(t, err)
		if s.Series.DeletedRanges != want {
			t.Errorf("%d deleted ranges are left, want %d", s.Series.DeletedRanges, want)
		}
		must(t, c.Acknowledge(t.Context(), 1000))
	}
}

func TestOpenConsumer_RejectsDuplicateAndInvalidNames(t *testing.T) {
	t.Parallel()
	db := openWithoutIndexes(t)
	defer db.MustClose()
	c, err := db.OpenConsumer(t.Context(), "a")
	must(t, err)
	if _, err := db.OpenConsumer(t.Context(), "a"); fault.Of(err) != fault.Conflict {
		t.Errorf("OpenConsumer(running name) = %v, want kind Conflict", err)
	}
	c.Close()
	c.Close()
	_, err = db.OpenConsumer(t.Context(), "a")
	must(t, err)
	for _, name := range []string{"", strings.Repeat("x", bundle.ConsumerNameBytesMax+1)} {
		if _, err := db.OpenConsumer(t.Context(), name); fault.Of(err) != fault.Invalid {
			t.Errorf("OpenConsumer(name of %d bytes) = %v, want kind Invalid", len(name), err)
		}
	}
	if list, err := db.Consumers(); len(list) != 1 || err != nil {
		t.Errorf("Consumers() = %v, %v, want one consumer", list, err)
	}
}

// The commands passed to Acknowledge are committed if and only if the new position is. Here the
// counter command fails, because its document does not exist.
func TestAcknowledge_CommitsWithCommands(t *testing.T) {
	t.Parallel()
	db := openWithoutIndexes(t)
	defer db.MustClose()
	c, err := db.OpenConsumer(t.Context(), "a")
	must(t, err)
	db.MustPut("users/1", `{}`)
	failing := &database.ChangeCounters{ID: "nobody", Ops: nil}
	err = c.Acknowledge(t.Context(), 1, &database.Delete{ID: "users/1"}, failing)
	if _, ok := errors.AsType[*docstore.MissingDocumentError](err); !ok || c.Position() != 0 {
		t.Errorf("Acknowledge = %v, position %d; want a *docstore.MissingDocumentError and 0", err, c.Position())
	}
	must(t, c.Acknowledge(t.Context(), 1, &database.Delete{ID: "users/1"}))
	wantConsumers(t, db, database.ConsumerState{Name: "a", Position: 1, RetainedMarkers: 1, Status: "Running"})
}

// TestCrash_KeepsConsumerPositions cuts the power at each file operation. A consumer's position
// must be the last acknowledged one, or the one that was being written.
func TestCrash_KeepsConsumerPositions(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	disk := memfs.New(memfs.Record())
	db, err := database.Open(smallOptions(disk))
	must(t, err)
	// Step 0 registers the consumer at position 0, and step i acknowledges position i. startedAt
	// and acked hold the number of disk operations before and after each step.
	var startedAt, acked []int
	step := func(fn func() error) {
		t.Helper()
		startedAt = append(startedAt, disk.OpCount())
		must(t, fn())
		acked = append(acked, disk.OpCount())
	}
	var c *database.Consumer
	step(func() (err error) { c, err = db.OpenConsumer(t.Context(), "a"); return err })
	for i := range 6 {
		put := &database.Put{In: docstore.Put{ID: fmt.Sprint("users/", i), Data: mustDoc(t, `{}`)}}
		must(t, db.Do(t.Context(), put))
		step(func() error { return c.Acknowledge(t.Context(), int64(i+1)) })
		if i == 3 {
			must(t, db.Env().Flush())
			must(t, db.Env().Sync())
		}
	}
	must(t, db.Close())
	for op := range disk.OpCount() {
		ackedCount, startedCount := ackedAndStarted(acked, startedAt, op)
		db, err := database.Open(smallOptions(disk.CrashAt(op, memfs.CrashModes()[op%len(memfs.CrashModes())], uint64(op))))
		must(t, err)
		list, err := db.Consumers()
		must(t, err)
		// The position is -1 if the consumer is not registered. A registered consumer is the second
		// element of list, after the placeholder for the indexes.
		position := -1
		if len(list) == 2 {
			position = int(list[1].Position)
		}
		if position+1 < ackedCount || position+1 > startedCount {
			t.Errorf("power cut at %d: got position %d, want %d to %d", op, position, ackedCount-1, startedCount-1)
		}
		must(t, db.Close())
	}
}

// Compaction preserves the positions of consumers.
func TestCompact_KeepsConsumerPositions(t *testing.T) {
	t.Parallel()
	o := smallOptions(memfs.New(memfs.WithoutCrashTracking()))
	db, err := database.Open(o)
	must(t, err)
	must(t, db.Do(t.Context(), &database.Put{In: docstore.Put{ID: "users/1", Data: mustDoc(t, `{}`)}}))
	c, err := db.OpenConsumer(t.Context(), "a")
	must(t, err)
	must(t, c.Acknowledge(t.Context(), 1))
	must(t, db.Close())
	_, err = database.Compact(t.Context(), o, nil)
	must(t, err)
	db, err = database.Open(o)
	must(t, err)
	defer db.Close()
	c, err = db.OpenConsumer(t.Context(), "a")
	must(t, err)
	if c.Position() != 1 {
		t.Errorf("Position() = %d, want 1", c.Position())
	}
}

// Before Do returns, its commit closes the channel that the waiters block on. That channel exists
// only from the time a waiter asks for it until the next commit.
func TestAwait_IsWokenByCommit(t *testing.T) {
	t.Parallel()
	db := openWithoutIndexes(t)
	defer db.MustClose()
	db.MustPut("users/1", `{}`)
	if last, err := db.Await(t.Context(), 0); last != 1 || err != nil {
		t.Errorf("Await = %d, %v, want 1 at once", last, err)
	}
	if db.IsAwaited() {
		t.Error("the commit channel exists without a waiter")
	}
	committed := db.NextCommit()
	db.MustPut("users/2", `{}`)
	select {
	case <-committed:
	default:
		t.Error("Do returned before the waiters were woken")
	}
	if db.IsAwaited() {
		t.Error("the commit channel still exists after the commit")
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := db.Await(ctx, 2); !errors.Is(err, context.Canceled) {
		t.Errorf("Await = %v, want the error of the canceled context or closed database", err)
	}
}

// Close wakes the waiters with an error.
func TestAwait_FailsWhenDatabaseCloses(t *testing.T) {
	t.Parallel()
	db := openWithoutIndexes(t)
	awaitErr := make(chan error)
	go func() {
		_, err := db.Await(context.Background(), 0)
		awaitErr <- err
	}()
	db.MustClose()
	if err := <-awaitErr; fault.Of(err) != fault.Unavailable {
		t.Errorf("Await = %v, want the error of the canceled context or closed database", err)
	}
}

// TestConsumer_ConcurrentConsumersMissNothing runs consumers alongside writers, tombstone cleanup
// and status queries. The writers put each document and then delete it. A consumer that has seen a
// document must also see its tombstone, and in the end all tombstones can be purged.
func TestConsumer_ConcurrentConsumersMissNothing(t *testing.T) {
	t.Parallel()
	db := openWithoutIndexes(t)
	defer db.MustClose()
	const writers, writes, consumers = 3, 60, 4
	last, data := int64(writers*writes), mustDoc(t, `{}`)
	var wg sync.WaitGroup
	for w := range writers {
		wg.Go(func() {
			for i := range writes {
				id := fmt.Sprintf("users/%d-%d", w, i/2)
				cmd := database.Command(&database.Put{In: docstore.Put{ID: id, Data: data}})
				if i%2 == 1 {
					cmd = &database.Delete{ID: id}
				}
				if err := db.Do(context.Background(), cmd); err != nil {
					t.Error(err)
				}
			}
		})
	}
	for i := range consumers {
		c, err := db.OpenConsumer(t.Context(), fmt.Sprint("consumer ", i))
		must(t, err)
		wg.Go(func() {
			defer c.Close()
			existing := map[string]bool{}
			for c.Position() < last {
				if err := consumeBatch(db.DB, c, existing, 1+7*i); err != nil {
					t.Error(err)
					return
				}
			}
			if len(existing) > 0 {
				t.Errorf("%s missed the deletes of %v", fmt.Sprint("consumer ", i), existing)
			}
		})
	}
	done := make(chan struct{})
	go func() { wg.Wait(); close(done) }()
	for running := true; running; {
		_, err := db.CleanTombstones(t.Context(), last)
		must(t, err)
		_, err = db.Consumers()
		must(t, err)
		select {
		case <-done:
			running = false
		default:
		}
	}
	if removed, err := db.CleanTombstones(t.Context(), last); err != nil {
		t.Error(removed, err)
	}
	if s, err := db.Stats(); err != nil || s.Documents.Tombstones != 0 {
		t.Errorf("%d tombstones are left (error: %v), want 0", s.Documents.Tombstones, err)
	}
}

// consumeBatch waits for changes, reads up to limit of them, and acknowledges them. It adds the ID
// of each document that it reads to existing, and removes the ID of each tombstone.
func consumeBatch(db *database.DB, c *database.Consumer, existing map[string]bool, limit int) error {
	if _, err := db.Await(context.Background(), c.Position()); err != nil {
		return err
	}
	var position int64
	err := db.View(func(tx *storage.ReadTx) (err error) {
		if position, err = db.Store().LastEtag(tx); err != nil {
			return err
		}
		n := 0
		for change, err := range db.Store().Feed(tx, c.Position(), bundle.NewKinds(bundle.Documents, bundle.Tombstones)) {
			if err != nil {
				return err
			}
			if id := string(change.Row.Field(0)); change.Kind == bundle.Documents {
				existing[id] = true
			} else {
				delete(existing, id)
			}
			if n++; n == limit {
				position = change.Etag
				return nil
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return c.Acknowledge(context.Background(), position)
}

// Indexes are listed first, sorted by name, with their status.
func TestConsumers_ListsIndexes(t *testing.T) {
	t.Parallel()
	db := openWithoutIndexes(t)
	defer db.MustClose()
	db.MustPut("users/1", `{"N":1,"@metadata":{"@collection":"Users"}}`)
	definition := func(name, state string) string {
		return fmt.Sprintf(`%q:{"Name":%q,"State":%q,"Maps":["from u in docs.Users select new { u.N }"]}`, name, name, state)
	}
	must(t, db.Indexes().ApplyDefinitions([]byte(`{`+definition("B", "Disabled")+`,`+definition("A", "Normal")+`}`), nil))
	idx, err := db.Indexes().Index("A")
	must(t, err)
	must(t, idx.Wait(t.Context()))
	idx.Pause()
	_, err = db.OpenConsumer(t.Context(), "a")
	must(t, err)
	db.MustDo(&database.Delete{ID: "users/1"})
	wantConsumers(
		t, db, database.ConsumerState{Name: "indexes/A", Position: 1, RetainedMarkers: 1, Status: "Paused"},
		// The disabled index never had the document, so it needs no tombstone for it.
		database.ConsumerState{Name: "indexes/B", Position: 2, Status: "Disabled"},
		database.ConsumerState{Name: "a", RetainedMarkers: 1, Status: "Running"},
	)
}
