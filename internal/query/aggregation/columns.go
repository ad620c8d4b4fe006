package aggregation

import (
	"cmp"
	"context"
	"encoding/binary"
	"math/bits"
	"slices"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/expr"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
	"github.com/rookerydb/rookery/internal/query/numeric"
)

// Function is a kind of aggregate. All of them take an array as its items.
type Function uint8

// The kinds of aggregates.
const (
	Accumulate Function = iota // see reduce.Accumulator
	Count                      // the values other than null
	CountDistinct
	Percentile
)

// Aggregate is one aggregate of each group.
type Aggregate struct {
	Name     string
	Function Function
	Argument expr.Operand
	Initial  reduce.Accumulator // for Accumulate
	Fraction numeric.Decimal    // for Percentile; from 0 to 1
}

// column holds one aggregate of all groups.
type column interface {
	addGroup() error
	add(group int, r *binding.Row)
	// merge adds each group of another column of the same type to its element of targets.
	merge(ctx context.Context, other column, targets []int32) error
	flush() error // completes any buffered work
	appendJSON(dst []byte, group int) []byte
}

func newColumn(a *Aggregate, reserve ReserveFunc) column {
	switch {
	case a.Function == Accumulate && (a.Initial.Op == reduce.OpSum || a.Initial.Op == reduce.OpAvg):
		c := &sums{}
		c.init(a, reserve, c.addValue)
		if e, ok := a.Argument.(*expr.Expr); ok && e.IsNumber() {
			c.number = e
		}
		return c
	case a.Function == Accumulate:
		c := &extremes{}
		c.init(a, reserve, c.addValue)
		return c
	case a.Function == Percentile:
		c := &percentiles{}
		c.init(a, reserve, c.addValue)
		return c
	default:
		c := &counts{seen: KeySet{Reserve: reserve}}
		c.init(a, reserve, c.addValue)
		return c
	}
}

// argument passes the values of an aggregate's argument to its column, without allocating for each row.
type argument struct {
	*Aggregate
	reserve         ReserveFunc
	visit           func(jsondoc.Value) (stop bool)
	group           int
	err             error
	unreservedBytes int // see grow
}

func (a *argument) init(aggregate *Aggregate, reserve ReserveFunc, addValue func(group int, v jsondoc.Value) error) {
	a.Aggregate, a.reserve = aggregate, reserve
	a.visit = func(v jsondoc.Value) bool {
		a.err = addValue(a.group, v)
		return a.err != nil
	}
}

func (a *argument) add(group int, r *binding.Row) {
	a.group = group
	if a.Argument.Any(r, a.visit) {
		r.Fail(a.err)
	}
}

func (*argument) flush() error { return nil }

// grow accounts for n bytes that the state of a group has allocated itself. It reserves them in steps.
func (a *argument) grow(n int) error {
	const stepBytes = 4 << 10
	if a.unreservedBytes += n; a.unreservedBytes < stepBytes {
		return nil
	}
	grown := 2 * int64(a.unreservedBytes) // They are also in the result.
	a.unreservedBytes = 0
	return a.reserve(grown)
}

// sums holds sums or averages in a quarter of the memory of a reduce.Accumulator.
type sums struct {
	argument
	number *expr.Expr // the argument, if it is always a number
	states []partialSum
}

type partialSum struct {
	total numeric.Decimal
	count int64
}

func (c *sums) addGroup() error { return Push(&c.states, partialSum{}, c.reserve) }

func (c *sums) add(group int, r *binding.Row) {
	if c.number == nil {
		c.argument.add(group, r)
	} else if n, ok := c.number.Number(r); ok {
		r.Fail(c.addPartial(group, partialSum{n, 1}))
	}
}

func (c *sums) addValue(group int, v jsondoc.Value) error {
	if n, ok := reduce.Summand(v); ok {
		return c.addPartial(group, partialSum{n, 1})
	}
	return nil
}

func (c *sums) addPartial(group int, part partialSum) error {
	s := &c.states[group]
	before := s.total.HeapBytes()
	*s = partialSum{s.total.Add(part.total), s.count + part.count}
	if after := s.total.HeapBytes(); after != before {
		return c.grow(after - before)
	}
	return nil
}

func (c *sums) merge(_ context.Context, other column, targets []int32) error {
	for i, part := range other.(*sums).states {
		if err := c.addPartial(int(targets[i]), part); err != nil {
			return err
		}
	}
	return nil
}

func (c *sums) appendJSON(dst []byte, group int) []byte {
	a := c.Initial
	a.AddPartialSum(c.states[group].total, c.states[group].count)
	return a.AppendJSON(dst)
}

// extremes holds minimums or maximums.
type extremes struct {
	argument
	states []reduce.Accumulator
}

func (c *extremes) addGroup() error { return Push(&c.states, c.Initial, c.reserve) }

func (c *extremes) addValue(group int, v jsondoc.Value) error {
	a := &c.states[group]
	before := a.HeapBytes()
	a.Add(v)
	return c.grow(a.HeapBytes() - before)
}

