package etl

import (
	"errors"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// pace is the size of batches, in documents. The loader changes it, and the reader reads it.
type pace struct {
	size    atomic.Int64
	most    int
	isFixed bool // files are the better the larger they are, however long they take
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

// loaded learns from the time that a batch has taken.
func (p *pace) loaded(documents int, took time.Duration) {
	switch size := p.get(); {
	case took > slowLoad && !p.isFixed:
		p.set(max(min(size, documents)/2, slowSize))
	case p.isFixed, documents >= size && (took < fastLoad || size < slowSize):
		p.set(2 * size)
	}
}

// backoff returns the pause after so many failures in a row. It is scattered by a fifth, so that the tasks of one destination do not all come back at once.
func backoff(failures int, most time.Duration, err error) time.Duration {
	wait := retry.Backoff{Min: backoffMin, Max: most}.Delay(failures)
	wait = retry.Jitter(wait, rand.Float64()/5)
	if busy, ok := errors.AsType[*load.BusyError](err); ok {
		wait = max(wait, min(busy.RetryAfter, most))
	}
	return wait
}
