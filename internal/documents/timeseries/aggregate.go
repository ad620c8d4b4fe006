package timeseries

import (
	"iter"
	"maps"
	"slices"
)

// Sample is an entry as the input of a query.
type Sample struct {
	Entry
	// the entry is from a rollup, and has six summary values for each column of the raw series; see
	// Rollup
	IsRollup bool
}

// Samples converts a sequence of entries to samples.
func Samples(entries iter.Seq2[Entry, error], isRollup bool) iter.Seq2[Sample, error] {
	return func(yield func(Sample, error) bool) {
		for e, err := range entries {
			if !yield(Sample{Entry: e, IsRollup: isRollup}, err) {
				return
			}
		}
	}
}

// Query describes how samples are aggregated.
type Query struct {
	Frame    Frame // zero puts all samples into one bucket
	ByTag    bool  // create a bucket for each tag in a frame
	Measures []Measure
	Scale    float64 // factor for every value; 0 means 1
	Fill     Fill    // how to interpolate the empty frames between frames with samples; not allowed with ByTag
}

func (q Query) scale() float64 {
	if q.Scale == 0 {
		return 1
	}
	return q.Scale
}

func (q Query) needsRawEntries() bool {
	return slices.ContainsFunc(q.Measures, Measure.needsRawEntries)
}

func (q Query) check() error {
	for _, m := range q.Measures {
		if err := m.check(); err != nil {
			return err
		}
	}
	if q.Fill > FillNext {
		return invalidf("unknown interpolation")
	}
	if q.Frame != (Frame{}) {
		if err := q.Frame.check(); err != nil {
			return err
		}
	} else if q.Fill != FillNone {
		return invalidf("interpolation needs grouping by a time frame")
	}
	if q.ByTag && q.Fill != FillNone {
		return invalidf("interpolation is not possible when grouping by tag")
	}
	return nil
}

// Bucket is one result of an aggregation.
//
// If the query has no Frame, From and To are the times of the first and the last sample.
type Bucket struct {
	From, To Instant // To is the start of the next frame
	Key      string  // the tag, with ByTag
	// number of raw entries, including the entries that rollups summarize; 0 for an interpolated
	// bucket
	Entries int
	Counts  []int // for each column, the number of entries that have it
	// Results[m][c] is the result of Query.Measures[m] for column c.
	Results [][]float64
}

// Aggregate groups samples, which must be ordered by time, into buckets. It yields the buckets by
// time, and within one frame by tag (Bucket.Key). Bucket.Results has a list for each of q's
// measures, in order, with one number per column. The caller may retain the buckets.
//
// The sequence stops at the first error: an error from samples, an *InvalidError if q is invalid
// for these samples, or a *LimitError.
func Aggregate(samples iter.Seq2[Sample, error], q Query) iter.Seq2[Bucket, error] {
	buckets := func(yield func(Bucket, error) bool) {
		if err := q.check(); err != nil {
			yield(Bucket{}, err)
			return
		}
		frame := frameAccumulator{query: q}
		for s, err := range samples {
			if err == nil && frame.endsBefore(s.At) && !frame.flush(yield) {
				return
			}
			if err == nil {
				err = frame.add(s)
			}
			if err != nil {
				yield(Bucket{}, err)
				return
			}
		}
		frame.flush(yield)
	}
	if q.Fill == FillNone {
		return buckets
	}
	return fillGaps(buckets, q)
}

// frameAccumulator accumulates the samples of the current frame.
type frameAccumulator struct {
	query  Query
	from   Instant
	to     Instant // without frames, the time of the last sample
	groups map[string]*group
}

// endsBefore reports whether a frame is open, and the given time is past its end.
func (f *frameAccumulator) endsBefore(at Instant) bool {
	return len(f.groups) > 0 && f.query.Frame != (Frame{}) && at >= f.to
}

func (f *frameAccumulator) add(s Sample) error {
	if len(f.groups) == 0 {
		f.begin(s.At)
	}
	if f.query.Frame == (Frame{}) {
		f.to = s.At
	}
	key := ""
	if f.query.ByTag {
		key = s.Tag
	}
	g := f.groups[key]
	if g == nil {
		if len(f.groups) == GroupsMax {
			return &LimitError{What: "tags in one time frame", Got: GroupsMax + 1, Max: GroupsMax}
		}
		g = &group{key: key}
		f.groups[key] = g
	}
	return g.add(s, f.query)
}

func (f *frameAccumulator) begin(at Instant) {
	f.groups = map[string]*group{}
	f.from = at
	if f.query.Frame != (Frame{}) {
		f.from = f.query.Frame.Start(at)
		f.to = f.query.Frame.Next(f.from)
	}
}

// flush yields a bucket for each group of the frame, and resets the frame. It returns false if the
// consumer has stopped.
func (f *frameAccumulator) flush(yield func(Bucket, error) bool) bool {
	for _, key := range slices.Sorted(maps.Keys(f.groups)) {
		if !yield(f.groups[key].bucket(f.from, f.to, f.query.Measures), nil) {
			return false
		}
	}
	f.groups = nil
	return true
}

func (g *group) bucket(from, to Instant, measures []Measure) Bucket {
	b := Bucket{From: from, To: to, Key: g.key, Entries: g.entries, Results: g.results(measures)}
	for _, column := range g.columns {
		b.Counts = append(b.Counts, column.Count)
	}
	return b
}
