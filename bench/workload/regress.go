package workload

import (
	"fmt"
	"io"
	"math"
	"strings"
	"text/tabwriter"
	"time"
)

// This file compares two builds by alternating between many short measurements. The speed of a
// machine drifts by more than the effect of a typical change, but only little between two
// consecutive measurements.

// regressWorkloads has one throughput workload for each hot path.
var regressWorkloads = []string{HTTPBulk1, HTTPGet32, HTTPPut1, HTTPPut32, HTTPPatchAll, HTTPIndex, HTTPFind32, HTTPPutRevisions}

const (
	// pairsMin is the least number of pairs, where a pair is one measurement of each build. Fewer
	// pairs give no useful estimate of the noise.
	pairsMin = 4
	// changeMin is the threshold for reporting a slowdown or a speedup, as a fraction of the rate:
	// a smaller change is not reported, even if it is statistically significant. Two builds of the
	// same source can differ by this much, because of code layout.
	changeMin = 0.03
)

// Change compares the rate of a workload in the new build with its rate in the base build.
type Change struct {
	Name      string
	Ratio     float64 // geometric mean of the pairs' ratios, new divided by base
	Low, High float64 // 99% confidence interval of the ratio
	Pairs     int
}

// IsSlower reports whether the rate has dropped by more than the noise.
func (c Change) IsSlower() bool { return c.High < 1 && c.Ratio < 1-changeMin }

// RunRegress measures the new build (candidate) and the base build alternately, for a total time of
// about budget. A pair is one measurement of each build; the build that goes first changes from one
// pair to the next.
func RunRegress(c *Config, candidate, base Server, budget time.Duration) ([]Change, error) {
	singleRound := *c
	singleRound.Rounds, singleRound.quiet = 1, true
	if len(singleRound.Only) == 0 {
		singleRound.Only = regressWorkloads
	}
	if singleRound.durationOverride == 0 {
		singleRound.durationOverride = time.Second
	}
	return comparePairs(budget, time.Now, func(isBase bool) ([]Result, error) {
		if isBase {
			return RunHTTP(&singleRound, "base", base)
		}
		return RunHTTP(&singleRound, "new", candidate)
	})
}

// comparePairs calls run for the new build and for the base, pair after pair, and returns the
// change of each workload. It runs at least pairsMin pairs. After that, it stops as soon as one
// more pair of average duration would exceed budget.
func comparePairs(budget time.Duration, now func() time.Time, run func(isBase bool) ([]Result, error)) ([]Change, error) {
	var ratios results
	began := now()
	for pair := 0; pair < pairsMin || now().Sub(began)*time.Duration(pair+1)/time.Duration(pair) <= budget; pair++ {
		var pairResults [2][]Result // the results of the new build and of the base
		for _, side := range []int{pair % 2, 1 - pair%2} {
			var err error
			if pairResults[side], err = run(side == 1); err != nil {
				return nil, err
			}
		}
		for i, r := range pairResults[0] {
			if r.Unit != "1/s" {
				return nil, fmt.Errorf("-only: %s is not a throughput workload", r.Name)
			}
			ratios.add(r.Name, "x", r.Value/pairResults[1][i].Value)
		}
	}
	return estimateChanges(ratios), nil
}

func estimateChanges(ratios results) []Change {
	changes := make([]Change, len(ratios.list))
	for i, r := range ratios.list {
		changes[i] = estimateChange(r.Name, r.Rounds)
	}
	return changes
}

// estimateChange runs a paired t-test on the logarithms of ratios, of which there must be at least
// pairsMin.
func estimateChange(name string, ratios []float64) Change {
	n := float64(len(ratios))
	var mean, sumOfSquares float64
	for _, r := range ratios {
		mean += math.Log(r) / n
	}
	for _, r := range ratios {
		sumOfSquares += (math.Log(r) - mean) * (math.Log(r) - mean)
	}
	// These are the 0.995 quantiles of Student's t, for 3 to 12 degrees of freedom, that is, for
	// pairsMin to 13 pairs. More pairs use the last value, which makes the interval a little too
	// wide.
	quantiles := [...]float64{5.84, 4.60, 4.03, 3.71, 3.50, 3.36, 3.25, 3.17, 3.11, 3.05}
	margin := quantiles[min(len(ratios)-pairsMin, len(quantiles)-1)] * math.Sqrt(sumOfSquares/(n-1)/n)
	return Change{Name: name, Ratio: math.Exp(mean), Low: math.Exp(mean - margin), High: math.Exp(mean + margin), Pairs: len(ratios)}
}

// PrintChanges writes a table of changes to w. If any workloads got slower, it returns an error
// that names them.
func PrintChanges(w io.Writer, changes []Change) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(table, "workload\tnew/base\t99% interval\tpairs\t\t")
	var slower []string
	for _, c := range changes {
		verdict := "within the noise"
		switch {
		case c.IsSlower():
			verdict, slower = "SLOWER", append(slower, c.Name)
		case c.Low > 1 && c.Ratio > 1+changeMin:
			verdict = "faster"
		}
		fmt.Fprintf(table, "%s\t%.3f\t%.3f to %.3f\t%d\t%s\t\n", c.Name, c.Ratio, c.Low, c.High, c.Pairs, verdict)
	}
	if err := table.Flush(); err != nil || len(slower) == 0 {
		return err
	}
	return fmt.Errorf("slower than the base by more than the noise: %s", strings.Join(slower, ", "))
}
