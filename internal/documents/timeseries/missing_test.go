package timeseries_test

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/documents/timeseries"
)

// One replica sends copies of its segments (probes) to another replica, the source. It then removes
// the entries that the source lacks, unless it has changed them since it made the copies.
//
// Entries are written at numbered times (slots), six days apart. SpanMax then allows at most five
// entries in a segment, so the segments of the two replicas have different bounds.
func TestRemoveMissing_KeepsSharedAndLaterEntries(t *testing.T) {
	const day = 24 * 3600 * second
	slots := rapid.SliceOfN(rapid.IntRange(0, 12), 0, 10)
	for _, kind := range []timeseries.Kind{timeseries.Plain, timeseries.Incremental} {
		rapid.Check(t, func(t *rapid.T) {
			write := func(store *memoryStore, slots []int, value float64) {
				for _, slot := range slices.Compact(slices.Sorted(slices.Values(slots))) {
					entries := []timeseries.Entry{{At: start + timeseries.Instant(slot)*6*day, Values: []float64{value}}}
					var err error
					if series := timeseries.NewSeries(store, kind); kind == timeseries.Plain {
						_, err = series.Append(entries)
					} else {
						_, err = series.Increment("A", entries)
					}
					mustRapid(t, err)
				}
			}
			source, replica := &memoryStore{}, &memoryStore{}
			inSource, inReplica, later := slots.Draw(t, "source"), slots.Draw(t, "replica"), slots.Draw(t, "later")
			write(source, inSource, 1)
			write(replica, inReplica, 1)
			var probes []timeseries.Segment
			for _, r := range replica.rows {
				segment, err := timeseries.Open(slices.Clone(r.data))
				mustRapid(t, err)
				probes = append(probes, segment)
			}
			write(replica, later, 2)
			want := slices.DeleteFunc(replica.allEntries(t), func(e timeseries.Entry) bool {
				slot := int((e.At - start) / (6 * day))
				return !slices.Contains(inSource, slot) && !slices.Contains(later, slot)
			})
			for _, probe := range probes {
				missing, err := timeseries.NewView(source, kind).MissingBitmap(probe)
				mustRapid(t, err)
				_, err = timeseries.NewSeries(replica, kind).RemoveMissing(probe, missing)
				mustRapid(t, err)
			}
			wantValid(t, replica)
			wantEntries(t, replica.allEntries(t), want)
		})
	}
}
