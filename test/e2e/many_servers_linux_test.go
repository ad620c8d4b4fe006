package e2e_test

import (
	"fmt"
	"sync"
	"testing"
)

// serverCount is the number of servers that share the machine.
const serverCount = 12

// serverLimitMiB is the memory limit of each server.
const serverLimitMiB = 512

// A dozen servers run on one machine, each with one CPU and little memory. All of them accept
// writes at the same time, and the resident size of each stays within serverLimitMiB.
func TestServer_TwelveServersShareOneMachine(t *testing.T) {
	if testing.Short() {
		t.Skip("runs the real binary")
	}
	t.Setenv("GOMAXPROCS", "1")
	t.Setenv("GOMEMLIMIT", fmt.Sprintf("%dMiB", serverLimitMiB/4*3))
	var servers [serverCount]*server
	for i := range servers {
		servers[i] = startConfined(t, serverLimitMiB<<20, t.TempDir(), fmt.Sprintf("--Memory.LimitInMb=%d", serverLimitMiB))
	}
	var clients sync.WaitGroup
	for i, s := range servers {
		s.createDatabase(t, "Peak")
		clients.Go(func() { s.putBatch(t, i, 0, 500) })
	}
	clients.Wait()
	var total int64
	for i, s := range servers {
		var stats struct{ CountOfDocuments int }
		s.mustRequest(t, "GET", "/databases/Peak/stats", "").decode(t, &stats)
		if stats.CountOfDocuments != 500 {
			t.Errorf("server %d: %d documents, want 500", i, stats.CountOfDocuments)
		}
		anonymous, peak := s.processBytes("RssAnon"), s.residentPeak()
		if peak > serverLimitMiB<<20 {
			t.Errorf("server %d: %d MiB resident at the peak, want at most %d", i, peak>>20, serverLimitMiB)
		}
		t.Logf("server %d: %d MiB anonymous, %d MiB resident at the peak", i, anonymous>>20, peak>>20)
		total += anonymous
	}
	t.Logf("all servers together: %d MiB of anonymous memory", total>>20)
}
