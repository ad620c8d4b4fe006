package database_test

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"runtime"
	"runtime/metrics"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage/iometrics"
)

// BenchmarkDo measures durable puts of new 1 KB documents in the temporary directory, with varying
// numbers of callers. The IDs are scrambled by a multiplication, so that they arrive in no order.
// The metric handovers/put counts goroutine switches, and ahead/commit is the fraction of commits
// that were pipelined.
//
// A server runs with a GOMAXPROCS above its number of CPUs, so use -cpu 6 on two cores.
func BenchmarkDo(b *testing.B) {
	doc, err := jsondoc.Parse([]byte(`{"text":"` + strings.Repeat("rookery ", 125) + `"}`))
	must(b, err)
	for _, writers := range []int{1, 32, 512} {
		b.Run(fmt.Sprintf("writers=%d", writers), func(b *testing.B) {
			db := openOnDisk(b)
			var next atomic.Int64
			var wg sync.WaitGroup
			before, switchesBefore := db.Env().Stats(), goroutineSwitches()
			b.ReportAllocs()
			b.ResetTimer()
			for range writers {
				wg.Go(func() {
					for i := next.Add(1); i <= int64(b.N); i = next.Add(1) {
						cmd := database.Put{In: docstore.Put{ID: fmt.Sprintf("doc/%x", uint64(i)*0x9e3779b97f4a7c15), Data: doc}}
						if err := db.Do(context.Background(), &cmd); err != nil {
							b.Error(err)
						}
					}
				})
			}
			wg.Wait()
			b.StopTimer()
			switches := goroutineSwitches() - switchesBefore
			s := db.Env().Stats()
			commits := float64(s.Commits - before.Commits)
			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "puts/s")
			b.ReportMetric(float64(b.N)/commits, "puts/commit")
			b.ReportMetric(float64(switches)/float64(b.N), "handovers/put")
			b.ReportMetric(float64(s.PipelinedCommits-before.PipelinedCommits)/commits, "ahead/commit")
		})
	}
}

// goroutineSwitches estimates how often a runnable goroutine has started to run since the program
// began. The runtime samples one in eight.
func goroutineSwitches() (n uint64) {
	const samplingRate = 8
	sample := []metrics.Sample{{Name: "/sched/latencies:seconds"}}
	metrics.Read(sample)
	for _, count := range sample[0].Value.Float64Histogram().Counts {
		n += count
	}
	return n * samplingRate
}

// BenchmarkDo_Revisions measures the cost of revisions. 32 callers overwrite 10,000 documents of 1
// KB that compress poorly, and either every version is kept or none. The primes 1009 and 7919
// scatter the choice of the text and of the document.
func BenchmarkDo_Revisions(b *testing.B) {
	const writers, documents = 32, 10_000
	text := randomText(1 << 20)
	for _, revisions := range []bool{false, true} {
		b.Run(fmt.Sprintf("revisions=%v", revisions), func(b *testing.B) {
			db := openOnDisk(b)
			if revisions {
				db.Store().Configure(func(cfg *docpolicy.Config) {
					cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{}}
				})
			}
			var next atomic.Int64
			var wg sync.WaitGroup
			b.ResetTimer()
			for range writers {
				wg.Go(func() {
					for i := next.Add(1); i <= int64(b.N); i = next.Add(1) {
						at := i * 1009 % int64(len(text)-1000)
						if err := db.Do(context.Background(), newPut(fmt.Sprint("doc/", i*7919%documents), `{"text":"`+text[at:at+1000]+`"}`)); err != nil {
							b.Error(err)
						}
					}
				})
			}
			wg.Wait()
			b.StopTimer()
			must(b, db.Env().Flush())
			s := db.Env().Stats()
			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "puts/s")
			b.ReportMetric(float64(s.JournaledBytes)/float64(b.N), "journal-B/put")
			b.ReportMetric(float64(s.FlushedBytes)/float64(b.N), "data-B/put")
		})
	}
}

// BenchmarkDo_Notification measures the time from the end of a commit's journal write until its
// caller resumes, and until a goroutine in Await does. It runs on an idle machine and with one busy
// goroutine per core. On two cores, use -cpu 6 for the server's setting and -cpu 2 for Go's
// default.
func BenchmarkDo_Notification(b *testing.B) {
	for _, busy := range []int{0, runtime.NumCPU()} {
		b.Run(fmt.Sprintf("busy=%d", busy), func(b *testing.B) {
			db := openOnDisk(b)
			ctx, stop := context.WithCancel(context.Background())
			var background sync.WaitGroup
			defer background.Wait()
			defer stop()
			for range busy {
				background.Go(func() {
					for ctx.Err() == nil {
					}
				})
			}
			woken := make(chan time.Time, 1)
			background.Go(func() {
				for last, err := db.Await(ctx, 0); err == nil; last, err = db.Await(ctx, last) {
					woken <- time.Now()
				}
			})
			var caller, waiter []time.Duration
			for io := db.Environments()[0].IO; b.Loop(); {
				before := io.Last()
				must(b, db.Do(ctx, newPut("a", `{}`)))
				returned, notified := time.Now(), <-woken
				events, _ := io.Since(before, iometrics.EventsMax, nil)
				write := events[slices.IndexFunc(events, func(e iometrics.Event) bool { return e.Kind == iometrics.JournalWrite })]
				caller, waiter = append(caller, returned.Sub(write.End())), append(waiter, notified.Sub(write.End()))
			}
			for name, times := range map[string][]time.Duration{"caller": caller, "waiter": waiter} {
				slices.Sort(times)
				b.ReportMetric(float64(times[len(times)/2].Microseconds()), name+"-p50-µs")
				b.ReportMetric(float64(times[len(times)*99/100].Microseconds()), name+"-p99-µs")
			}
		})
	}
}

// openOnDisk opens a database in the temporary directory.
func openOnDisk(b *testing.B) *database.DB {
	b.Helper()
	db, err := database.Open(database.Options{
		Name: "db1", Dir: b.TempDir(), FS: vfs.OS(), NodeTag: "A", DatabaseID: databaseID,
		Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2)), Logger: slog.New(slog.DiscardHandler),
	})
	must(b, err)
	b.Cleanup(func() { must(b, db.Close()) })
	return db
}
