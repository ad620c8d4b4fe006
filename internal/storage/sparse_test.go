package storage_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

func TestReleaseFreeSpace_KeepsDataAndReservesSpaceAgain(t *testing.T) {
	disk := errorfs.New(memfs.New(memfs.WithoutCrashTracking()))
	opts := storagetest.Options(disk)
	opts.Sparse = true
	env, err := storage.Open(opts)
	must(t, err)
	defer func() { must(t, env.Close()) }()
	value := strings.Repeat("x", 1<<20)
	putAll := func(value string) (err error) {
		for i := 0; i < 24 && err == nil; i++ {
			err = put(env, fmt.Sprint(i), value)
		}
		return err
	}
	must(t, putAll(value))
	must(t, put(env, "last", value))
	must(t, env.Flush())
	old, err := env.Read()
	must(t, err)
	must(t, putAll(""))
	if isDone, err := env.ReleaseFreeSpace(); isDone || err != nil || get(t, old, "22") != value {
		t.Errorf("got %v, %v, want it to leave the pages of a reader alone", isDone, err)
	}
	old.Close()
	if isDone, err := env.ReleaseFreeSpace(); !isDone || err != nil || disk.OpCount(errorfs.Discard) < 6 {
		t.Errorf("got %v, %v and %d discarded extents", isDone, err, disk.OpCount(errorfs.Discard))
	}
	disk.Fail(func(op errorfs.Op) error {
		if op.HasKind(errorfs.Allocate) && strings.HasSuffix(op.Name, "data") {
			return vfs.ErrNoSpace
		}
		return nil
	})
	if err := putAll(value); !storage.IsDiskFull(err) {
		t.Errorf("commits into discarded extents on a full disk: got %v", err)
	}
	disk.Fail(nil)
	must(t, putAll(value))
	must(t, env.View(func(tx *storage.ReadTx) error {
		if get(t, tx, "last") != value {
			t.Error("a value behind the discarded extents has changed")
		}
		return nil
	}))
}
