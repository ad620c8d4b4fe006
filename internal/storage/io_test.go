package storage_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/iometrics"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// renderEvents renders the I/O events that env recorded after the given sequence number. Each line
// has the kind, the file and the number of bytes of one event.
func renderEvents(env *storage.Env, after uint64) string {
	events, lost := env.IO().Since(after, iometrics.EventsMax, nil)
	var b strings.Builder
	if lost > 0 {
		fmt.Fprintf(&b, "%d lost\n", lost)
	}
	for _, e := range events {
		fmt.Fprintf(&b, "%s %s %d", e.Kind, e.File, e.Bytes)
		if e.Failed {
			b.WriteString(" failed")
		}
		b.WriteString("\n")
	}
	return b.String()
}

// Creating, committing, flushing and syncing record exactly these events. "journals/making.new" is
// the temporary name of a journal file while it is being filled with zeros.
func TestIO_RecordsExpectedEvents(t *testing.T) {
	storagetest.SkipIfEncrypted(t, "encrypted environments also write page images")
	opts := storagetest.Options(memfs.New())
	env := storagetest.OpenWith(t, opts)
	wantEvents := func(name string, op func() error, want string) {
		t.Helper()
		last := env.IO().Last()
		must(t, op())
		if diff := cmp.Diff(strings.TrimPrefix(want, "\n"), renderEvents(env, last)); diff != "" {
			t.Errorf("events of %s (-want +got): %s", name, diff)
		}
	}
	if diff := cmp.Diff(`JournalFill journals/making.new 0
JournalFill journals/making.new 8192
Sync journals/making.new 0
Sync journals 0
HeaderWrite header.one.new 4096
Sync header.one.new 0
Sync . 0
HeaderWrite header.two.new 4096
Sync header.two.new 0
Sync . 0
DataWrite data.new 262144
Sync data.new 0
Sync . 0
Recovery journals 0
JournalFill journals/making.new 0
JournalFill journals/making.new 8192
Sync journals/making.new 0
Sync journals 0
Sync data 0
HeaderWrite header.one 4096
Sync header.one 0
HeaderWrite header.two 4096
Sync header.two 0
`, renderEvents(env, 0)); diff != "" {
		t.Errorf("events of the first Open (-want +got): %s", diff)
	}
	wantEvents("commit", func() error { return put(env, "key", "value") }, `
JournalWrite journals/0000000000000000002.journal 4096
`)
	wantEvents("flush", env.Flush, `
DataWrite data 24576
Flush data 24576
`)
	wantEvents("sync", env.Sync, `
Sync data 0
HeaderWrite header.one 4096
Sync header.one 0
HeaderWrite header.two 4096
Sync header.two 0
`)
	wantEvents("nothing to do", func() error { must(t, env.Flush()); return env.Sync() }, "")
}

// The event totals must match both the environment's own statistics and the operations that the
// disk saw. Three kinds of events do not count as written bytes: Flush and Recovery each cover
// several file operations, which have their own events, and DataGrow only allocates space.
func TestIO_TotalsMatchStats(t *testing.T) {
	disk := memfs.New(memfs.Record())
	opts := storagetest.Options(disk)
	w := storagetest.NewWorkload(3)
	env := storagetest.OpenWith(t, opts)
	for i := range 200 {
		must(t, w.Commit(env))
		if i%40 == 39 {
			must(t, env.Flush())
		}
		if i%80 == 79 {
			must(t, env.Sync())
		}
	}
	must(t, env.Close())
	s := env.Stats()
	sums := map[iometrics.Kind]iometrics.Totals{}
	for _, total := range env.IO().Totals() {
		sums[total.Kind] = total
	}
	created := int64(262144) // the initial size of the data file, which Stats.FlushedBytes does not include
	wantTotal := func(name string, got, want int64) {
		t.Helper()
		if got != want || want == 0 {
			t.Errorf("%s: got %d, want %d, and neither may be 0", name, got, want)
		}
	}
	wantTotal("journal writes", int64(sums[iometrics.JournalWrite].Count), int64(s.Commits))
	wantTotal("journal bytes", sums[iometrics.JournalWrite].Bytes, s.JournaledBytes)
	wantTotal("flushes", int64(sums[iometrics.Flush].Count), int64(s.Flushes))
	wantTotal("flushed bytes", sums[iometrics.Flush].Bytes, s.FlushedBytes)
	wantTotal("data file bytes", sums[iometrics.DataWrite].Bytes, s.FlushedBytes+created)
	// MadeBytes does not include the first journal, which was created along with the environment.
	wantTotal("zero-filled journal bytes", sums[iometrics.JournalFill].Bytes, s.Journals.MadeBytes+opts.JournalBytesMin)

	var writes, syncs, written int64
	for _, op := range disk.Ops() {
		switch fields := strings.Fields(op.String()); fields[0] {
		case "write":
			writes++
			var off, n int64
			if _, err := fmt.Sscanf(fields[2], "%d+%d", &off, &n); err != nil {
				t.Fatal(err)
			}
			written += n
		case "sync", "syncdir":
			syncs++
		}
	}
	var recordedBytes int64
	for kind, total := range sums {
		if kind != iometrics.Flush && kind != iometrics.Recovery && kind != iometrics.DataGrow {
			recordedBytes += total.Bytes
		}
	}
	wantTotal("bytes on the disk", recordedBytes, written)
	wantTotal("syncs on the disk", int64(sums[iometrics.Sync].Count), syncs)
}

// A failed operation is recorded and marked as failed.
func TestIO_RecordsFailures(t *testing.T) {
	disk := errorfs.New(memfs.New())
	env := storagetest.OpenWith(t, storagetest.Options(disk))
	last := env.IO().Last()
	// let reads succeed: if the data file is not memory-mapped, a transaction reads pages before it
	// commits
	disk.Fail(func(op errorfs.Op) error {
		if op.HasKind(errorfs.ReadAt) {
			return nil
		}
		return errDisk
	})
	if err := put(env, "key", "value"); err == nil {
		t.Fatal("a commit succeeded on a broken disk")
	}
	if got, want := renderEvents(env, last), "JournalWrite journals/0000000000000000002.journal 4096 failed\n"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// Opening an environment after a crash records how many journal bytes were replayed.
func TestIO_RecordsRecovery(t *testing.T) {
	disk := memfs.New()
	opts := storagetest.Options(disk)
	env, err := storage.Open(opts)
	must(t, err)
	for i := range 5 {
		must(t, put(env, fmt.Sprintf("key %d", i), "value"))
	}
	opts.FS = disk.AfterCrash(memfs.SyncedOnly, 0)
	reopened := storagetest.OpenWith(t, opts)
	if got := renderEvents(reopened, 0); !strings.Contains(got, fmt.Sprintf("Recovery journals %d\n", reopened.Stats().RecoveredBytes)) ||
		reopened.Stats().RecoveredBytes == 0 {
		t.Errorf("%d bytes recovered, want a Recovery event with that nonzero size in\n%s", reopened.Stats().RecoveredBytes, got)
	}
}
