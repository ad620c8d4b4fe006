package metrics

import (
	"iter"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/rookerydb/rookery/internal/base/measure"
)

// History holds the latest snapshot and samples of earlier snapshots. The zero value is empty.
//
// A History is immutable: Add and Record return a successor. To avoid copying, the successor appends
// to the arrays of its predecessor, beyond the length that the predecessor reads. Therefore only one
// goroutine may extend a History, and only the newest one.
type History struct {
	latest Snapshot
	times  []time.Time // of the samples, oldest first
	tracks map[Name]map[Labels]track

	// periodic is the subset of times at which a sample was due. It is not encoded.
	periodic []time.Time
	// constantMetrics lists the metrics to which the last sample added no change. It is not
	// encoded.
	constantMetrics map[Name]constantMetric
}

// constantMetric lets Record share the tracks of a metric with the previous History, which saves
// most of the work on a node with many idle databases.
type constantMetric struct {
	series []Series // of the last sample
	// trimAt is the earliest second change of any track, in Unix nanoseconds. Once the oldest
	// sample is that new, the first change is obsolete.
	trimAt int64
}

// track holds the samples of one series. It has a change only for a sample that differs from the
// previous one, so a constant series takes constant space.
type track struct {
	changes      []change
	distribution *measure.Distribution // at the last sample, if the series is a histogram
}

// change is the state of a series from one sample until the next change.
type change struct {
	unixNano int64
	value    float64
	detail   *detail // nil means the zero value; most changes have none
}

type detail struct {
	absent  bool
	note    string
	summary Summary
}

// Summary is the part of a histogram that a History keeps. All values are in seconds.
type Summary struct {
	Sum      float64 // of all observations
	P50, P99 float64 // of the observations since the previous sample; 0 if there were none
}

// Point is one sample of a series.
type Point struct {
	At      time.Time
	Value   float64
	Note    string
	Summary Summary // for a histogram
}

// Latest returns the newest snapshot, which may be newer than the last sample.
func (h *History) Latest() *Snapshot { return &h.latest }

// Times returns the times of the samples, oldest first. The caller must not modify the result.
func (h *History) Times() []time.Time { return slices.Clip(h.times) }

// Add returns a History whose latest snapshot is s. It also records s as a sample if one is due.
func (h *History) Add(s *Snapshot) *History {
	if !h.isDue(s.At) {
		return h.WithLatest(s)
	}
	return h.Record(s)
}

// isDue reports whether a periodic sample is due. Additional samples do not postpone it.
func (h *History) isDue(at time.Time) bool {
	const jitter = HistoryInterval / 10
	if len(h.periodic) == 0 || at.Before(h.times[len(h.times)-1]) {
		return true
	}
	return at.Sub(h.periodic[len(h.periodic)-1]) >= HistoryInterval-jitter
}

// WithLatest is like Add, but never records a sample.
func (h *History) WithLatest(s *Snapshot) *History {
	return &History{
		latest: *s, times: h.times, tracks: h.tracks, periodic: h.periodic, constantMetrics: h.constantMetrics,
	}
}

// Record is like Add, but always records a sample. It drops samples older than HistoryAgeMax. It
// also drops samples that are not older than s, which exist after the clock was set back.
func (h *History) Record(s *Snapshot) *History {
	at := s.At.UTC()
	next := &History{
		latest:          *s,
		times:           append(retainedTimes(h.times, at), at),
		tracks:          make(map[Name]map[Labels]track, len(s.Series)),
		periodic:        retainedTimes(h.periodic, at),
		constantMetrics: make(map[Name]constantMetric, len(h.constantMetrics)),
	}
	if next.isDue(at) {
		next.periodic = append(next.periodic, at)
	}
	oldest := next.times[0]
	for name, list := range s.Series {
		if c, ok := h.constantMetrics[name]; ok && at.After(h.times[len(h.times)-1]) && c.covers(list, oldest) {
			next.tracks[name], next.constantMetrics[name] = h.tracks[name], c
			continue
		}
		tracks := make(map[Labels]track, len(list))
		for _, series := range list {
			t := h.tracks[name][series.Labels].trim(oldest, at)
			t.add(at, series.Value, detail{note: series.Note, summary: t.summarize(series.Distribution)})
			t.distribution = series.Distribution
			tracks[series.Labels] = t
		}
		next.tracks[name] = tracks
	}
	next.keepAbsentTracks(h)
	next.findConstantMetrics()
	return next
}

