package verify_test

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"errors"
	"io"
	mathrand "math/rand/v2"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/secret"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/backuptest"
	"github.com/rookerydb/rookery/internal/tasks/backup/clusterdata"
	"github.com/rookerydb/rookery/internal/tasks/backup/logical"
	"github.com/rookerydb/rookery/internal/tasks/backup/verify"
	"github.com/rookerydb/rookery/internal/tasks/objstore/targettest"
)

// owner identifies the database and the backup task of all backups in these tests.
var owner = archive.Owner{DatabaseID: "shop-id", Task: 3}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func noError(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// iterations returns the value of the environment variable if it is set. Otherwise it returns the
// short count under -short, and the normal count in a full run. Pass an empty name for a count that
// cannot be overridden.
func iterations(variable string, short, normal int) int {
	if n, err := strconv.Atoi(os.Getenv(variable)); err == nil {
		return n
	}
	if testing.Short() {
		return short
	}
	return normal
}

// fixture is a database with a minimal backup writer of its own, so that a test can produce faulty
// backups.
type fixture struct {
	t         testing.TB
	rng       *mathrand.Rand
	db        *database.DB
	cluster   *cluster.Cluster // may be nil
	target    *targettest.Memory
	key       *archive.Key
	scratchFS vfs.FS
	timeline  archive.Timeline
	// logHold retains the journal records that shipLog has yet to store. startLog sets it.
	logHold *storage.LogHold
	// clusterMark is where the last shipCluster left off, so that the next one writes a delta.
	clusterMark *clusterdata.Mark
	// clusterIndex is the archive.ClusterFile.Index of the last file that shipCluster wrote. It
	// grows with the Raft log.
	clusterIndex  uint64
	lastManifests map[archive.Kind]*archive.Manifest
	// expect describes the files written so far, for verify.Files.
	expect verify.Expect
	// omitPage selects pages to omit from a snapshot.
	omitPage func(storage.PageNo) bool
}

func newFixture(t testing.TB, seed uint64, encrypted bool, configure ...func(*database.Options)) *fixture {
	t.Helper()
	f := &fixture{t: t, rng: mathrand.New(mathrand.NewPCG(seed, 0)), target: targettest.New(), scratchFS: memfs.New(), lastManifests: map[archive.Kind]*archive.Manifest{}}
	f.db = backuptest.Open(t, memfs.New(), "shop", append(configure, func(o *database.Options) {
		if encrypted {
			f.key = archive.NewKey(&[archive.KeyBytes]byte{7})
			o.Encryption = &storage.Encryption{
				Key:    must(secret.Seal(&[secret.KeyBytes]byte{1}, rand.Reader, secret.Options{})),
				Memory: secret.NewArena(secret.Options{}), Random: rand.Reader,
			}
		}
	})...)
	f.timeline = archive.Timeline{Owner: owner, Database: "shop", Node: "A", Encrypted: encrypted}
	f.timeline.Start(time.Now(), nil)
	return f
}

func (f *fixture) putObject(o archive.Object, b []byte) {
	noError(f.t, archive.PutBytes(f.t.Context(), f.target, o, b, time.Time{}))
}

func (f *fixture) clusterSource() clusterdata.Source {
	return clusterdata.Source{Cluster: f.cluster, Database: "shop", Encrypted: f.key != nil}
}

func (f *fixture) beginBackup(kind archive.Kind, full bool) *archive.Manifest {
	m := &archive.Manifest{Kind: kind, Owner: owner, Database: "shop", Node: "A", ReplicaID: f.db.ID(), Encrypted: f.key != nil}
	// A synthetic time keeps the IDs in order, however fast the test runs.
	now := f.timeline.ID.Time().Add(time.Duration(len(f.expect.Backups)) * time.Millisecond)
	if full {
		m.StartChain(now, nil)
	} else {
		m.ExtendChain(f.lastManifests[kind], now, nil)
	}
	return m
}

// finishBackup stores the cluster data, if f has a cluster, and then the manifest.
func (f *fixture) finishBackup(m *archive.Manifest) *archive.Manifest {
	if m.Time = time.Now(); f.cluster != nil {
		var b bytes.Buffer
		w := archive.NewStreamWriter(&b, archive.Packing{Key: f.key})
		m.ClusterIndex = must(clusterdata.Capture(f.clusterSource(), nil, 0, w)).Index()
		s := must(w.Finish())
		s.Name, m.Cluster = m.ClusterName(s), &s
		f.putObject(s.Object, b.Bytes())
	}
	noError(f.t, m.Put(f.t.Context(), f.target, f.key))
	f.lastManifests[m.Kind], f.expect.Backups = m, append(f.expect.Backups, m.Name())
	return m
}

func (f *fixture) takeSnapshot(full bool) *archive.Manifest {
	m := f.beginBackup(archive.Snapshot, full)
	var since storage.TxID
	if !full {
		since = f.lastManifests[archive.Snapshot].Documents.Start.Tx
	}
	for _, e := range f.db.Environments() {
		if e.Env() != f.db.Env() {
			index := f.exportEnv(m, e.Env(), 0)
			index.Name = strconv.Itoa(len(m.Indexes))
			m.Indexes = append(m.Indexes, *index)
		}
	}
	m.Timeline, m.Documents = f.timeline.Name(), f.exportEnv(m, f.db.Env(), since)
	return f.finishBackup(m)
}

// exportEnv stores the pages of env that were written after the given transaction, in files of
// about 32 pages, so that even a small database has several. It then stores the tail: the journal
// records that were committed during the export.
func (f *fixture) exportEnv(m *archive.Manifest, env *storage.Env, since storage.TxID) *archive.Environment {
	export := must(env.Export())
	defer export.Close()
	e := &archive.Environment{
		Identity: env.Identity(), Header: export.Header(), Since: since, Start: export.Start(), End: export.Start(), DataBytes: int64(export.Pages()) * archive.PageBytes,
	}
	w, buf := archive.NewPartWriter(archive.Packing{Key: f.key}), make([]byte, archive.FrameBytes)
	for done := false; !done; {
		no, pages, err := export.Next(since, buf)
		if done = errors.Is(err, io.EOF); !done && len(must(pages, err)) > 0 && (f.omitPage == nil || !f.omitPage(no)) {
			noError(f.t, w.Add(no, pages))
		}
		if w.Pages() >= 32 || done && w.Pages() > 0 {
			part, b := w.Finish()
			part.Name = m.PartName(part)
			f.putObject(part.Object, b)
			e.Parts = append(e.Parts, part)
		}
	}
	log := archive.NewLogWriter(archive.Packing{Key: f.key})
	for r, err := range export.Tail() {
		noError(f.t, errors.Join(err, log.Add(r)))
		e.End = r.LogPoint
	}
	if log.Bytes() > 0 {
		tail, b := log.Finish()
		tail.Name = m.TailName(tail)
		f.putObject(tail.Object, b)
		e.Tail = append(e.Tail, tail)
	}
	return e
}

// takeLogicalBackup stores an export of the database as a full or an incremental backup. "test" is
// the name of the hold that retains tombstones for the next incremental backup.
func (f *fixture) takeLogicalBackup(full bool) *archive.Manifest {
	m := f.beginBackup(archive.Logical, full)
	var after logical.Point
	if !full {
		noError(f.t, json.Unmarshal(f.lastManifests[archive.Logical].Resume, &after))
	}
	var b bytes.Buffer
	w := archive.NewStreamWriter(&b, archive.Packing{Compression: archive.NoCompression, Key: f.key})
	src := logical.Source{DB: f.db, Cluster: f.cluster, Holds: []string{"test"}, Encrypted: f.key != nil}
	result := must(logical.Write(f.t.Context(), src, after, func(uint64) (io.Writer, error) { return w, nil }))
	noError(f.t, logical.AdvanceHold(f.t.Context(), f.db, "test", result.Point))
	s := must(w.Finish())
	s.Name, m.Export, m.Resume = m.ExportName(), &s, must(json.Marshal(result.Point))
	f.putObject(s.Object, b.Bytes())
	return f.finishBackup(m)
}

// startLog starts log shipping at the last commit. Calling it again skips the commits that have not
// been shipped yet, which leaves a gap in the log.
func (f *fixture) startLog() {
	f.logHold = must(f.db.Env().HoldLog("test", f.db.Env().LastCommit()))
	noError(f.t, f.timeline.Put(f.t.Context(), f.target, f.key, time.Time{}))
}

// shipLog stores the journal records since the last call, or since startLog, as one log file. It
// returns a zero LogFile if there are none.
func (f *fixture) shipLog() archive.LogFile {
	w := archive.NewLogWriter(archive.Packing{Key: f.key})
	var last storage.LogPoint
	for r, err := range f.logHold.Records() {
		noError(f.t, errors.Join(err, w.Add(r)))
		last = r.LogPoint
	}
	if w.Bytes() == 0 {
		return archive.LogFile{}
	}
	file, b := w.Finish()
	file.AfterGap = f.expect.Tx+1 != file.First
	file.Name = f.timeline.LogName(file)
	f.putObject(file.Object, b)
	noError(f.t, f.logHold.Advance(last))
	f.expect.Timeline, f.expect.Tx = f.timeline.Name(), last.Tx
	return file
}

// shipCluster stores a file of cluster data (compare-exchange values and identities) next to the
// log. The first file contains all the data, and later ones are deltas.
func (f *fixture) shipCluster() {
	var data bytes.Buffer
	delta := f.clusterMark != nil
	if f.clusterMark = must(clusterdata.Capture(f.clusterSource(), f.clusterMark, 0, &data)); f.clusterMark.Index() == f.clusterIndex {
		f.t.Fatal("shipCluster has nothing to ship, want a change to the cluster since its last call")
	}
	file, b, err := f.timeline.PackCluster(archive.ClusterFile{
		Index: f.clusterMark.Index(), Previous: f.clusterIndex, Delta: delta, Time: time.Now(), Tx: f.db.Env().LastCommit().Tx,
	},
		data.Bytes(), archive.Packing{Key: f.key})
	noError(f.t, err)
	f.putObject(file.Object, b)
	f.clusterIndex, f.expect.ClusterIndex = file.Index, file.Index
}

// drill runs a drill, and checks that it leaves no files behind.
func (f *fixture) drill(configure ...func(*verify.DrillOptions)) (verify.DrillResult, error) {
	f.t.Helper()
	o := verify.DrillOptions{Target: f.target, Key: f.key, Owner: owner, DB: f.db, Cluster: f.clusterSource(), FS: f.scratchFS, TempDir: "temp", BytesPerSecond: -1}
	for _, c := range configure {
		c(&o)
	}
	r, err := verify.Drill(f.t.Context(), o)
	if left, _ := f.scratchFS.List("temp"); len(left) > 0 || err != nil && r.Proven {
		f.t.Fatalf("Drill() = %v, proven %t, remaining files %q; want no files, and no proof after an error", err, r.Proven, left)
	}
	return r, err
}

// mustProve runs a drill, and fails the test unless the result is Proven.
func (f *fixture) mustProve(configure ...func(*verify.DrillOptions)) verify.DrillResult {
	f.t.Helper()
	r, _ := f.drill(configure...)
	if !r.Proven {
		f.t.Fatal(r.Summary)
	}
	return r
}

// makeChanges makes n random changes, some of which may do nothing, and one that is sure to commit.
func (f *fixture) makeChanges(n int) {
	backuptest.Change(f.t, f.db, f.rng, n)
	f.putDocument("changed", `{}`)
}
