package client

import (
	"context"
	"sync"
	"time"
)

// speedTest holds the result of the last latency test of the member nodes.
type speedTest struct {
	mu      sync.Mutex // guards the fields below
	winner  string     // URL of the fastest node; empty before the first test or if none responded
	at      time.Time
	version int // nodeSelector.version when the test started
	running bool
}

// fastestNode returns the URL of the member that was fastest in the last test. It starts a new test
// in the background if the result is old or the set of healthy nodes has changed.
func (s *Store) fastestNode() string {
	version, t := s.nodes.version(), &s.speed
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.running && (t.version != version || time.Since(t.at) >= speedTestInterval) {
		t.running = s.goroutines.Start(func(ctx context.Context) {
			winner := s.runSpeedTest(ctx)
			t.mu.Lock()
			defer t.mu.Unlock()
			t.winner, t.at, t.version, t.running = winner, time.Now(), version, false
		})
	}
	return t.winner
}

// runSpeedTest returns the URL of the member with the fastest health check. It takes the best of
// several checks for each node, because the first may include connection setup.
func (s *Store) runSpeedTest(ctx context.Context) (winner string) {
	ctx, cancel := context.WithTimeout(ctx, speedTestMax)
	defer cancel()
	var mu sync.Mutex // guards fastest and best
	var best time.Duration
	var racers sync.WaitGroup
	for _, n := range s.nodes.topology().nodes {
		if n.role != "Member" || s.nodes.isFailed(n.url) {
			continue
		}
		racers.Go(func() {
			for range speedTestRounds {
				start := time.Now()
				if !s.isHealthy(ctx, n) {
					return
				}
				took := time.Since(start)
				mu.Lock()
				if winner == "" || took < best {
					winner, best = n.url, took
				}
				mu.Unlock()
			}
		})
	}
	racers.Wait()
	return winner
}
