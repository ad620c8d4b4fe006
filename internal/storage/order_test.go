package storage_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// TestEnv_OrderOfFileOperations checks the exact sequence of file operations for commits, a flush
// and a sync. In the trace, "a+b" is an offset and a length, and "through" marks a write that is
// durable when it returns. The first journal holds only two records, so the third commit takes a
// spare journal file into use.
func TestEnv_OrderOfFileOperations(t *testing.T) {
	disk := memfs.New(memfs.Record())
	env := storagetest.Open(t, disk)
	var trace []string
	record := func(name string, op func() error) {
		t.Helper()
		before := disk.OpCount()
		must(t, op())
		trace = append(trace, name)
		for _, op := range disk.Ops()[before:] {
			trace = append(trace, "  "+op.String())
		}
	}
	record("commit", func() error { return put(env, "key", "value") })
	record("commit again", func() error { return put(env, "other key", "other value") })
	record("commit with the journal full", func() error { return put(env, "last key", "last value") })
	record("flush", env.Flush)
	record("sync", env.Sync)
	record("sync again", env.Sync)
	imagesAtFlush := ""
	// An encrypted flush first saves images (copies) of the pages that it overwrites, to repair
	// torn writes. Only the bitmap page needs an image here, because the other pages are new.
	if storagetest.Encrypted {
		imagesAtFlush = `  create env/images.one
  allocate env/images.one 0+262144
  sync env/images.one
  create env/images.two
  allocate env/images.two 0+262144
  sync env/images.two
  syncdir env
  allocate env/images.one 0+16384
  write env/images.one 0+16384
  sync env/images.one
`
	}
	want := `commit
  write env/journals/0000000000000000002.journal 0+4096 through
commit again
  write env/journals/0000000000000000002.journal 4096+4096 through
commit with the journal full
  rename env/journals/spare-1.journal env/journals/0000000000000000003.journal
  syncdir env/journals
  write env/journals/0000000000000000003.journal 0+4096 through
flush
` + imagesAtFlush + `  write env/data 16384+24576
sync
  sync env/data
  write env/header.one 0+4096
  sync env/header.one
  write env/header.two 0+4096
  sync env/header.two
  rename env/journals/0000000000000000002.journal env/journals/spare-2.journal
sync again`
	if diff := cmp.Diff(want, strings.Join(trace, "\n")); diff != "" {
		t.Error(diff)
	}
}
