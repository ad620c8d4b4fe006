package iometrics

import (
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/measure"
)

// Aggregate sums the operations of many recorders. Its totals never decrease, even if environments
// are closed. The zero value is empty, and its methods are safe for concurrent use.
type Aggregate struct {
	mu        sync.Mutex // guards the fields below; acquired after Recorder.mu
	durations [kindEnd]measure.Distribution
	bytes     [kindEnd]int64
}

// Include adds the past and future operations of r to a, unless r already belongs to an Aggregate.
func (a *Aggregate) Include(r *Recorder) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.aggregate != nil {
		return
	}
	r.aggregate = a
	a.mu.Lock()
	defer a.mu.Unlock()
	for kind := range r.stats {
		totals := &r.stats[kind].totals
		a.durations[kind].Merge(&totals.Histogram)
		a.bytes[kind] += totals.Bytes
	}
}

// Totals returns the durations and the total size of the completed operations of one kind.
func (a *Aggregate) Totals(kind Kind) (durations measure.Distribution, bytes int64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.durations[kind], a.bytes[kind]
}

func (a *Aggregate) add(e *compactEvent) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.durations[e.kind].Observe(time.Duration(e.duration))
	a.bytes[e.kind] += e.bytes
}
