package timeseries

import "math"

// Column summarizes the values at one index, such as Values[0], of a run of entries.
//
// Min and Max ignore NaN, and are NaN only if all values are. Sum does not ignore NaN. All fields
// are zero if Count is.
type Column struct {
	First, Last, Min, Max, Sum float64
	Count                      int // number of entries that have a value at this index
}

// Average returns the mean, or NaN if there are no values.
func (c Column) Average() float64 { return c.Sum / float64(c.Count) }

// add adds a value that follows the previous ones.
func (c *Column) add(v float64) {
	if c.Count > 0 && v > c.Min && v < c.Max { // Most values are no extremes.
		c.Last = v
		c.Sum += v
		c.Count++
		return
	}
	c.merge(Column{First: v, Last: v, Min: v, Max: v, Sum: v, Count: 1})
}

// merge adds the values of next, which follow the values of c.
func (c *Column) merge(next Column) {
	switch {
	case next.Count == 0:
		return
	case c.Count == 0:
		*c = next
		return
	}
	c.Last = next.Last
	c.Min = minIgnoringNaN(c.Min, next.Min)
	c.Max = -minIgnoringNaN(-c.Max, -next.Max)
	c.Sum += next.Sum
	c.Count += next.Count
}

// minIgnoringNaN returns the smaller of a and b. If one is NaN, it returns the other.
func minIgnoringNaN(a, b float64) float64 {
	switch {
	case math.IsNaN(a):
		return b
	case math.IsNaN(b):
		return a
	}
	return math.Min(a, b)
}

// Columns holds the Column for each value index.
type Columns []Column

// merge adds next, whose entries follow the entries of c, and returns the possibly extended list.
func (c Columns) merge(next Columns) Columns {
	for i := range next {
		c = c.ensure(i)
		c[i].merge(next[i])
	}
	return c
}

// add adds the values of the next entry, and returns the possibly extended list.
func (c Columns) add(values []float64) Columns {
	for i, v := range values {
		c = c.ensure(i)
		c[i].add(v)
	}
	return c
}

// ensure returns c with at least i+1 columns. c must have at least i.
func (c Columns) ensure(i int) Columns {
	if i == len(c) {
		c = append(c, Column{})
	}
	return c
}

// equal reports whether c and o are bitwise equal, except that all NaNs are equal in the computed
// fields Min, Max and Sum.
func (c Column) equal(o Column) bool {
	sameValue := func(a, b float64) bool { return compareBits(a, b) == 0 || math.IsNaN(a) && math.IsNaN(b) }
	return c.Count == o.Count && compareBits(c.First, o.First) == 0 && compareBits(c.Last, o.Last) == 0 &&
		sameValue(c.Min, o.Min) && sameValue(c.Max, o.Max) && sameValue(c.Sum, o.Sum)
}
