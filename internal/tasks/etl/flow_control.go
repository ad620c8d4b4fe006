package etl

import (
	"errors"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// batchSizer adapts the number of documents per batch. The loader changes the size, and the reader
// reads it.
type batchSizer struct {
	size    atomic.Int64
	sizeMax int
	// isFixed is set for a task that writes files, which should be large however long they take to
	// write. A slow load that succeeds then does not reduce the size. A failure still can, after
	// which the size doubles back to sizeMax.
	isFixed bool
}

func (s *batchSizer) initAdaptive(sizeMax int) {
	s.sizeMax = sizeMax
	s.set(initialBatchSize)
}

func (s *batchSizer) initFixed(size int) {
	s.sizeMax, s.isFixed = size, true
	s.set(size)
}

func (s *batchSizer) get() int { return int(s.size.Load()) }

func (s *batchSizer) set(size int) { s.size.Store(int64(min(max(size, 1), s.sizeMax))) }

func (s *batchSizer) halve() { s.set(s.get() / 2) }

// observeLoad adjusts the size according to how long a batch took to load. A slow load halves the
// size, but not below slowBatchSize. A full batch doubles it if the load was fast, or if failures
// have pushed the size below slowBatchSize.
func (s *batchSizer) observeLoad(documents int, took time.Duration) {
	switch size := s.get(); {
	case took > slowLoadTime && !s.isFixed:
		s.set(max(min(size, documents)/2, slowBatchSize))
	case s.isFixed, documents >= size && (took < fastLoadTime || size < slowBatchSize):
		s.set(2 * size)
	}
}

// backoff returns the delay after the given number of consecutive failures, of which err is the
// last. The delay is at most limit. It has up to 20% jitter, so that the tasks of one destination
// do not all retry at once, and is extended to the RetryAfter of a *load.BusyError.
func backoff(failures int, limit time.Duration, err error) time.Duration {
	wait := retry.Backoff{Min: backoffMin, Max: limit}.Delay(failures)
	wait = retry.Jitter(wait, rand.Float64()/5)
	if busy, ok := errors.AsType[*load.BusyError](err); ok {
		wait = max(wait, min(busy.RetryAfter, limit))
	}
	return wait
}
