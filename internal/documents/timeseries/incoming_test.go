package timeseries_test

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/documents/timeseries"
)

// MergeIncoming, which can store a segment unchanged, yields the same series as MergeSegment, which
// always merges entry by entry. The two replicas share some entries, and then diverge. Times are
// multiples of six days, so SpanMax allows at most five entries in a segment, and the replicas'
// segments have different bounds.
//
// A segment that is stored unchanged counts as one written segment, so the test requires at least
// one call with that result.
func TestMergeIncoming_MatchesMerge(t *testing.T) {
	const day = 24 * 3600 * second
	batch := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) timeseries.Entry {
		return timeseries.Entry{
			At: start + timeseries.Instant(rapid.IntRange(0, 12).Draw(t, "at"))*6*day, Values: []float64{float64(rapid.IntRange(0, 3).Draw(t, "value"))},
			Tag: rapid.SampledFrom([]string{"", "a", "b"}).Draw(t, "tag"),
		}
	}), 0, 8)
	singleSegmentWrites := 0
	rapid.Check(t, func(t *rapid.T) {
		common := batch.Draw(t, "common")
		source, viaMergeIncoming, viaMergeSegment := &memoryStore{}, &memoryStore{}, &memoryStore{}
		for _, store := range []*memoryStore{source, viaMergeIncoming, viaMergeSegment} {
			_, err := timeseries.NewSeries(store, timeseries.Plain).Append(common)
			mustRapid(t, err)
		}
		_, err := timeseries.NewSeries(source, timeseries.Plain).Append(batch.Draw(t, "remote"))
		mustRapid(t, err)
		local := batch.Draw(t, "local")
		for _, store := range []*memoryStore{viaMergeIncoming, viaMergeSegment} {
			_, err := timeseries.NewSeries(store, timeseries.Plain).Append(local)
			mustRapid(t, err)
		}
		for _, r := range source.rows {
			in, err := timeseries.OpenIncoming(timeseries.Plain, r.key, r.data, nil)
			mustRapid(t, err)
			got, err := timeseries.NewSeries(viaMergeIncoming, timeseries.Plain).MergeIncoming(&in)
			mustRapid(t, err)
			merged, err := timeseries.NewSeries(viaMergeSegment, timeseries.Plain).MergeSegment(r.data)
			mustRapid(t, err)
			if got.LiveDelta != merged.LiveDelta || (got.SegmentsChanged > 0) != (merged.SegmentsChanged > 0) {
				t.Fatalf("MergeIncoming() = %+v, want the same effect as MergeSegment() = %+v", got, merged)
			}
			if got.SegmentsChanged == 1 {
				singleSegmentWrites++
			}
		}
		wantValid(t, viaMergeIncoming)
		wantEntries(t, viaMergeIncoming.allEntries(t), viaMergeSegment.allEntries(t))
	})
	if singleSegmentWrites == 0 {
		t.Error("no call of MergeIncoming wrote exactly one segment, so the test cannot have covered storing a segment unchanged")
	}
}

// mustRapid is like must, for the *rapid.T of a property test.
func mustRapid(t *rapid.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
