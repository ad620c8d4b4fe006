package measure

import (
	"math"
	"sync/atomic"
	"time"
)

// The buckets have the same bounds as a Prometheus native histogram and an OTLP exponential
// histogram, so a Distribution can be exported to both without loss.
const (
	// Schema is the resolution: each power of two seconds is divided into 2^Schema buckets.
	Schema = 2
	// FirstIndex is the Prometheus index of bucket 0, which ends at 2^-20 s, about a microsecond.
	FirstIndex = -20 << Schema
	// Buckets is the number of buckets. The last one ends at 2^10 s, and also counts longer
	// durations.
	Buckets = 10<<Schema - FirstIndex + 1
)

// Histogram counts durations. The zero value is empty, and its methods are safe for concurrent use.
type Histogram struct {
	sum    atomic.Uint64 // bits of a float64, in seconds; summed nanoseconds could overflow
	counts [Buckets]atomic.Uint64
}

// Observe counts one duration. It neither blocks nor allocates. A negative duration counts as zero.
func (h *Histogram) Observe(d time.Duration) {
	seconds := float64(max(d, 0)) / float64(time.Second)
	h.counts[bucketFor(seconds)].Add(1)
	for {
		old := h.sum.Load()
		if h.sum.CompareAndSwap(old, math.Float64bits(math.Float64frombits(old)+seconds)) {
			return
		}
	}
}

// Distribution returns the durations counted so far. A concurrent observation may be included in
// the counts and still be missing from the sum.
func (h *Histogram) Distribution() Distribution {
	d := Distribution{SumSeconds: math.Float64frombits(h.sum.Load())}
	for i := range h.counts {
		d.Counts[i] = h.counts[i].Load()
	}
	return d
}

// UpperBound returns the inclusive upper bound of a bucket, in seconds.
func UpperBound(bucket int) float64 { return math.Exp2(float64(bucket+FirstIndex) / (1 << Schema)) }

// bucketFor returns the first bucket whose UpperBound is at least seconds. A bucket's index is
// ceil(4 * log2(seconds)), which is the binary exponent of the fourth power, rounded up.
func bucketFor(seconds float64) int {
	if seconds == 0 {
		return 0
	}
	square := seconds * seconds
	fraction, index := math.Frexp(square * square)
	if fraction == 0.5 {
		index-- // an exact power of two
	}
	return min(max(index-FirstIndex, 0), Buckets-1)
}

// Distribution is the content of a Histogram at one time. It also serves as a histogram for callers
// that already hold a lock.
type Distribution struct {
	Counts     [Buckets]uint64 // not cumulative
	SumSeconds float64
}

// Observe counts one duration. A negative duration counts as zero.
func (d *Distribution) Observe(duration time.Duration) {
	seconds := float64(max(duration, 0)) / float64(time.Second)
	d.Counts[bucketFor(seconds)]++
	d.SumSeconds += seconds
}

// Count returns the number of durations.
func (d *Distribution) Count() uint64 {
	var total uint64
	for _, n := range &d.Counts {
		total += n
	}
	return total
}

// Merge adds the durations of other to d.
func (d *Distribution) Merge(other *Distribution) {
	for i, n := range &other.Counts {
		d.Counts[i] += n
	}
	d.SumSeconds += other.SumSeconds
}

// Since returns the durations counted after earlier was taken. If a count has decreased, the
// histogram was replaced in between, and Since returns all of d.
func (d *Distribution) Since(earlier *Distribution) Distribution {
	added := Distribution{SumSeconds: d.SumSeconds - earlier.SumSeconds}
	for i, n := range &d.Counts {
		if n < earlier.Counts[i] {
			return *d
		}
		added.Counts[i] = n - earlier.Counts[i]
	}
	return added
}

// Quantile returns the upper bound of the bucket that contains the q-quantile, where q is between 0
// and 1. Within the range of the buckets, that is at most 19% above the exact value. Quantile
// returns 0 if d is empty.
func (d *Distribution) Quantile(q float64) time.Duration {
	rank := q * float64(d.Count())
	var seen uint64
	for i, n := range &d.Counts {
		seen += n
		if n > 0 && float64(seen) >= rank {
			return time.Duration(math.Ceil(UpperBound(i) * float64(time.Second)))
		}
	}
	return 0
}
