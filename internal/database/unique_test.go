package database_test

import (
	"errors"
	"fmt"
	"math"
	"sync/atomic"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/unique"
	"github.com/rookerydb/rookery/internal/query/patch"
	"github.com/rookerydb/rookery/internal/query/script"
)

func TestUnique_WriteWaitsForStaleIndex(t *testing.T) {
	t.Parallel()
	db := openDB(t, memfs.New())
	mustDo := func(cmd database.Command) {
		t.Helper()
		if err := db.Do(t.Context(), cmd); err != nil {
			t.Fatal(err)
		}
	}
	if err := db.Indexes().ApplyDefinitions(nil, nil); err != nil { // Until then, no tombstone is purged.
		t.Fatal(err)
	}
	const user = `{"N":%d,"@metadata":{"@collection":"Users"}}`
	var batch database.Batch
	for i := range 5000 {
		batch.Commands = append(batch.Commands, newPut(fmt.Sprint("users/", i), fmt.Sprintf(user, i)))
	}
	mustDo(&batch)
	x := unique.NewIndex(unique.Definition{Collection: "Users", Fields: []string{"N"}})
	if _, err := db.UpdateUniqueIndex(t.Context(), x); err != nil {
		t.Fatal(err)
	}
	mustDo(&database.Delete{ID: "users/0"})
	if n, err := db.CleanTombstones(t.Context(), math.MaxInt64); n != 0 || err != nil {
		t.Errorf("CleanTombstones = %d, %v, want the tombstone to be kept for the index", n, err)
	}

	db.SetSequencer(&scriptedSequencer{})
	db.SetUniqueConstraints(func() database.UniqueConstraints { return database.UniqueConstraints{Indexes: []*unique.Index{x}} })
	err := db.Do(t.Context(), newPut("new", fmt.Sprintf(user, 4999)))
	if violation, ok := errors.AsType[*unique.ViolationError](err); !ok || violation.OtherID != "users/4999" {
		t.Errorf("Do = %v, want a violation that names users/4999", err)
	}
	mustDo(newPut("new", fmt.Sprintf(user, 0)))
	if n, err := db.CleanTombstones(t.Context(), math.MaxInt64); n != 1 || err != nil {
		t.Errorf("CleanTombstones = %d, %v, want 1", n, err)
	}
}

func TestUnique_DryRunOfPatchWorksWhileWritesAreRefused(t *testing.T) {
	t.Parallel()
	var isExcluded atomic.Bool
	o := smallOptions(memfs.New())
	o.Scripts = script.New(script.Options{})
	t.Cleanup(o.Scripts.Close)
	o.WriteGuard = func() error {
		if isExcluded.Load() {
			return fault.Errorf(fault.Unavailable, "the node is excluded")
		}
		return nil
	}
	db, err := database.Open(o)
	must(t, err)
	closeOnCleanup(t, db)
	must(t, db.Do(t.Context(), newPut("users/1", `{"N":1,"@metadata":{"@collection":"Users"}}`)))
	must(t, db.Do(t.Context(), newPut("users/2", `{"N":2,"@metadata":{"@collection":"Users"}}`)))
	x := unique.NewIndex(unique.Definition{Collection: "Users", Fields: []string{"N"}})
	db.SetUniqueConstraints(func() database.UniqueConstraints { return database.UniqueConstraints{Indexes: []*unique.Index{x}} })

	err = db.DryRunPatch(t.Context(), newPatch("users/2", "this.N = 1"))
	if _, ok := errors.AsType[*unique.ViolationError](err); !ok {
		t.Errorf("DryRunPatch = %v, want a violation", err)
	}
	isExcluded.Store(true)
	cmd := newPatch("users/2", "this.N = 3")
	if err := db.DryRunPatch(t.Context(), cmd); err != nil || cmd.Out.Status != patch.Patched {
		t.Errorf("DryRunPatch = %v with the status %v, want success", err, cmd.Out.Status)
	}
}
