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
)

// Two servers in one process each get two requests, while a query is already running.
func TestProfileCPU_ConcurrentProfilesShowRunningWork(t *testing.T) {
	tiertest.Medium(t)
	ctx, stop := context.WithCancel(t.Context())
	var work, requests sync.WaitGroup
	defer work.Wait()
	defer stop()
	cpulabel.Prepare(cpulabel.Query, "Shop", "from Orders").Apply()
	work.Go(func() {
		for ctx.Err() == nil {
			strings.Count("busy", "s")
		}
	})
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

func TestLoadTracker_ProfilesOnlySustainedLoad(t *testing.T) {
	var tracker loadTracker
	var got []int
	for second := range 100 {
		ratio := 1.0
		if second < 50 && second%3 == 0 {
			ratio = 0.2
		}
		if tracker.takeTurn(time.Unix(int64(second), 0), ratio) {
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
