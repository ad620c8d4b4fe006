package metrics_test

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/measure"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

var historyStart = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// Every History is checked after all its successors were built, which shows that it is immutable.
func TestHistory_MatchesListOfSamples(t *testing.T) {
	steps := []time.Duration{0, time.Second, time.Minute, 20 * time.Minute, -time.Minute}
	labels := metrics.Labels{"B"}
	rapid.Check(t, func(t *rapid.T) {
		h, now := new(metrics.History), historyStart
		models := map[*metrics.History][]metrics.Point{}
		for range rapid.IntRange(1, 30).Draw(t, "samples") {
			now = now.Add(rapid.SampledFrom(steps).Draw(t, "step"))
			model := slices.DeleteFunc(slices.Clone(models[h]), func(p metrics.Point) bool {
				return !p.At.Before(now) || now.Sub(p.At) > metrics.HistoryAgeMax
			})
			s := &metrics.Snapshot{At: now}
			if value := float64(rapid.IntRange(-1, 1).Draw(t, "value")); value >= 0 {
				note := rapid.SampledFrom([]string{"", "refused"}).Draw(t, "note")
				s.Add(metrics.PeerUp, metrics.Series{Labels: labels, Value: value, Note: note})
				model = append(model, metrics.Point{At: now, Value: value, Note: note})
			}
			h = h.Record(s)
			models[h] = model
		}
		for h, want := range models {
			if got := slices.Collect(h.Points(metrics.PeerUp, labels, time.Time{})); !slices.Equal(got, want) {
				t.Fatalf("got %v, want %v", got, want)
			}
			for _, p := range want {
				got, ok := h.Until(p.At).Latest().Find(metrics.PeerUp, labels)
				if !ok || got.Value != p.Value || got.Note != p.Note {
					t.Fatalf("Until: got %v, want %v", got, p)
				}
			}
		}
	})
}

// A constant series shares its track between histories, which must not keep a neighbor that has
// disappeared, nor miss a later change.
func TestHistory_TracksConstantSeries(t *testing.T) {
	h, now := new(metrics.History), historyStart
	record := func(samples int, valueOfA float64, withB bool) {
		for range samples {
			now = now.Add(time.Minute)
			s := &metrics.Snapshot{At: now}
			s.AddValue(metrics.PeerUp, metrics.Labels{"A"}, valueOfA)
			if withB {
				s.AddValue(metrics.PeerUp, metrics.Labels{"B"}, 1)
			}
			h = h.Record(s)
		}
	}
	record(3, 1, true)
	record(31, 1, false)
	if got := h.Labels(metrics.PeerUp); len(got) != 2 {
		t.Errorf("labels = %v while a sample has B, want A and B", got)
	}
	record(1, 1, false)
	if got := h.Labels(metrics.PeerUp); len(got) != 1 {
		t.Errorf("labels = %v, want only A", got)
	}
	record(3, 1, false)
	record(1, 0, false)
	if got, ok := h.PointAt(metrics.PeerUp, metrics.Labels{"A"}, now); !ok || got.Value != 0 {
		t.Errorf("last sample = %v, %v; want 0", got, ok)
	}
}

func TestHistory_ForgetsSeriesThatDisappeared(t *testing.T) {
	s := &metrics.Snapshot{At: historyStart}
	s.AddValue(metrics.PeerUp, metrics.Labels{"B"}, 1)
	h := new(metrics.History).Add(s)
	for minute := range time.Duration(33) {
		h = h.Add(&metrics.Snapshot{At: historyStart.Add((minute + 1) * time.Minute)})
	}
	if got := h.Labels(metrics.PeerUp); len(got) != 0 {
		t.Errorf("got %v, want no series", got)
	}
}

func TestIncrease_CountsAcrossReset(t *testing.T) {
	h := new(metrics.History)
	for i, value := range []float64{10, 12, 3} {
		s := &metrics.Snapshot{At: historyStart.Add(time.Duration(i) * time.Minute)}
		s.AddValue(metrics.AuthRefusalsTotal, metrics.Labels{}, value)
		h = h.Add(s)
	}
	if got := h.Increase(metrics.AuthRefusalsTotal, metrics.Series{Value: 4}, historyStart); got != 6 {
		t.Errorf("got %v, want 6", got)
	}
}

func TestHistory_PercentilesCoverOneInterval(t *testing.T) {
	h := new(metrics.History)
	var histogram measure.Histogram
	for i, d := range []time.Duration{4 * time.Second, time.Second} {
		histogram.Observe(d)
		s := &metrics.Snapshot{At: historyStart.Add(time.Duration(i) * time.Minute)}
		s.AddHistogram(metrics.DiskDurationSeconds, metrics.Labels{}, new(histogram.Distribution()))
		h = h.Add(s)
	}
	got := slices.Collect(h.Points(metrics.DiskDurationSeconds, metrics.Labels{}, historyStart))[1].Summary
	if want := (metrics.Summary{Sum: 5, P50: 1, P99: 1}); got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestHistory_RecentPointsSkipAdditionalSamples(t *testing.T) {
	h := new(metrics.History)
	for second := range 401 {
		s := &metrics.Snapshot{At: historyStart.Add(time.Duration(second) * time.Second)}
		s.AddValue(metrics.Goroutines, metrics.Labels{}, float64(second))
		if second%3 == 0 {
			h = h.Record(s)
		} else {
			h = h.Add(s)
		}
	}
	var got, want []float64
	for p := range h.RecentPoints(metrics.Goroutines, metrics.Labels{}, time.Time{}) {
		got = append(got, p.Value)
	}
	for i := range 60 {
		want = append(want, float64(105+5*i))
	}
	if !slices.Equal(got, want) {
		t.Errorf("samples at seconds %v, want %v", got, want)
	}
}
