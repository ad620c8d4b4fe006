package database_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// smallTransactionOptions returns options under which a compaction of a few hundred kilobytes takes
// many transactions, with flushes and syncs between them.
func smallTransactionOptions(fsys vfs.FS) database.Options {
	o := smallOptions(fsys)
	o.Storage.MaxUnflushedBytes = 8 << 20
	return o
}

// fillDatabase creates a database from seed, with free space left by deleted and replaced
// documents, and returns a model of its contents.
func fillDatabase(t testing.TB, fsys vfs.FS, seed uint64, commands int) *model {
	t.Helper()
	random := rand.New(rand.NewPCG(seed, 4))
	db, err := database.Open(smallOptions(fsys))
	must(t, err)
	m := newModel()
	for range commands {
		s := m.nextStep(random)
		s.mustRun(t, db)
		m = s.after
	}
	must(t, db.Close())
	return m
}

// mustRun runs the step's command. It fails the test on an error, unless the step expects one.
func (s *step) mustRun(t testing.TB, db *database.DB) {
	t.Helper()
	if err := db.Do(context.Background(), s.cmd); err != nil && !s.wantConflict {
		t.Fatal(err)
	}
}

// wantIntact opens the database, and checks that no files of the compaction remain, and that the
// database matches want, is consistent, and accepts writes that survive a power cut. name
// identifies the case in failure messages.
func wantIntact(t *testing.T, name string, disk *memfs.FS, want *model) {
	t.Helper()
	db, err := database.Open(smallOptions(disk))
	if err != nil {
		t.Fatalf("%s: Open = %v", name, err)
	}
	if _, err := disk.Stat("db1/compact.dropped"); err == nil || compactionState(disk) != "neither" {
		t.Fatalf("%s: opening left files of the compaction, state %s", name, compactionState(disk))
	}
	found := readModel(t, db)
	if !found.equal(want) {
		t.Fatalf("%s: the database changed (-found +want):\n%s", name, truncateDiff(cmp.Diff(found, want, cmp.AllowUnexported(model{}, modelEntry{}))))
	}
	wantConsistent(t, name, db, want)
	must(t, db.Do(t.Context(), putCommand("after/1", `{"n":1}`, docstore.Any())))
	image := disk.AfterCrash(memfs.SyncedOnly, 0)
	must(t, db.Close())
	db, err = database.Open(smallOptions(image))
	if err != nil {
		t.Fatalf("%s: Open after a write and a second power cut: %v", name, err)
	}
	if found := readModel(t, db); found.etag != want.etag+1 || found.documents["after/1"].etag != found.etag {
		t.Fatalf("%s: a write after the recovery was lost", name)
	}
	must(t, db.Close())
}

func TestCompact_PreservesDataAndFreesSpace(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	seeds := uint64(6)
	if testing.Short() {
		seeds = 2
	}
	for seed := range seeds {
		disk := memfs.New()
		want := fillDatabase(t, disk, seed, 400)
		var reports []database.CompactionProgress
		result, err := database.Compact(t.Context(), smallTransactionOptions(disk), func(p database.CompactionProgress) { reports = append(reports, p) })
		must(t, err)
		if result.BytesAfter >= result.BytesBefore {
			t.Errorf("seed %d: %d bytes before, %d after; want a smaller size", seed, result.BytesBefore, result.BytesAfter)
		}
		wantProgress(t, reports)
		names, err := disk.List("db1")
		must(t, err)
		if diff := cmp.Diff(names, []string{"data", "header.one", "header.two", "journals", "lock", "versions"}); diff != "" {
			t.Errorf("seed %d: files left (-got +want):\n%s", seed, diff)
		}
		wantIntact(t, fmt.Sprint("seed ", seed), disk, want)
	}
}

// wantProgress checks that the stages are in order, and that the entry count rises to the total.
func wantProgress(t *testing.T, reports []database.CompactionProgress) {
	t.Helper()
	if len(reports) < 5 {
		t.Fatalf("progress was reported only %d times, want at least 5", len(reports))
	}
	order := []database.CompactionStage{database.CompactionCopying, database.CompactionChecking, database.CompactionSwapping}
	for i := 1; i < len(reports); i++ {
		if slices.Index(order, reports[i].Stage) < slices.Index(order, reports[i-1].Stage) || reports[i].Entries < reports[i-1].Entries {
			t.Errorf("progress report %d is %+v after %+v, want monotonic progress", i, reports[i], reports[i-1])
		}
	}
	if last := reports[len(reports)-1]; last.Entries != last.Total || last.Total == 0 || last.Stage != database.CompactionSwapping {
		t.Errorf("last progress report = %+v, want the swapping stage with all entries copied", last)
	}
}

