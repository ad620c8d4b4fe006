package database_test

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// benchOpen opens a database with the given number of documents of about 300 bytes.
func benchOpen(b *testing.B, disk vfs.FS, documents int) *database.DB {
	b.Helper()
	db, err := database.Open(database.Options{
		Name: "db1", Dir: b.TempDir(), FS: disk, NodeTag: "A", DatabaseID: databaseID,
		Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2)), Logger: slog.New(slog.DiscardHandler),
	})
	must(b, err)
	b.Cleanup(func() { must(b, db.Close()) })
	for from := 0; from < documents; from += 1000 {
		batch := &database.Batch{}
		for i := from; i < min(from+1000, documents); i++ {
			batch.Commands = append(batch.Commands, benchPut(i))
		}
		must(b, db.Do(b.Context(), batch))
	}
	return db
}

func benchPut(i int) *database.Put {
	return newPut(fmt.Sprint("users/", i), `{"text":"`+strings.Repeat("x", 260)+`","@metadata":{"@collection":"Users"}}`)
}

// BenchmarkDo_Leases overwrites random documents with 32 writers per GOMAXPROCS. A new snapshot is
// leased once per interval, so that one is open at all times; an interval of 0 means no leases. Run
// it for 30 s, the lifetime of a lease.
func BenchmarkDo_Leases(b *testing.B) {
	for _, interval := range []time.Duration{0, database.LeaseDurationMax, time.Second} {
		b.Run(fmt.Sprintf("begun-every=%v", interval), func(b *testing.B) {
			db := benchOpen(b, vfs.OS(), 100_000)
			stop, peakBytes := make(chan struct{}), make(chan int64)
			go func() { peakBytes <- holdLeases(b, db, interval, stop) }()
			b.SetParallelism(32)
			var seed atomic.Uint64
			b.ResetTimer()
			b.RunParallel(func(pb *testing.PB) {
				random := rand.New(rand.NewPCG(3, seed.Add(1)))
				for pb.Next() {
					if err := db.Do(b.Context(), benchPut(random.IntN(100_000))); err != nil {
						b.Error(err)
						return
					}
				}
			})
			b.StopTimer()
			close(stop)
			b.ReportMetric(float64(<-peakBytes)/(1<<20), "MiB-held-max")
		})
	}
}

// holdLeases begins a lease at once, and then one per interval, until stop is closed. If interval
// is 0, it begins none. It returns the peak memory of page versions.
func holdLeases(b *testing.B, db *database.DB, interval time.Duration, stop chan struct{}) (peak int64) {
	b.Helper()
	ticker := time.NewTicker(100 * time.Millisecond)
	defer ticker.Stop()
	var lastBegun time.Time
	for {
		if now := time.Now(); interval > 0 && now.Sub(lastBegun) >= interval {
			lastBegun = now
			if _, err := db.BeginLease(database.LeaseDurationMax); err != nil {
				b.Error(err)
			}
		}
		peak = max(peak, db.StorageStats().HeldBytes)
		select {
		case <-ticker.C:
		case <-stop:
			return peak
		}
	}
}

// BenchmarkDo_ReadSet measures one in-memory writer that puts one document with read sets of
// various sizes.
func BenchmarkDo_ReadSet(b *testing.B) {
	db := benchOpen(b, memfs.New(memfs.WithoutCrashTracking()), 100_000)
	random := rand.New(rand.NewPCG(1, 2))
	for _, n := range []int{0, 100, 10_000} {
		b.Run(fmt.Sprintf("documents=%d", n), func(b *testing.B) {
			reads := database.ReadSet{}
			must(b, db.View(func(tx *storage.ReadTx) error {
				for range n {
					doc, _, err := db.Store().Get(tx, fmt.Sprint("users/", 1+random.IntN(99_999)))
					if err != nil {
						return err
					}
					reads.Documents = append(reads.Documents, database.ReadDocument{ID: doc.ID, Seen: docstore.At(doc.ChangeVector)})
				}
				return nil
			}))
			b.ReportAllocs()
			for b.Loop() {
				must(b, db.Do(b.Context(), &database.Batch{Reads: reads, Commands: []database.Command{benchPut(0)}}))
			}
		})
	}
}
