package storage_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// The workload of the in-memory tests must also pass on the real file system, with the background
// goroutines running.
func TestEnv_RunsWorkloadOnRealDisk(t *testing.T) {
	opts := storagetest.Options(vfs.OS())
	opts.Dir, opts.ManualFlush = t.TempDir(), false
	opts.FlushAboveBytes, opts.SyncAboveBytes = 256<<10, 512<<10
	w := storagetest.NewWorkload(9)
	for range 3 {
		env, err := storage.Open(opts)
		must(t, err)
		if got := envDigest(t, env); got != w.Digest() {
			t.Fatalf("wrong state after %d commits and a reopen", w.Commits())
		}
		for range 100 {
			must(t, w.Commit(env))
		}
		if got := envDigest(t, env); got != w.Digest() {
			t.Fatalf("wrong state after %d commits", w.Commits())
		}
		storagetest.Check(t, env)
		must(t, env.Close())
	}
}

// The same commits produce the same bytes, and Dump prints them in the same order. Creating the
// environment is transaction 1, so 20 commits end at transaction 21.
func TestDump_IsStable(t *testing.T) {
	dump := func() string {
		opts := storagetest.Options(memfs.New())
		env := storagetest.OpenWith(t, opts)
		w := storagetest.NewWorkload(10)
		for range 20 {
			must(t, w.Commit(env))
		}
		var text strings.Builder
		must(t, env.Dump(&text))
		return text.String()
	}
	first, format := dump(), 1
	if storagetest.Encrypted {
		format = 2
	}
	for _, want := range []string{fmt.Sprintf("environment: format %d, transaction 21", format), "free:", "catalog tree:", `"rows" sections`} {
		if !strings.Contains(first, want) {
			t.Errorf("%q is missing in:\n%.500s", want, first)
		}
	}
	if dump() != first {
		t.Error("the dumps of two identical runs differ")
	}
}