// covers reports whether a sample with the given series leaves the metric's tracks as they are.
func (c constantMetric) covers(series []Series, oldest time.Time) bool {
	return oldest.UnixNano() < c.trimAt && slices.Equal(series, c.series)
}

// findConstantMetrics completes h.constantMetrics after the last sample was recorded.
func (h *History) findConstantMetrics() {
	last := h.times[len(h.times)-1].UnixNano()
	for name, list := range h.latest.Series {
		if _, known := h.constantMetrics[name]; known {
			continue
		}
		c, isConstant := constantMetric{series: list, trimAt: math.MaxInt64}, true
		for _, t := range h.tracks[name] {
			if t.changes[len(t.changes)-1].unixNano == last {
				isConstant = false
				break
			}
			if len(t.changes) > 1 {
				c.trimAt = min(c.trimAt, t.changes[1].unixNano)
			}
		}
		if isConstant {
			h.constantMetrics[name] = c
		}
	}
}

// retainedTimes returns the times that precede at by at most HistoryAgeMax. Appending to the result
// does not overwrite an element of times.
func retainedTimes(times []time.Time, at time.Time) []time.Time {
	from, _ := slices.BinarySearchFunc(times, at.Add(-HistoryAgeMax), time.Time.Compare)
	to, _ := slices.BinarySearchFunc(times, at, time.Time.Compare)
	if to < len(times) {
		return times[from:to:to]
	}
	return times[from:]
}

// keepAbsentTracks copies the tracks of previous whose series are missing from the last sample of h,
// unless they are missing from all samples.
func (h *History) keepAbsentTracks(previous *History) {
	oldest, at := h.times[0], h.times[len(h.times)-1]
	for name, tracks := range previous.tracks {
		if _, shared := h.constantMetrics[name]; shared {
			continue
		}
		for labels, t := range tracks {
			if _, present := h.tracks[name][labels]; present {
				continue
			}
			t = t.trim(oldest, at)
			t.add(at, 0, detail{absent: true})
			if len(t.changes) == 1 {
				continue
			}
			if h.tracks[name] == nil {
				h.tracks[name] = map[Labels]track{}
			}
			h.tracks[name][labels] = t
		}
	}
}

// Until returns the history as it was at its last sample that is not after t.
func (h *History) Until(t time.Time) *History {
	n := h.firstSampleFrom(t.Add(1))
	if n == 0 {
		return &History{}
	}
	past := &History{latest: Snapshot{At: h.times[n-1]}, times: h.times[:n:n], tracks: h.tracks}
	for name, tracks := range h.tracks {
		for _, labels := range h.Labels(name) {
			if p, ok := tracks[labels].pointAt(past.latest.At); ok {
				past.latest.Add(name, Series{Labels: labels, Value: p.Value, Note: p.Note})
			}
		}
	}
	return past
}

// Labels returns the sorted labels of the sampled series of a metric, including series that have
// since disappeared.
func (h *History) Labels(name Name) []Labels {
	list := make([]Labels, 0, len(h.tracks[name]))
	for labels := range h.tracks[name] {
		list = append(list, labels)
	}
	slices.SortFunc(list, func(a, b Labels) int { return slices.Compare(a[:], b[:]) })
	return list
}

// Points returns the samples of a series at or after since, oldest first. It skips samples in which
// the series was absent.
func (h *History) Points(name Name, labels Labels, since time.Time) iter.Seq[Point] {
	return h.tracks[name][labels].points(h.times[h.firstSampleFrom(since):])
}

