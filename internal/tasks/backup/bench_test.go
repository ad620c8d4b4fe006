package backup

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/backuptest"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/internal/tasks/objstore/targettest"
)

// putOrder returns a command that stores a document of about 1.2 KB.
func putOrder(b *testing.B, rng *rand.Rand, no int) *database.Put {
	b.Helper()
	var text strings.Builder
	fmt.Fprintf(&text, `{"@metadata":{"@collection":"Orders"},"Company":"companies/%d","OrderedAt":"2026-%02d-%02dT%02d:00:00Z","Lines":[`,
		rng.IntN(5000), 1+rng.IntN(12), 1+rng.IntN(28), rng.IntN(24))
	for range 10 {
		product := rng.IntN(800)
		fmt.Fprintf(&text, `{"Product":"products/%d","ProductName":"Product number %d of the catalog","PricePerUnit":%d.5,"Quantity":%d},`,
			product, product, product%90, rng.IntN(40))
	}
	fmt.Fprintf(&text, `{}],"Freight":%d}`, rng.IntN(100))
	return putCommand(b, fmt.Sprint("orders/", no), text.String())
}

// openOrders creates a database in dir with the given number of orders, rounded up to a multiple of
// 500, and flushes and syncs it.
func openOrders(b *testing.B, fsys vfs.FS, dir string, documents int, rng *rand.Rand) *database.DB {
	b.Helper()
	db := backuptest.Open(b, fsys, dbName, func(o *database.Options) { o.Dir, o.Storage = dir, database.StorageOptions{} })
	for no := 0; no < documents; no += 500 {
		var batch database.Batch
		for i := range 500 {
			batch.Commands = append(batch.Commands, putOrder(b, rng, no+i))
		}
		must(b, db.Do(b.Context(), &batch))
	}
	must(b, db.Env().Flush())
	must(b, db.Env().Sync())
	return db
}

// BenchmarkThirtyDays measures the storage used by a full backup of 50,000 documents and 30 daily
// incremental backups. Each day rewrites 1% of the documents, chosen at random, each in its own
// transaction. It compares three tasks: incremental snapshots ("pages"), a snapshot with the
// continuous log ("log"), and logical backups ("logical"). Run it with -benchtime 1x.
func BenchmarkThirtyDays(b *testing.B) {
	const documents, days = 50_000, 30
	configs := map[string]Config{
		"pages":   {TaskID: 1, Kind: archive.Snapshot},
		"log":     {TaskID: 2, Kind: archive.Snapshot, Continuous: true},
		"logical": {TaskID: 3, Kind: archive.Logical, Incremental: true},
	}
	for b.Loop() {
		rng, disk, c := rand.New(rand.NewPCG(1, 2)), memfs.New(memfs.WithoutCrashTracking()), backuptest.Cluster(b, dbName)
		db := openOrders(b, disk, dbName, documents, rng)
		ctx, cancel := context.WithCancel(b.Context())
		var wg sync.WaitGroup
		runners, targets := map[string]*Runner{}, map[string]*targettest.Memory{}
		for name, config := range configs {
			targets[name] = targettest.New()
			config.Destinations = []objstore.Destination{targets[name].Destination()}
			runner := New(Options{DB: db, Cluster: c, NodeTag: "A", Open: targettest.Opener(targets[name]), FS: disk, Dir: dbName}, config)
			if runners[name] = runner; config.Continuous {
				wg.Go(func() { _ = runner.Ship(ctx) })
			}
		}
		fullMB := map[string]float64{}
		for day := range days + 1 {
			for name, runner := range runners {
				_, err := runner.Backup(ctx, false, nil)
				if must(b, err); day == 0 {
					fullMB[name] = storedMB(b, targets[name])
				} else if day == days {
					b.ReportMetric(fullMB[name], name+"-full-MB")
					b.ReportMetric(storedMB(b, targets[name])-fullMB[name], name+"-increments-MB")
				}
			}
			for i := 0; i < documents/100 && day < days; i++ {
				must(b, db.Do(ctx, putOrder(b, rng, rng.IntN(documents))))
			}
		}
		b.ReportMetric(float64(db.StorageStats().UsedPages)*archive.PageBytes/1e6, "database-MB")
		cancel()
		wg.Wait()
	}
}

