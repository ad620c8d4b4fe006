package database_test

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// BenchmarkSeries appends single-value entries, one second apart, to the series of 100 documents,
// with 32 callers and 1 or 100 entries per command. It also reads ranges of a thousand entries
// (999,000 ms), whose starts are scattered by multiplying with the prime 7919. The database is in
// the temporary directory.
func BenchmarkSeries(b *testing.B) {
	for _, entriesPerCommand := range []int{1, 100} {
		b.Run(fmt.Sprintf("append/entries=%d", entriesPerCommand), func(b *testing.B) { benchmarkAppends(b, entriesPerCommand) })
	}
	b.Run("read/entries=1000", func(b *testing.B) {
		db := openSeries(b)
		defer db.Close()
		const entries = 100_000
		in := bundle.SeriesChange{ID: "users/0", Name: "HR"}
		for i := range entries {
			in.Appends = append(in.Appends, heartRate(i))
		}
		must(b, db.Do(b.Context(), &database.ChangeSeries{In: in}))
		n := 0
		for b.Loop() {
			must(b, db.View(func(tx *storage.ReadTx) error {
				view, _, _, err := db.Store().Series(tx, "users/0", "HR")
				must(b, err)
				from := heartRate(n * 7919 % (entries - 1000)).At
				for _, err := range view.Range(from, from+999*1000) {
					if err != nil {
						return err
					}
					n++
				}
				return nil
			}))
		}
		b.ReportMetric(float64(n)/b.Elapsed().Seconds(), "entries/s")
	})
}

// heartRate returns entry i of a series that has one entry per second.
func heartRate(i int) timeseries.Entry {
	return timeseries.Entry{At: timeseries.Instant(i) * 1000, Values: []float64{float64(60 + i*i%17)}}
}

// openSeries opens a database with 100 documents.
func openSeries(b *testing.B) *database.DB {
	b.Helper()
	db, err := database.Open(database.Options{
		Name: "db1", Dir: b.TempDir(), FS: vfs.OS(), NodeTag: "A", DatabaseID: databaseID,
		Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2)), Logger: slog.New(slog.DiscardHandler),
	})
	must(b, err)
	data, err := jsondoc.Parse([]byte(`{"@metadata":{"@collection":"Users"}}`))
	must(b, err)
	for i := range 100 {
		must(b, db.Do(b.Context(), &database.Put{In: docstore.Put{ID: fmt.Sprintf("users/%d", i), Data: data}}))
	}
	return db
}

// benchmarkAppends runs b.N commands that each append entriesPerCommand entries, to the 100
// documents in turn.
func benchmarkAppends(b *testing.B, entriesPerCommand int) {
	b.Helper()
	db := openSeries(b)
	defer db.Close()
	var next atomic.Int64
	var wg sync.WaitGroup
	b.ReportAllocs()
	b.ResetTimer()
	for range 32 {
		wg.Go(func() {
			for i := int(next.Add(1)) - 1; i < b.N; i = int(next.Add(1)) - 1 {
				in := bundle.SeriesChange{ID: fmt.Sprintf("users/%d", i%100), Name: "HR"}
				for n := range entriesPerCommand {
					in.Appends = append(in.Appends, heartRate(i/100*entriesPerCommand+n))
				}
				if err := db.Do(b.Context(), &database.ChangeSeries{In: in}); err != nil {
					b.Error(err)
				}
			}
		})
	}
	wg.Wait()
	b.StopTimer()
	b.ReportMetric(float64(b.N*entriesPerCommand)/b.Elapsed().Seconds(), "entries/s")
}
