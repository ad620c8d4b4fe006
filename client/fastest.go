package client

import (
	"context"
	"sync"
	"time"
)

// speedTest holds the result of the last latency test of the member nodes.
type speedTest struct {
	mu              sync.Mutex // guards the fields below
	fastestURL      string     // URL of the fastest node; empty before the first test or if none responded
	finishedAt      time.Time
	selectorVersion int // nodeSelector.version when the test started
	running         bool
}

// fastestNode returns the URL of the member that was fastest in the last test. It starts a new test
// in the background if the result is old or the set of healthy nodes has changed.
func (s *Store) fastestNode() string {
	version, t := s.nodes.version(), &s.speed
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.running && (t.selectorVersion != version || time.Since(t.finishedAt) >= speedTestInterval) {
		t.running = s.goroutines.Start(func(ctx context.Context) {
			fastest := s.runSpeedTest(ctx)
			t.mu.Lock()
			defer t.mu.Unlock()
			t.fastestURL, t.finishedAt, t.selectorVersion, t.running = fastest, time.Now(), version, false
		})
	}
	return t.fastestURL
}

// runSpeedTest returns the URL of the member with the fastest health check. It takes the best of
// several checks for each node, because the first may include connection setup.
func (s *Store) runSpeedTest(ctx context.Context) (fastest string) {
	ctx, cancel := context.WithTimeout(ctx, speedTestTimeout)
	defer cancel()
	var mu sync.Mutex // guards fastest and best
	var best time.Duration
	var wg sync.WaitGroup
	for _, n := range s.nodes.topology().nodes {
		if n.role != "Member" || s.nodes.isFailed(n.url) {
			continue
		}
		wg.Go(func() {
			for range speedTestRounds {
				start := time.Now()
				if !s.isHealthy(ctx, n) {
					return
				}
				latency := time.Since(start)
				mu.Lock()
				if fastest == "" || latency < best {
					fastest, best = n.url, latency
				}
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	return fastest
}
