package workload

import (
	"fmt"
	"io"
	"math"
	"strings"
	"text/tabwriter"
	"time"
)

// Two builds are measured in turn, many times and briefly: a machine's speed drifts by more than any change is worth, but little between two neighbors.

// regressWorkloads has one rate for each hot path.
var regressWorkloads = []string{HTTPBulk1, HTTPGet32, HTTPPut1, HTTPPut32, HTTPPatchAll, HTTPIndex, HTTPFind32, HTTPPutRevised}

const (
	pairsMin = 4 // fewer say nothing of the noise
	// slowerMin is the least slowdown that is reported, however sure: two builds of one source differ by as much, by where their code lies.
	slowerMin = 0.03
)

// Change is how a workload's rate compares with that of the other build.
type Change struct {
	Name      string
	Ratio     float64 // the geometric mean of the pairs
	Low, High float64 // between which the true ratio lies, with 99% confidence
	Pairs     int
}

// Slower says that the rate has fallen by more than the noise.
func (c Change) Slower() bool { return c.High < 1 && c.Ratio < 1-slowerMin }

// RunRegress measures s and base in turn for about so long. Which one comes first changes with each pair.
func RunRegress(c *Config, s, base Server, length time.Duration) ([]Change, error) {
	brief := *c
	brief.Rounds, brief.quiet = 1, true
	if len(brief.Only) == 0 {
		brief.Only = regressWorkloads
	}
	if brief.moment == 0 {
		brief.moment = time.Second
	}
	return comparePairs(length, time.Now, func(ofBase bool) ([]Result, error) {
		if ofBase {
			return RunHTTP(&brief, "base", base)
		}
		return RunHTTP(&brief, "new", s)
	})
}

func comparePairs(length time.Duration, now func() time.Time, run func(ofBase bool) ([]Result, error)) ([]Change, error) {
	var ratios results
	began := now()
	for pair := 0; pair < pairsMin || now().Sub(began)*time.Duration(pair+1)/time.Duration(pair) <= length; pair++ {
		var both [2][]Result // the new build's, the base's
		for _, side := range []int{pair % 2, 1 - pair%2} {
			var err error
			if both[side], err = run(side == 1); err != nil {
				return nil, err
			}
		}
		for i, r := range both[0] {
			if r.Unit != "1/s" {
				return nil, fmt.Errorf("-only: %s is no rate", r.Name)
			}
			ratios.add(r.Name, "x", r.Value/both[1][i].Value)
		}
	}
	changes := make([]Change, len(ratios.list))
	for i, r := range ratios.list {
		changes[i] = changeOf(r.Name, r.Rounds)
	}
	return changes, nil
}

// changeOf is a paired t-test on the logarithms of at least pairsMin ratios.
func changeOf(name string, ratios []float64) Change {
	n := float64(len(ratios))
	var mean, squares float64
	for _, r := range ratios {
		mean += math.Log(r) / n
	}
	for _, r := range ratios {
		squares += (math.Log(r) - mean) * (math.Log(r) - mean)
	}
	quantiles := [...]float64{5.84, 4.60, 4.03, 3.71, 3.50, 3.36, 3.25, 3.17, 3.11, 3.05} // of Student's t at 0.995, from three degrees of freedom on
	noise := quantiles[min(len(ratios)-pairsMin, len(quantiles)-1)] * math.Sqrt(squares/(n-1)/n)
	return Change{Name: name, Ratio: math.Exp(mean), Low: math.Exp(mean - noise), High: math.Exp(mean + noise), Pairs: len(ratios)}
}

// PrintChanges writes a table, and returns an error that names what is slower.
func PrintChanges(w io.Writer, changes []Change) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(table, "workload\tnew/base\t99% interval\tpairs\t\t")
	var slower []string
	for _, c := range changes {
		verdict := "within the noise"
		switch {
		case c.Slower():
			verdict, slower = "SLOWER", append(slower, c.Name)
		case c.Low > 1 && c.Ratio > 1+slowerMin:
			verdict = "faster"
		}
		fmt.Fprintf(table, "%s\t%.2f\t%.2f to %.2f\t%d\t%s\t\n", c.Name, c.Ratio, c.Low, c.High, c.Pairs, verdict)
	}
	if err := table.Flush(); err != nil || len(slower) == 0 {
		return err
	}
	return fmt.Errorf("slower than the base by more than the noise: %s", strings.Join(slower, ", "))
}