func (c *extremes) merge(ctx context.Context, other column, targets []int32) error {
	states := other.(*extremes).states
	for i := 0; i < len(states) && ctx.Err() == nil; i++ {
		c.states[targets[i]].MergeExtreme(&states[i])
	}
	return ctx.Err()
}

func (c *extremes) appendJSON(dst []byte, group int) []byte { return c.states[group].AppendJSON(dst) }

type counts struct {
	argument
	totals []int64
	seen   KeySet // for CountDistinct: the group as a uvarint, and a canonical key
	// The keys in pending have not been added to seen yet. Key i ends at pendingEnds[i+1].
	pending      []byte
	pendingEnds  [batchKeys + 1]int
	pendingCount int
}

func (c *counts) addGroup() error { return Push(&c.totals, 0, c.reserve) }

func (c *counts) addValue(group int, v jsondoc.Value) error {
	switch {
	case v.IsNull():
	case c.Function == Count:
		c.totals[group]++
	default:
		c.pending = reduce.AppendCanonicalKey(binary.AppendUvarint(c.pending, uint64(group)), v)
		return c.endKey()
	}
	return nil
}

// endKey completes the key that the caller has appended to c.pending.
func (c *counts) endKey() error {
	const pendingBytesMax = 4 << 10
	c.pendingCount++
	c.pendingEnds[c.pendingCount] = len(c.pending)
	if c.pendingCount < batchKeys && len(c.pending) < pendingBytesMax {
		return nil
	}
	return c.flush()
}

func (c *counts) flush() error {
	key := func(i int) []byte { return c.pending[c.pendingEnds[i]:c.pendingEnds[i+1]] }
	count := c.pendingCount
	c.pendingCount = 0
	c.seen.prefetch(count, key)
	for i := range count {
		_, isNew, err := c.seen.Add(key(i))
		if err != nil {
			return err
		}
		if group, _ := binary.Uvarint(key(i)); isNew {
			c.totals[group]++
		}
	}
	c.pending = c.pending[:0]
	return nil
}

func (c *counts) merge(ctx context.Context, other column, targets []int32) error {
	from := other.(*counts)
	if err := from.flush(); err != nil {
		return err
	}
	if c.Function == Count {
		for i, g := range targets {
			c.totals[g] += from.totals[i]
		}
	}
	for i := range from.seen.Len() {
		key := from.seen.Key(i)
		g, n := binary.Uvarint(key)
		c.pending = append(binary.AppendUvarint(c.pending, uint64(targets[g])), key[n:]...)
		if err := cmp.Or(c.endKey(), ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}

func (c *counts) appendJSON(dst []byte, group int) []byte {
	return strconv.AppendInt(dst, c.totals[group], 10)
}

type percentiles struct {
	argument
	values [][]float64
}

func (c *percentiles) addGroup() error { return Push(&c.values, nil, c.reserve) }

func (c *percentiles) addValue(group int, v jsondoc.Value) error {
	n, ok := v.Float64()
	if !ok {
		ticks, isSpan := reduce.Summand(v)
		if !isSpan {
			return nil
		}
		n = ticks.Float64()
	}
	return Push(&c.values[group], n, c.reserve)
}

func (c *percentiles) merge(ctx context.Context, other column, targets []int32) error {
	for i, values := range other.(*percentiles).values {
		grown, err := Grow(c.values[targets[i]], len(values), c.reserve)
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		c.values[targets[i]] = append(grown, values...)
	}
	return nil
}

// appendJSON interpolates linearly between the two values around the rank, like percentile_cont of SQL.
func (c *percentiles) appendJSON(dst []byte, group int) []byte {
	values := c.values[group]
	if len(values) == 0 {
		return append(dst, "null"...)
	}
	rank := c.Fraction.Mul(numeric.New(int64(len(values)-1), 0))
	below := int(rank.Floor().Float64())
	selectNth(values, below)
	result := numeric.FromFloat(values[below])
	if weight := rank.Sub(rank.Floor()); weight.Sign() > 0 {
		above := numeric.FromFloat(slices.Min(values[below+1:]))
		result = result.Add(above.Sub(result).Mul(weight))
	}
	return numeric.FromFloat(result.Float64()).Append(dst)
}

// selectNth moves the value that sorting would put at n there, and no smaller one after it. It is Hoare's
// selection, which resorts to sorting after too many poor pivots.
func selectNth(values []float64, n int) {
	low, high := 0, len(values)-1
	for tries := 4 * bits.Len(uint(len(values))); low < high && tries > 0; tries-- {
		pivot, i, j := values[n], low, high
		for i <= j {
			for values[i] < pivot {
				i++
			}
			for values[j] > pivot {
				j--
			}
			if i <= j {
				values[i], values[j] = values[j], values[i]
				i, j = i+1, j-1
			}
		}
		if j < n {
			low = i
		}
		if n < i {
			high = j
		}
	}
	if low < high {
		slices.Sort(values[low : high+1])
	}
}
