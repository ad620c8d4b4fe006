package workload

import (
	"fmt"
	"runtime"
)

// measureReadTransactions measures the cost of a read transaction, if the engine is a ReadOpener.
func (r *engineRound) measureReadTransactions() error {
	o, ok := r.engine.(ReadOpener)
	if !ok || !r.config.wants(Open1, Open64, OpenAllocs) {
		return nil
	}
	for _, w := range []struct {
		name       string
		goroutines int
	}{{Open1, 1}, {Open64, 64}} {
		if !r.config.wants(w.name, OpenAllocs) {
			continue
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		rate, err := measure(r.config, w.goroutines, func(int) (func() error, int) {
			return func() error { return openMany(o) }, opensPerStep
		}, nil)
		if err != nil {
			return fmt.Errorf("%s: %w", w.name, err)
		}
		runtime.ReadMemStats(&after)
		busyCPUs := min(w.goroutines, runtime.GOMAXPROCS(0))
		r.add(w.name, "ns", 1e9*float64(busyCPUs)/rate)
		if w.goroutines == 1 { // unrelated allocations are negligible among millions of transactions
			r.add(OpenAllocs, "", float64(after.Mallocs-before.Mallocs)/(rate*r.config.duration().Seconds()))
		}
	}
	return nil
}

// opensPerStep is the number of transactions between two reads of the clock.
const opensPerStep = 256

func openMany(o ReadOpener) error {
	for range opensPerStep {
		if err := o.OpenRead(); err != nil {
			return err
		}
	}
	return nil
}