func storedMB(b *testing.B, t objstore.Target) (mb float64) {
	b.Helper()
	for o, err := range t.List(b.Context(), "") {
		must(b, err)
		mb += float64(o.Size) / 1e6
	}
	return mb
}

// openOnDisk creates a database of 150,000 documents on disk, and returns a function that writes a
// snapshot of it to the same disk.
func openOnDisk(b *testing.B) (db *database.DB, dir string, snapshot func(context.Context) error) {
	b.Helper()
	dir = filepath.ToSlash(b.TempDir())
	db = openOrders(b, vfs.OS(), dir+"/db", 150_000, rand.New(rand.NewPCG(1, 2)))
	return db, dir, func(ctx context.Context) error {
		runner := New(Options{DB: db, NodeTag: "A", Open: objstore.Options{}.Open, FS: vfs.OS(), Dir: dir + "/db"},
			Config{Kind: archive.Snapshot, Destinations: []objstore.Destination{objstore.LocalDestination(dir + "/backups")}})
		defer runner.Close()
		_, err := runner.Backup(ctx, true, nil)
		return err
	}
}

// BenchmarkSnapshot compares a full snapshot of an idle database, which reads each file back after
// storing it, with a plain copy of its data file that is then synced. The metric "rate/copy" is the
// speed of the snapshot as a fraction of the speed of that copy.
func BenchmarkSnapshot(b *testing.B) {
	db, dir, snapshot := openOnDisk(b)
	size := int64(db.StorageStats().UsedPages) * archive.PageBytes
	b.SetBytes(size)
	var copyTime time.Duration
	for b.Loop() {
		must(b, snapshot(b.Context()))
		b.StopTimer()
		start := time.Now()
		from, err := os.Open(dir + "/db/data")
		must(b, err)
		to, err := os.Create(dir + "/copy")
		must(b, err)
		_, err = io.CopyN(to, from, size)
		must(b, err)
		must(b, to.Sync())
		copyTime += time.Since(start)
		from.Close()
		to.Close()
		os.Remove(dir + "/copy")
		os.RemoveAll(dir + "/backups")
		b.StartTimer()
	}
	b.ReportMetric(copyTime.Seconds()/b.Elapsed().Seconds(), "rate/copy")
}

// BenchmarkPutDuringSnapshot measures the put latency of one client, alternately during a snapshot
// (the metric "p99-µs-during") and for an equal time without one ("p99-µs-alone").
func BenchmarkPutDuringSnapshot(b *testing.B) {
	db, _, snapshot := openOnDisk(b)
	rng := rand.New(rand.NewPCG(3, 4))
	putUntil := func(done <-chan time.Time) (took []time.Duration) {
		for len(done) == 0 {
			cmd := putOrder(b, rng, rng.IntN(150_000))
			start := time.Now()
			must(b, db.Do(b.Context(), cmd))
			took = append(took, time.Since(start))
		}
		return took
	}
	var latenciesAlone, latenciesDuring []time.Duration
	var snapshotTime time.Duration
	for b.Loop() {
		start, done := time.Now(), make(chan time.Time, 1)
		go func() {
			if err := snapshot(b.Context()); err != nil {
				b.Error(err)
			}
			done <- time.Now()
		}()
		latenciesDuring = append(latenciesDuring, putUntil(done)...)
		took := (<-done).Sub(start)
		time.AfterFunc(took, func() { done <- time.Now() })
		latenciesAlone, snapshotTime = append(latenciesAlone, putUntil(done)...), snapshotTime+took
	}
	p99 := func(all []time.Duration) float64 {
		slices.Sort(all)
		return float64(all[len(all)*99/100].Microseconds())
	}
	b.ReportMetric(p99(latenciesAlone), "p99-µs-alone")
	b.ReportMetric(p99(latenciesDuring), "p99-µs-during")
	b.ReportMetric(snapshotTime.Seconds()/float64(b.N), "s/snapshot")
}
