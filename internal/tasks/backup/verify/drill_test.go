package verify_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/backuptest"
	"github.com/rookerydb/rookery/internal/tasks/backup/verify"
	"github.com/rookerydb/rookery/internal/tasks/objstore/targettest"
)

// commandFunc adapts a function to database.Command.
type commandFunc func(tx *storage.WriteTx, s *bundle.Store) error

func (c commandFunc) Run(tx *storage.WriteTx, s *bundle.Store) error { return c(tx, s) }
func (commandFunc) SizeBytes() int                                   { return 0 }

func (commandFunc) Traits() database.Traits { return database.Ordinary }

func (f *fixture) write(c commandFunc) { noError(f.t, f.db.Do(f.t.Context(), c)) }

func (f *fixture) putDocument(id, text string) {
	f.write(func(tx *storage.WriteTx, s *bundle.Store) error {
		_, err := s.Put(tx, docstore.Put{ID: id, Data: must(jsondoc.Parse([]byte(text)))})
		return err
	})
}

func (f *fixture) backup(kind archive.Kind, full bool) *archive.Manifest {
	if kind == archive.Logical {
		return f.takeLogicalBackup(full)
	}
	return f.takeSnapshot(full)
}

func wantError[E error](t *testing.T, err error, phrase string) {
	t.Helper()
	if _, ok := errors.AsType[E](err); !ok || !strings.Contains(err.Error(), phrase) {
		t.Errorf("got %v, want a %T with %q", err, *new(E), phrase)
	}
}

// A drill right after a full backup must compare every document. Later drills, of an incremental
// backup, run while the database is being written to and must find no mismatch. The last drill must
// be Proven, and must count the later changes in ChangedSince. The document "stays" is never
// changed, so that each drill has something to compare.
func TestDrill_ReportsNoFalseMismatch(t *testing.T) {
	for seed := range uint64(iterations("ROOKERY_DRILL_SEEDS", 2, 12)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			kind := [...]archive.Kind{archive.Snapshot, archive.Logical}[seed%2]
			f := newFixture(t, seed, seed%3 == 0)
			f.cluster = backuptest.Cluster(t, "shop")
			if testing.Short() {
				backuptest.Configure(t, f.db)
				f.makeChanges(30)
			} else {
				backuptest.Fill(t, f.db, f.rng)
			}
			backuptest.ChangeCluster(t, f.cluster, "shop", f.rng, 10)
			f.putDocument("stays", `{}`)
			f.backup(kind, true)
			stats := must(f.db.Stats())
			if r := f.mustProve(); r.Compared.Documents != stats.Documents.Documents || r.ChangedSince != 0 || r.Compared.Other == 0 || r.Sampled {
				t.Fatalf("want an unsampled drill that compares all %d documents and some other rows, got %+v", stats.Documents.Documents, r)
			}
			f.makeChanges(20)
			f.backup(kind, false)
			backuptest.ChangeCluster(t, f.cluster, "shop", f.rng, 5)
			for range iterations("", 1, 4) {
				f.makeChanges(20)
				stop := f.startWriter()
				_, err := f.drill()
				stop()
				noError(t, err)
			}
			if r := f.mustProve(); r.ChangedSince == 0 {
				t.Error(r.Summary)
			}
		})
	}
}

// startWriter makes random changes and purges tombstones in the background, until stop is called or
// it has made a fixed number of changes.
func (f *fixture) startWriter() (stop func()) {
	ctx, cancel := context.WithCancel(f.t.Context())
	rng := rand.New(rand.NewPCG(f.rng.Uint64(), 0))
	var wg sync.WaitGroup
	wg.Go(func() {
		for i := 0; i < iterations("", 10, 200) && ctx.Err() == nil; i++ {
			err := backuptest.ChangeOnce(f.t.Context(), f.db, rng)
			if err == nil && i%10 == 0 {
				err = f.db.Do(f.t.Context(), commandFunc(func(tx *storage.WriteTx, s *bundle.Store) error {
					_, err := s.PurgeTombstones(tx, bundle.PurgeLimitsAt(1<<60), 1000)
					return err
				}))
			}
			if err != nil {
				f.t.Error(err)
			}
		}
	})
	return func() { cancel(); wg.Wait() }
}

