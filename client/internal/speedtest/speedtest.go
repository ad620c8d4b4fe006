// Package speedtest finds the node that responds fastest. Its tests run in the background, so that
// no request waits for one.
package speedtest

import (
	"context"
	"sync"
	"time"

	"github.com/rookerydb/rookery/client/internal/background"
)

// A test times several rounds of health checks of each node, because the first round may include
// connection setup. It takes at most testTimeout, and is repeated after testInterval.
const (
	rounds       = 3
	testTimeout  = 2 * time.Second
	testInterval = time.Minute
)

// Checks holds a health check for each candidate node, by URL.
type Checks map[string]func(context.Context) (healthy bool)

// A Tester holds the result of the last test. The zero value is ready to use, and its methods are
// safe for concurrent use.
type Tester struct {
	mu         sync.Mutex // guards the fields below
	fastestURL string
	finishedAt time.Time
	version    int // of the candidates when the test started
	running    bool
}

// Fastest returns the URL of the node that was fastest in the last test. It is empty before the first
// test, or if no node responded. Fastest starts a new test in group if the result is old, or if
// version, which changes with the set of candidates, has changed.
func (t *Tester) Fastest(group *background.Group, version int, candidates func() Checks) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.running && (t.version != version || time.Since(t.finishedAt) >= testInterval) {
		t.running = group.Start(func(ctx context.Context) {
			fastest := run(ctx, candidates())
			t.mu.Lock()
			defer t.mu.Unlock()
			t.fastestURL, t.version = fastest, version
			t.finishedAt, t.running = time.Now(), false
		})
	}
	return t.fastestURL
}

// run returns the URL of the node with the fastest health check.
func run(ctx context.Context, checks Checks) (fastest string) {
	ctx, cancel := context.WithTimeout(ctx, testTimeout)
	defer cancel()
	var mu sync.Mutex // guards fastest and best
	var best time.Duration
	var wg sync.WaitGroup
	for url, isHealthy := range checks {
		wg.Go(func() {
			for range rounds {
				start := time.Now()
				if !isHealthy(ctx) {
					return
				}
				latency := time.Since(start)
				mu.Lock()
				if fastest == "" || latency < best {
					fastest, best = url, latency
				}
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	return fastest
}
