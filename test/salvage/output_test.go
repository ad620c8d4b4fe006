package salvage_test

import (
	"encoding/json"
	"errors"
	"io"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/documents/salvage"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/test/salvage/salvagetest"
)

// tinyDatabase builds a small database for tests that do not depend on its content.
func tinyDatabase(t testing.TB) *salvagetest.Database {
	t.Helper()
	return salvagetest.Build(t, salvagetest.Shape{Seed: 9, Ops: 60, IDs: 30, HugePerThousand: 5, Crash: true})
}

func defaultOptions(fs vfs.FS) salvage.Options {
	return salvage.Options{FS: fs, Dir: salvagetest.Dir, Out: outDir, Now: newTickingClock()}
}

// wantError runs salvage, and expects an error of type E.
func wantError[E error](t *testing.T, opts salvage.Options) {
	t.Helper()
	_, err := salvage.Run(opts)
	if _, ok := errors.AsType[E](err); !ok {
		t.Errorf("got %v, want %T", err, *new(E))
	}
}

func TestRun_RejectsUnusableDirectories(t *testing.T) {
	db := tinyDatabase(t)
	must(t, db.Disk.MkdirAll("empty"))
	must(t, db.Disk.MkdirAll("full"))
	must(t, vfs.WriteFileDurable(db.Disk, "full/notes", []byte("mine")))

	opts := defaultOptions(db.Disk)
	opts.Out = "full"
	wantError[*salvage.OutputError](t, opts)
	opts.Force = true
	if _, err := salvage.Run(opts); err != nil || string(readFile(t, db.Disk, "full/notes")) != "mine" {
		t.Errorf("Run with Force = %v, want success and the existing file unchanged", err)
	}
	opts.Out = salvagetest.Dir + "/out" // inside the source, which must stay unchanged
	wantError[*salvage.OutputError](t, opts)
	opts = defaultOptions(db.Disk)
	opts.Dir = "empty"
	wantError[*salvage.NothingFoundError](t, opts)
	opts.Dir = "nowhere"
	if _, err := salvage.Run(opts); err == nil {
		t.Error("Run on a missing directory succeeded, want an error")
	}
	env, err := salvagetest.Open(db.Disk)
	must(t, err)
	defer env.Close()
	lock, err := db.Disk.Lock(salvagetest.Dir + "/lock")
	if err == nil {
		// The read-only environment has not taken the lock, so the test holds it, as a running
		// server would.
		defer lock.Close()
	}
	wantError[*salvage.BusyError](t, defaultOptions(db.Disk))
}

// The report on disk equals the returned one.
func TestRun_WritesItsReport(t *testing.T) {
	db := tinyDatabase(t)
	db.CorruptPages(3, 0.2)
	got := runSalvage(t, db.Disk)
	var stored salvage.Report
	must(t, json.Unmarshal(readFile(t, db.Disk, outDir+"/"+salvage.ReportName), &stored))
	if diff := cmp.Diff(&stored, got.report); diff != "" {
		t.Errorf("stored and returned (-stored +returned):\n%s", diff)
	}
	var text strings.Builder
	got.report.Summary(&text)
	for _, word := range []string{"pages: ", "damaged", "documents written: ", "MB/s"} {
		if !strings.Contains(text.String(), word) {
			t.Errorf("the summary does not contain %q:\n%s", word, text.String())
		}
	}
}

// With very low memory limits, the result is exactly the same.
func TestRun_SpillingDoesNotChangeResult(t *testing.T) {
	for seed := range uint64(numRounds(t, 6, 2)) {
		db := salvagetest.Build(t, crashShape(seed))
		db.CorruptPages(seed, 0.02)
		if seed%2 == 0 {
			must(t, db.Disk.Remove(headerOne))
			must(t, db.Disk.Remove(headerTwo))
		}
		want := runSalvage(t, db.Disk)
		must(t, db.Disk.RemoveAll(outDir))
		got := runSalvage(t, db.Disk, func(o *salvage.Options) { o.OverlayBytesMax, o.ResolverRowsMax = 20_000, 7 })
		if diff := cmp.Diff(got.report, want.report); diff != "" {
			t.Errorf("seed %d: reports differ (-low limits +default limits):\n%s", seed, diff)
		}
		if diff := cmp.Diff(got.documents, want.documents); diff != "" {
			t.Errorf("seed %d: documents differ (-low limits +default limits):\n%.2000s", seed, diff)
		}
		if diff := cmp.Diff(got.deleted, want.deleted); diff != "" {
			t.Errorf("seed %d: possibly deleted documents differ (-low limits +default limits):\n%.2000s", seed, diff)
		}
	}
}