// The test adds counters to the document "b" until its only counter group splits in two, and takes
// a snapshot backup before each addition. The last backup therefore has the unsplit group. In the
// database, one half of the group keeps the old etag, and the drill must accept it as equal to the
// unsplit group (Compared.Other == 1). Of the two documents only "a" is compared, since "b" changes
// when it gets a new counter.
func TestDrill_AcceptsSplitCounterGroup(t *testing.T) {
	f := newFixture(t, 1, false)
	f.putDocument("a", `{}`)
	addCounters := func(from, to int) {
		for i := from; i < to; i++ {
			f.write(func(tx *storage.WriteTx, s *bundle.Store) error {
				_, err := s.ChangeCounters(tx, "b", []counter.Op{{Kind: counter.Increment, Name: fmt.Sprintf("%0200d", i), Value: 1}})
				return err
			})
		}
	}
	f.putDocument("b", `{}`)
	addCounters(0, 1)
	for i := 1; must(f.db.Stats()).Counters == 1; i++ { // until the group is split
		f.takeSnapshot(true)
		addCounters(i, i+1)
	}
	if r := f.mustProve(); r.Compared.Documents != 1 || r.Compared.Other != 1 {
		t.Error(r.Summary)
	}
}

// The backup is taken of a twin database that has the same replica ID, and differs in one write.
// Each case gives the kind of backup, that write in the database and in the twin, and a part of the
// expected error.
func TestDrill_FindsDifferences(t *testing.T) {
	increment := func(by int64) func(*fixture) {
		return func(f *fixture) {
			f.write(func(tx *storage.WriteTx, s *bundle.Store) error {
				_, err := s.ChangeCounters(tx, "a", []counter.Op{{Kind: counter.Increment, Name: "n", Value: by}})
				return err
			})
		}
	}
	store := func(id, text string) func(*fixture) { return func(f *fixture) { f.putDocument(id, text) } }
	remove := func(f *fixture) {
		f.write(func(tx *storage.WriteTx, s *bundle.Store) error {
			_, _, err := s.Delete(tx, "a", docstore.Any())
			return err
		})
	}
	skipEtag := func(f *fixture) {
		f.write(func(tx *storage.WriteTx, s *bundle.Store) error {
			_, _, err := s.AllocateEtag(tx)
			return err
		})
	}
	c := backuptest.Cluster(t, "shop")
	for _, test := range []struct {
		kind               archive.Kind
		onDatabase, onTwin func(*fixture)
		want               string
	}{
		{archive.Snapshot, store("b", `{"N":1}`), store("b", `{"N":2}`), "its document with etag 2 differs"},
		{archive.Snapshot, store("b", `{}`), skipEtag, "it lacks the document with etag 2"},
		{archive.Snapshot, skipEtag, store("b", `{}`), "a document with etag 2 that the database did not have"},
		{archive.Snapshot, remove, skipEtag, "it lacks the tombstone"},
		{archive.Snapshot, increment(1), increment(2), "its counter group"},
		{archive.Logical, store("b", `{"N":1}`), store("b", `{"N":2}`), "document with etag 2"},
		{archive.Logical, store("b", `{}`), skipEtag, "document with etag 2"},
		{archive.Logical, increment(1), increment(2), "counter group"},
	} {
		f, twin := newFixture(t, 1, false, stopClock), newFixture(t, 1, false, stopClock)
		f.putDocument("a", `{}`)
		twin.putDocument("a", `{}`)
		test.onDatabase(f)
		test.onTwin(twin)
		twin.target, twin.cluster = f.target, c
		twin.backup(test.kind, true)
		f.putDocument("later", `{}`)
		_, err := f.drill()
		wantError[*verify.MismatchError](t, err, test.want)
	}
}

