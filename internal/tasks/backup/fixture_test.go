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

	// Settings that take effect when the database is next opened or the runner is next started.
	encrypted        bool
	storage          database.StorageOptions
	tuning           tuning
	confirmOwnership func(context.Context) error

	db     *database.DB
	runner *Runner
	stop   func()                         // stops and closes the runner, but leaves the database open
	states map[uint64]backuptest.Contents // the database's contents as recordState saw them, by commit hash
}

// withFixture runs test with a fixture that has targetCount in-memory targets and has not been
// started yet. seed determines the random changes. The journals, parts and log files are small, so
// that a little data fills several of each.
func withFixture(t *testing.T, seed uint64, targetCount int, test func(f *fixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{
			t: t, rng: rand.New(rand.NewPCG(seed, 21)), disk: memfs.New(), states: map[uint64]backuptest.Contents{}, stop: func() {},
			config:  Config{TaskID: 7, Name: "nightly", Kind: archive.Snapshot},
			storage: database.StorageOptions{JournalBytesMin: 64 << 10, JournalBytesMax: 64 << 10},
			tuning: tuning{
				partPages: 16, logFileBytes: 32 << 10, tailBytesMax: 128 << 10, replayBytesMax: replayBytesMax, compareLogBytesMin: compareLogBytesMin,
			},
		}
		for i := range targetCount {
			f.targets = append(f.targets, targettest.NewNamed(fmt.Sprint("/target", i)))
		}
		defer func() {
			if f.shutDown(); t.Failed() {
				t.Logf("seed %d", seed)
			}
		}()
		test(f)
	})
}

func (f *fixture) databaseOptions(disk *memfs.FS) database.Options {
	o := backuptest.Options(disk, dbName)
	o.Storage, o.Rand = f.storage, rand.New(rand.NewPCG(f.rng.Uint64(), 1))
	if f.encrypted {
		o.Encryption = storagetest.Encryption(0, byte(f.rng.Uint32()))
	}
	return o
}

// open opens the database without starting its task. A new database gets some initial contents.
func (f *fixture) open() database.Options {
	f.t.Helper()
	o := f.databaseOptions(f.disk)
	db, err := database.Open(o)
	must(f.t, err)
	f.db = db
	backuptest.Configure(f.t, db)
	if len(f.states) == 0 {
		backuptest.Change(f.t, db, f.rng, 25)
	}
	f.recordState()
	return o
}

// start opens the database if it is closed, and creates a Runner from f.config. For a continuous
// task it also starts Ship; other tasks take a backup only when the test asks for one.
func (f *fixture) start() {
	f.t.Helper()
	if f.db == nil {
		f.open()
	}
	f.config.Destinations = nil
	for _, target := range f.targets {
		f.config.Destinations = append(f.config.Destinations, target.Destination())
	}
	o := Options{DB: f.db, Cluster: f.cluster, NodeTag: "A", Open: targettest.Opener(f.targets...), FS: f.disk, Dir: dbName, ConfirmOwnership: f.confirmOwnership}
	if f.encrypted {
		o.DatabaseKey = storagetest.Encryption(0, 0).Key
	}
	r := New(o, f.config)
	r.tuning = f.tuning
	ctx, cancel := context.WithCancel(f.t.Context())
	var wg sync.WaitGroup
	if f.config.Continuous {
		wg.Go(func() {
			if err := r.Ship(ctx); err != nil {
				f.t.Error(err)
			}
		})
	}
	f.runner, f.stop = r, sync.OnceFunc(func() { cancel(); wg.Wait(); r.Close() })
	synctest.Wait()
}

// shutDown stops the runner and closes the database.
func (f *fixture) shutDown() {
	f.t.Helper()
	if f.stop(); f.db != nil {
		must(f.t, f.db.Close())
		f.db = nil
	}
}

func (f *fixture) restart() {
	f.t.Helper()
	f.shutDown()
	f.start()
}

// recordState records the database's contents at the last commit, and returns that commit.
func (f *fixture) recordState() (p storage.LogPoint) {
	f.t.Helper()
	must(f.t, f.db.View(func(tx *storage.ReadTx) error {
		if p = tx.Point(); f.states[p.Hash] == nil {
			f.states[p.Hash] = backuptest.DigestTx(f.t, f.db.Store(), tx, false)
		}
		return nil
	}))
	return p
}

// change makes n random changes, and more if none of them was committed. It records the resulting
// state, and returns the last commit.
func (f *fixture) change(n int) storage.LogPoint {
	f.t.Helper()
	for before := f.db.Env().LastCommit(); before.Tx == f.db.Env().LastCommit().Tx; n = 1 {
		backuptest.Change(f.t, f.db, f.rng, n)
	}
	synctest.Wait()
	return f.recordState()
}

