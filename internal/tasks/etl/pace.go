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
type pace struct {
	size    atomic.Int64
	most    int
	isFixed bool // larger files are better, however long they take to write
}

func (p *pace) begin(most int) {
	p.most = most
	p.set(firstSize)
}

func (p *pace) fix(size int) {
	p.most, p.isFixed = size, true
	p.set(size)
}

func (p *pace) get() int { return int(p.size.Load()) }

func (p *pace) set(size int) { p.size.Store(int64(min(max(size, 1), p.most))) }

func (p *pace) halve() { p.set(p.get() / 2) }

// observeLoad adjusts the size according to how long a batch took to load.
func (p *pace) loaded(documents int, took time.Duration) {
	switch size := p.get(); {
	case took > slowLoad && !p.isFixed:
		p.set(max(min(size, documents)/2, slowSize))
	case p.isFixed, documents >= size && (took < fastLoad || size < slowSize):
		p.set(2 * size)
	}
}

// backoff returns the delay after the given number of consecutive failures. It has up to 20%
// jitter, so that the tasks of one destination do not all retry at once.
func backoff(failures int, most time.Duration, err error) time.Duration {
	wait := retry.Backoff{Min: backoffMin, Max: most}.Delay(failures)
	wait = retry.Jitter(wait, rand.Float64()/5)
	if busy, ok := errors.AsType[*load.BusyError](err); ok {
		wait = max(wait, min(busy.RetryAfter, most))
	}
	return wait
}
