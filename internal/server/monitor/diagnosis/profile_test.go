package diagnosis

import (
	"context"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/cpulabel"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// Two servers in one process each get two requests, while a query is already running.
func TestProfileCPU_ConcurrentProfilesShowRunningWork(t *testing.T) {
	tiertest.Medium(t)
	ctx, stop := context.WithCancel(t.Context())
	var work, requests sync.WaitGroup
	defer work.Wait()
	defer stop()
	cpulabel.Prepare(cpulabel.Query, "Shop", "from Orders").Apply()
	work.Go(func() { spin(ctx) })
	cpulabel.Restore(ctx)
	first, second := New(Options{}), New(Options{})
	for _, s := range []*Service{first, first, second, second} {
		requests.Go(func() {
			isQuery := func(c Consumer) bool { return c.Kind == "query" && c.Database == "Shop" && c.Name == "from Orders" }
			// On a crowded machine, the query may get hardly any CPU time during one profile.
			for used := 0.0; used < 1; {
				report, err := s.ProfileCPU(ctx, segmentMin)
				if err != nil {
					t.Error(err)
				}
				if err != nil || slices.ContainsFunc(report.Results, isQuery) {
					return
				}
				used += report.CPUSeconds
			}
			t.Error("a second of CPU time has no sample of the query")
		})
	}
	requests.Wait()
}

func TestRunProfiler_NotesLargestConsumer(t *testing.T) {
	if testing.Short() {
		t.Skip("takes several seconds of real time")
	}
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	var work sync.WaitGroup
	defer work.Wait()
	defer stop()
	work.Go(func() { spin(cpulabel.Set(ctx, cpulabel.Index, "Shop", "Costly")) })
	var s *Service
	var note string
	now := time.Unix(1e9, 0)
	s = New(Options{Profiling: true, Metrics: func() *metrics.History {
		now = now.Add(highLoadHold)
		next := &metrics.Snapshot{At: now}
		next.AddValue(metrics.CPUUsedRatio, metrics.Labels{}, 1)
		s.Annotate(nil, next)
		if note = next.Series[metrics.CPUUsedRatio][0].Note; note != "" {
			stop()
		}
		return new(metrics.History).Add(next)
	}})
	s.RunProfiler(ctx)
	if !strings.HasPrefix(note, "index Costly in database Shop takes") {
		t.Errorf("note = %q, want the index", note)
	}
}

// spin uses the CPU until ctx ends.
func spin(ctx context.Context) {
	for ctx.Err() == nil {
		continue
	}
}

func TestLoadTracker_ProfilesOnlySustainedLoad(t *testing.T) {
	var tracker loadTracker
	var got []int
	for second := range 100 {
		ratio := 1.0
		if second < 50 && second%3 == 0 {
			ratio = 0.2
		}
		if tracker.claimProfileIfDue(time.Unix(int64(second), 0), ratio) {
			got = append(got, second)
		}
	}
	if want := []int{52, 82}; !slices.Equal(got, want) {
		t.Errorf("profiles at seconds %v, want %v", got, want)
	}
}

//go:noinline
func leak() []byte { return make([]byte, 16<<20) }

func TestHeapTracker_NamesGrowthAndNotSize(t *testing.T) {
	cache := make([]byte, 32<<20)
	runtime.GC()
	var tracker heapTracker
	if got := tracker.check(time.Unix(0, 0)); got != "" {
		t.Errorf("first note = %q, want none", got)
	}
	leaked := leak()
	runtime.GC()
	if got := tracker.check(time.Unix(60, 0)); !strings.Contains(got, "diagnosis.leak grew by 16 MiB") {
		t.Errorf("note = %q, want the function leak", got)
	}
	runtime.KeepAlive(cache)
	runtime.KeepAlive(leaked)
}