// The test cancels the compaction at its first progress report, then at its second, and so on. It
// ends with the run that reaches the swap, which is not canceled.
func TestCompact_CancelLeavesTheOriginal(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	for stopAt := 1; ; stopAt++ {
		disk := memfs.New()
		want := fillDatabase(t, disk, 1, 60)
		ctx, cancel := context.WithCancel(t.Context())
		n := 0
		_, err := database.Compact(ctx, smallTransactionOptions(disk), func(p database.CompactionProgress) {
			if n++; n == stopAt && p.Stage != database.CompactionSwapping {
				cancel()
			}
		})
		cancel()
		if err == nil {
			break
		}
		if !errors.Is(err, context.Canceled) {
			t.Fatalf("canceled at progress report %d: Compact = %v, want context.Canceled", stopAt, err)
		}
		if names, _ := disk.List("db1"); slices.Contains(names, "compact") || slices.Contains(names, "swap") {
			t.Fatalf("canceled at progress report %d: files = %q, want no compaction files", stopAt, names)
		}
		wantIntact(t, fmt.Sprint("canceled at progress report ", stopAt), disk, want)
	}
}

// TestCompact_SurvivesPowerCut cuts the power at each file operation of a compaction. The contents
// must be unchanged.
func TestCompact_SurvivesPowerCut(t *testing.T) {
	t.Parallel()
	tiertest.SkipUnderRace(t)
	seeds, crashesPerOp := uint64(2), 4
	if testing.Short() {
		seeds, crashesPerOp = 1, 1
	}
	stateCounts := map[string]int{}
	for seed := range seeds {
		plain := memfs.New()
		want := fillDatabase(t, plain, seed, 40)
		disk := plain.AfterCrash(memfs.AllWritten, 0, memfs.Record())
		_, err := database.Compact(t.Context(), smallTransactionOptions(disk), nil)
		must(t, err)
		random := rand.New(rand.NewPCG(seed, 5))
		for op := range disk.OpCount() + 1 {
			for i := range crashesPerOp {
				mode := memfs.CrashModes()[(op+i)%4]
				crashSeed := random.Uint64()
				name := fmt.Sprintf("seed %d, operation %d, %v %#x", seed, op, mode, crashSeed)
				image := disk.CrashAt(op, mode, crashSeed)
				stateCounts[compactionState(image)]++
				if random.IntN(4) == 0 {
					image = crashDuringOpen(t, name, image, random)
				}
				wantIntact(t, name, image, want)
				if t.Failed() {
					return
				}
			}
		}
	}
	t.Log(stateCounts)
	for _, state := range []string{"copying", "marked", "moving", "neither"} {
		if stateCounts[state] == 0 {
			t.Errorf("no power cut found the state %q: %v", state, stateCounts)
		}
	}
}

// compactionState infers from the remaining files how far a compaction got. A compaction writes its
// copy to the directory "compact". It then creates the file "swap", the swap marker, and moves the
// copy over the original.
//
// The result is "copying", "marked" (the copy is complete and the swap marker exists), "moving"
// (the swap is in progress), or "neither" (there are no compaction files).
func compactionState(disk *memfs.FS) string {
	exists := func(name string) bool {
		_, err := disk.Stat("db1/" + name)
		return err == nil
	}
	switch {
	case exists("swap") && exists("compact/data"):
		return "marked"
	case exists("swap"):
		return "moving"
	case exists("compact"):
		return "copying"
	}
	return "neither"
}

// crashDuringOpen cuts the power while the database is being opened, and returns the resulting disk
// image.
func crashDuringOpen(t *testing.T, name string, image *memfs.FS, random *rand.Rand) *memfs.FS {
	t.Helper()
	referenceDisk := image.AfterCrash(memfs.AllWritten, 0)
	db, err := database.Open(smallOptions(referenceDisk))
	if err != nil {
		t.Fatalf("%s: Open = %v", name, err)
	}
	ops := referenceDisk.OpCount()
	must(t, db.Close())
	dying := image.AfterCrash(memfs.AllWritten, 0, memfs.DieAtOp(random.IntN(ops)))
	if _, err := database.Open(smallOptions(dying)); err == nil {
		t.Fatalf("%s: Open succeeded despite the injected power cut", name)
	}
	return dying.AfterCrash(memfs.CrashModes()[random.IntN(4)], random.Uint64())
}

