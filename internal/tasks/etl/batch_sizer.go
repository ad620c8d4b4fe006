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
	isFixed bool // larger files are better, however long they take to write
}

func (p *batchSizer) initAdaptive(sizeMax int) {
	p.sizeMax = sizeMax
	p.set(initialBatchSize)
}

func (p *batchSizer) initFixed(size int) {
	p.sizeMax, p.isFixed = size, true
	p.set(size)
}

func (p *batchSizer) get() int { return int(p.size.Load()) }

func (p *batchSizer) set(size int) { p.size.Store(int64(min(max(size, 1), p.sizeMax))) }

func (p *batchSizer) halve() { p.set(p.get() / 2) }

// observeLoad adjusts the size according to how long a batch took to load.
func (p *batchSizer) observeLoad(documents int, took time.Duration) {
	switch size := p.get(); {
	case took > slowLoad && !p.isFixed:
		p.set(max(min(size, documents)/2, slowBatchSize))
	case p.isFixed, documents >= size && (took < fastLoad || size < slowBatchSize):
		p.set(2 * size)
	}
}

// backoff returns the delay after the given number of consecutive failures. It has up to 20%
// jitter, so that the tasks of one destination do not all retry at once.
func backoff(failures int, limit time.Duration, err error) time.Duration {
	wait := retry.Backoff{Min: backoffMin, Max: limit}.Delay(failures)
	wait = retry.Jitter(wait, rand.Float64()/5)
	if busy, ok := errors.AsType[*load.BusyError](err); ok {
		wait = max(wait, min(busy.RetryAfter, limit))
	}
	return wait
}
