package logical_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/backuptest"
	"github.com/rookerydb/rookery/internal/tasks/backup/logical"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError[E error](t *testing.T, err error) {
	t.Helper()
	if _, ok := errors.AsType[E](err); !ok {
		t.Fatalf("got %v, want a %T", err, *new(E))
	}
}

func openDB(t testing.TB, name string, configure ...func(*database.Options)) *database.DB {
	t.Helper()
	db := backuptest.Open(t, memfs.New(memfs.WithoutCrashTracking()), name, configure...)
	// declare that there are no indexes; until then, no tombstone can be purged
	must(t, db.Indexes().ApplyDefinitions(nil, nil))
	return db
}

// chain is a database and its backups.
type chain struct {
	t   testing.TB
	src logical.Source
	// point is the end of the last backup, and is zero before the full backup.
	point      logical.Point
	files      [][]byte
	wrapWriter func(io.Writer) io.Writer // wraps the writer of each file; may be nil
}

func newChain(t testing.TB, configure ...func(*database.Options)) *chain {
	t.Helper()
	return &chain{t: t, src: logical.Source{
		DB: openDB(t, "shop", configure...), Cluster: backuptest.Cluster(t, "shop"), Holds: []string{"1/local"},
		FS: memfs.New(memfs.WithoutCrashTracking()), TempDir: "temp", Compression: dump.Plain,
	}}
}

func (c *chain) tryBackUp() (logical.Result, error) {
	var file bytes.Buffer
	r, err := logical.Write(c.t.Context(), c.src, c.point, func(uint64) (io.Writer, error) {
		if file.Reset(); c.wrapWriter != nil {
			return c.wrapWriter(&file), nil
		}
		return &file, nil
	})
	if err != nil {
		return r, err
	}
	c.point, c.files = r.Point, append(c.files, file.Bytes())
	return r, logical.AdvanceHold(c.t.Context(), c.src.DB, c.src.Holds[0], r.Point)
}

// backUp purges all tombstones that are not held, and then takes the next backup.
func (c *chain) backUp() logical.Result {
	c.t.Helper()
	_, err := c.src.DB.CleanTombstones(c.t.Context(), math.MaxInt64)
	must(c.t, err)
	r, err := c.tryBackUp()
	must(c.t, err)
	return r
}

func restoreFiles(t testing.TB, o logical.RestoreOptions, files ...[]byte) (*database.DB, error) {
	t.Helper()
	db := openDB(t, "copy")
	backuptest.Configure(t, db) // the restore must ignore these policies
	var list []logical.File
	for _, file := range files {
		list = append(list, func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(file)), nil })
	}
	return db, logical.Restore(t.Context(), db, o, list...)
}

func (c *chain) restoredDigest(fileCount int) backuptest.Contents {
	c.t.Helper()
	db, err := restoreFiles(c.t, logical.RestoreOptions{}, c.files[:fileCount]...)
	must(c.t, err)
	defer db.Close()
	return backuptest.Digest(c.t, db)
}

// forEachSeed runs a test for count seeds, or for ROOKERY_BACKUP_DATABASES seeds if that is set.
func forEachSeed(t *testing.T, count int, test func(t *testing.T, r *rand.Rand)) {
	t.Helper()
	if n, err := strconv.Atoi(os.Getenv("ROOKERY_BACKUP_DATABASES")); err == nil {
		count = n
	} else if testing.Short() {
		count = 1
	}
	for seed := range uint64(count) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { test(t, rand.New(rand.NewPCG(seed, 21))) })
	}
}

// Each seed writes a chain of seven backups, and restores both the whole chain and a random prefix
// of it (the variable middle is its length). One database in four behaves as if it had other
// replicas (SetHasOtherReplicas).
func TestRestore_EqualsRandomDatabase(t *testing.T) {
	forEachSeed(t, 50, func(t *testing.T, r *rand.Rand) {
		t.Helper()
		c := newChain(t)
		c.src.Compression = []dump.Compression{dump.Gzip, dump.Zstd}[r.IntN(2)]
		c.src.DB.Store().Configure(func(cfg *docpolicy.Config) { cfg.HasOtherReplicas = r.IntN(4) == 0 })
		if r.IntN(10) == 0 {
			c.backUp() // a backup of the empty database
		}
		backuptest.Fill(t, c.src.DB, r)
		middle := len(c.files) + 1 + r.IntN(4)
		var wantMiddle backuptest.Contents
		for len(c.files) < 6 {
			if c.backUp(); len(c.files) == middle {
				wantMiddle = backuptest.Digest(t, c.src.DB)
			}
			backuptest.Change(t, c.src.DB, r, []int{0, 1, 10, 30, 60}[r.IntN(5)])
		}
		c.backUp()
		backuptest.Equal(t, c.restoredDigest(middle), wantMiddle)
		backuptest.Equal(t, c.restoredDigest(len(c.files)), backuptest.Digest(t, c.src.DB))
	})
}

// A writer records the digest after each of its changes, by etag. Each backup must equal one of
// those states.
func TestWrite_IsConsistentUnderLoad(t *testing.T) {
	forEachSeed(t, 5, func(t *testing.T, r *rand.Rand) {
		t.Helper()
		c := newChain(t)
		db := c.src.DB
		backuptest.Fill(t, db, r)
		states := map[int64]backuptest.Contents{}
		recordState := func() error {
			return db.View(func(tx *storage.ReadTx) error {
				etag, err := db.Store().LastEtag(tx)
				states[etag] = backuptest.DigestTx(t, db.Store(), tx, false)
				return err
			})
		}
		etags := []int64{c.backUp().Point.Etag}
		must(t, recordState())
		var writer sync.WaitGroup
		changeRequests := make(chan struct{}, 8)
		writer.Go(func() {
			for range changeRequests {
				if err := errors.Join(backuptest.ChangeOnce(t.Context(), db, r), recordState()); err != nil {
					t.Error(err)
				}
			}
		})
		c.src.Progress = func(logical.Progress) { changeRequests <- struct{}{} }
		func() {
			defer writer.Wait()
			defer close(changeRequests)
			for range 3 {
				etags = append(etags, c.backUp().Point.Etag)
			}
		}()
		for i, etag := range etags {
			backuptest.Equal(t, c.restoredDigest(i+1), states[etag])
		}
	})
}
