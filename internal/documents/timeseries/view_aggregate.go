package timeseries

import (
	"iter"
	"slices"
)

// Aggregate is a faster form of the function Aggregate for the entries of Range, in a series that is not a
// rollup. The results are the same to the last bit.
func (v View) Aggregate(from, to Instant, q Query) iter.Seq2[Bucket, error] {
	if q.ByTag || q.scale() != 1 || q.needsRawEntries() || q.check() != nil {
		return Aggregate(Samples(v.Range(from, to), false), q)
	}
	buckets := func(yield func(Bucket, error) bool) {
		a := segmentAggregator{query: q, from: from, to: to, yield: yield}
		a.needsSums = slices.ContainsFunc(q.Measures, func(m Measure) bool { return m.Kind == Total || m.Kind == Average })
		for f, err := range v.segments(from, to) {
			if err == nil {
				err = a.add(f.segment)
			}
			if err != nil && !a.isStopped {
				yield(Bucket{}, err)
			}
			if err != nil || a.isStopped {
				return
			}
		}
		a.flush()
	}
	if q.Fill == FillNone {
		return buckets
	}
	return fillGaps(buckets, q)
}

// segmentAggregator builds one bucket at a time from segments.
type segmentAggregator struct {
	query     Query
	from, to  Instant
	needsSums bool
	yield     func(Bucket, error) bool
	isStopped bool

	group      group
	start, end Instant // as in Bucket
}

// add takes the summary of s if all of s belongs to one bucket. A sum depends on the order of its additions,
// so only the first segment of a bucket can contribute one.
func (a *segmentAggregator) add(s Segment) error {
	if s.Start() >= a.from && s.End() <= a.to && s.LiveEntries() == s.Entries() {
		a.advance(s.Start())
		isInBucket := a.query.Frame == Frame{} || s.End() < a.end
		if isInBucket && (a.group.entries == 0 || !a.needsSums) {
			a.group.entries += s.Entries()
			a.group.columns = a.group.columns.merge(s.Columns())
			a.advance(s.End())
			return nil
		}
	}
	c := s.Cursor()
	for !a.isStopped && c.Next() && c.entry.At <= a.to {
		if e := &c.entry; e.At >= a.from && !e.Dead {
			a.advance(e.At)
			a.group.entries++
			a.group.columns = a.group.columns.add(e.Values)
		}
	}
	return c.Err()
}

// advance makes the current bucket the one of an entry at the given time.
func (a *segmentAggregator) advance(at Instant) {
	switch frame := a.query.Frame; {
	case frame == Frame{}:
		if a.end = at; a.group.entries == 0 {
			a.start = at
		}
	case at >= a.end || a.group.entries == 0:
		a.flush()
		a.start = frame.Start(at)
		a.end = frame.Next(a.start)
	}
}

func (a *segmentAggregator) flush() {
	if a.group.entries > 0 && !a.isStopped {
		a.isStopped = !a.yield(a.group.bucket(a.start, a.end, a.query.Measures), nil)
	}
	a.group = group{columns: a.group.columns[:0]}
}
