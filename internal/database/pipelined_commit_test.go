package database_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/documents/bundle"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// signalingCommand wraps a command, and signals when it has run.
type signalingCommand struct {
	database.Command
	ran  chan struct{}
	once sync.Once // signal only once, even if a rollback makes the command run again
}

func (s *signalingCommand) Run(tx *storage.WriteTx, store *bundle.Store) error {
	err := s.Command.Run(tx, store)
	s.once.Do(func() { s.ran <- struct{}{} })
	return err
}

// runPipelined blocks the journal write of the first command, and runs the others one by one while
// it is blocked. release lets the write finish with the given error or nil, and returns the errors
// of all commands in the order of the arguments.
func runPipelined(t *testing.T, db *database.DB, disk *errorfs.FS, first database.Command, others ...database.Command) (release func(error) []error) {
	t.Helper()
	gate := disk.BlockNext(storagetest.IsJournalWrite)
	errs := make([]error, 1+len(others))
	var wg sync.WaitGroup
	wg.Go(func() { errs[0] = db.Do(context.Background(), first) })
	<-gate.Reached
	ran := make(chan struct{})
	for i, cmd := range others {
		wg.Go(func() { errs[i+1] = db.Do(context.Background(), &signalingCommand{Command: cmd, ran: ran}) })
		<-ran
	}
	return func(err error) []error {
		gate.Release <- err
		wg.Wait()
		return errs
	}
}

// Commands that arrive during a journal write run at once, all in one batch. Readers see none of
// them until the writes finish.
func TestDo_RunsTheNextBatchWhileOneIsWritten(t *testing.T) {
	t.Parallel()
	disk := errorfs.New(memfs.New())
	db := openDB(t, disk)
	must(t, db.Do(t.Context(), newPut("a", `{"v":0}`)))
	before := db.Env().Stats()
	var others []database.Command
	for i := range 5 {
		others = append(others, newPut(fmt.Sprint("b", i), `{}`))
	}
	release := runPipelined(t, db, disk, newPut("a", `{"v":1}`), others...)
	if got := documentJSON(t, db, "a"); got != `{"v":0}` || documentJSON(t, db, "b0") != "" {
		t.Errorf("a reader sees %s, which is not durable", got)
	}
	for i, err := range release(nil) {
		if err != nil {
			t.Errorf("command %d: %v", i, err)
		}
	}
	if got := documentJSON(t, db, "a"); got != `{"v":1}` || documentJSON(t, db, "b4") == "" {
		t.Errorf("a reader sees a=%s after the commands completed, want the new version and all other documents", got)
	}
	if s := db.Env().Stats(); s.Commits != before.Commits+2 || s.PipelinedCommits != 1 {
		t.Errorf("%d commits, %d of them pipelined (begun before the previous one was durable); want 2 and 1", s.Commits-before.Commits, s.PipelinedCommits)
	}
}

// No caller gets a result that depends on a state that never became durable.
func TestDo_FailedWriteFailsNextBatch(t *testing.T) {
	t.Parallel()
	for _, cause := range []error{errDisk, vfs.ErrNoSpace} {
		t.Run(cause.Error(), func(t *testing.T) {
			inner := memfs.New()
			disk := errorfs.New(inner)
			db, err := database.Open(smallOptions(disk))
			must(t, err)
			must(t, db.Do(t.Context(), newPut("a", `{"v":0}`)))
			conflict := newPut("a", `{}`)
			// This precondition holds in the durable state, but not after the first command. The
			// put is therefore rejected on the basis of a state that never becomes durable.
			conflict.In.Expected = docstore.At(changeVectorAt(1))
			others := []database.Command{
				newPut("b", `{}`), conflict, &database.Delete{ID: "a"},
				// forces a rollback
				&writeThenFail{id: "c", fail: func() error { return errors.New("injected command failure") }},
			}
			release := runPipelined(t, db, disk, newPut("a", `{"v":1}`), others...)
			for i, err := range release(cause) {
				if !errors.Is(err, cause) {
					t.Errorf("command %d: got %v, want %v", i, err, cause)
				}
			}
			if got := documentJSON(t, db, "a"); got != `{"v":0}` || documentJSON(t, db, "b") != "" || documentJSON(t, db, "c") != "" {
				t.Errorf("got a=%s, want the acknowledged state", got)
			}
			_ = db.Close() // Close returns the injected failure again
			reopened := openSmall(t, inner)
			if got := documentJSON(t, reopened, "a"); got != `{"v":0}` || documentJSON(t, reopened, "b") != "" {
				t.Errorf("after reopening: a=%s, want the acknowledged state", got)
			}
		})
	}
}

func openSmall(t *testing.T, disk vfs.FS) *database.DB {
	t.Helper()
	db, err := database.Open(smallOptions(disk))
	must(t, err)
	closeOnCleanup(t, db)
	return db
}

// If a journal cannot be created, both batches fail, and the database remains usable.
func TestDo_FullDiskFailsNextBatch(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	disk := errorfs.New(memfs.New())
	db := openSmall(t, disk)
	must(t, db.Do(t.Context(), newPut("a", `{"v":0}`)))
	gate := disk.BlockNext(func(op errorfs.Op) bool { return op.HasKind(errorfs.Allocate, errorfs.Rename) })
	var first, second, third error
	var wg sync.WaitGroup
	// This document is too large for the current journal, so its commit has to create a new one.
	wg.Go(func() { first = db.Do(context.Background(), newPut("a", `{"s":"`+randomText(60_000)+`"}`)) })
	<-gate.Reached
	ran := make(chan struct{}, 1)
	wg.Go(func() { second = db.Do(context.Background(), &signalingCommand{Command: newPut("b", `{}`), ran: ran}) })
	<-ran
	wg.Go(func() { third = db.Do(context.Background(), &failBaseCommand{newPut("b2", `{}`), gate.Release}) })
	wg.Wait()
	for i, err := range []error{first, second, third} {
		if _, ok := errors.AsType[*storage.DiskFullError](err); !ok {
			t.Errorf("command %d: got %v, want *storage.DiskFullError", i, err)
		}
	}
	must(t, db.Failed())
	must(t, db.Do(t.Context(), newPut("c", `{}`)))
	if a, b, c := documentJSON(t, db, "a"), documentJSON(t, db, "b")+documentJSON(t, db, "b2"), documentJSON(t, db, "c"); a != `{"v":0}` || b != "" || c != "{}" {
		t.Errorf("a=%s b=%s c=%s, want the old a, no b, and the new c", a, b, c)
	}
}

// failBaseCommand makes the commit that its transaction is based on fail, and then fails itself to
// force a rollback. The other commands in its batch must not run again.
type failBaseCommand struct {
	database.Command
	// gateOpen releases the blocked file operation of the base commit, with the error that is sent
	// on it.
	gateOpen chan<- error
}

func (w *failBaseCommand) Run(tx *storage.WriteTx, store *bundle.Store) error {
	if tx.Base() == nil {
		return errors.New("test setup failed: the transaction has no base commit")
	}
	w.gateOpen <- vfs.ErrNoSpace
	_ = tx.Base().Wait()
	if err := w.Command.Run(tx, store); err != nil {
		return err
	}
	return errors.New("injected command failure")
}

// randomText returns n random characters, which compress poorly.
func randomText(n int) string {
	random := rand.New(rand.NewPCG(1, uint64(n)))
	b := make([]byte, n)
	for i := range b {
		b[i] = '0' + byte(random.IntN(10))
		if random.IntN(2) == 0 {
			b[i] = 'a' + byte(random.IntN(26))
		}
	}
	return string(b)
}