// TestCompact_SurvivesAnySingleFailedOperation makes each file operation fail once, with an I/O
// error and with a full disk. Afterwards either the original or the copy that replaced it must
// work.
func TestCompact_SurvivesAnySingleFailedOperation(t *testing.T) {
	t.Parallel()
	tiertest.SkipUnderRace(t)
	stride, crashImages := 1, uint64(4)
	if testing.Short() {
		stride, crashImages = 7, 1
	}
	start := memfs.New()
	want := fillDatabase(t, start, 3, 30)
	referenceDisk := errorfs.New(start.AfterCrash(memfs.AllWritten, 0))
	_, err := database.Compact(t.Context(), smallTransactionOptions(referenceDisk), nil)
	must(t, err)
	outcomes := map[string]int{}
	for n := 0; n < referenceDisk.OpCount(); n += stride {
		for _, cause := range []error{vfs.ErrNoSpace, errors.New("input/output error")} {
			inner := start.AfterCrash(memfs.AllWritten, 0)
			disk := errorfs.New(inner)
			disk.Fail(errorfs.Nth(n, cause))
			name := fmt.Sprintf("operation %d: %v", n, cause)
			_, err := database.Compact(t.Context(), smallTransactionOptions(disk), nil)
			switch {
			case err == nil:
				outcomes["no effect"]++
			case compactionState(inner) == "neither":
				outcomes["cleaned up"]++
			default:
				outcomes["left "+compactionState(inner)]++
			}
			// A power cut may lose what a failed operation left behind. The database must recover
			// both with and without such a power cut.
			for i := range crashImages {
				mode := memfs.CrashModes()[(uint64(n)+i)%4]
				wantIntact(t, fmt.Sprintf("%s, then a power cut, %v %d", name, mode, i), inner.AfterCrash(mode, i), want)
			}
			wantIntact(t, name, inner, want)
			if t.Failed() {
				return
			}
		}
	}
	t.Log(outcomes)
	if outcomes["cleaned up"] == 0 {
		t.Errorf("outcomes = %v, want at least one failed compaction that cleaned up its files", outcomes)
	}
}

// A swap marker and its copy may reappear if a power cut undoes their removal. The next Open must
// then drop them, and not replace later writes with the outdated copy.
func TestCompact_StaleMarkerIsDropped(t *testing.T) {
	t.Parallel()
	tiertest.SkipUnderRace(t)
	disk := memfs.New(memfs.Record())
	fillDatabase(t, disk, 1, 20)
	_, err := database.Compact(t.Context(), smallTransactionOptions(disk), nil)
	must(t, err)
	markedOp := -1
	for op := range disk.OpCount() { // find the first image with a marker and a complete copy
		if compactionState(disk.CrashAt(op, memfs.SyncedOnly, 0)) == "marked" {
			markedOp = op
			break
		}
	}
	if markedOp < 0 {
		t.Fatal("no image has the marker")
	}
	image := disk.CrashAt(markedOp, memfs.SyncedOnly, 0)
	hidden := []string{"swap", "compact"}
	// Hide the files, as if an Open had removed them. They are put back after a write, as if that
	// removal had been lost.
	for _, name := range hidden {
		must(t, image.Rename("db1/"+name, name))
	}
	db, err := database.Open(smallOptions(image))
	must(t, err)
	must(t, db.Do(t.Context(), putCommand("written/1", `{"n":1}`, docstore.Any())))
	want := readModel(t, db)
	must(t, db.Close())
	for _, name := range hidden {
		must(t, image.Rename(name, "db1/"+name))
	}
	recorded := image.AfterCrash(memfs.AllWritten, 0, memfs.Record())
	db, err = database.Open(smallOptions(recorded))
	must(t, err)
	must(t, db.Close())
	crashSeeds := uint64(12)
	if testing.Short() {
		crashSeeds = 2
	}
	for op := range recorded.OpCount() + 1 { // dropping the marker may be interrupted too
		for crashSeed := range crashSeeds {
			name := fmt.Sprintf("power cut at operation %d while dropping the marker, crash seed %d", op, crashSeed)
			wantIntact(t, name, recorded.CrashAt(op, memfs.RandomSubset, crashSeed), want)
		}
	}
}

