package database_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// history is one run of commands on a disk that records its operations. From it the test derives
// crash images: copies of the disk as a power cut at a given operation would leave it.
type history struct {
	disk      *memfs.FS
	states    []*model // states[i] is the expected state after i commands
	startedAt []int    // for each command, the number of disk operations when it started
	ackedAt   []int    // for each command, the number of disk operations when it was acknowledged
	// stats holds the counters that addStats sums over all openings of the database.
	stats          storage.Stats
	mergedCommands int         // commands that shared a transaction with others
	faults         *errorfs.FS // wraps disk, to block its journal writes
}

// smallOptions returns options with a fixed clock and seed, and with journals so small that a few
// writes fill one. Nothing is flushed in the background.
func smallOptions(fsys vfs.FS) database.Options {
	return database.Options{
		Name: "db1", Dir: "db1", FS: fsys, NodeTag: "A", DatabaseID: databaseID,
		Now:  func() time.Time { return time.Unix(1_700_000_000, 0).UTC() },
		Rand: rand.New(rand.NewPCG(1, 2)), Logger: slog.New(slog.DiscardHandler),
		Storage: database.StorageOptions{
			JournalBytesMin: 8 << 10, JournalBytesMax: 64 << 10, CompressAboveBytes: 2 << 10, ManualFlush: true,
		},
	}
}

// recordHistory runs at least commandCount commands, alone, merged or pipelined, with flushes,
// syncs and restarts between them. The seed determines the whole run.
func recordHistory(t *testing.T, seed uint64, commandCount int) *history {
	t.Helper()
	h := &history{disk: memfs.New(memfs.Record()), states: []*model{newModel()}}
	h.faults = errorfs.New(h.disk)
	random := rand.New(rand.NewPCG(seed, 1))
	db, err := database.Open(smallOptions(h.faults))
	must(t, err)
	for len(h.ackedAt) < commandCount {
		switch random.IntN(8) {
		case 0, 1:
			h.runMerged(t, db, random, 2+random.IntN(6))
		case 2, 3:
			h.runPipelined(t, db, random, 1+random.IntN(4))
		default:
			h.runAlone(t, db, random)
		}
		switch n := random.IntN(40); {
		case n < 6:
			must(t, db.Env().Flush())
		case n < 9:
			must(t, db.Env().Flush())
			must(t, db.Env().Sync())
		case n == 9:
			h.addStats(db)
			must(t, db.Close())
			db, err = database.Open(smallOptions(h.faults))
			must(t, err)
		}
	}
	h.addStats(db)
	must(t, db.Close())
	return h
}

func (h *history) lastState() *model { return h.states[len(h.states)-1] }

// runAlone runs one random command in a transaction of its own.
func (h *history) runAlone(t *testing.T, db *database.DB, random *rand.Rand) {
	t.Helper()
	s := h.lastState().nextStep(random)
	h.startedAt = append(h.startedAt, h.disk.OpCount())
	err := db.Do(context.Background(), s.cmd)
	h.ackedAt = append(h.ackedAt, h.disk.OpCount())
	s.check(t, err)
	h.states = append(h.states, s.after)
}

// runMerged queues n commands in order while the committer is blocked, so that they share a
// transaction.
func (h *history) runMerged(t *testing.T, db *database.DB, random *rand.Rand, n int) {
	t.Helper()
	b := newBlocker()
	blockerErr := make(chan error, 1)
	go func() { blockerErr <- db.Do(context.Background(), b) }()
	<-b.started
	steps, errs, acked := make([]step, n), make([]error, n), make([]int, n)
	var wg sync.WaitGroup
	for i := range n {
		steps[i] = h.lastState().nextStep(random)
		h.states = append(h.states, steps[i].after)
		h.startedAt = append(h.startedAt, h.disk.OpCount())
		wg.Go(func() {
			errs[i] = db.Do(context.Background(), steps[i].cmd)
			acked[i] = h.disk.OpCount()
		})
		waitQueued(t, db, i+1)
	}
	close(b.release)
	wg.Wait()
	must(t, <-blockerErr)
	for i, s := range steps {
		s.check(t, errs[i])
	}
	h.ackedAt = append(h.ackedAt, acked...)
	h.mergedCommands += n
}

