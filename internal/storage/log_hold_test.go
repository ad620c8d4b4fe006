package storage_test

import (
	"errors"
	"io"
	"slices"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

func keepDefaultOptions(*storage.Options) {}

// holdLog creates a hold that retains the log after the last commit, and sets b.shipped to that
// commit.
func (b *backupFixture) holdLog(name string) *storage.LogHold {
	b.t.Helper()
	b.shipped = b.env.LastCommit()
	hold, err := b.env.HoldLog(name, b.shipped)
	must(b.t, err)
	return hold
}

// journalsAfterSync flushes and syncs, and returns the number of journals still in use.
func (b *backupFixture) journalsAfterSync() int {
	b.t.Helper()
	must(b.t, errors.Join(b.env.Flush(), b.env.Sync()))
	return b.env.Stats().Journals.Files
}

// wantLogGone checks that err is a *storage.LogGoneError. diverged is true if the error must say
// that the point belongs to another history, and false if the log was merely removed.
func wantLogGone(t *testing.T, err error, diverged bool) {
	t.Helper()
	if goneErr, ok := errors.AsType[*storage.LogGoneError](err); !ok || goneErr.Diverged != diverged {
		t.Fatalf("got %v, want a *LogGoneError with Diverged: %t", err, diverged)
	}
}

// recordsError reads all records of hold, and returns the error that ended the sequence, if any.
func recordsError(hold *storage.LogHold) (err error) {
	for _, err = range hold.Records() {
	}
	return err
}

// Once a hold is released or advanced to the last commit, the next sync retires its journals. A new
// hold at the old point must then fail, because that part of the log is gone.
func TestLogHold_AdvanceOrReleaseRetiresJournals(t *testing.T) {
	for name, end := range map[string]func(*backupFixture, *storage.LogHold) error{
		"advanced": func(b *backupFixture, h *storage.LogHold) error { return h.Advance(b.env.LastCommit()) },
		"released": func(_ *backupFixture, h *storage.LogHold) error { return h.Release() },
		"released after a crash": func(b *backupFixture, _ *storage.LogHold) error {
			if b.restart(true); !slices.Equal(b.env.LogHolds(), []string{"a"}) {
				b.t.Errorf("LogHolds after a crash = %q, want only a", b.env.LogHolds())
			}
			return b.env.ReleaseLog("a")
		},
	} {
		b := newBackupFixture(t, 1, memfs.New(), keepDefaultOptions)
		hold := b.holdLog("a")
		if b.write(12); b.journalsAfterSync() < 3 || hold.HeldBytes() == 0 {
			t.Fatalf("the hold retains %d journals with %d bytes, want at least 3 journals", b.journalsAfterSync(), hold.HeldBytes())
		}
		must(t, end(b, hold))
		// the journals must be retired without a further commit
		if b.journalsAfterSync() != 1 || hold.HeldBytes() != 0 {
			t.Errorf("%s: %d journals remain with %d bytes held, want 1 and 0", name, b.journalsAfterSync(), hold.HeldBytes())
		}
		_, err := b.env.HoldLog("b", b.shipped)
		wantLogGone(t, err, false)
	}
}

func TestLogHold_IsRevokedAboveLimit(t *testing.T) {
	b := newBackupFixture(t, 2, memfs.New(), func(o *storage.Options) { o.BackupJournalBytesMax = 64 << 10 })
	hold := b.holdLog("a")
	x, err := b.env.Export()
	must(t, err)
	defer x.Close()
	if b.write(40); b.journalsAfterSync() != 1 {
		t.Errorf("%d journals remain, want 1", b.journalsAfterSync())
	}
	wantLogGone(t, recordsError(hold), false)
	for _, err := range x.Tail() {
		wantLogGone(t, err, false)
	}
	if b.restart(true); len(b.env.LogHolds()) > 0 || !b.env.DescendsFrom(x.Start()) {
		t.Errorf("LogHolds = %q, DescendsFrom = %t, want none and true", b.env.LogHolds(), b.env.DescendsFrom(x.Start()))
	}
}

// The disk has space for the database and the journals between two syncs, but not for all journals.
// The hold must be revoked so that writes keep succeeding, even if the environment is reopened on
// the full disk.
func TestLogHold_IsRevokedOnFullDisk(t *testing.T) {
	for _, reopenWhenFull := range []bool{false, true} {
		b := newBackupFixture(t, 3, memfs.New(), keepDefaultOptions)
		overwrite := func(times int) {
			for i := range times {
				must(t, b.env.Update(func(tx *storage.WriteTx) error {
					tree, err := tx.WriteTree("counter")
					if err != nil {
						return err
					}
					return tree.Put([]byte("key"), []byte{byte(i)})
				}))
				b.journalsAfterSync()
			}
		}
		hold := b.holdLog("a")
		overwrite(60)
		b.disk.SetSizeBytesMax(b.disk.UsedBytes())
		if reopenWhenFull {
			b.restart(false)
		}
		overwrite(40)
		if len(b.env.LogHolds()) > 0 {
			t.Errorf("LogHolds on a full disk = %q, want none", b.env.LogHolds())
		}
		if !reopenWhenFull {
			wantLogGone(t, recordsError(hold), false)
		}
	}
}

// The environment's files are replaced with a copy from before an export, with or without the newer
// holds file. HoldLog must reject the point at which that export started (b.start), both before and
// after new commits reuse the point's transaction ID.
func TestHoldLog_DetectsDivergedHistory(t *testing.T) {
	b := newBackupFixture(t, 4, memfs.New(), keepDefaultOptions)
	b.holdLog("a")
	b.write(3)
	older := b.disk.AfterCrash(memfs.AllWritten, 1)
	b.write(3)
	b.export()
	holds, err := vfs.ReadFile(b.disk, storagetest.Dir+"/holds")
	must(t, errors.Join(err, b.env.Close()))

	for _, withNewerHoldsFile := range []bool{false, true} {
		if b.disk = older.AfterCrash(memfs.AllWritten, 1); withNewerHoldsFile {
			must(t, vfs.WriteFileDurable(b.disk, storagetest.Dir+"/holds", holds))
		}
		b.open()
		_, err = b.env.HoldLog("a", b.start)
		wantLogGone(t, err, true)
		b.holdLog("b")
		for i := range 10 {
			must(t, b.env.Update(func(tx *storage.WriteTx) error {
				_, err := tx.WriteTree(string(rune('a' + i)))
				return err
			}))
		}
		_, err = b.env.HoldLog("a", b.start)
		wantLogGone(t, err, true)
		if b.restart(false); b.env.DescendsFrom(b.start) {
			t.Errorf("older files claim to descend from a later export; newer holds file: %t", withNewerHoldsFile)
		}
		must(t, b.env.Close())
	}
}

// Whichever file operation a power cut interrupts, the log after the hold's point must be complete
// after recovery. backupFixture.shipLog fails the test if a record is missing.
func TestLogHold_SurvivesAPowerCutAtEachStep(t *testing.T) {
	b := newBackupFixture(t, 5, memfs.New(memfs.Record()), keepDefaultOptions)
	b.write(2)
	b.holdLog("log")
	holdPoint, firstOp := b.shipped, b.disk.OpCount()
	b.write(5)
	b.restart(false)
	b.write(3)
	must(t, b.env.Close())
	recorded, modes := b.disk, memfs.CrashModes()
	for op := firstOp; op < recorded.OpCount(); op += ifShort(7, 1) {
		b.disk, b.shipped = recorded.CrashAt(op, modes[op%len(modes)], uint64(op)), holdPoint
		b.open()
		b.shipLog()
		must(t, b.env.Close())
	}
}

// ifShort returns short under -short, and long otherwise.
func ifShort(short, long int) int {
	if testing.Short() {
		return short
	}
	return long
}

// A commit is unshipped until the LogHold of a backup has advanced past it. Here, the hold that
// export places stays at b.shipped while further commits are made.
func TestCompaction_ReportsUnshippedCommits(t *testing.T) {
	b := newBackupFixture(t, 6, memfs.New(), keepDefaultOptions)
	b.export()
	before := b.env.Identity()
	b.write(4)
	unshipped := uint64(b.env.LastCommit().Tx - b.shipped.Tx)
	must(t, b.env.Close())
	c, err := storage.BeginCompaction(b.opts)
	must(t, err)
	for _, err := range storage.Copy(c.Source(), c.Target(), storagetest.Parts()) {
		must(t, err)
	}
	must(t, c.Seal(func() error { return nil }))
	result, err := c.Swap()
	must(t, errors.Join(err, c.Close()))
	if b.open(); result.UnshippedCommits != unshipped || len(b.env.LogHolds()) > 0 || b.env.DescendsFrom(b.start) || b.env.Identity() == before {
		t.Errorf("%d unshipped commits reported, want %d; holds %q, want none; the environment must also have a new identity and not descend from the export", result.UnshippedCommits, unshipped, b.env.LogHolds())
	}
}

// Flushes run in the background here, so the export may read a page while it is being written. All
// commits come from the writer goroutine; noCommitsDuringExport only keeps the fixture from adding
// its own.
func TestExport_ConcurrentWithWriter(t *testing.T) {
	for _, configure := range pageModes {
		b := newBackupFixture(t, 7, memfs.New(memfs.WithoutCrashTracking()), func(o *storage.Options) {
			configure(o)
			o.ManualFlush, o.FlushAboveBytes, o.SyncAboveBytes = false, 16<<10, 64<<10
		})
		var writer sync.WaitGroup
		done := make(chan struct{})
		writer.Go(func() {
			defer close(done)
			for range ifShort(20, 600) {
				if err := b.workload.Commit(b.env); err != nil {
					t.Error(err)
					return
				}
				b.digests[b.env.LastCommit().Tx] = b.workload.Digest()
			}
		})
		defer writer.Wait()
		for b.noCommitsDuringExport = true; !isClosed(done); {
			b.export()
		}
		b.export()
		b.checkRestore(len(b.log))
	}
}

func isClosed(c chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// exportAll runs an export starting at firstPage, and returns the number of pages exported.
func exportAll(env *storage.Env, firstPage storage.PageNo) (count int, err error) {
	x, err := env.Export()
	if err != nil {
		return 0, err
	}
	defer x.Close()
	for x.Seek(firstPage); err == nil; {
		var pages []byte
		_, pages, err = x.Next(0, nil)
		count += len(pages) / page.SizeBytes
	}
	if errors.Is(err, io.EOF) {
		return count, nil
	}
	return count, err
}

// The test corrupts one page at a time. An export must report the corruption if and only if
// storage.Check finds it, that is, if the page is in use. The error may name an earlier page, where
// the corrupt page's overflow run starts. Pages 0 and 1 are reserved and never exported.
func TestExport_ReportsSameCorruptionAsCheck(t *testing.T) {
	for _, mode := range []string{"plain", "encrypted"} {
		b := newBackupFixture(t, 8, memfs.New(), pageModes[mode])
		b.write(ifShort(25, 150))
		x, err := b.env.Export()
		must(t, err)
		x.Close()
		unusedPages := 0
		for no := storage.PageNo(2); no < x.Pages(); no += storage.PageNo(ifShort(5, 1)) {
			if _, err := exportAll(b.env, no); err != nil {
				// an export must be able to start at any page, even inside an overflow run or a
				// section
				t.Fatalf("%s, from page %d on: %v", mode, no, err)
			}
			flip := func(file []byte) []byte { file[int(no)*page.SizeBytes+100]++; return file }
			b.disk.Corrupt(storagetest.Dir+"/data", flip)
			_, err := exportAll(b.env, 0)
			var checkErr error
			must(t, b.env.View(func(tx *storage.ReadTx) error {
				for checkErr = range storage.Check(tx) {
					break
				}
				return nil
			}))
			damage, reported := errors.AsType[*storage.CorruptError](err)
			if reported != (checkErr != nil) || reported && damage.Page > no || b.env.Failed() != nil {
				t.Fatalf("%s, page %d: Export = %v, Check = %v, want them to agree", mode, no, err, checkErr)
			}
			if !reported {
				unusedPages++
			}
			b.disk.Corrupt(storagetest.Dir+"/data", func(file []byte) []byte { file[int(no)*page.SizeBytes+100]--; return file })
		}
		if count, err := exportAll(b.env, 0); err != nil || unusedPages == 0 || count >= int(x.Pages())-2 {
			t.Errorf("%s: exported %d of %d pages, %d pages are unused, error %v; want some unused pages, and the export to skip them", mode, count, x.Pages(), unusedPages, err)
		}
	}
}

// After a power cut at any step of an assembly, either the data file exists and the environment is
// complete, or the data file is missing and the assembly can be repeated.
func TestAssembly_IsAtomicAcrossPowerCut(t *testing.T) {
	b := newBackupFixture(t, 9, memfs.New(), keepDefaultOptions)
	b.write(6)
	b.export()
	b.write(4)
	b.shipLog()
	recorded, modes := memfs.New(memfs.Record()), memfs.CrashModes()
	must(t, b.assemble(recorded, len(b.log)))
	for op := recorded.OpCount(); op > 0; op -= ifShort(9, 1) {
		disk := recorded.CrashAt(op, modes[op%len(modes)], uint64(op))
		if _, err := disk.Stat(storagetest.Dir + "/data"); err != nil {
			if op == recorded.OpCount() {
				t.Fatal("a finished assembly is not durable")
			}
			must(t, b.assemble(disk, len(b.log)))
		}
		b.wantRestored(disk, len(b.log))
	}
}

func TestAssembly_RejectsInvalidInput(t *testing.T) {
	b := newBackupFixture(t, 10, memfs.New(), keepDefaultOptions)
	b.export()
	b.write(4)
	b.shipLog()
	log, header := b.log, b.header
	flipped := func(b []byte) []byte { b = slices.Clone(b); b[len(b)-1]++; return b }
	for name, corrupt := range map[string]func(){
		"a first record is missing": func() { b.log = log[1:] },
		"a later record is missing": func() { b.log = [][]byte{log[0], log[2]} },
		"a record is damaged":       func() { b.log = [][]byte{flipped(log[0])} },
		"a record is truncated":     func() { b.log = [][]byte{log[0][:100]} },
		"the header is damaged":     func() { b.header = flipped(header) },
	} {
		b.log, b.header = log, header
		corrupt()
		disk := memfs.New()
		if err := b.assemble(disk, len(b.log)); !errors.As(err, new(*storage.CorruptError)) || disk.UsedBytes() > 0 {
			t.Errorf("%s: error %v with %d bytes left on disk, want *CorruptError and 0", name, err, disk.UsedBytes())
		}
	}
	must(t, b.env.Close())
	if _, err := storage.NewAssembly(b.disk, storagetest.Dir); err == nil {
		t.Error("NewAssembly succeeded in a directory that holds an environment")
	}
}