// PeriodicPoints is like Points, but returns one sample for each HistoryInterval. It skips the
// samples that Record has added in between. Only the results of Add, Record and WithLatest have
// periodic samples.
func (h *History) PeriodicPoints(name Name, labels Labels, since time.Time) iter.Seq[Point] {
	first, _ := slices.BinarySearchFunc(h.periodic, since, time.Time.Compare)
	return h.tracks[name][labels].points(h.periodic[first:])
}

func (t track) points(times []time.Time) iter.Seq[Point] {
	return func(yield func(Point) bool) {
		for _, at := range times {
			if p, ok := t.pointAt(at); ok && !yield(p) {
				return
			}
		}
	}
}

// RecentPoints returns the periodic samples of the last RecentPeriod that are not older than since.
func (h *History) RecentPoints(name Name, labels Labels, since time.Time) iter.Seq[Point] {
	const count = int(RecentPeriod / HistoryInterval)
	if n := len(h.periodic); n > count && h.periodic[n-count].After(since) {
		since = h.periodic[n-count]
	}
	return h.PeriodicPoints(name, labels, since)
}

// PointAt returns the sample of a series at one of Times, and reports whether it was present.
func (h *History) PointAt(name Name, labels Labels, at time.Time) (Point, bool) {
	return h.tracks[name][labels].pointAt(at)
}

// Increase returns by how much a counter has grown, from its first sample at or after since to
// latest, which is a series of Latest. A decrease means that the counter started again at zero.
func (h *History) Increase(name Name, latest Series, since time.Time) float64 {
	var total, previous float64
	started := false
	step := func(value float64) {
		if value < previous {
			previous = 0
		}
		if started {
			total += value - previous
		}
		previous, started = value, true
	}
	for p := range h.Points(name, latest.Labels, since) {
		step(p.Value)
	}
	step(latest.Value)
	return total
}

// firstSampleFrom returns the index of the first sample at or after t.
func (h *History) firstSampleFrom(t time.Time) int {
	i, _ := slices.BinarySearchFunc(h.times, t, time.Time.Compare)
	return i
}

// changeAt returns the index of the change that is in effect at the given time, or -1.
func (t track) changeAt(at time.Time) int {
	return sort.Search(len(t.changes), func(i int) bool { return t.changes[i].unixNano > at.UnixNano() }) - 1
}

func (t track) pointAt(at time.Time) (Point, bool) {
	i := t.changeAt(at)
	if i < 0 {
		return Point{}, false
	}
	d := t.changes[i].details()
	return Point{At: at, Value: t.changes[i].value, Note: d.note, Summary: d.summary}, !d.absent
}

// trim returns the track with only the changes that affect the interval [from, to).
func (t track) trim(from, to time.Time) track {
	if n := t.changeAt(to.Add(-1)) + 1; n < len(t.changes) {
		t.changes = t.changes[:n:n] // an append must not overwrite changes that readers still see
	}
	t.changes = t.changes[max(t.changeAt(from), 0):]
	return t
}

// add appends a change unless the state of the series is the same as before.
func (t *track) add(at time.Time, value float64, d detail) {
	c := change{unixNano: at.UnixNano(), value: value}
	if n := len(t.changes); n > 0 && t.changes[n-1].details() == d {
		if t.changes[n-1].value == value {
			return
		}
		c.detail = t.changes[n-1].detail
	} else if d != (detail{}) {
		c.detail = new(d)
	}
	t.changes = append(t.changes, c)
}

// summarize returns the Summary for the next sample of the track. d may be nil.
func (t track) summarize(d *measure.Distribution) Summary {
	if d == nil {
		return Summary{}
	}
	recent := *d
	if t.distribution != nil {
		recent = d.Since(t.distribution)
	}
	return Summary{Sum: d.SumSeconds, P50: recent.Quantile(0.5).Seconds(), P99: recent.Quantile(0.99).Seconds()}
}

func (c change) details() detail {
	if c.detail == nil {
		return detail{}
	}
	return *c.detail
}
