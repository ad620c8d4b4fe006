package database_test

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

func TestBatch_ChecksChangeVectorsBeforeFirstWrite(t *testing.T) {
	t.Parallel()
	db := openDB(t, memfs.New())
	outdated, current := newPut("Hot", `{}`), newPut("Hot", `{}`)
	if err := db.Do(t.Context(), &database.Batch{Commands: []database.Command{outdated, current}}); err != nil {
		t.Fatal(err)
	}
	putAt := func(id string, expected docstore.Expected) *database.Put {
		put := newPut(id, `{}`)
		put.In.Expected = expected
		return put
	}
	other := &countingCommand{Command: newPut("a", `{}`)}
	loser := &database.Batch{Commands: []database.Command{
		putAt("new", docstore.Missing()), putAt("hot", docstore.At(outdated.Out.ChangeVector)),
	}}
	// The last condition holds only after the command before it.
	winner := &database.Batch{Commands: []database.Command{
		newPut("b", `{}`), &database.Delete{ID: "HOT", Expected: docstore.At(current.Out.ChangeVector)}, putAt("hot", docstore.Missing()),
	}}
	errs := append(runQueued(t, db, []database.Command{other, loser}), db.Do(t.Context(), winner))
	if conflict, ok := errors.AsType[*docstore.ConflictError](errs[1]); !ok || conflict.ID != "Hot" || loser.Failed != 1 {
		t.Errorf("got %v at command %d, want a conflict on Hot at command 1", errs[1], loser.Failed)
	}
	if errs[0] != nil || errs[2] != nil || other.runs != 1 {
		t.Errorf("got %v after %d runs, want one failure and one run", errs, other.runs)
	}
}

func TestDo_ReportsConflictsOnOneDocumentInTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := openDB(t, memfs.New())
		write := func() {
			if err := db.Do(t.Context(), newPut("Hot", `{}`)); err != nil {
				t.Fatal(err)
			}
		}
		write()
		outcomes := make(chan error, 3)
		for range cap(outcomes) {
			go func() {
				outcomes <- db.Do(t.Context(), &database.Delete{ID: "hot", Expected: docstore.At("A:99-0123456789012345678901")})
			}()
		}
		for want := 1; want <= cap(outcomes); want++ {
			if synctest.Wait(); len(outcomes) != want {
				t.Errorf("%d conflicts were reported after %d writes", len(outcomes), want)
			}
			write()
		}
	})
}
