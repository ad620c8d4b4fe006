package database_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

var errDisk = errors.New("input/output error")

// failJournalWrites makes every write to a journal fail.
func failJournalWrites(op errorfs.Op) error {
	if op.HasKind(errorfs.WriteAt) && strings.Contains(op.Name, "journal") {
		return errDisk
	}
	return nil
}

// A failed journal write stops all writes permanently, because the journal's content is now
// unknown. Reads continue, and reopening the database recovers all acknowledged writes.
func TestDo_JournalFailureStopsOnlyWrites(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	failing := errorfs.New(disk)
	db, err := database.Open(smallOptions(failing))
	must(t, err)
	must(t, db.Do(t.Context(), newPut("a", `{"v":1}`)))
	failing.Fail(failJournalWrites)
	cmds := []database.Command{newPut("a", `{"v":2}`), newPut("b", `{}`), &database.Delete{ID: "a"}}
	for i, err := range runQueued(t, db, cmds) {
		wantFailed(t, fmt.Sprint("queued command ", i), err)
	}
	failing.Fail(nil) // the disk works again, but the database must keep refusing writes
	wantFailed(t, "a later put", db.Do(t.Context(), newPut("c", `{}`)))
	wantFailed(t, "DB.Failed", db.Failed())
	if got := documentJSON(t, db, "a"); got != `{"v":1}` || documentJSON(t, db, "b") != "" {
		t.Errorf("document a = %q, want the acknowledged version (v = 1), and no document b", got)
	}
	if s, err := db.Stats(); err != nil || s.Documents.LastEtag != 1 || s.WritesQueued != 0 {
		t.Errorf("Stats() = %+v, %v, want last etag 1 and no queued writes", s.Documents, err)
	}
	_ = db.Close() // the error is expected: Close reports the journal failure

	reopened, err := database.Open(smallOptions(disk))
	must(t, err)
	if got := documentJSON(t, reopened, "a"); got != `{"v":1}` {
		t.Errorf("document a after reopening = %q, want the acknowledged version", got)
	}
	must(t, reopened.Do(t.Context(), newPut("c", `{}`)))
	must(t, reopened.Close())
}

// wantFailed checks that err reports that storage has stopped accepting commits because of errDisk.
func wantFailed(t *testing.T, label string, err error) {
	t.Helper()
	if _, ok := errors.AsType[*storage.FailedError](err); !ok || !errors.Is(err, errDisk) {
		t.Errorf("%s: %v, want a *storage.FailedError that wraps the disk's error", label, err)
	}
}

// A full disk only rejects writes. They succeed again each time space becomes available.
func TestDo_RecoversFromFullDisk(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	disk := memfs.New()
	db, err := database.Open(smallOptions(disk))
	must(t, err)
	must(t, db.Do(t.Context(), newPut("doc/0", `{}`)))
	stored := 1
	for round := range 3 {
		disk.SetSizeBytesMax(disk.UsedBytes() + 16<<10)
		for err = nil; err == nil && stored < 1000; stored++ {
			err = db.Do(t.Context(), newPut(fmt.Sprint("doc/", stored), `{"s":"`+strings.Repeat("x", 2000)+`"}`))
		}
		stored--
		if _, ok := errors.AsType[*storage.DiskFullError](err); !ok {
			t.Fatalf("round %d: %v, want *storage.DiskFullError", round, err)
		}
		if db.Failed() != nil || documentJSON(t, db, fmt.Sprint("doc/", stored)) != "" || documentJSON(t, db, "doc/0") == "" {
			t.Errorf("round %d: Failed() = %v; want nil, the rejected document absent, and the first document present", round, db.Failed())
		}
		// a write that is rejected for another reason reports that reason, even on a full disk
		conflicting := newPut("doc/0", `{}`)
		conflicting.In.Expected = docstore.Missing()
		if _, ok := errors.AsType[*docstore.ConflictError](db.Do(t.Context(), conflicting)); !ok {
			t.Errorf("round %d: a put with a wrong precondition did not return a *docstore.ConflictError", round)
		}
		disk.SetSizeBytesMax(0)
		must(t, db.Do(t.Context(), newPut(fmt.Sprint("doc/", stored), `{}`)))
		stored++
	}
	s, err := db.Stats()
	if err != nil || s.Documents.Documents != int64(stored) || s.Documents.LastEtag != int64(stored) {
		t.Errorf("%d documents were acknowledged, but Stats() = %+v, %v", stored, s.Documents, err)
	}
	must(t, db.Close())
}
