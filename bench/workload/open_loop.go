package workload

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// measureLatencyAtHalfLoad measures the latency of puts that arrive at half of the server's peak
// rate.
func (r *databaseRound) measureLatencyAtHalfLoad() error {
	if !r.config.wants(HTTPP99, HTTPStall) {
		return nil
	}
	const clients = 128
	if r.peakPutRate == 0 { // no earlier workload has measured the peak rate
		rate, err := r.measureRate(clients, 1, r.newPutStep)
		if err != nil {
			return err
		}
		r.peakPutRate = rate
	}
	return r.withConns(clients, func(conns []Conn) error {
		times, err := runOpenLoop(5*r.config.duration(), r.peakPutRate/2, clients, func(g int) func() error { return r.newPutStep(conns[g], g) })
		if err != nil {
			return fmt.Errorf("%s: %w", HTTPP99, err)
		}
		r.add(HTTPP99, "ms", milliseconds(times.percentile(99)))
		r.add(HTTPStall, "ms", milliseconds(times.percentile(100)))
		return nil
	})
}

// MeasureOpenLoop calls request at the given rate per second, concurrently if earlier calls are
// still running. It returns a function that computes percentiles of the latency.
func MeasureOpenLoop(duration time.Duration, rate float64, request func() error) (func(p int) time.Duration, error) {
	const goroutines = 64
	times, err := runOpenLoop(duration, rate, goroutines, func(int) func() error { return request })
	return times.percentile, err
}

// runOpenLoop runs steps at the given rate per second for the given duration, and returns their
// latencies. Each step is due at a fixed time, however long earlier steps take, like the requests
// of independent users. If no goroutine is free when a step is due, the step's latency still counts
// from the time at which it was due. This avoids coordinated omission: a stall shows in every
// request that would have arrived during it, not in just one.
func runOpenLoop(duration time.Duration, rate float64, goroutines int, newStep func(g int) func() error) (*latencies, error) {
	var wg sync.WaitGroup
	var count atomic.Int64
	times := &latencies{byGoroutine: make([][]time.Duration, goroutines)}
	errs := make([]error, goroutines)
	began := time.Now()
	for g := range goroutines {
		wg.Go(func() {
			step := newStep(g)
			for {
				due := time.Duration(float64(count.Add(1)) / rate * float64(time.Second))
				if due > duration {
					return
				}
				start := began.Add(due)
				if early := time.Until(start); early > 0 {
					<-time.After(early)
					start = time.Now() // a late timer is not the server's fault
				}
				if errs[g] = step(); errs[g] != nil {
					return
				}
				times.add(g, time.Since(start))
			}
		})
	}
	wg.Wait()
	return times, firstError(errs)
}
