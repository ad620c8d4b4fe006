package timeseries_test

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"pgregory.net/rapid"
)

// parseInstant parses a time in UTC.
func parseInstant(t testing.TB, text string) timeseries.Instant {
	t.Helper()
	parsed, err := time.Parse("2006-01-02T15:04:05.999", text)
	must(t, err)
	return timeseries.InstantOf(parsed)
}

// naiveColumns computes the column summaries of integer values naively.
func naiveColumns(entries []timeseries.Entry) timeseries.Columns {
	var columns timeseries.Columns
	for _, e := range entries {
		for i, v := range e.Values {
			if i == len(columns) {
				columns = append(columns, timeseries.Column{First: v, Min: v, Max: v})
			}
			c := &columns[i]
			c.Last, c.Min, c.Max, c.Sum, c.Count = v, min(c.Min, v), max(c.Max, v), c.Sum+v, c.Count+1
		}
	}
	return columns
}

// drawIntegerEntries returns n entries in time order, up to 100 seconds apart. Their values are
// integers, so sums do not depend on the order of addition. They have 40 random bits and compress
// badly, so a few hundred entries span several segments. Only the seed is drawn from rapid; a
// xorshift generator derives the entries from it.
func drawIntegerEntries(t *rapid.T, n int) []timeseries.Entry {
	seed := rapid.Uint64().Draw(t, "seed") | 1
	randomBelow := func(below uint64) uint64 {
		seed ^= seed << 13
		seed ^= seed >> 7
		seed ^= seed << 17
		return seed % below
	}
	var list []timeseries.Entry
	at := start
	for range n {
		at += timeseries.Instant(1 + randomBelow(100*second))
		e := timeseries.Entry{At: at, Tag: string(rune('a' + randomBelow(3)))}
		for range 1 + randomBelow(3) {
			e.Values = append(e.Values, float64(randomBelow(1<<40))-1<<39)
		}
		list = append(list, e)
	}
	return list
}

func TestSummary_MatchesBruteForce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		list := drawIntegerEntries(t, rapid.IntRange(1, 1500).Draw(t, "entries"))
		s := timeseries.NewSeries(&memoryStore{}, timeseries.Plain)
		if _, err := s.Append(list); err != nil {
			t.Fatalf("%v", err)
		}
		i, j := rapid.IntRange(0, len(list)-1).Draw(t, "i"), rapid.IntRange(0, len(list)-1).Draw(t, "j")
		i, j = min(i, j), max(i, j)
		got, err := s.Summary(list[i].At, list[j].At)
		if err != nil {
			t.Fatalf("%v", err)
		}
		if diff := cmp.Diff(naiveColumns(list[i:j+1]), got); diff != "" {
			t.Fatalf("(-want +got):\n%s", diff)
		}
	})
}

