package metrics

import (
	"math"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/measure"
)

// Labels holds the label values of a series, in the order of Definition.Labels. Unused elements are
// empty.
type Labels [LabelsMax]string

// Series is the value of a metric for one set of labels.
type Series struct {
	Labels Labels
	Value  float64 // for a histogram, the number of observations
	// Note explains the value, for example with the last error. It is not exported, but it appears
	// in alerts and debug packages, so it must contain no secret and no content of a document.
	Note string
	// Distribution is set for histograms, except in a snapshot that History.Until has rebuilt.
	Distribution *measure.Distribution
}

// Snapshot holds the values of metrics at one time. The zero value is empty. A snapshot must not be
// modified after it was shared with another goroutine or added to a History.
type Snapshot struct {
	At     time.Time
	Series map[Name][]Series
}

// Add adds a series. The snapshot must not have a series with the same name and labels. A note
// is cut to NoteBytesMax.
func (s *Snapshot) Add(name Name, series Series) {
	if s.Series == nil {
		s.Series = map[Name][]Series{}
	}
	if len(series.Note) > NoteBytesMax {
		series.Note = strings.ToValidUTF8(series.Note[:NoteBytesMax-len("…")], "") + "…"
	}
	s.Series[name] = append(s.Series[name], series)
}

// SetSeries replaces all series of a metric with list, which must not be modified afterwards. Several
// snapshots can share it.
func (s *Snapshot) SetSeries(name Name, list []Series) {
	if len(list) == 0 {
		delete(s.Series, name)
		return
	}
	if s.Series == nil {
		s.Series = map[Name][]Series{}
	}
	s.Series[name] = slices.Clip(list)
}

// AddValue adds a gauge or counter without a note.
func (s *Snapshot) AddValue(name Name, labels Labels, value float64) {
	s.Add(name, Series{Labels: labels, Value: value})
}

// AddHistogram adds a histogram. The snapshot keeps d.
func (s *Snapshot) AddHistogram(name Name, labels Labels, d *measure.Distribution) {
	s.Add(name, Series{Labels: labels, Value: float64(d.Count()), Distribution: d})
}

// AddAll adds a copy of all series of other.
func (s *Snapshot) AddAll(other *Snapshot) {
	if s.Series == nil {
		s.Series = map[Name][]Series{}
	}
	for name, list := range other.Series {
		s.Series[name] = append(s.Series[name], list...)
	}
}

// SetNote replaces the note of a series, if the series exists. It copies the series of the metric
// first, because snapshots may share them.
func (s *Snapshot) SetNote(name Name, labels Labels, note string) {
	i := slices.IndexFunc(s.Series[name], func(series Series) bool { return series.Labels == labels })
	if i >= 0 {
		s.Series[name] = slices.Clone(s.Series[name])
		s.Series[name][i].Note = note
	}
}

// Reset removes all series and sets At. It keeps the memory for reuse.
func (s *Snapshot) Reset(at time.Time) {
	s.At = at
	for name, list := range s.Series {
		clear(list)
		s.Series[name] = list[:0]
	}
}

// Find returns one series, and reports whether it exists. It scans the series of the metric, so use
// ByLabels for many lookups.
func (s *Snapshot) Find(name Name, labels Labels) (Series, bool) {
	for _, series := range s.Series[name] {
		if series.Labels == labels {
			return series, true
		}
	}
	return Series{}, false
}

// ByLabels returns a new map of the series of a metric.
func (s *Snapshot) ByLabels(name Name) map[Labels]Series {
	byLabels := make(map[Labels]Series, len(s.Series[name]))
	for _, series := range s.Series[name] {
		byLabels[series.Labels] = series
	}
	return byLabels
}

// Sum returns the sum of all series of a metric. For a metric without labels, that is its value.
func (s *Snapshot) Sum(name Name) float64 {
	var sum float64
	for _, series := range s.Series[name] {
		sum += series.Value
	}
	return sum
}

// Bool returns 1 for true and 0 for false.
func Bool(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

// Timestamp returns t in seconds since 1970, to the microsecond.
func Timestamp(t time.Time) float64 { return float64(t.UnixMicro()) / 1e6 }

// Duration converts the value of a metric in seconds.
func Duration(seconds float64) time.Duration {
	return time.Duration(math.Round(seconds * float64(time.Second)))
}