// Read errors lose only the data in the unreadable blocks.
func TestRun_SkipsUnreadableBlocks(t *testing.T) {
	random := rand.New(rand.NewPCG(7, 8))
	for range numRounds(t, 20, 5) {
		db := salvagetest.Build(t, smallShape(random.Uint64()%4))
		bad := map[page.No]bool{}
		for range 1 + random.IntN(20) {
			bad[page.No(random.IntN(200))] = true
		}
		disk := errorfs.New(db.Disk)
		disk.Fail(func(op errorfs.Op) error {
			if op.Kind != errorfs.ReadAt || op.Name != salvagetest.DataFile {
				return nil
			}
			for no := range bad {
				if at := int64(no) * page.SizeBytes; op.Off < at+page.SizeBytes && at < op.Off+op.Bytes {
					return io.ErrNoProgress
				}
			}
			return nil
		})
		report, err := salvage.Run(defaultOptions(disk))
		must(t, err)
		got := salvageResult{
			report: report, documents: salvagetest.ReadDump(t, db.Disk, outDir+"/"+salvage.DocumentsName),
			deleted: salvagetest.ReadDump(t, db.Disk, outDir+"/"+salvage.PossiblyDeletedName),
		}
		got.wantNothingInvented(t, db)
		got.wantIntactRecovered(t, db, bad)
		for _, p := range report.DamagedPages {
			if p.First == p.Last && bad[p.First] && p.Reason != io.ErrNoProgress.Error() && p.Reason != "part of a damaged run" {
				t.Errorf("page %d is unreadable: reason = %q, want the read error", p.First, p.Reason)
			}
		}
	}
}

// Whichever write operation fails, Run returns the error, and leaves no incomplete file under a
// final name.
func TestRun_FailsCleanlyWhenItCannotWrite(t *testing.T) {
	db := tinyDatabase(t)
	complete := runSalvage(t, db.Disk)
	must(t, db.Disk.RemoveAll(outDir))
	errInjected := errors.New("boom")
	failed := 0
	for n := 0; ; n++ {
		disk := errorfs.New(db.Disk)
		fired := false
		rule := errorfs.Nth(n, errInjected, append(errorfs.MutatingKinds(), errorfs.Open)...)
		disk.Fail(func(op errorfs.Op) error {
			if !strings.HasPrefix(op.Name, outDir) { // a failed read of the source is damage, not an error
				return nil
			}
			err := rule(op)
			fired = fired || err != nil
			return err
		})
		opts := defaultOptions(disk)
		opts.OverlayBytesMax, opts.ResolverRowsMax = 20_000, 7
		_, err := salvage.Run(opts)
		if fired && !errors.Is(err, errInjected) {
			t.Errorf("operation %d failed: Run = %v, want the injected error", n, err)
		}
		for _, name := range []string{salvage.DocumentsName, salvage.PossiblyDeletedName} {
			if _, statErr := db.Disk.Stat(outDir + "/" + name); statErr == nil {
				if got := salvagetest.ReadDump(t, db.Disk, outDir+"/"+name); name == salvage.DocumentsName && len(got) != len(complete.documents) {
					t.Errorf("operation %d failed: %s has %d documents, want %d", n, name, len(got), len(complete.documents))
				}
			}
		}
		must(t, db.Disk.RemoveAll(outDir))
		if !fired {
			break
		}
		failed++
	}
	if failed < 15 {
		t.Errorf("only %d operations were made to fail, want at least 15", failed)
	}
}

// Run reads the data file twice, and detects a change of the file between the two passes.
func TestRun_DetectsChangedFiles(t *testing.T) {
	db := salvagetest.Build(t, smallShape(1))
	changed := false
	size := int64(len(readFile(t, db.Disk, salvagetest.DataFile)))
	opts := defaultOptions(db.Disk)
	opts.Progress = func(done, total int64) {
		if done != total-size || changed { // the first pass ends when only one more read of the data file remains
			return
		}
		changed = true
		db.Disk.Corrupt(salvagetest.DataFile, func(b []byte) []byte { return append(b[:len(b)/8], make([]byte, len(b)-len(b)/8)...) })
	}
	_, err := salvage.Run(opts)
	if _, ok := errors.AsType[*salvage.SourceChangedError](err); !ok || !changed {
		t.Errorf("got %v, want *ChangedError (the test has changed the file: %v, want true)", err, changed)
	}
}

func TestRun_ReportsProgress(t *testing.T) {
	db := tinyDatabase(t)
	last := int64(-1)
	runSalvage(t, db.Disk, func(o *salvage.Options) {
		o.Progress = func(done, total int64) {
			if done < last || done > total {
				t.Errorf("progress went from %d to %d of %d bytes, want it to increase up to the total", last, done, total)
			}
			last = done
		}
	})
	if last <= 0 {
		t.Error("no progress was reported")
	}
}
