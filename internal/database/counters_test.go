package database_test

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/storage"
)

func counterCommand(id string, kind counter.OpKind, name string, value int64) *database.ChangeCounters {
	return &database.ChangeCounters{ID: id, Ops: []counter.Op{{Kind: kind, Name: name, Value: value}}}
}

// counterTotals returns the totals of the counters of all documents. A key is the document ID and
// the counter name, separated by a space.
func counterTotals(t *testing.T, db *database.DB) map[string]int64 {
	t.Helper()
	all := map[string]int64{}
	must(t, db.View(func(tx *storage.ReadTx) error {
		for d, err := range db.Store().Newest(tx) {
			if err != nil {
				return err
			}
			for c, err := range db.Store().Counters(tx, d.ID) {
				if err != nil {
					return err
				}
				all[d.ID+" "+c.Name] = c.Total
			}
		}
		return nil
	}))
	return all
}

// After a power cut, every acknowledged command is present, and possibly the one that was in
// progress. The counters are consistent with their documents. states[i] holds the expected totals
// after i commands, and acked[i] is the number of disk operations at that time.
func TestChangeCounters_SurvivesPowerCut(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	commandCount, imageCount := 300, 300
	if testing.Short() {
		imageCount = 60
	}
	disk, random := memfs.New(memfs.Record()), rand.New(rand.NewPCG(1, 5))
	db, err := database.Open(smallOptions(disk))
	must(t, err)
	ids := []string{"a", "b", "c"}
	for _, id := range ids {
		must(t, db.Do(t.Context(), newPut(id, `{}`)))
	}
	firstOp := disk.OpCount()
	states, acked := []map[string]int64{{}}, []int{firstOp}
	for range commandCount {
		state := maps.Clone(states[len(states)-1])
		id, name, value := ids[random.IntN(len(ids))], fmt.Sprintf("counter with a long name %02d", random.IntN(90)), random.Int64N(1000)
		cmd := counterCommand(id, counter.Increment, name, value)
		state[id+" "+name] += value
		if random.IntN(5) == 0 {
			cmd = counterCommand(id, counter.Delete, name, 0)
			delete(state, id+" "+name)
		}
		must(t, db.Do(t.Context(), cmd))
		states, acked = append(states, state), append(acked, disk.OpCount())
		if random.IntN(10) == 0 {
			must(t, db.Env().Flush())
			must(t, db.Env().Sync())
		}
	}
	must(t, db.Close())
	modes := memfs.CrashModes()
	for i := range imageCount {
		op := firstOp + i*(disk.OpCount()+1-firstOp)/imageCount
		image := disk.CrashAt(op, modes[i%len(modes)], random.Uint64())
		db, err := database.Open(smallOptions(image))
		must(t, err)
		ackedCount := 0
		for ackedCount+1 < len(acked) && acked[ackedCount+1] <= op {
			ackedCount++
		}
		found := counterTotals(t, db)
		allowed := states[ackedCount:min(ackedCount+2, len(states))]
		if !slices.ContainsFunc(allowed, func(s map[string]int64) bool { return maps.Equal(s, found) }) {
			t.Fatalf("operation %d, %d commands acknowledged: found %v, want %v", op, ackedCount, found, allowed)
		}
		must(t, db.View(func(tx *storage.ReadTx) error {
			for problem := range db.Store().Check(tx) {
				t.Errorf("operation %d: %v", op, problem)
			}
			return nil
		}))
		must(t, db.Close())
	}
}

// Replaying a recording produces the same counters.
func TestReplay_ReproducesCounters(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	db := openDB(t, disk)
	must(t, db.StartRecording("first.rec"))
	must(t, db.Do(t.Context(), newPut("users/1", `{}`)))
	must(t, db.Do(t.Context(), counterCommand("users/1", counter.Increment, "likes", -3)))
	must(t, db.Do(t.Context(), &database.Batch{Commands: []database.Command{
		counterCommand("users/1", counter.Put, "a/b", 1<<40), counterCommand("users/1", counter.Increment, "gone", 3),
		counterCommand("users/1", counter.Delete, "gone", 0),
		counterCommand("users/1", counter.Get, "likes", 0),
	}}))
	if err := db.Do(t.Context(), counterCommand("users/2", counter.Increment, "likes", 1)); err == nil {
		t.Error("incrementing a counter of a missing document succeeded, want an error")
	}
	must(t, db.StopRecording())
	other := openDB(t, memfs.New())
	_, err := other.Replay(t.Context(), bytes.NewReader(readRecording(t, disk)))
	must(t, err)
	if got, want := counterTotals(t, other), counterTotals(t, db); !maps.Equal(got, want) || len(want) != 2 {
		t.Errorf("replayed counters = %v, want %v", got, want)
	}
}

// BenchmarkChangeCounters measures durable increments in the temporary directory, with varying
// numbers of callers. It covers one counter, one counter in each of 10,000 documents, and 10,000
// counters in one document. Multiplying by the prime 7919 scatters successive increments over the
// documents or counters.
func BenchmarkChangeCounters(b *testing.B) {
	const many = 10_000
	for _, shape := range []struct {
		name                string
		documents, counters int
	}{{"one", 1, 1}, {"documents", many, 1}, {"counters", 1, many}} {
		for _, writers := range []int{1, 512} {
			b.Run(fmt.Sprintf("many=%s/writers=%d", shape.name, writers), func(b *testing.B) {
				db, err := database.Open(database.Options{
					Name: "db1", Dir: b.TempDir(), FS: vfs.OS(), NodeTag: "A", DatabaseID: databaseID,
					Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2)), Logger: slog.New(slog.DiscardHandler),
				})
				must(b, err)
				defer db.Close()
				var all database.Batch
				for d := range shape.documents {
					id := fmt.Sprintf("users/%d", d)
					ops := make([]counter.Op, shape.counters)
					for i := range ops {
						ops[i] = counter.Op{Kind: counter.Increment, Name: fmt.Sprintf("counter %d", i)}
					}
					all.Commands = append(all.Commands, newPut(id, `{}`), &database.ChangeCounters{ID: id, Ops: ops})
				}
				must(b, db.Do(b.Context(), &all))
				var next atomic.Int64
				var callers sync.WaitGroup
				b.ReportAllocs()
				b.ResetTimer()
				for range writers {
					callers.Go(func() {
						for i := next.Add(1); i <= int64(b.N); i = next.Add(1) {
							n := int(i * 7919)
							cmd := counterCommand(fmt.Sprintf("users/%d", n%shape.documents), counter.Increment, fmt.Sprintf("counter %d", n%shape.counters), 1)
							if err := db.Do(context.Background(), cmd); err != nil {
								b.Error(err)
							}
						}
					})
				}
				callers.Wait()
				b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "increments/s")
			})
		}
	}
}
