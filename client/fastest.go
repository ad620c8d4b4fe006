package client

import (
	"context"
	"sync"
	"time"
)

// speedTest is the result of the last race between the members.
type speedTest struct {
	mu      sync.Mutex // guards what follows
	winner  string     // its URL; empty before the first race, or if nobody answered
	at      time.Time
	version int // of the nodes that took part
	running bool
}

// fastestNode returns the member that won the last race. It starts a new one in the background if that is old, or if nodes have come or gone.
func (s *Store) fastestNode() string {
	version, t := s.nodes.version(), &s.speed
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.running && (t.version != version || time.Since(t.at) >= speedTestEvery) {
		t.running = s.tasks.start(func(ctx context.Context) {
			winner := s.race(ctx)
			t.mu.Lock()
			defer t.mu.Unlock()
			t.winner, t.at, t.version, t.running = winner, time.Now(), version, false
		})
	}
	return t.winner
}

// race returns the member with the quickest health check. The best of several counts, since the first may have to connect.
func (s *Store) race(ctx context.Context) (winner string) {
	ctx, cancel := context.WithTimeout(ctx, speedTestMax)
	defer cancel()
	var mu sync.Mutex // guards winner and best
	var best time.Duration
	var racers sync.WaitGroup
	for _, n := range s.nodes.topology().nodes {
		if n.role != "Member" || s.nodes.isFailed(n.url) {
			continue
		}
		racers.Go(func() {
			for range speedTestRounds {
				begun := time.Now()
				if !s.isWell(ctx, n) {
					return
				}
				took := time.Since(begun)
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