// runPipelined starts a put and blocks its journal write. It then runs n random commands, which
// build on the put before the put is durable.
func (h *history) runPipelined(t *testing.T, db *database.DB, random *rand.Rand, n int) {
	t.Helper()
	steps := []step{h.lastState().nextPut(h.lastState().clone(), random)}
	h.states = append(h.states, steps[0].after)
	var others []database.Command
	for range n {
		s := h.lastState().nextStep(random)
		steps, others, h.states = append(steps, s), append(others, s.cmd), append(h.states, s.after)
	}
	for range steps {
		h.startedAt = append(h.startedAt, h.disk.OpCount())
	}
	release := runPipelined(t, db, h.faults, steps[0].cmd, others...)
	for i, err := range release(nil) {
		steps[i].check(t, err)
		h.ackedAt = append(h.ackedAt, h.disk.OpCount())
	}
}

// check compares a command's result with the model.
func (s *step) check(t *testing.T, err error) {
	t.Helper()
	if s.wantConflict {
		if _, ok := errors.AsType[*docstore.ConflictError](err); !ok {
			t.Fatalf("a command with a stale precondition: got %v, want a conflict", err)
		}
		return
	}
	must(t, err)
	must(t, s.checkResult())
}

// addStats adds the storage counters of db to h.stats. Call it before db is closed, because the
// counters start at zero with each opening.
func (h *history) addStats(db *database.DB) {
	s := db.Env().Stats()
	h.stats.Journals.Recycled += s.Journals.Recycled
	h.stats.Journals.Rotations += s.Journals.Rotations
	h.stats.FileGrowthCount += s.FileGrowthCount
	h.stats.Syncs += s.Syncs
	h.stats.PipelinedCommits += s.PipelinedCommits
}

// allowedStates returns the valid states after a power cut at operation op. They include all
// acknowledged commands, and possibly later ones that had started.
func (h *history) allowedStates(op int) []*model {
	ackedCount, startedCount := ackedAndStarted(h.ackedAt, h.startedAt, op)
	return h.states[ackedCount : startedCount+1]
}

// ackedAndStarted returns how many commands were acknowledged before disk operation op, and how
// many had started.
func ackedAndStarted(ackedAt, startedAt []int, op int) (ackedCount, startedCount int) {
	for i := range ackedAt {
		if ackedAt[i] <= op {
			ackedCount = i + 1
		}
		if startedAt[i] <= op {
			startedCount = i + 1
		}
	}
	return ackedCount, max(ackedCount, startedCount)
}

// crashCoverage counts the rare situations that a run of crash images must cover to be meaningful.
// checkAllCovered has a description of each counter. A command is in flight if it had started but
// was not acknowledged at the power cut; recovery may keep or lose it.
type crashCoverage struct {
	recycled, rotated, grown, headers, merged, pipelined                    int
	inFlightKept, inFlightLost, replayed, secondCrashes, beforeFirstCommand int
}

func (c *crashCoverage) checkAllCovered(t *testing.T) {
	t.Helper()
	for name, n := range map[string]int{
		"journal recycled": c.recycled, "journal rotated": c.rotated, "data file grown": c.grown, "header written": c.headers,
		"commands merged": c.merged, "pipelined commit": c.pipelined, "command in flight kept": c.inFlightKept, "command in flight lost": c.inFlightLost,
		"records replayed": c.replayed, "second power cut": c.secondCrashes, "power cut before the first command": c.beforeFirstCommand,
	} {
		t.Logf("%s: %d", name, n)
		if n == 0 {
			t.Errorf("%s: never happened", name)
		}
	}
}

