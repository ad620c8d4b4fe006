package workload

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

// measureReads measures point reads by one and by eight goroutines.
func (r *engineRound) measureReads() error {
	for _, w := range []struct {
		name       string
		goroutines int
	}{{Read1, 1}, {Read8, 8}} {
		if !r.config.wants(w.name) {
			continue
		}
		rate, err := r.readRate(w.goroutines)
		if err != nil {
			return fmt.Errorf("%s: %w", w.name, err)
		}
		r.add(w.name, "1/s", rate)
	}
	return nil
}

// readRate returns the total reads per second of the given number of goroutines.
func (r *engineRound) readRate(goroutines int) (float64, error) {
	return measure(r.config, goroutines, func(g int) (func() error, int) {
		rng := rand.New(rand.NewPCG(seed, uint64(g)))
		key := make([]byte, 0, keyBytes)
		return func() error {
			for range readsPerStep {
				i := rng.Uint64N(r.loadedCount)
				key = appendKey(key[:0], i)
				correct := false
				if err := r.engine.Get(key, func(value []byte) { correct = isDocument(value, i) }); err != nil {
					return err
				}
				if !correct {
					return fmt.Errorf("document %d is missing or wrong", i)
				}
			}
			return nil
		}, readsPerStep
	}, nil)
}

// readsPerStep is the number of database reads between two checks of the clock. A check costs a
// twentieth of a read.
const readsPerStep = 16

// measure runs steps in the given number of goroutines, first for c.warmUp and then for c.duration.
// It returns their total operations per second after the warm-up.
//
// newStep returns the step function for goroutine g, and the number of operations per call. A
// goroutine stops at its first error, which measure returns. If latencies is not nil, it receives
// the duration of each step after the warm-up.
func measure(c *Config, goroutines int, newStep func(g int) (step func() error, ops int), latencies *latencies) (float64, error) {
	var wg sync.WaitGroup
	counts := make([]int, goroutines)
	errs := make([]error, goroutines)
	if latencies != nil {
		latencies.byGoroutine = make([][]time.Duration, goroutines)
	}
	measureStart := time.Now().Add(c.warmUp())
	deadline := measureStart.Add(c.duration())
	for g := range goroutines {
		wg.Go(func() {
			step, ops := newStep(g)
			for now := time.Now(); now.Before(deadline); {
				if errs[g] = step(); errs[g] != nil {
					return
				}
				began := now
				now = time.Now()
				if began.After(measureStart) {
					counts[g] += ops
					latencies.add(g, now.Sub(began))
				}
			}
		})
	}
	wg.Wait()
	total := 0
	for g := range goroutines {
		if errs[g] != nil {
			return 0, errs[g]
		}
		total += counts[g]
	}
	return float64(total) / c.duration().Seconds(), nil
}

// latencies holds the durations of steps, by goroutine.
type latencies struct{ byGoroutine [][]time.Duration }

func (l *latencies) add(g int, took time.Duration) {
	if l != nil {
		l.byGoroutine[g] = append(l.byGoroutine[g], took)
	}
}

// percentile returns the p-th percentile of all durations, or 0 if there are none.
func (l *latencies) percentile(p int) time.Duration {
	all := slices.Concat(l.byGoroutine...)
	if len(all) == 0 {
		return 0
	}
	slices.Sort(all)
	return all[min(len(all)*p/100, len(all)-1)]
}
