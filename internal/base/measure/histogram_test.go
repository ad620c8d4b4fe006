package measure_test

import (
	"math"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/measure"
)

func TestQuantile_IsCloseAboveExactValue(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		durations := rapid.SliceOfN(rapid.Int64Range(2e3, 1e12), 1, 50).Draw(t, "durations")
		q := rapid.Float64Range(0.01, 1).Draw(t, "q")
		var h measure.Histogram
		for _, d := range durations {
			h.Observe(time.Duration(d))
		}
		slices.Sort(durations)
		exact := float64(durations[int(math.Ceil(q*float64(len(durations))))-1])
		d := h.Distribution()
		if got := float64(d.Quantile(q)); got < exact || got > exact*1.19 {
			t.Fatalf("got %v, want up to 19%% above %v", got, exact)
		}
	})
}

func TestObserve_UpperBoundsAreInclusive(t *testing.T) {
	for duration, bucket := range map[time.Duration]int{
		-1: 0, 0: 0, 1: 0,
		time.Second:     -measure.FirstIndex,
		time.Second + 1: -measure.FirstIndex + 1,
		math.MaxInt64:   measure.Buckets - 1,
	} {
		var d measure.Distribution
		d.Observe(duration)
		if got := slices.Index(d.Counts[:], 1); got != bucket {
			t.Errorf("%v: got bucket %d, want %d", duration, got, bucket)
		}
	}
}

func TestSince_SubtractsUnlessHistogramWasReplaced(t *testing.T) {
	var first, added measure.Distribution
	first.Observe(time.Second)
	added.Observe(time.Minute)
	both := first
	both.Merge(&added)
	if got := both.Since(&first); got != added {
		t.Errorf("got %v, want %v", got, added)
	}
	if got := added.Since(&first); got != added {
		t.Errorf("after a replacement: got %v, want %v", got, added)
	}
}

func BenchmarkObserve(b *testing.B) {
	var h measure.Histogram
	b.ReportAllocs()
	for b.Loop() {
		h.Observe(time.Millisecond)
	}
}
