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

// history is one run of commands on a disk that records its operations.
type history struct {
	disk   *memfs.FS
	states []*model // the expected state after each number of commands
	began  []int    // the disk operation at which each command started
	acked  []int    // the disk operation before which each command was acknowledged
	stats  storage.Stats
	merged int         // commands that shared a transaction with others
	faults *errorfs.FS // wraps disk, to block its journal writes
}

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

// record runs commands, singly and in batches, with flushes, syncs and restarts between them. The
// seed determines the whole run.
func record(t *testing.T, seed uint64, commands int) *history {
	t.Helper()
	h := &history{disk: memfs.New(memfs.Record()), states: []*model{newModel()}}
	h.faults = errorfs.New(h.disk)
	random := rand.New(rand.NewPCG(seed, 1))
	db, err := database.Open(smallOptions(h.faults))
	must(t, err)
	for len(h.acked) < commands {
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

func (h *history) last() *model { return h.states[len(h.states)-1] }

func (h *history) runAlone(t *testing.T, db *database.DB, random *rand.Rand) {
	t.Helper()
	s := h.last().next(random)
	h.began = append(h.began, h.disk.OpCount())
	err := db.Do(context.Background(), s.cmd)
	h.acked = append(h.acked, h.disk.OpCount())
	s.check(t, err)
	h.states = append(h.states, s.after)
}

// runMerged queues n commands in order while the committer is blocked, so that they share a
// transaction.
func (h *history) runMerged(t *testing.T, db *database.DB, random *rand.Rand, n int) {
	t.Helper()
	b := newBlocker()
	held := make(chan error, 1)
	go func() { held <- db.Do(context.Background(), b) }()
	<-b.started
	steps, errs, acked := make([]step, n), make([]error, n), make([]int, n)
	var wg sync.WaitGroup
	for i := range n {
		steps[i] = h.last().next(random)
		h.states = append(h.states, steps[i].after)
		h.began = append(h.began, h.disk.OpCount())
		wg.Go(func() {
			errs[i] = db.Do(context.Background(), steps[i].cmd)
			acked[i] = h.disk.OpCount()
		})
		waitQueued(t, db, i+1)
	}
	close(b.release)
	wg.Wait()
	must(t, <-held)
	for i, s := range steps {
		s.check(t, errs[i])
	}
	h.acked = append(h.acked, acked...)
	h.merged += n
}

// runPipelined runs a put, and n commands on top of it while it is being written.
func (h *history) runPipelined(t *testing.T, db *database.DB, random *rand.Rand, n int) {
	t.Helper()
	steps := []step{h.last().nextPut(h.last().clone(), random)}
	h.states = append(h.states, steps[0].after)
	var others []database.Command
	for range n {
		s := h.last().next(random)
		steps, others, h.states = append(steps, s), append(others, s.cmd), append(h.states, s.after)
	}
	for range steps {
		h.began = append(h.began, h.disk.OpCount())
	}
	release := runPipelined(t, db, h.faults, steps[0].cmd, others...)
	for i, err := range release(nil) {
		steps[i].check(t, err)
		h.acked = append(h.acked, h.disk.OpCount())
	}
}

// check compares a command's result with the model.
func (s *step) check(t *testing.T, err error) {
	t.Helper()
	if s.refused {
		if _, ok := errors.AsType[*docstore.ConflictError](err); !ok {
			t.Fatalf("a command with a stale precondition: got %v, want a conflict", err)
		}
		return
	}
	must(t, err)
	must(t, s.outcome())
}

func (h *history) addStats(db *database.DB) {
	s := db.Env().Stats()
	h.stats.Journals.Recycled += s.Journals.Recycled
	h.stats.Journals.Rotations += s.Journals.Rotations
	h.stats.FilesGrown += s.FilesGrown
	h.stats.Syncs += s.Syncs
	h.stats.CommitsAhead += s.CommitsAhead
}

// allowed returns the valid states after a power cut at operation op. They include all acknowledged
// commands, and possibly later ones that had started.
func (h *history) allowed(op int) []*model {
	answered, begun := ackedAndStarted(h.acked, h.began, op)
	return h.states[answered : begun+1]
}

// countAckedAndStarted returns how many commands were acknowledged before disk operation op, and
// how many had started.
func ackedAndStarted(acked, began []int, op int) (answered, begun int) {
	for i := range acked {
		if acked[i] <= op {
			answered = i + 1
		}
		if began[i] <= op {
			begun = i + 1
		}
	}
	return answered, max(answered, begun)
}

// crashCoverage counts the rare situations that a run of crash images must cover to be meaningful.
type crashCoverage struct {
	recycled, rotated, grown, headers, merged, pipelined    int
	inFlightKept, inFlightLost, replayed, secondCuts, fresh int
}

func (c *crashCoverage) want(t *testing.T) {
	t.Helper()
	for name, n := range map[string]int{
		"journal recycled": c.recycled, "journal rotated": c.rotated, "data file grown": c.grown, "header written": c.headers,
		"commands merged": c.merged, "pipelined commit": c.pipelined, "command in flight kept": c.inFlightKept, "command in flight lost": c.inFlightLost,
		"records replayed": c.replayed, "second power cut": c.secondCuts, "power cut before the first command": c.fresh,
	} {
		t.Logf("%s: %d", name, n)
		if n == 0 {
			t.Errorf("%s: never happened", name)
		}
	}
}

// TestDo_SurvivesPowerCut cuts the power at disk operations of seeded runs. ROOKERY_CRASH_IMAGES is
// the number of images that the storage layer tests. This test uses a tenth of them, because it
// reads each image completely. ROOKERY_CRASH_SEED reproduces a run.
func TestDo_SurvivesPowerCut(t *testing.T) {
	tiertest.SkipUnderRace(t)
	images := 600
	if testing.Short() {
		images = 200
	}
	images = max(images, int(envNumber("ROOKERY_CRASH_IMAGES", 0))/10)
	seed := envNumber("ROOKERY_CRASH_SEED", 1)
	const commands = 150
	var seen crashCoverage
	done := 0
	for ; done < images; seed++ {
		h := record(t, seed, commands)
		seen.recycled += int(h.stats.Journals.Recycled)
		seen.rotated += int(h.stats.Journals.Rotations)
		seen.grown += int(h.stats.FilesGrown)
		seen.headers += int(h.stats.Syncs)
		seen.pipelined += int(h.stats.CommitsAhead)
		seen.merged += h.merged
		n := min(images-done, 1000)
		h.crash(t, seed, n, &seen)
		done += n
	}
	t.Logf("%d crash images, last seed %d", done, seed-1)
	seen.want(t)
}

// envNumber returns the number in an environment variable, or fallback.
func envNumber(variable string, fallback uint64) uint64 {
	if n, err := strconv.ParseUint(os.Getenv(variable), 10, 64); err == nil {
		return n
	}
	return fallback
}

// crash recovers from the given number of images, spread evenly over the operations and crash
// modes.
func (h *history) crash(t *testing.T, seed uint64, images int, seen *crashCoverage) {
	t.Helper()
	random := rand.New(rand.NewPCG(seed, 2))
	ops, modes := h.disk.OpCount()+1, memfs.CrashModes()
	for i := range images {
		op := i * ops / images
		mode := modes[i%len(modes)]
		crashSeed := random.Uint64()
		name := fmt.Sprintf("seed %d, operation %d, %v %#x", seed, op, mode, crashSeed)
		h.recover(t, name, h.disk.CrashAt(op, mode, crashSeed), op, seen)
		if t.Failed() {
			t.FailNow()
		}
	}
}

// recover opens a crash image. The database must be in an allowed state, be consistent, and accept
// new writes that survive a second power cut.
func (h *history) recover(t *testing.T, name string, image *memfs.FS, op int, seen *crashCoverage) {
	t.Helper()
	db, err := database.Open(smallOptions(image))
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	allowed := h.allowed(op)
	found := read(t, db)
	at := slices.IndexFunc(allowed, found.equal)
	if at < 0 {
		t.Fatalf("%s: %d states are allowed; found an impossible state, or lost an acknowledged command (-found +acknowledged):\n%s",
			name, len(allowed), clip(cmp.Diff(found, allowed[0], cmp.AllowUnexported(model{}, entry{}))))
	}
	wantConsistent(t, name, db, found)
	seen.add(db, allowed, at)

	found.hiLo = allowed[at].hiLo
	last := found.etag
	for random := rand.New(rand.NewPCG(uint64(op), 3)); found.etag < last+5; {
		s := found.next(random)
		s.check(t, db.Do(t.Context(), s.cmd))
		found = s.after
	}
	// Cut the power before Close. Close is still needed, or thousands of databases would stay in
	// memory.
	if op%2 == 0 {
		image = image.AfterCrash(memfs.SyncedOnly, 0)
		seen.secondCuts++
	}
	must(t, db.Close())
	db, err = database.Open(smallOptions(image))
	if err != nil {
		t.Fatalf("%s: open again: %v", name, err)
	}
	if again := read(t, db); !again.equal(found) {
		t.Fatalf("%s: writes after the recovery are lost", name)
	}
	wantConsistent(t, name, db, found)
	must(t, db.Close())
}

func (c *crashCoverage) add(db *database.DB, allowed []*model, at int) {
	if db.Env().Stats().RecoveredRecords > 0 {
		c.replayed++
	}
	if allowed[0].etag == 0 {
		c.fresh++
	}
	switch {
	case at > 0:
		c.inFlightKept++
	case len(allowed) > 1:
		c.inFlightLost++
	}
}

// read returns the contents of the database as a model. It also checks that etags increase.
func read(t *testing.T, db *database.DB) *model {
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
			m.documents[strings.ToLower(d.ID)] = entry{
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
			m.tombstones[strings.ToLower(d.ID)] = entry{id: d.ID, vector: d.ChangeVector, collection: d.Collection, etag: d.Etag}
		}
		return nil
	}))
	return m
}