// The test calls IndexDigest only to wait for the indexes. It damages each kind of file in two
// ways: it removes the first byte, and it sets that byte to zero. Finally it takes a snapshot
// backup whose files are intact but lack most of the database's pages, and the drill must fail for
// that too.
func TestDrill_FindsMissingPagesAndDamagedFiles(t *testing.T) {
	f := newFixture(t, 2, false)
	f.makeChanges(20)
	backuptest.AddIndexes(t, f.db)
	backuptest.IndexDigest(t, f.db)
	f.startLog()
	m := f.takeSnapshot(true)
	f.makeChanges(5)
	log := f.shipLog()
	if r := f.mustProve(); r.Point.Tx != log.Last || r.Backup != m.ID {
		t.Errorf("Drill() = %+v, want the snapshot and the last shipped transaction", r)
	}
	for _, name := range []string{m.Documents.Parts[0].Name, m.Indexes[0].Parts[0].Name, log.Name, m.Name()} {
		before := f.target.File(name)
		for _, after := range [][]byte{before[1:], append([]byte{0}, before[1:]...)} {
			f.target.SetFile(name, after)
			_, err := f.drill()
			wantError[*archive.DamagedError](t, err, name)
		}
		f.target.SetFile(name, before)
	}
	f.omitPage = func(no storage.PageNo) bool { return no > 8 }
	f.takeSnapshot(true)
	if _, err := f.drill(); err == nil {
		t.Error("Drill() succeeded for a backup without most of its pages, want an error")
	}
}

// A drill must return no error, but must not be Proven, if it is run against a replica other than
// the one that was backed up, or if the only document has changed since the backup.
func TestDrill_ProvesOnlyWhatItCompared(t *testing.T) {
	f := newFixture(t, 1, false)
	f.takeSnapshot(true)
	f.mustProve() // the exception: the drill of an empty database passes although it compares nothing
	f.putDocument("a", `{}`)
	f.takeSnapshot(true)
	other := backuptest.Open(t, f.scratchFS, "other")
	if r, err := f.drill(func(o *verify.DrillOptions) { o.DB = other }); err != nil || r.Proven || !strings.Contains(r.Summary, "another replica") {
		t.Error(r.Summary)
	}
	f.putDocument("a", `{}`)
	if r, err := f.drill(); err != nil || r.Proven || r.ChangedSince != 1 {
		t.Error(r.Summary)
	}
}

// A SampleAboveBytes of 1 makes each drill read only a sample, a different sixteenth of the data
// for each Round. A sampled drill must be Proven only if it compared something, and the 16 samples
// together must compare as much as one full drill.
func TestDrill_SixteenSamplesCoverEverything(t *testing.T) {
	f := newFixture(t, 3, true)
	for i := range 20 {
		f.putDocument(fmt.Sprint(i), `{}`)
	}
	f.makeChanges(iterations("", 5, 60))
	f.takeSnapshot(true)
	total := f.mustProve().Compared
	var sum verify.Compared
	for round := range 16 {
		r, err := f.drill(func(o *verify.DrillOptions) { o.SampleAboveBytes, o.Round = 1, round })
		if err != nil || !r.Sampled || r.Proven != (r.Compared.Documents+r.Compared.Other > 0) {
			t.Fatal(r.Summary)
		}
		sum.Documents, sum.Other = sum.Documents+r.Compared.Documents, sum.Other+r.Compared.Other
	}
	if sum.Documents != total.Documents || sum.Other != total.Other {
		t.Errorf("got %+v, want %+v", sum, total)
	}
}

