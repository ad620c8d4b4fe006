package main

import (
	"slices"
	"sync"
	"time"
)

// balancer selects backends by round robin. It learns their health from the connections of
// clients, so an idle proxy sends nothing.
type balancer struct {
	backends []string

	mu      sync.Mutex // guards the fields below
	turn    uint
	retryAt map[string]time.Time // has an entry for each backend whose last connection failed
}

// candidates returns all backends in the order in which a new connection should try them. Failed
// backends come last, except that one connection in each backendRetryDelay tries them first.
func (b *balancer) candidates(now time.Time) []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	var probe, healthy, failed []string
	for _, backend := range b.backends {
		switch retryAt, hasFailed := b.retryAt[backend]; {
		case !hasFailed:
			healthy = append(healthy, backend)
		case probe == nil && !now.Before(retryAt):
			probe = []string{backend}
			b.retryAt[backend] = now.Add(backendRetryDelay)
		default:
			failed = append(failed, backend)
		}
	}
	first := b.turn % uint(max(1, len(healthy)))
	b.turn++
	return slices.Concat(probe, healthy[first:], healthy[:first], failed)
}

// record records the result of connecting to backend, and reports whether its health has changed.
func (b *balancer) record(backend string, err error, now time.Time) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	_, hadFailed := b.retryAt[backend]
	if err == nil {
		delete(b.retryAt, backend)
		return hadFailed
	}
	b.retryAt[backend] = now.Add(backendRetryDelay)
	return !hadFailed
}
