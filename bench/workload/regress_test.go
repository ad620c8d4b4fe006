package workload

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"
)

// The simulated machine doubles its speed during the run, and each result has up to 10% of noise.
// Of the workloads "same", "slower" and "faster", only "slower" may be reported as a regression.
// The confidence interval of "faster" must be above 1, and the interval of "same" must not.
func TestComparePairs_DistinguishesSlowdownFromNoiseAndDrift(t *testing.T) {
	rng, clock, runs := rand.New(rand.NewPCG(seed, 1)), time.Unix(0, 0), 0
	changes, err := comparePairs(5*time.Minute, func() time.Time { return clock }, func(isBase bool) ([]Result, error) {
		clock, runs = clock.Add(12*time.Second), runs+1
		var collected results
		for _, w := range []struct {
			name        string
			speedFactor float64
		}{{"same", 1}, {"slower", 0.8}, {"faster", 1.3}} {
			if isBase {
				w.speedFactor = 1
			}
			collected.add(w.name, "1/s", w.speedFactor*(1+float64(runs)/24)*(0.9+rng.Float64()/5))
		}
		return collected.list, nil
	})
	if err != nil || runs != 24 {
		t.Fatalf("comparePairs() made %d runs with error %v, want 24 runs of 12 seconds in five minutes", runs, err)
	}
	var table strings.Builder
	err = PrintChanges(&table, changes)
	if err == nil || !strings.HasSuffix(err.Error(), "noise: slower") || changes[0].Low > 1 || changes[2].Low < 1 {
		t.Errorf("PrintChanges() error = %v, want only \"slower\" to be reported as slower, and only \"faster\" to have an interval above 1; table:\n%s", err, &table)
	}
}

func TestCompareBursts_FindsOnePercentDespiteDrift(t *testing.T) {
	var now time.Time
	cost := float64(20 * time.Millisecond)
	got, err := compareBursts(func() time.Time { return now }, func(side int) error {
		cost *= 1.02 // the machine gets slower with each burst
		now = now.Add(time.Duration(cost / []float64{0.99, 1}[side]))
		return nil
	})
	if err != nil || got < 0.9899 || got > 0.9901 {
		t.Errorf("compareBursts = %v, %v; want 0.99", got, err)
	}
}