// wait advances the virtual time by d, and then waits until all other goroutines are blocked.
func (f *fixture) wait(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

// backUp takes a backup, and checks that it succeeds in all targets. If methods are given,
// methods[i] is the method expected for target i.
func (f *fixture) backUp(full bool, methods ...Method) Result {
	f.t.Helper()
	synctest.Wait()
	f.recordState()
	result, err := f.runner.Backup(f.t.Context(), full, nil)
	must(f.t, err)
	for i, want := range methods {
		if got := result.Targets[i].Method; got != want {
			f.t.Fatalf("target %d got a backup with method %s, want %s", i, got, want)
		}
	}
	return result
}

func (f *fixture) status(i int) TargetStatus { return f.runner.Status().Targets[i] }

// catalog lists a clone of target, so that the listing is not subject to injected faults and is not
// recorded among the target's calls.
func (f *fixture) catalog(target *targettest.Memory) *archive.Catalog {
	f.t.Helper()
	c, err := archive.List(f.t.Context(), target.Clone(), f.config.Key)
	must(f.t, err)
	return c
}

// restoredDB is a restored copy of the database. The caller must close it.
type restoredDB struct {
	*database.DB
	path  plan.RestorePath
	point storage.LogPoint
}

// tryRestore restores the requested point from a clone of target to a new disk, and opens the
// result read-only. Unlike wantPoint, it returns an error instead of failing the test.
// storagetest.Encryption returns the same key for every seed.
func (f *fixture) tryRestore(target *targettest.Memory, request plan.Request) (r restoredDB, err error) {
	f.t.Helper()
	if r.path, err = plan.Find(f.catalog(target), request); err != nil {
		return r, err
	}
	disk := memfs.New(memfs.WithoutCrashTracking())
	files := restore.Copy{Target: target.Clone(), Key: f.config.Key, FS: disk, Dir: dbName}
	result, err := files.Run(f.t.Context(), r.path)
	if err != nil {
		return r, err
	}
	o := backuptest.Options(disk, dbName)
	if f.encrypted {
		o.Encryption = storagetest.Encryption(0, 9)
	}
	r.point = result.Point
	r.DB, err = database.OpenReadOnly(o)
	return r, err
}

// wantConsistent checks that a restored database is at the commit that the restore reported, and
// that it passes the store's integrity check. If recordState recorded that commit, it also compares
// the contents, and returns true. It closes the restored database.
func (f *fixture) wantConsistent(r restoredDB) (compared bool) {
	f.t.Helper()
	defer r.Close()
	must(f.t, r.View(func(tx *storage.ReadTx) error {
		if got := tx.Point(); !samePoint(got, r.point) {
			return fmt.Errorf("the restored database is at %+v, want %+v", got, r.point)
		}
		return nil
	}))
	got := backuptest.Digest(f.t, r.DB)
	want, compared := f.states[r.point.Hash]
	if compared {
		backuptest.Equal(f.t, got, want)
	}
	return compared
}

// wantPoint restores from target, and checks that the result is the state recorded at p.
func (f *fixture) wantPoint(target *targettest.Memory, request plan.Request, p storage.LogPoint) {
	f.t.Helper()
	r, err := f.tryRestore(target, request)
	if err != nil {
		f.t.Fatalf("restore %+v from %s: %v", request, target.Location(), err)
	}
	if compared := f.wantConsistent(r); !compared || !samePoint(r.point, p) {
		f.t.Fatalf("restore %+v from %s gave transaction %d, want %d (contents were compared with a recorded state: %v, want true)", request, target.Location(), r.point.Tx, p.Tx, compared)
	}
}

// wantNewest checks that the newest restore point of each target is the current state of the
// database.
func (f *fixture) wantNewest() {
	f.t.Helper()
	for _, target := range f.targets {
		f.wantPoint(target, plan.Request{}, f.recordState())
	}
}

// wantClusterData checks that the newest restore point of a target has the current cluster data.
func (f *fixture) wantClusterData(target *targettest.Memory) {
	f.t.Helper()
	location := restore.Location{Target: target.Clone(), Key: f.config.Key}
	p, err := plan.Find(f.catalog(target), plan.Request{})
	must(f.t, err)
	var got clusterdata.Data
	must(f.t, location.ClusterData(f.t.Context(), p, got.Add))
	var current strings.Builder
	_, err = clusterdata.Capture(f.runner.clusterSource(), nil, 0, &current)
	must(f.t, err)
	want, err := clusterdata.Read(strings.NewReader(current.String()))
	must(f.t, err)
	if got.Digest() != want.Digest() {
		f.t.Fatalf("the cluster data in %s differs from the cluster's", target.Location())
	}
}

// uploadedNames returns the names of the files uploaded to target, starting at index firstCall of
// its calls.
func uploadedNames(target *targettest.Memory, firstCall int) (names []string) {
	for _, c := range target.Calls()[firstCall:] {
		if c.Verb == targettest.Put {
			names = append(names, c.Name)
		}
	}
	return names
}

// faultOnPut injects fault into the nth upload (counting from 0) whose name contains text. If
// persistent is set, it also injects fault into the later ones.
func faultOnPut(text string, n int, fault targettest.Fault, persistent bool) func(targettest.Call) targettest.Fault {
	var mu sync.Mutex
	return func(c targettest.Call) targettest.Fault {
		mu.Lock()
		defer mu.Unlock()
		if c.Verb == targettest.Put && strings.Contains(c.Name, text) {
			if n--; n == -1 || n < 0 && persistent {
				return fault
			}
		}
		return targettest.None
	}
}

// newestFile returns the last name in sort order that ends with suffix. That is the newest such
// file, because names begin with a timestamp.
func newestFile(target *targettest.Memory, suffix string) (name string) {
	for _, n := range target.Names() {
		if strings.HasSuffix(n, suffix) {
			name = n
		}
	}
	return name
}

func flipBit(target *targettest.Memory, name string) {
	b := target.File(name)
	b[len(b)/2] ^= 1
	target.SetFile(name, b)
}

func testKey() *archive.Key { return archive.NewKey(&[archive.KeyBytes]byte{7}) }

// iterations returns the value of the environment variable if it is set. Otherwise it returns short
// under -short, and normal without it.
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
		t.Skip("too slow for -short; run it with: make backups")
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
