package contention

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Queues has a queue for each contended key. The zero value is ready to use, and it is safe for concurrent use.
type Queues struct {
	waiters atomic.Int32 // changed only under mu

	mu    sync.Mutex
	byKey map[string]*queue
}

type queue struct {
	waiting []chan struct{}
	timer   *time.Timer
}

// Wait blocks until it is the caller's turn to retry, or ctx ends. It returns at once if no other caller has had a
// turn for key just before.
func (s *Queues) Wait(ctx context.Context, key string) {
	if turn := s.enqueue(key); turn != nil {
		select {
		case <-turn:
		case <-ctx.Done():
		}
	}
}

func (s *Queues) enqueue(key string) (turn chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byKey == nil {
		s.byKey = map[string]*queue{}
	}
	switch q := s.byKey[key]; {
	case q == nil:
		key = strings.Clone(key)
		s.byKey[key] = &queue{timer: time.AfterFunc(releaseInterval, func() { s.expire(key) })}
	case s.waiters.Load() < waitersMax:
		turn = make(chan struct{})
		q.waiting = append(q.waiting, turn)
		s.waiters.Add(1)
	}
	return turn
}

// HasWaiters reports whether Release may have an effect. It takes no lock.
func (s *Queues) HasWaiters() bool { return s.waiters.Load() > 0 }

// Release gives the turn to the first caller that waits for key, if there is one.
func (s *Queues) Release(key string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.releaseLocked(key)
}

func (s *Queues) expire(key string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.releaseLocked(key) {
		delete(s.byKey, key)
	}
}

func (s *Queues) releaseLocked(key string) bool {
	q := s.byKey[key]
	if q == nil || len(q.waiting) == 0 {
		return false
	}
	close(q.waiting[0])
	q.waiting = q.waiting[1:]
	q.timer.Reset(releaseInterval)
	s.waiters.Add(-1)
	return true
}
