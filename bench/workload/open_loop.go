package workload

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// measureLatencyAtHalfLoad measures the latency of puts that arrive at half of the server's peak
// rate.
func (r *databaseRound) latencyAtHalfLoad() error {
	if !r.config.wants(HTTPP99, HTTPStall) {
		return nil
	}
	const clients = 128
	if r.peakPutRate == 0 { // no earlier workload has measured the peak rate
		rate, err := r.rate(clients, 1, r.newPut)
		if err != nil {
			return err
		}
		r.peakPutRate = rate
	}
	return r.withConns(clients, func(conns []Conn) error {
		times, err := openLoop(5*r.config.span(), r.peakPutRate/2, clients, func(g int) func() error { return r.newPut(conns[g], g) })
		if err != nil {
			return fmt.Errorf("%s: %w", HTTPP99, err)
		}
		r.add(HTTPP99, "ms", milliseconds(times.percentile(99)))
		r.add(HTTPStall, "ms", milliseconds(times.percentile(100)))
		return nil
	})
}

// runOpenLoop runs rate steps per second for the given duration, and returns their latencies. Each
// step is due at a fixed time, however long earlier steps take, like the requests of independent
// users. If no goroutine is free when a step is due, its latency still counts from that time. This
// avoids coordinated omission: a stall shows in every request that would have arrived during it,
// not in just one.
func openLoop(span time.Duration, rate float64, goroutines int, newStep func(g int) func() error) (*latencies, error) {
	var all sync.WaitGroup
	var count atomic.Int64
	times := &latencies{byGoroutine: make([][]time.Duration, goroutines)}
	failures := make([]error, goroutines)
	began := time.Now()
	for g := range goroutines {
		all.Go(func() {
			step := newStep(g)
			for {
				due := time.Duration(float64(count.Add(1)) / rate * float64(time.Second))
				if due > span {
					return
				}
				from := began.Add(due)
				if early := time.Until(from); early > 0 {
					<-time.After(early)
					from = time.Now() // a late timer is not the server's fault
				}
				if failures[g] = step(); failures[g] != nil {
					return
				}
				times.add(g, time.Since(from))
			}
		})
	}
	all.Wait()
	return times, firstError(failures)
}
