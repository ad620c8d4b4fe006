package database_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

func newBatch(commands ...database.Command) *database.Batch {
	return &database.Batch{Commands: commands}
}

func TestBegin_RunsWhilePreviousBatchIsWritten(t *testing.T) {
	t.Parallel()
	disk := errorfs.New(memfs.New())
	db := openDB(t, disk)
	gate, ran := disk.BlockNext(storagetest.IsJournalWrite), make(chan struct{})
	first := db.Begin(t.Context(), newBatch(newPut("a", `{"v":1}`)), nil)
	<-gate.Reached
	second := db.Begin(t.Context(), newBatch(&signalingCommand{Command: newPut("a", `{"v":2}`), ran: ran}), first)
	<-ran
	gate.Release <- nil
	must(t, errors.Join(first.Wait(), second.Wait()))
	if got := documentJSON(t, db, "a"); got != `{"v":2}` {
		t.Errorf("document a = %s, want the version of the second batch", got)
	}
}

// All Batch commands are begun at once, so they reach the queue in any order. The statistics count
// only the 30 commands that are applied and the one that is rejected, not the attempts that were
// out of order.
func TestBegin_AppliesInOrderUntilFirstRejection(t *testing.T) {
	t.Parallel()
	const failAt = 30
	db, errRejected := openDB(t, memfs.New(memfs.WithoutCrashTracking())), errors.New("injected command failure")
	var pending []*database.PendingBatch
	var last *database.PendingBatch
	for i := range 40 {
		batch := newBatch(newPut("last", fmt.Sprintf(`{"v":%d}`, i)))
		if i == failAt {
			batch.Commands = append(batch.Commands, &writeThenFail{id: "bad", fail: func() error { return errRejected }})
		}
		last = db.Begin(t.Context(), batch, last)
		pending = append(pending, last)
	}
	for i, b := range pending {
		if err := b.Wait(); i < failAt && err != nil || i >= failAt && !errors.Is(err, errRejected) {
			t.Errorf("batch %d: error %v, want nil before batch 30 and the injected error from there on", i, err)
		}
	}
	if b := db.BatchStats(); b.Commands != failAt+1 || b.Refused != 1 {
		t.Errorf("%d commands, %d refused; want 31 and 1", b.Commands, b.Refused)
	}
	stats, err := db.Stats()
	if got := documentJSON(t, db, "last"); err != nil || got != `{"v":29}` || stats.Documents.LastEtag != failAt {
		t.Errorf("document = %s, last etag %d, error %v; want version 29 at etag 30", got, stats.Documents.LastEtag, err)
	}
}

// The first Batch runs without an error, and only its commit fails. The second Batch must fail too,
// although the disk has space again by then.
func TestBegin_AppliesNothingAfterFailedCommit(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	disk := errorfs.New(memfs.New())
	db := openSmall(t, disk)
	must(t, db.Do(t.Context(), newPut("a", `{}`)))
	disk.Fail(errorfs.From(0, vfs.ErrNoSpace, errorfs.Allocate, errorfs.Rename))
	// The document does not fit into the current journal, and the full disk prevents a new one.
	first := db.Begin(t.Context(), newBatch(newPut("a", `{"s":"`+randomText(60_000)+`"}`)), nil)
	<-first.Done()
	disk.Fail(nil)
	err := db.Begin(t.Context(), newBatch(newPut("b", `{}`)), first).Wait()
	if _, full := errors.AsType[*storage.DiskFullError](err); !full || documentJSON(t, db, "b") != "" {
		t.Errorf("second batch = %v, document b = %q; want a *storage.DiskFullError and no document", err, documentJSON(t, db, "b"))
	}
}
