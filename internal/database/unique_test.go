package database_test

import (
	"errors"
	"fmt"
	"math"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/unique"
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