// TestDo_SurvivesPowerCut cuts the power at disk operations of seeded runs. ROOKERY_CRASH_IMAGES is
// the number of crash images that the storage layer tests. This test uses a tenth of that number,
// because it reads each image completely. ROOKERY_CRASH_SEED reproduces a run.
func TestDo_SurvivesPowerCut(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	tiertest.SkipUnderRace(t)
	images := 600
	if testing.Short() {
		images = 200
	}
	images = max(images, int(envNumber("ROOKERY_CRASH_IMAGES", 0))/10)
	seed := envNumber("ROOKERY_CRASH_SEED", 1)
	const commands = 150
	var coverage crashCoverage
	done := 0
	for ; done < images; seed++ {
		h := recordHistory(t, seed, commands)
		coverage.recycled += int(h.stats.Journals.Recycled)
		coverage.rotated += int(h.stats.Journals.Rotations)
		coverage.grown += int(h.stats.FileGrowthCount)
		coverage.headers += int(h.stats.Syncs)
		coverage.pipelined += int(h.stats.PipelinedCommits)
		coverage.merged += h.mergedCommands
		n := min(images-done, 1000)
		h.checkCrashImages(t, seed, n, &coverage)
		done += n
	}
	t.Logf("%d crash images, last seed %d", done, seed-1)
	coverage.checkAllCovered(t)
}

// envNumber returns the number in an environment variable, or fallback.
func envNumber(variable string, fallback uint64) uint64 {
	if n, err := strconv.ParseUint(os.Getenv(variable), 10, 64); err == nil {
		return n
	}
	return fallback
}

// checkCrashImages checks the recovery from imageCount crash images, spread evenly over the disk
// operations and crash modes.
func (h *history) checkCrashImages(t *testing.T, seed uint64, imageCount int, coverage *crashCoverage) {
	t.Helper()
	random := rand.New(rand.NewPCG(seed, 2))
	ops, modes := h.disk.OpCount()+1, memfs.CrashModes()
	for i := range imageCount {
		op := i * ops / imageCount
		mode := modes[i%len(modes)]
		crashSeed := random.Uint64()
		name := fmt.Sprintf("seed %d, operation %d, %v %#x", seed, op, mode, crashSeed)
		h.checkRecovery(t, name, h.disk.CrashAt(op, mode, crashSeed), op, coverage)
		if t.Failed() {
			t.FailNow()
		}
	}
}

// checkRecovery opens the crash image of a power cut at disk operation op. The database must be in
// an allowed state, be consistent, and accept new writes that survive a restart or a second power
// cut. readModel does not set model.hiLo, so that value is taken from the matching allowed state.
func (h *history) checkRecovery(t *testing.T, label string, image *memfs.FS, op int, coverage *crashCoverage) {
	t.Helper()
	db, err := database.Open(smallOptions(image))
	if err != nil {
		t.Fatalf("%s: %v", label, err)
	}
	allowed := h.allowedStates(op)
	found := readModel(t, db)
	stateIndex := slices.IndexFunc(allowed, found.equal)
	if stateIndex < 0 {
		t.Fatalf("%s: %d states are allowed; found an impossible state, or lost an acknowledged command (-found +acknowledged):\n%s",
			label, len(allowed), truncateDiff(cmp.Diff(found, allowed[0], cmp.AllowUnexported(model{}, modelEntry{}))))
	}
	wantConsistent(t, label, db, found)
	coverage.add(db, allowed, stateIndex)

	found.hiLo = allowed[stateIndex].hiLo
	last := found.etag
	for random := rand.New(rand.NewPCG(uint64(op), 3)); found.etag < last+5; {
		s := found.nextStep(random)
		s.check(t, db.Do(t.Context(), s.cmd))
		found = s.after
	}
	// If op is even, continue with the image of a second power cut, taken before Close can write
	// anything. The database must be closed even then, or thousands of databases would stay in
	// memory.
	if op%2 == 0 {
		image = image.AfterCrash(memfs.SyncedOnly, 0)
		coverage.secondCrashes++
	}
	must(t, db.Close())
	db, err = database.Open(smallOptions(image))
	if err != nil {
		t.Fatalf("%s: open again: %v", label, err)
	}
	if reopened := readModel(t, db); !reopened.equal(found) {
		t.Fatalf("%s: writes after the recovery are lost", label)
	}
	wantConsistent(t, label, db, found)
	must(t, db.Close())
}