func TestDrill_StopsOnCancelOrTargetFailure(t *testing.T) {
	f := newFixture(t, 4, false)
	f.makeChanges(10)
	f.takeSnapshot(true)
	noError(t, f.scratchFS.MkdirAll(verify.ScratchDir("temp", owner)+"/copy/journals")) // left by a crash
	for _, stage := range []string{"Restoring", "Checking", "Comparing"} {
		ctx, cancel := context.WithCancel(t.Context())
		r, err := verify.Drill(ctx, verify.DrillOptions{Target: f.target, Owner: owner, DB: f.db, FS: f.scratchFS, TempDir: "temp", Progress: func(current string) {
			if current == stage {
				cancel()
			}
		}})
		cancel()
		if !errors.Is(err, context.Canceled) || r.Proven || len(must(f.scratchFS.List("temp"))) > 0 {
			t.Errorf("canceled in stage %s: Drill() = %v, want context.Canceled and no scratch files", stage, err)
		}
	}
	for no := range 3 {
		target := f.target.Clone()
		target.SetFaults(targettest.InjectAt(no, targettest.FailAfter))
		if _, err := f.drill(func(o *verify.DrillOptions) { o.Target = target }); !errors.Is(err, targettest.ErrInjected) {
			t.Errorf("failure in call %d: Drill() = %v, want ErrInjected", no, err)
		}
	}
}

// stopClock fixes the time of a database, so that equal writes to two databases produce equal rows.
func stopClock(o *database.Options) {
	o.Now = func() time.Time { return time.Date(2026, 12, 24, 0, 0, 0, 0, time.UTC) }
}

// smallDisk reports a fixed amount of free space, and passes all written bytes to onWrite.
type smallDisk struct {
	vfs.FS
	free    int64
	onWrite func([]byte)
}

func (d smallDisk) FreeBytes(string) (int64, bool) { return d.free, true }

func (d smallDisk) Open(name string, mode vfs.Mode) (vfs.File, error) {
	f, err := d.FS.Open(name, mode)
	return watchedFile{f, d.onWrite}, err
}

type watchedFile struct {
	vfs.File
	onWrite func([]byte)
}

func (f watchedFile) WriteAt(b []byte, off int64) (int, error) {
	f.onWrite(b)
	return f.File.WriteAt(b, off)
}

// The free space of 256<<20 + 1 bytes is just above reserveBytes: enough for a sample of this
// snapshot, but not for a full copy.
func TestDrill_ChecksFreeSpaceAndWritesNoClearText(t *testing.T) {
	const text = "the clear text of a document"
	for _, kind := range []archive.Kind{archive.Snapshot, archive.Logical} {
		f := newFixture(t, 1, true)
		f.cluster = backuptest.Cluster(t, "shop")
		f.putDocument("a", `{"Text":"`+text+`"}`)
		f.backup(kind, true)
		disk := smallDisk{FS: f.scratchFS, free: 1 << 30, onWrite: func(b []byte) {
			if bytes.Contains(b, []byte(text)) {
				t.Errorf("a drill of a backup of kind %s wrote plaintext", kind)
			}
		}}
		onDisk := func(o *verify.DrillOptions) { o.FS = disk }
		f.mustProve(onDisk)
		if disk.free = 256<<20 + 1; kind == archive.Snapshot && !f.mustProve(onDisk).Sampled {
			t.Error("the drill did not fall back to a sample although the copy does not fit")
		}
		disk.free = 1 << 20
		_, err := f.drill(onDisk)
		wantError[*verify.NoSpaceError](t, err, "only 1 MiB are free")
	}
}

// The backup matches its own cluster, but not twin, a second cluster with other random changes.
func TestDrill_ComparesClusterValues(t *testing.T) {
	f, twin := newFixture(t, 1, false), backuptest.Cluster(t, "shop")
	f.cluster = backuptest.Cluster(t, "shop")
	backuptest.ChangeCluster(t, f.cluster, "shop", f.rng, 30)
	backuptest.ChangeCluster(t, twin, "shop", f.rng, 45)
	f.takeSnapshot(true)
	if r := f.mustProve(); r.Compared.Values == 0 {
		t.Error(r.Summary)
	}
	_, err := f.drill(func(o *verify.DrillOptions) { o.Cluster.Cluster = twin })
	wantError[*verify.MismatchError](t, err, "compare-exchange values differ")
}