// wantConsistent checks pages, tables and documents, and compares the stored counts with the model.
func wantConsistent(t *testing.T, name string, db *database.DB, m *model) {
	t.Helper()
	must(t, db.View(func(tx *storage.ReadTx) error {
		for problem := range storage.Check(tx) {
			t.Errorf("%s: storage: %v", name, problem)
		}
		for problem := range db.Store().Check(tx) {
			t.Errorf("%s: documents: %v", name, problem)
		}
		return wantCounts(t, name, db, tx, m)
	}))
}

func wantCounts(t *testing.T, name string, db *database.DB, tx storage.Tx, m *model) error {
	t.Helper()
	want := docstore.Stats{Documents: int64(len(m.documents)), Tombstones: int64(len(m.tombstones)), LastEtag: m.etag}
	for key, d := range m.documents {
		want.LastDocumentEtag = max(want.LastDocumentEtag, d.etag)
		if got, ok, err := db.Store().Get(tx, key); err != nil || !ok || got.Etag != d.etag {
			t.Errorf("%s: Get(%s) = etag %v, %v, %v, want the etag of the model", name, key, got.Etag, ok, err)
		}
	}
	if m.etag > 0 {
		want.ChangeVector = vector(m.etag)
	}
	stats, err := db.Store().Stats(tx)
	if err != nil || stats != want {
		t.Errorf("%s: stats %+v, %v, want %+v", name, stats, err, want)
	}
	counts := map[string][2]int64{}
	collections, err := db.Store().Collections(tx)
	for _, c := range collections {
		counts[c.Name] = [2]int64{c.Documents, c.Tombstones}
	}
	if diff := cmp.Diff(counts, m.counts()); diff != "" {
		t.Errorf("%s: collections (-got +want):\n%s", name, diff)
	}
	return err
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// clip truncates a diff, because documents may be long.
func clip(s string) string {
	const clipBytes = 4000
	if len(s) <= clipBytes {
		return s
	}
	return s[:clipBytes] + "…"
}
