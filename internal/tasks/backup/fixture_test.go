package backup

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/backuptest"
	"github.com/rookerydb/rookery/internal/tasks/backup/clusterdata"
	"github.com/rookerydb/rookery/internal/tasks/backup/plan"
	"github.com/rookerydb/rookery/internal/tasks/backup/restore"
	"github.com/rookerydb/rookery/internal/tasks/objstore/targettest"
)

const dbName = "shop"

// fixture is a node with a database, a backup task and the task's targets. It runs in virtual time.
type fixture struct {
	t       *testing.T
	rng     *rand.Rand
	disk    *memfs.FS
	cluster *cluster.Cluster // nil unless the test sets it
	targets []*targettest.Memory
	config  Config

	// Settings for the next start.
	encrypted bool
	storage   database.StorageOptions
	tuning    tuning
	confirm   func(context.Context) error

	db     *database.DB
	runner *Runner
	stop   func()                         // stops the runner
	states map[uint64]backuptest.Contents // recorded contents, by commit hash
}

// withFixture runs test with a fixture that has not been started yet.
func withFixture(t *testing.T, seed uint64, targets int, test func(w *fixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &fixture{
			t: t, rng: rand.New(rand.NewPCG(seed, 21)), disk: memfs.New(), states: map[uint64]backuptest.Contents{}, stop: func() {},
			config:  Config{TaskID: 7, Name: "nightly", Kind: archive.Snapshot},
			storage: database.StorageOptions{JournalBytesMin: 64 << 10, JournalBytesMax: 64 << 10},
			tuning:  tuning{partPages: 16, logFileBytes: 32 << 10, tailBytesMax: 128 << 10, replayBytesMax: replayBytesMax, compareLogBytesMin: compareLogBytesMin},
		}
		for i := range targets {
			w.targets = append(w.targets, targettest.Named(fmt.Sprint("/target", i)))
		}
		defer func() {
			if w.shutDown(); t.Failed() {
				t.Logf("seed %d", seed)
			}
		}()
		test(w)
	})
}

func (w *fixture) options(disk *memfs.FS) database.Options {
	o := backuptest.Options(disk, dbName)
	o.Storage, o.Rand = w.storage, rand.New(rand.NewPCG(w.rng.Uint64(), 1))
	if w.encrypted {
		o.Encryption = storagetest.Encryption(0, byte(w.rng.Uint32()))
	}
	return o
}

// open opens the database without starting its task. A new database gets some initial contents.
func (w *fixture) open() database.Options {
	w.t.Helper()
	o := w.options(w.disk)
	db, err := database.Open(o)
	must(w.t, err)
	w.db = db
	backuptest.Configure(w.t, db)
	if len(w.states) == 0 {
		backuptest.Change(w.t, db, w.rng, 25)
	}
	w.recordState()
	return o
}

// start opens the database if it is closed, and runs the task.
func (w *fixture) start() {
	w.t.Helper()
	if w.db == nil {
		w.open()
	}
	w.config.Destinations = nil
	for _, m := range w.targets {
		w.config.Destinations = append(w.config.Destinations, m.Destination())
	}
	o := Options{DB: w.db, Cluster: w.cluster, NodeTag: "A", Open: targettest.Opener(w.targets...), FS: w.disk, Dir: dbName, ConfirmOwnership: w.confirm}
	if w.encrypted {
		o.DatabaseKey = storagetest.Encryption(0, 0).Key
	}
	r := New(o, w.config)
	r.tuning = w.tuning
	ctx, cancel := context.WithCancel(w.t.Context())
	var wg sync.WaitGroup
	if w.config.Continuous {
		wg.Go(func() {
			if err := r.Ship(ctx); err != nil {
				w.t.Error(err)
			}
		})
	}
	w.runner, w.stop = r, sync.OnceFunc(func() { cancel(); wg.Wait(); r.Close() })
	synctest.Wait()
}

func (w *fixture) shutDown() {
	w.t.Helper()
	if w.stop(); w.db != nil {
		must(w.t, w.db.Close())
		w.db = nil
	}
}

func (w *fixture) restart() {
	w.t.Helper()
	w.shutDown()
	w.start()
}

// recordState records the database's contents at the last commit, and returns that commit.
func (w *fixture) recordState() (p storage.LogPoint) {
	w.t.Helper()
	must(w.t, w.db.View(func(tx *storage.ReadTx) error {
		if p = tx.Point(); w.states[p.Hash] == nil {
			w.states[p.Hash] = backuptest.DigestOf(w.t, w.db.Store(), tx, false)
		}
		return nil
	}))
	return p
}

// change makes n changes, and records the state after the last one.
func (w *fixture) change(n int) storage.LogPoint {
	w.t.Helper()
	for before := w.db.Env().LastCommit(); before.Tx == w.db.Env().LastCommit().Tx; n = 1 {
		backuptest.Change(w.t, w.db, w.rng, n)
	}
	synctest.Wait()
	return w.recordState()
}

