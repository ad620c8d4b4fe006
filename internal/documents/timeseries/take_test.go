package timeseries_test

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/documents/timeseries"
)

// Storing segments as they arrive yields the same series as merging their entries. The replicas
// have diverged, and the times are so far apart that few fit into one segment.
func TestTake_IsMerge(t *testing.T) {
	const days = 24 * 3600 * second
	batch := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) timeseries.Entry {
		return timeseries.Entry{
			At: start + timeseries.Instant(rapid.IntRange(0, 12).Draw(t, "at"))*6*days, Values: []float64{float64(rapid.IntRange(0, 3).Draw(t, "value"))},
			Tag: rapid.SampledFrom([]string{"", "a", "b"}).Draw(t, "tag"),
		}
	}), 0, 8)
	whole := 0
	rapid.Check(t, func(t *rapid.T) {
		common := batch.Draw(t, "common")
		source, taking, merging := &memory{}, &memory{}, &memory{}
		for _, store := range []*memory{source, taking, merging} {
			_, err := timeseries.NewSeries(store, timeseries.Plain).Append(common)
			mustDraw(t, err)
		}
		_, err := timeseries.NewSeries(source, timeseries.Plain).Append(batch.Draw(t, "there"))
		mustDraw(t, err)
		here := batch.Draw(t, "here")
		for _, store := range []*memory{taking, merging} {
			_, err := timeseries.NewSeries(store, timeseries.Plain).Append(here)
			mustDraw(t, err)
		}
		for _, r := range source.rows {
			in, err := timeseries.OpenIncoming(timeseries.Plain, r.key, r.data, nil)
			mustDraw(t, err)
			took, err := timeseries.NewSeries(taking, timeseries.Plain).Take(&in)
			mustDraw(t, err)
			merged, err := timeseries.NewSeries(merging, timeseries.Plain).MergeSegment(r.data)
			mustDraw(t, err)
			if took.Live != merged.Live || (took.Segments > 0) != (merged.Segments > 0) {
				t.Fatalf("MergeIncoming: %+v, MergeSegment: %+v", took, merged)
			}
			if took.Segments == 1 {
				whole++
			}
		}
		wantSound(t, taking)
		wantEntries(t, taking.all(t), merging.all(t))
	})
	if whole == 0 {
		t.Error("no segment was stored as it came")
	}
}

func mustDraw(t *rapid.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
