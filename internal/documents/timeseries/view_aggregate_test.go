package timeseries_test

import (
	"fmt"
	"iter"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/documents/timeseries"
)

func TestViewAggregate_MatchesAggregate(t *testing.T) {
	t.Parallel()
	format := func(buckets iter.Seq2[timeseries.Bucket, error]) (list []string) {
		for b, err := range buckets {
			list = append(list, fmt.Sprint(b, err))
		}
		return list
	}
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		at := func() timeseries.Instant { return timeseries.Instant(random.IntN(4000) - 2000) }
		entries := make([]timeseries.Entry, 600)
		for i := range entries {
			entries[i] = timeseries.Entry{At: at(), Values: []float64{random.NormFloat64(), 1}[:1+random.IntN(2)]}
		}
		s := timeseries.NewSeries(&memoryStore{}, timeseries.Plain)
		_, err := s.Append(entries)
		must(t, err)
		from := at()
		_, err = s.Delete(from, from+timeseries.Instant(seed%2*50))
		must(t, err)
		q := timeseries.Query{Frame: timeseries.Frame{Millis: []int64{0, 100, 2000}[seed%3]}}
		for range 2 {
			q.Measures = append(q.Measures, timeseries.Measure{Kind: timeseries.MeasureKind(random.IntN(int(timeseries.Count)))})
		}
		from, to := at()-2000, at()+2000
		got, want := format(s.Aggregate(from, to, q)), format(timeseries.Aggregate(timeseries.Samples(s.Range(from, to), false), q))
		if !slices.Equal(got, want) {
			t.Fatalf("seed %d:\n got %v\nwant %v", seed, got, want)
		}
	}
}