func (w *fixture) wait(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

// backUp takes a backup, and checks that it succeeds in each target with the given methods.
func (w *fixture) backUp(full bool, methods ...Method) Result {
	w.t.Helper()
	synctest.Wait()
	w.recordState()
	result, err := w.runner.Backup(w.t.Context(), full, nil)
	must(w.t, err)
	for i, want := range methods {
		if got := result.Targets[i].Method; got != want {
			w.t.Fatalf("target %d got a backup of the kind %s, want %s", i, got, want)
		}
	}
	return result
}

func (w *fixture) status(i int) TargetStatus { return w.runner.Status().Targets[i] }

func (w *fixture) catalog(m *targettest.Memory) *archive.Catalog {
	w.t.Helper()
	c, err := archive.List(w.t.Context(), m.Clone(), w.config.Key)
	must(w.t, err)
	return c
}

// restored is a restored copy of the database. The caller must close it.
type restored struct {
	*database.DB
	path  plan.Path
	point storage.LogPoint
}

func (w *fixture) tryRestore(m *targettest.Memory, want plan.Request) (r restored, err error) {
	w.t.Helper()
	if r.path, err = plan.Find(w.catalog(m), want); err != nil {
		return r, err
	}
	disk := memfs.New(memfs.WithoutCrashes())
	result, err := restore.Files(w.t.Context(), m.Clone(), r.path, w.config.Key, disk, dbName, nil)
	if err != nil {
		return r, err
	}
	o := backuptest.Options(disk, dbName)
	if w.encrypted {
		o.Encryption = storagetest.Encryption(0, 9)
	}
	r.point = result.Point
	r.DB, err = database.OpenReadOnly(o)
	return r, err
}

// wantConsistent checks a restored database, compares it with the original if that state was
// recorded, and closes it.
func (w *fixture) wantConsistent(r restored) (compared bool) {
	w.t.Helper()
	defer r.Close()
	must(w.t, r.View(func(tx *storage.ReadTx) error {
		if got := tx.Point(); !samePoint(got, r.point) {
			return fmt.Errorf("the restored database is at %+v, want %+v", got, r.point)
		}
		return nil
	}))
	got := backuptest.Digest(w.t, r.DB)
	want, compared := w.states[r.point.Hash]
	if compared {
		backuptest.Equal(w.t, got, want)
	}
	return compared
}

// wantPoint restores from m, and checks that the result is the state recorded at p.
func (w *fixture) wantPoint(m *targettest.Memory, want plan.Request, p storage.LogPoint) {
	w.t.Helper()
	r, err := w.tryRestore(m, want)
	if err != nil {
		w.t.Fatalf("restore %+v from %s: %v", want, m.Location(), err)
	}
	if compared := w.wantConsistent(r); !compared || !samePoint(r.point, p) {
		w.t.Fatalf("restore %+v from %s gave transaction %d, want %d (recorded: %v)", want, m.Location(), r.point.Tx, p.Tx, compared)
	}
}

// wantNewest checks that the newest restore point of each target is the current state of the
// database.
func (w *fixture) wantNewest() {
	w.t.Helper()
	for _, m := range w.targets {
		w.wantPoint(m, plan.Request{}, w.recordState())
	}
}

// wantClusterData checks that the newest restore point of a target has the current cluster data.
func (w *fixture) wantClusterData(m *targettest.Memory) {
	w.t.Helper()
	b := restore.Backup{Target: m.Clone(), Key: w.config.Key}
	p, err := plan.Find(w.catalog(m), plan.Request{})
	must(w.t, err)
	var got clusterdata.Data
	must(w.t, b.ClusterData(w.t.Context(), p, got.Add))
	var current strings.Builder
	_, err = clusterdata.Capture(w.runner.source(), nil, 0, &current)
	must(w.t, err)
	want, err := clusterdata.Read(strings.NewReader(current.String()))
	must(w.t, err)
	if got.Digest() != want.Digest() {
		w.t.Fatalf("%s has other cluster data than the cluster", m.Location())
	}
}

// puts returns the names of the files uploaded in call number from and later.
func puts(m *targettest.Memory, from int) (names []string) {
	for _, c := range m.Calls()[from:] {
		if c.Verb == targettest.Put {
			names = append(names, c.Name)
		}
	}
	return names
}

// onPut injects f into the nth upload (counting from 0) whose name contains text. If all is set, it
// also injects f into the later ones.
func onPut(text string, n int, f targettest.Fault, all bool) func(targettest.Call) targettest.Fault {
	var mu sync.Mutex
	return func(c targettest.Call) targettest.Fault {
		mu.Lock()
		defer mu.Unlock()
		if c.Verb == targettest.Put && strings.Contains(c.Name, text) {
			if n--; n == -1 || n < 0 && all {
				return f
			}
		}
		return targettest.None
	}
}

func newestFile(m *targettest.Memory, suffix string) (name string) {
	for _, n := range m.Names() {
		if strings.HasSuffix(n, suffix) {
			name = n
		}
	}
	return name
}

func flipBit(m *targettest.Memory, name string) {
	b := m.File(name)
	b[len(b)/2] ^= 1
	m.SetFile(name, b)
}

func testKey() *archive.Key { return archive.NewKey(&[archive.KeyBytes]byte{7}) }

// iterations returns the value of the environment variable if it is set, and otherwise short under
// -short, or normal.
func iterations(t *testing.T, variable string, short, normal int) int {
	t.Helper()
	if text := os.Getenv(variable); text != "" {
		n, err := strconv.Atoi(text)
		must(t, err)
		return n
	}
	if testing.Short() {
		return short
	}
	return normal
}

func skipIfShort(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("part of make backups")
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
