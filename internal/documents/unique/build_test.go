package unique_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/spill"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/unique"
	"github.com/rookerydb/rookery/internal/storage"
)

// buildFixture is a collection with distinct values in random order, on a node with so little memory
// that builds spill.
type buildFixture struct {
	*fixture
	budget *memory.Budget
	spill  *memfs.FS
}

func newBuildFixture(t testing.TB, documents int, idPrefix string) buildFixture {
	t.Helper()
	f := buildFixture{fixture: newFixture(t, unique.Definition{Fields: []string{"A"}}), spill: memfs.New()}
	t.Cleanup(f.close)
	f.budget = memory.NewBudget(memory.BudgetOptions{LimitBytes: 2 << 20, Spill: spill.NewDir(f.spill, "tmp")})
	f.updater = unique.NewUpdater(f.store, f.budget, "db")
	for start := 0; start < documents; start += 5000 {
		f.must(f.env.Update(func(tx *storage.WriteTx) error {
			for i := start; i < min(start+5000, documents); i++ {
				f.put(tx, fmt.Sprint(idPrefix, i), "Users", fmt.Sprintf(`"A":"%08x@example.com"`, uint32(i)*2654435761))
			}
			return nil
		}))
	}
	return f
}

func (f buildFixture) deleteIndex() {
	for exists := true; exists; {
		f.must(f.updater.Delete(context.Background(), f.env, f.index))
		f.must(f.env.View(func(tx *storage.ReadTx) error {
			list, err := unique.List(tx)
			exists = len(list) > 0
			return err
		}))
	}
}

// build builds the index, and returns the bytes that it has written to the journal and the data file.
// It flushes after each step, as a node does whose memory is small for the index.
func (f buildFixture) build() int64 {
	f.must(f.env.Flush())
	before := f.env.Stats()
	for isUpToDate := false; !isUpToDate; {
		isUpToDate = f.step()
		f.must(f.env.Flush())
	}
	after := f.env.Stats()
	return after.JournaledBytes - before.JournaledBytes + after.FlushedBytes - before.FlushedBytes
}

func (f buildFixture) checkComplete(wantDuplicates int64) {
	f.t.Helper()
	f.must(f.check())
	if got := f.report().TotalDuplicates; got != wantDuplicates {
		f.t.Errorf("got %d duplicates, want %d", got, wantDuplicates)
	}
	if stats := f.budget.Stats(); len(stats.Holders) > 0 || stats.SpilledBytes > 0 {
		f.t.Errorf("the build still holds %v, and %d bytes of files", stats.Holders, stats.SpilledBytes)
	}
}

// canceledDatabase commits each transaction, but reports that its caller has left.
type canceledDatabase struct {
	*storage.Env
	cancel context.CancelFunc
}

func (d canceledDatabase) Update(fn func(*storage.WriteTx) error) error {
	d.cancel()
	return errors.Join(d.Env.Update(fn), context.Canceled)
}

func TestBuild_SurvivesEventsAfterEachStep(t *testing.T) {
	t.Parallel()
	tiertest.Medium(t)
	prefix := strings.Repeat("x", 100)
	for name, event := range map[string]func(f buildFixture, step int){
		"restart":  func(f buildFixture, _ int) { f.updater.Close() },
		"deletion": func(f buildFixture, _ int) { f.must(f.env.Update(f.index.Delete)) },
		"cancellation": func(f buildFixture, _ int) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			_, _ = f.updater.Update(ctx, canceledDatabase{f.env, cancel}, f.index)
		},
		"writes": func(f buildFixture, step int) {
			f.must(f.env.Update(func(tx *storage.WriteTx) error {
				for _, i := range []int{100 + step, 4400 + step} {
					f.put(tx, fmt.Sprint(prefix, i), "Users", fmt.Sprint(`"A":`, i))
					_, _, err := f.store.Delete(tx, fmt.Sprint(prefix, i+50), docstore.Any())
					f.must(err)
				}
				_, err := f.index.Update(tx, f.store) // as the committer does
				return err
			}))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newBuildFixture(t, 4500, prefix)
			f.must(f.env.Update(func(tx *storage.WriteTx) error {
				f.put(tx, "a", "Users", `"A":["00000000@example.com",true]`)
				f.put(tx, "b", "Users", `"A":["00000000@example.com",true]`)
				return nil
			}))
			for steps := range f.update() {
				f.deleteIndex()
				for range steps {
					f.step()
				}
				event(f, steps)
				f.must(f.check())
				f.update()
				f.checkComplete(2)
			}
		})
	}
}

func TestBuild_StartsAgainAfterDamagedRun(t *testing.T) {
	t.Parallel()
	f := newBuildFixture(t, 2100, strings.Repeat("x", 250))
	for len(f.spill.Files()) == 0 {
		if f.step() {
			t.Fatal("the build has not spilled")
		}
	}
	f.spill.Corrupt(f.spill.Files()[0], func(data []byte) []byte {
		data[len(data)/2] ^= 1
		return data
	})
	for isUpToDate, err := false, error(nil); err == nil; {
		if isUpToDate, err = f.updater.Update(t.Context(), f.env, f.index); isUpToDate {
			t.Fatal("the build has not noticed the damage")
		}
	}
	f.update()
	f.checkComplete(0)
}

func TestBuild_WritesLinearBytes(t *testing.T) {
	t.Parallel()
	tiertest.Medium(t)
	small, large := newBuildFixture(t, 5000, "users/").build(), newBuildFixture(t, 50_000, "users/").build()
	t.Logf("wrote %d and %d bytes", small, large)
	if large > 11*small {
		t.Errorf("ten times the documents take %d bytes instead of %d", large, small)
	}
}

func BenchmarkBuild(b *testing.B) {
	for _, n := range []int{30_000, 300_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			f := newBuildFixture(b, n, "users/")
			b.ReportAllocs()
			for b.Loop() {
				b.ReportMetric(float64(f.build())/1e6, "written-MB")
				b.StopTimer()
				f.deleteIndex()
				b.StartTimer()
			}
		})
	}
}