func TestSummary_MinAndMaxIgnoreNaN(t *testing.T) {
	s := timeseries.NewSeries(&memoryStore{}, timeseries.Plain)
	for i, v := range []float64{math.NaN(), 3, math.NaN(), -1, math.NaN()} {
		_, err := s.Append([]timeseries.Entry{{At: start + timeseries.Instant(i), Values: []float64{v, math.NaN()}}})
		must(t, err)
	}
	got, err := s.Summary(start, start+9)
	must(t, err)
	nan := math.NaN()
	want := timeseries.Columns{
		{First: nan, Last: nan, Min: -1, Max: 3, Sum: nan, Count: 5}, {First: nan, Last: nan, Min: nan, Max: nan, Sum: nan, Count: 5},
	}
	if diff := cmp.Diff(want, got, cmpopts.EquateNaNs()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// allMeasures has one measure of each kind. The first seven can be computed from rollups, and the
// last of those, at index 6, is Count. The other three need raw entries.
var allMeasures = []timeseries.Measure{
	{Kind: timeseries.Min},
	{Kind: timeseries.Max},
	{Kind: timeseries.Total},
	{Kind: timeseries.Average},
	{Kind: timeseries.First},
	{Kind: timeseries.Last},
	{Kind: timeseries.Count},
	{Kind: timeseries.Percentile, Percent: 90},
	{Kind: timeseries.Slope},
	{Kind: timeseries.StandardDeviation},
}

// naiveMeasures computes allMeasures for one column naively, in the same order.
func naiveMeasures(entries []timeseries.Entry, column int, scale float64) []float64 {
	var values []float64
	var times []timeseries.Instant
	for _, e := range entries {
		if column < len(e.Values) {
			values = append(values, e.Values[column]*scale)
			times = append(times, e.At)
		}
	}
	n := len(values)
	sum, squares := 0.0, 0.0
	for _, v := range values {
		sum += v
	}
	for _, v := range values {
		squares += (v - sum/float64(n)) * (v - sum/float64(n))
	}
	slope := 0.0
	if n > 1 {
		slope = (values[n-1] - values[0]) / float64(times[n-1]-times[0])
	}
	sorted := slices.Sorted(slices.Values(values))
	position := 0.9 * float64(n-1)
	low, high := sorted[int(math.Floor(position))], sorted[int(math.Ceil(position))]
	return []float64{
		sorted[0], sorted[n-1], sum, sum / float64(n), values[0], values[n-1], float64(n),
		low + (high-low)*(position-math.Floor(position)), slope, math.Sqrt(squares / float64(n)),
	}
}

func TestAggregate_MatchesBruteForce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		list := drawIntegerEntries(t, rapid.IntRange(1, 300).Draw(t, "entries"))
		q := timeseries.Query{Frame: timeseries.Frame{Millis: 3600 * second}, Measures: allMeasures, ByTag: rapid.Bool().Draw(t, "by tag"), Scale: -2}
		type bucketKey struct {
			from timeseries.Instant
			key  string
		}
		entriesByBucket := map[bucketKey][]timeseries.Entry{}
		for _, e := range list {
			key := bucketKey{from: e.At - (e.At % (3600 * second))}
			if q.ByTag {
				key.key = e.Tag
			}
			entriesByBucket[key] = append(entriesByBucket[key], e)
		}
		s := timeseries.NewSeries(&memoryStore{}, timeseries.Plain)
		if _, err := s.Append(list); err != nil {
			t.Fatalf("%v", err)
		}
		n := 0
		var prev timeseries.Bucket
		for b, err := range timeseries.Aggregate(timeseries.Samples(s.Range(timeseries.InstantMin, timeseries.InstantMax), false), q) {
			if err != nil {
				t.Fatalf("%v", err)
			}
			bucketEntries := entriesByBucket[bucketKey{b.From, b.Key}]
			if b.To != b.From+3600*second || b.Entries != len(bucketEntries) || n > 0 && b.From <= prev.From && b.Key <= prev.Key {
				t.Fatalf("bucket %+v after %+v, want one hour with %d entries, and a later time or greater key than the previous bucket", b, prev, len(bucketEntries))
			}
			for column, count := range b.Counts {
				var got []float64
				for _, results := range b.Results {
					got = append(got, results[column])
				}
				want := naiveMeasures(bucketEntries, column, q.Scale)
				if diff := cmp.Diff(want, got, cmpopts.EquateApprox(1e-9, 1e-9)); diff != "" || float64(count) != want[6] {
					t.Fatalf("column %d: want the naive results, and Counts equal to the Count measure; results (-want +got):\n%s", column, diff)
				}
			}
			n, prev = n+1, b
		}
		if n != len(entriesByBucket) {
			t.Fatalf("%d buckets, want %d", n, len(entriesByBucket))
		}
	})
}

// collectBuckets aggregates entries, and returns all buckets.
func collectBuckets(t *testing.T, q timeseries.Query, isRollup bool, entries ...timeseries.Entry) []timeseries.Bucket {
	t.Helper()
	var list []timeseries.Bucket
	for b, err := range timeseries.Aggregate(timeseries.Samples(entrySeq(entries), isRollup), q) {
		must(t, err)
		list = append(list, b)
	}
	return list
}

func entrySeq(entries []timeseries.Entry) func(func(timeseries.Entry, error) bool) {
	return func(yield func(timeseries.Entry, error) bool) {
		for _, e := range entries {
			if !yield(e, nil) {
				return
			}
		}
	}
}