// Once the swap marker exists, the swap has to be completed, which a read-only open cannot do. Such
// an open must return a *storage.SwapPendingError in the states "marked" and "moving", and succeed
// in the others. The test opens one crash image for each of the four results of compactionState.
func TestCompact_ReadOnlyOpenReportsPendingSwap(t *testing.T) {
	t.Parallel()
	disk := memfs.New(memfs.Record())
	fillDatabase(t, disk, 1, 20)
	_, err := database.Compact(t.Context(), smallTransactionOptions(disk), nil)
	must(t, err)
	seen := map[string]bool{}
	for op := range disk.OpCount() {
		image := disk.CrashAt(op, memfs.AllWritten, 0)
		state := compactionState(image)
		if _, err := image.Stat("db1/data"); err != nil || seen[state] {
			continue
		}
		seen[state] = true
		env, err := storage.Open(storage.Options{FS: image, Dir: "db1", Now: smallOptions(image).Now, ReadOnly: true})
		_, pending := errors.AsType[*storage.SwapPendingError](err)
		if wantPending := state == "marked" || state == "moving"; pending != wantPending || !pending && err != nil {
			t.Errorf("%s: Open = %v", state, err)
		}
		if err == nil {
			must(t, env.Close())
		}
	}
	if len(seen) != 4 {
		t.Errorf("saw only the states %v, want all 4", seen)
	}
}

func TestCompact_RejectsMissingOrOpenDatabaseAndUnknownTree(t *testing.T) {
	t.Parallel()
	disk := memfs.New(memfs.WithoutCrashTracking())
	_, err := database.Compact(t.Context(), smallTransactionOptions(disk), nil)
	if _, ok := errors.AsType[*storage.MissingError](err); !ok {
		t.Errorf("Compact(missing database) = %v, want a *storage.MissingError", err)
	}
	db, err := database.Open(smallOptions(disk))
	must(t, err)
	_, err = database.Compact(t.Context(), smallTransactionOptions(disk), nil)
	if _, ok := errors.AsType[*vfs.LockedError](err); !ok {
		t.Errorf("Compact(open database) = %v, want a *vfs.LockedError", err)
	}
	must(t, db.Env().Update(func(tx *storage.WriteTx) error {
		_, err := tx.WriteTree("of a later version")
		return err
	}))
	must(t, db.Close())
	_, err = database.Compact(t.Context(), smallTransactionOptions(disk), nil)
	if unknown, ok := errors.AsType[*storage.UnknownStructureError](err); !ok || unknown.Name != "of a later version" {
		t.Errorf("Compact(unknown structure) = %v, want a *storage.UnknownStructureError", err)
	}
	if names, _ := disk.List("db1"); slices.Contains(names, "compact") {
		t.Errorf("files = %q, want no compact directory", names)
	}
}

func TestCompact_KeepsAnOpenLogGapWithoutItsTransactions(t *testing.T) {
	t.Parallel()
	disk, sequencer := memfs.New(), &scriptedSequencer{}
	db := openDB(t, disk)
	must(t, db.Do(t.Context(), &database.OpenLogGap{LogID: sequencer.LogID(), Position: 7}))
	must(t, db.MarkLate(t.Context()))
	must(t, db.Close())

	_, err := database.Compact(t.Context(), smallOptions(disk), nil)
	must(t, err)
	db = openDB(t, disk)
	db.SetSequencer(sequencer)
	got, err := db.LogGap()
	if want := (database.LogGap{IsOpen: true}); got != want || err != nil {
		t.Errorf("LogGap = %+v, %v; want %+v", got, err, want)
	}
}

// Some trees exist only after rare events, which no other test combines with a compaction.
func TestCompact_CopiesEveryDeclaredTree(t *testing.T) {
	t.Parallel()
	declaration := regexp.MustCompile(`(?m)^(?:const |\t)\w+Tree += "([^"]+)"`)
	copied, found := database.CopiedNames(), 0
	for _, pattern := range []string{"*.go", "../documents/*/*.go", "../storage/compression/*.go"} {
		paths, err := filepath.Glob(pattern)
		must(t, err)
		for _, path := range slices.DeleteFunc(paths, func(path string) bool { return strings.HasSuffix(path, "_test.go") }) {
			source, err := os.ReadFile(path)
			must(t, err)
			for _, match := range declaration.FindAllStringSubmatch(string(source), -1) {
				found++
				if !slices.Contains(copied, match[1]) {
					t.Errorf("%s declares the tree %q, which no part copies", path, match[1])
				}
			}
		}
	}
	if found == 0 {
		t.Error("the pattern matches no declaration")
	}
}