// add counts the situations that one recovery covered. db was recovered to the state
// allowed[stateIndex], and allowed[0] is the state after the last acknowledged command.
func (c *crashCoverage) add(db *database.DB, allowed []*model, stateIndex int) {
	if db.Env().Stats().RecoveredRecords > 0 {
		c.replayed++
	}
	if allowed[0].etag == 0 {
		c.beforeFirstCommand++
	}
	switch {
	case stateIndex > 0:
		c.inFlightKept++
	case len(allowed) > 1:
		c.inFlightLost++
	}
}

// readModel returns the contents of the database as a model. It also checks that etags increase.
func readModel(t *testing.T, db *database.DB) *model {
	t.Helper()
	m := newModel()
	must(t, db.View(func(tx *storage.ReadTx) error {
		stats, err := db.Store().Stats(tx)
		if err != nil {
			return err
		}
		m.etag = stats.LastEtag
		last := int64(0)
		for d, err := range db.Store().Since(tx, 0, 0) {
			if err != nil {
				return err
			}
			if d.Etag <= last {
				t.Errorf("document %s has etag %d and comes after %d", d.ID, d.Etag, last)
			}
			last = d.Etag
			m.documents[strings.ToLower(d.ID)] = modelEntry{
				id: d.ID, vector: d.ChangeVector, collection: d.Collection, text: string(d.Data.Text()), etag: d.Etag,
			}
		}
		last = 0
		for d, err := range db.Store().Tombstones(tx, 0) {
			if err != nil {
				return err
			}
			if d.Etag <= last {
				t.Errorf("tombstone %s has etag %d and comes after %d", d.ID, d.Etag, last)
			}
			last = d.Etag
			m.tombstones[strings.ToLower(d.ID)] = modelEntry{id: d.ID, vector: d.ChangeVector, collection: d.Collection, etag: d.Etag}
		}
		return nil
	}))
	return m
}

// wantConsistent checks pages, tables and documents, and compares the stored counts with the model.
func wantConsistent(t *testing.T, label string, db *database.DB, m *model) {
	t.Helper()
	must(t, db.View(func(tx *storage.ReadTx) error {
		for problem := range storage.Check(tx) {
			t.Errorf("%s: storage: %v", label, problem)
		}
		for problem := range db.Store().Check(tx) {
			t.Errorf("%s: documents: %v", label, problem)
		}
		return wantCounts(t, label, db, tx, m)
	}))
}

// wantCounts checks that Get finds each document of m, and that the statistics of the database and
// of its collections match m.
func wantCounts(t *testing.T, label string, db *database.DB, tx storage.Tx, m *model) error {
	t.Helper()
	want := docstore.Stats{Documents: int64(len(m.documents)), Tombstones: int64(len(m.tombstones)), LastEtag: m.etag}
	for key, d := range m.documents {
		want.LastDocumentEtag = max(want.LastDocumentEtag, d.etag)
		if got, ok, err := db.Store().Get(tx, key); err != nil || !ok || got.Etag != d.etag {
			t.Errorf("%s: Get(%s) = etag %v, %v, %v, want the etag of the model", label, key, got.Etag, ok, err)
		}
	}
	if m.etag > 0 {
		want.ChangeVector = changeVectorAt(m.etag)
	}
	stats, err := db.Store().Stats(tx)
	if err != nil || stats != want {
		t.Errorf("%s: stats %+v, %v, want %+v", label, stats, err, want)
	}
	counts := map[string][2]int64{}
	collections, err := db.Store().Collections(tx)
	for _, c := range collections {
		counts[c.Name] = [2]int64{c.Documents, c.Tombstones}
	}
	if diff := cmp.Diff(counts, m.counts()); diff != "" {
		t.Errorf("%s: collections (-got +want):\n%s", label, diff)
	}
	return err
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// truncateDiff truncates a diff, because documents may be long.
func truncateDiff(s string) string {
	const diffBytesMax = 4000
	if len(s) <= diffBytesMax {
		return s
	}
	return s[:diffBytesMax] + "…"
}
