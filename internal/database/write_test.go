package database_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/documents/bundle"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// openDB opens the database on fsys with default storage options and the real clock, and closes it
// when the test ends.
func openDB(t testing.TB, fsys vfs.FS) *database.DB {
	t.Helper()
	db, err := database.Open(database.Options{
		Name: "db1", Dir: "db1", FS: fsys, NodeTag: "A", DatabaseID: "0123456789012345678901",
		Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2)), Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	closeOnCleanup(t, db)
	return db
}

// closeOnCleanup closes db at the end of the test. Package testing keeps the cleanup functions of a
// parallel test until all tests have ended, so the function drops its reference to the database and
// its in-memory disk.
func closeOnCleanup(t testing.TB, db *database.DB) {
	t.Helper()
	t.Cleanup(func() {
		if err := db.Close(); err != nil {
			t.Error(err)
		}
		db = nil
	})
}

// newPut returns an unconditional put of the JSON document text. It panics if text is invalid.
func newPut(id, text string) *database.Put {
	doc, err := jsondoc.Parse([]byte(text))
	if err != nil {
		panic(err)
	}
	return &database.Put{In: docstore.Put{ID: id, Expected: docstore.Any(), Data: doc}}
}

// documentJSON returns a document's stored JSON, or "" if it does not exist.
func documentJSON(t testing.TB, db *database.DB, id string) (out string) {
	t.Helper()
	err := db.View(func(tx *storage.ReadTx) error {
		doc, ok, err := db.Store().Get(tx, id)
		if ok {
			out = string(doc.Data.Text())
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func TestDo_StoresAndSurvivesRestart(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	db := openDB(t, disk)
	if err := db.Do(t.Context(), newPut("a", `{"v":1}`)); err != nil {
		t.Fatal(err)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	if err := db.Do(t.Context(), newPut("b", `{}`)); !isClosed(err) {
		t.Errorf("put after close: %v, want *ClosedError", err)
	}
	reopened := openDB(t, disk)
	if got := documentJSON(t, reopened, "a"); got != `{"v":1}` {
		t.Errorf("document a after a restart = %q, want it unchanged", got)
	}
}

func isClosed(err error) bool {
	var closed *database.ClosedError
	return errors.As(err, &closed)
}

// blocker is a command that blocks its batch until it is released, so that a test can fill the
// queue.
type blocker struct {
	once             sync.Once
	started, release chan struct{}
}

func newBlocker() *blocker {
	return &blocker{started: make(chan struct{}), release: make(chan struct{})}
}

func (b *blocker) Run(*storage.WriteTx, *bundle.Store) error {
	b.once.Do(func() { close(b.started) })
	<-b.release
	return nil
}

func (b *blocker) SizeBytes() int { return 0 }

func (b *blocker) Traits() database.Traits { return database.Ordinary }

// writeThenFail is a command that writes a document, and then calls fail and returns its result.
// fail usually returns an error or panics, which forces a rollback.
type writeThenFail struct {
	id   string
	fail func() error
	runs int
}

func (w *writeThenFail) Run(tx *storage.WriteTx, store *bundle.Store) error {
	w.runs++
	if err := newPut(w.id, `{"bad":true}`).Run(tx, store); err != nil {
		return err
	}
	return w.fail()
}

func (w *writeThenFail) SizeBytes() int { return 10 }

func (w *writeThenFail) Traits() database.Traits { return database.Ordinary }

// runQueued starts all commands while the committer is blocked, so that they share one batch, and
// returns their errors.
func runQueued(t *testing.T, db *database.DB, cmds []database.Command) []error {
	t.Helper()
	return runQueuedWith(t, db, db.Do, cmds)
}

// runQueuedWith is like runQueued, but passes each command to run instead of DB.Do.
func runQueuedWith(t *testing.T, db *database.DB, run func(context.Context, database.Command) error, cmds []database.Command) []error {
	t.Helper()
	b := newBlocker()
	blockerErr := make(chan error, 1)
	go func() { blockerErr <- db.Do(context.Background(), b) }()
	<-b.started
	errs := make([]error, len(cmds))
	var wg sync.WaitGroup
	for i, cmd := range cmds {
		wg.Go(func() { errs[i] = run(context.Background(), cmd) })
	}
	waitQueued(t, db, len(cmds))
	close(b.release)
	wg.Wait()
	if err := <-blockerErr; err != nil {
		t.Fatal(err)
	}
	return errs
}

// waitQueued spins until n commands are queued.
func waitQueued(t *testing.T, db *database.DB, n int) {
	t.Helper()
	deadline := time.Now().Add(10 * time.Second)
	for {
		s, err := db.Stats()
		if err != nil {
			t.Fatal(err)
		}
		if s.WritesQueued == n {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("%d commands are queued, want %d", s.WritesQueued, n)
		}
	}
}

func TestDo_MergesWaitingCommandsIntoOneTransaction(t *testing.T) {
	t.Parallel()
	db := openDB(t, memfs.New())
	before, err := db.Stats()
	if err != nil {
		t.Fatal(err)
	}
	var cmds []database.Command
	for i := range 64 {
		cmds = append(cmds, newPut(fmt.Sprintf("doc/%d", i), `{}`))
	}
	for i, err := range runQueued(t, db, cmds) {
		if err != nil {
			t.Errorf("put %d: %v", i, err)
		}
	}
	after, err := db.Stats()
	if err != nil {
		t.Fatal(err)
	}
	// The blocker's transaction, which changes nothing, may or may not count as one.
	if n := after.Storage.Tx - before.Storage.Tx; n < 1 || n > 2 {
		t.Errorf("64 puts took %d transactions, want 1, plus at most 1 for the blocker", n)
	}
	if after.Documents.Documents != 64 {
		t.Errorf("%d documents, want 64", after.Documents.Documents)
	}
}

func TestDo_FailingCommandDoesNotAffectOthers(t *testing.T) {
	t.Parallel()
	errFailed := errors.New("injected command failure")
	runCase := func(name string, fail func() error, isExpectedErr func(error) bool) {
		t.Run(name, func(t *testing.T) {
			db := openDB(t, memfs.New())
			var cmds []database.Command
			for i := range 20 {
				cmds = append(cmds, newPut(fmt.Sprintf("doc/%d", i), `{}`))
			}
			bad := map[int]bool{0: true, 7: true, 19: true}
			for i := range bad {
				cmds[i] = &writeThenFail{id: fmt.Sprintf("bad/%d", i), fail: fail}
			}
			for i, err := range runQueued(t, db, cmds) {
				if bad[i] != isExpectedErr(err) || (!bad[i] && err != nil) {
					t.Errorf("command %d: error %v, want an error only from the failing commands", i, err)
				}
			}
			for i := range 20 {
				if bad[i] {
					if got := documentJSON(t, db, fmt.Sprintf("bad/%d", i)); got != "" {
						t.Errorf("command %d failed and left %s", i, got)
					}
				} else if documentJSON(t, db, fmt.Sprintf("doc/%d", i)) == "" {
					t.Errorf("doc/%d is lost", i)
				}
			}
		})
	}
	runCase("error after a change", func() error { return errFailed }, func(err error) bool { return errors.Is(err, errFailed) })
	runCase("panic", func() error { panic("defect") }, func(err error) bool {
		var p *database.PanicError
		return errors.As(err, &p)
	})
}

// A batch is rolled back only a limited number of times. If more commands than that fail, the rest
// run one by one, and each still gets its own outcome.
func TestDo_RunsOneByOneAfterTooManyRollbacks(t *testing.T) {
	t.Parallel()
	db := openDB(t, memfs.New())
	errFailed := errors.New("injected command failure")
	var cmds []database.Command
	for i := range 40 {
		if i%2 == 0 {
			cmds = append(cmds, &writeThenFail{id: "bad", fail: func() error { return errFailed }})
		} else {
			cmds = append(cmds, newPut(fmt.Sprintf("doc/%d", i), `{}`))
		}
	}
	for i, err := range runQueued(t, db, cmds) {
		if (i%2 == 0) != errors.Is(err, errFailed) {
			t.Errorf("command %d: error %v, want an error only from the failing commands", i, err)
		}
	}
	if got := documentJSON(t, db, "bad"); got != "" {
		t.Errorf("a failed command left %s", got)
	}
	s, err := db.Stats()
	if err != nil || s.Documents.Documents != 20 {
		t.Errorf("%d documents, %v; want 20", s.Documents.Documents, err)
	}
}

func TestDo_RejectionWithoutChangesCausesNoRollback(t *testing.T) {
	t.Parallel()
	db := openDB(t, memfs.New())
	refused := newPut("x", `{}`)
	refused.In.Expected = docstore.At("A:1-0123456789012345678901")
	first := &countingCommand{Command: newPut("a", `{}`)}
	errs := runQueued(t, db, []database.Command{first, refused})
	var conflict *docstore.ConflictError
	if errs[0] != nil || !errors.As(errs[1], &conflict) {
		t.Fatalf("errors = %v, want nil and a conflict", errs)
	}
	if first.runs != 1 {
		t.Errorf("the good command ran %d times, want once: a command that is rejected before it changes anything must not roll back the batch", first.runs)
	}
}

// countingCommand counts how often its command runs.
type countingCommand struct {
	database.Command
	runs int
}

func (c *countingCommand) Run(tx *storage.WriteTx, store *bundle.Store) error {
	c.runs++
	return c.Command.Run(tx, store)
}

func TestDo_WithdrawsAWaitingCommandWhenItsContextEnds(t *testing.T) {
	t.Parallel()
	db := openDB(t, memfs.New())
	b := newBlocker()
	blockerErr := make(chan error, 1)
	go func() { blockerErr <- db.Do(context.Background(), b) }()
	<-b.started
	ctx, cancel := context.WithCancel(t.Context())
	queuedErr := make(chan error, 1)
	go func() { queuedErr <- db.Do(ctx, newPut("a", `{}`)) }()
	waitQueued(t, db, 1)
	cancel()
	if err := <-queuedErr; !errors.Is(err, context.Canceled) {
		t.Errorf("Do of a withdrawn command = %v, want context.Canceled", err)
	}
	close(b.release)
	if err := <-blockerErr; err != nil {
		t.Fatal(err)
	}
	if got := documentJSON(t, db, "a"); got != "" {
		t.Errorf("a withdrawn command was run: %s", got)
	}
	if err := db.Do(t.Context(), newPut("b", `{}`)); err != nil {
		t.Errorf("the queue is stuck: %v", err)
	}
}

func TestClose_CompletesQueuedCommands(t *testing.T) {
	t.Parallel()
	db := openDB(t, memfs.New())
	b := newBlocker()
	blockerErr := make(chan error, 1)
	go func() { blockerErr <- db.Do(context.Background(), b) }()
	<-b.started
	queuedErr := make(chan error, 1)
	go func() { queuedErr <- db.Do(context.Background(), newPut("a", `{}`)) }()
	waitQueued(t, db, 1)
	closed := make(chan error, 1)
	go func() { closed <- db.Close() }()
	close(b.release)
	for _, c := range []chan error{blockerErr, queuedErr, closed} {
		if err := <-c; err != nil {
			t.Error(err)
		}
	}
}

// With many concurrent writers, each sees its own writes, and the counts add up.
func TestDo_ConcurrentWritersLoseNothing(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	db := openDB(t, disk)
	const writers, perWriter = 16, 50
	var wg sync.WaitGroup
	for w := range writers {
		wg.Go(func() {
			for i := range perWriter {
				id := fmt.Sprintf("w/%d/%d", w, i)
				if err := db.Do(context.Background(), newPut(id, `{"v":1}`)); err != nil {
					t.Error(err)
					return
				}
				if documentJSON(t, db, id) == "" {
					t.Errorf("%s is missing after its write was acknowledged", id)
				}
			}
		})
	}
	wg.Wait()
	s, err := db.Stats()
	if err != nil || s.Documents.Documents != writers*perWriter || s.Documents.LastEtag != writers*perWriter {
		t.Errorf("Stats() = %+v, %v, want 800 documents and last etag 800", s.Documents, err)
	}
}

// Queued commands are split into transactions of at most Options.BatchBytesMax bytes.
func TestDo_RespectsBatchBytesMax(t *testing.T) {
	t.Parallel()
	o := smallOptions(memfs.New())
	o.BatchBytesMax = 2500
	db, err := database.Open(o)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	var cmds []database.Command
	for i := range 6 {
		cmds = append(cmds, newPut(fmt.Sprint("a", i), `{"s":"`+strings.Repeat("x", 1000)+`"}`))
	}
	for _, err := range runQueued(t, db, cmds) {
		if err != nil {
			t.Error(err)
		}
	}
	for _, b := range db.BatchStats().Recent {
		if b.Bytes > o.BatchBytesMax {
			t.Errorf("a batch has %d bytes of documents, want at most %d", b.Bytes, o.BatchBytesMax)
		}
	}
}