func TestAggregate_WithoutFramesIsOneBucket(t *testing.T) {
	got := collectBuckets(t, timeseries.Query{Measures: []timeseries.Measure{{Kind: timeseries.Average}}}, false,
		timeseries.Entry{At: start, Values: []float64{1}}, timeseries.Entry{At: start + 9, Values: []float64{2, 8}})
	want := []timeseries.Bucket{{From: start, To: start + 9, Entries: 2, Counts: []int{2, 1}, Results: [][]float64{{1.5, 8}}}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// The values of each rollup entry are first, last, min, max, sum and count. The results are in the
// order of allMeasures. The scale of -1 negates all but the count, and so swaps the minimum and the
// maximum.
func TestAggregate_MergesRollupEntries(t *testing.T) {
	q := timeseries.Query{Frame: timeseries.Frame{Months: 1}, Measures: allMeasures[:7], Scale: -1}
	got := collectBuckets(t, q, true,
		timeseries.Entry{At: start, Values: []float64{1, 4, 0, 5, 10, 4}}, timeseries.Entry{At: start + 9, Values: []float64{7, 6, 6, 8, 20, 3}})
	want := []timeseries.Bucket{{
		From: parseInstant(t, "2024-01-01T00:00:00"), To: parseInstant(t, "2024-02-01T00:00:00"), Entries: 7, Counts: []int{7},
		Results: [][]float64{{-8}, {0}, {-30}, {-30.0 / 7}, {-1}, {-6}, {7}},
	}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// The one-second buckets at 0s, 4s and 5s have maximum values 10, 30 and 0, and the buckets at 1s
// to 3s are empty. Each case lists the expected maximum of every bucket.
func TestAggregate_FillsGaps(t *testing.T) {
	wantResults := func(mode timeseries.Fill, want ...float64) {
		t.Helper()
		q := timeseries.Query{
			Frame: timeseries.Frame{Millis: second}, Measures: []timeseries.Measure{{Kind: timeseries.Max}, {Kind: timeseries.Count}}, Fill: mode,
		}
		var got []float64
		for i, b := range collectBuckets(t, q, false,
			timeseries.Entry{At: 0, Values: []float64{10, 1}}, timeseries.Entry{At: 4*second + 1, Values: []float64{30}},
			timeseries.Entry{At: 5 * second, Values: []float64{0}}) {
			got = append(got, b.Results[0][0])
			filled := mode != timeseries.FillNone && i > 0 && i < 4
			if (b.Entries == 0) != filled || (b.Results[1][0] == 0) != filled || mode != timeseries.FillNone && b.From != timeseries.Instant(i)*second {
				t.Errorf("bucket %d = %+v, want consecutive frames, and a bucket to be empty if and only if it is interpolated", i, b)
			}
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("fill %d (-want +got):\n%s", mode, diff)
		}
	}
	wantResults(timeseries.FillNone, 10, 30, 0)
	wantResults(timeseries.FillLinear, 10, 15, 20, 25, 30, 0)
	wantResults(timeseries.FillNearest, 10, 10, 10, 30, 30, 0)
	wantResults(timeseries.FillLast, 10, 10, 10, 10, 30, 0)
	wantResults(timeseries.FillNext, 10, 30, 30, 30, 30, 0)
}

func TestAggregate_RejectsInvalidQueries(t *testing.T) {
	hour := timeseries.Frame{Millis: 3600 * second}
	wantError := func(q timeseries.Query, isRollup bool, want fault.Kind) {
		t.Helper()
		entries := []timeseries.Entry{{At: 0, Values: make([]float64, 6)}, {At: start, Values: make([]float64, 6)}}
		var last error
		for _, err := range timeseries.Aggregate(timeseries.Samples(entrySeq(entries), isRollup), q) {
			last = err
		}
		if last == nil || fault.Of(last) != want {
			t.Errorf("Aggregate(%+v) returned %v, want kind fault.Invalid, or fault.TooLarge for the one-second frames", q, last)
		}
	}
	// These measures need raw entries, so they fail on rollup entries.
	for _, m := range allMeasures[7:] {
		wantError(timeseries.Query{Frame: hour, Measures: []timeseries.Measure{m}}, true, fault.Invalid)
	}
	wantError(timeseries.Query{Measures: []timeseries.Measure{{Kind: timeseries.Percentile, Percent: 101}}}, false, fault.Invalid)
	wantError(timeseries.Query{Measures: []timeseries.Measure{{Kind: timeseries.Percentile, Percent: math.NaN()}}}, false, fault.Invalid)
	wantError(timeseries.Query{Measures: []timeseries.Measure{{Kind: 99}}}, false, fault.Invalid)
	wantError(timeseries.Query{Fill: timeseries.FillLast}, false, fault.Invalid)
	wantError(timeseries.Query{Frame: hour, Fill: 99}, false, fault.Invalid)
	wantError(timeseries.Query{Frame: hour, ByTag: true, Fill: timeseries.FillLast}, false, fault.Invalid)
	wantError(timeseries.Query{Frame: timeseries.Frame{Months: 1, Millis: 1}}, false, fault.Invalid)
	wantError(timeseries.Query{Frame: timeseries.Frame{Millis: -1}}, false, fault.Invalid)
	// Filling the gap between 1970 and 2024 with one-second frames exceeds BucketsMax.
	wantError(timeseries.Query{Frame: timeseries.Frame{Millis: second}, Fill: timeseries.FillLast}, false, fault.TooLarge)
}
