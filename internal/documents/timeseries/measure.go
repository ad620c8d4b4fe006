package timeseries

import (
	"math"
	"slices"
)

// MeasureKind is an aggregate function, which is computed for each column of a bucket.
type MeasureKind uint8

// The aggregate functions. The constants from Min through Count can also be computed from rollup
// entries. The others need raw entries. Total is the sum.
const (
	Min MeasureKind = iota
	Max
	Total
	Average
	First
	Last
	Count
	// Percentile is the value below which the given percentage of values fall, with linear
	// interpolation (Hyndman and Fan, "Sample Quantiles in Statistical Packages", 1996, definition
	// 7).
	Percentile
	// Slope is the difference between the last and the first value, per millisecond between them.
	// It is 0 if they have the same time.
	Slope
	// StandardDeviation is the population standard deviation, computed with Welford's method
	// (TAOCP, section 4.2.2).
	StandardDeviation
)

// Measure is one aggregate in a query's result.
type Measure struct {
	Kind    MeasureKind
	Percent float64 // for Percentile: 0 to 100
}

func (m Measure) check() error {
	if m.Kind > StandardDeviation {
		return invalidf("unknown measure of time series values")
	}
	if m.Kind == Percentile && !(m.Percent >= 0 && m.Percent <= 100) {
		return invalidf("a percentile must be between 0 and 100")
	}
	return nil
}

// needsRawEntries reports whether m cannot be computed from rollups.
func (m Measure) needsRawEntries() bool { return m.Kind >= Percentile }

// group accumulates the values of one bucket.
type group struct {
	// key is the bucket's tag if the query groups by tag, and empty otherwise.
	key      string
	entries  int // number of raw entries
	columns  Columns
	rawStats []rawStats // one per column, if a measure needs raw entries
}

// rawStats holds the statistics of a column that only raw entries can provide.
type rawStats struct {
	firstAt, lastAt Instant
	mean, m2        float64   // m2 is the sum of squared deviations from the mean
	values          []float64 // kept only for a percentile
}

// add adds the value v with its timestamp. n is the number of the column's values, including v.
func (s *rawStats) add(at Instant, v float64, n int, keepValues bool) {
	if n == 1 {
		s.firstAt = at
	}
	s.lastAt = at
	delta := v - s.mean
	s.mean += delta / float64(n)
	s.m2 += delta * (v - s.mean)
	if keepValues {
		s.values = append(s.values, v)
	}
}

// add adds a sample. It returns an *InvalidError if the sample is a rollup entry and one of q's
// measures needs raw entries, and a *LimitError if a percentile has too many values.
func (g *group) add(s Sample, q Query) error {
	if s.IsRollup {
		if q.needsRawEntries() {
			return invalidf("percentile, slope and standard deviation cannot be computed from rolled up entries")
		}
		columns := RollupColumns(s.Entry)
		for i := range columns {
			columns[i] = columns[i].scaled(q.scale())
		}
		g.columns = g.columns.merge(columns)
		if len(columns) > 0 {
			g.entries += columns[0].Count
		}
		return nil
	}
	g.entries++
	keepValues := slices.ContainsFunc(q.Measures, func(m Measure) bool { return m.Kind == Percentile })
	if keepValues && g.entries > SamplesMax {
		return &LimitError{What: "values in one bucket for a percentile", Got: g.entries, Max: SamplesMax}
	}
	for i, v := range s.Values {
		g.columns = g.columns.ensure(i)
		g.columns[i].add(v * q.scale())
		if q.needsRawEntries() {
			if i == len(g.rawStats) {
				g.rawStats = append(g.rawStats, rawStats{})
			}
			g.rawStats[i].add(s.At, v*q.scale(), g.columns[i].Count, keepValues)
		}
	}
	return nil
}

// scaled returns the summary of c's values multiplied by a factor.
func (c Column) scaled(factor float64) Column {
	c.First, c.Last, c.Min, c.Max, c.Sum = c.First*factor, c.Last*factor, c.Min*factor, c.Max*factor, c.Sum*factor
	if factor < 0 {
		c.Min, c.Max = c.Max, c.Min
	}
	return c
}

// results returns a list for each measure, with one number per column.
func (g *group) results(measures []Measure) [][]float64 {
	for i := range g.rawStats {
		slices.Sort(g.rawStats[i].values)
	}
	lists := make([][]float64, len(measures))
	for i, m := range measures {
		lists[i] = make([]float64, len(g.columns))
		for j, c := range g.columns {
			if m.needsRawEntries() {
				lists[i][j] = g.rawStats[j].result(m, c)
			} else {
				lists[i][j] = c.result(m)
			}
		}
	}
	return lists
}

func (c Column) result(m Measure) float64 {
	switch m.Kind {
	case Min:
		return c.Min
	case Max:
		return c.Max
	case Total:
		return c.Sum
	case Average:
		return c.Average()
	case First:
		return c.First
	case Last:
		return c.Last
	default:
		return float64(c.Count)
	}
}

func (s rawStats) result(m Measure, c Column) float64 {
	switch m.Kind {
	case Percentile:
		return percentile(s.values, m.Percent)
	case Slope:
		if s.firstAt == s.lastAt {
			return 0
		}
		return (c.Last - c.First) / float64(s.lastAt-s.firstAt)
	default:
		return math.Sqrt(s.m2 / float64(c.Count))
	}
}

// percentile returns a percentile of a non-empty sorted list, interpolating linearly between
// neighbors.
func percentile(sorted []float64, percent float64) float64 {
	position := percent / 100 * float64(len(sorted)-1)
	below := int(position)
	if below == len(sorted)-1 {
		return sorted[below]
	}
	fraction := position - float64(below)
	if fraction == 0 {
		return sorted[below]
	}
	return sorted[below]*(1-fraction) + sorted[below+1]*fraction
}
