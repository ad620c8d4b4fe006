package timeseries

import (
	"iter"
	"math"
)

// View reads a series. Its methods return errors from the Source, or a *CorruptError.
type View struct {
	source Source
	kind   Kind
}

// NewView returns a view of the segments in source.
func NewView(source Source, kind Kind) View { return View{source: source, kind: kind} }

// Range yields the live entries between from and to, inclusive, in time order. The sequence stops
// at the first error.
//
// An entry's Values are valid until the next iteration. For an incremental series, Range yields the
// stored per-replica entries, several per time; see Sums.
func (v View) Range(from, to Instant) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		var c Cursor
		for f, err := range v.segments(from, to) {
			if err != nil {
				yield(Entry{}, err)
				return
			}
			c.reset(f.segment)
			for c.Next() && c.Entry().At <= to {
				e := c.Entry()
				e.Round = 0 // rounds are internal
				if e.At >= from && !e.Dead && !yield(e, nil) {
					return
				}
			}
			if c.Err() != nil {
				yield(Entry{}, c.Err())
				return
			}
		}
	}
}

// Page yields up to size entries of Range, or of Sums for an incremental series, after skipping the
// first skip entries. A negative size means no limit. In a plain series, whole segments are skipped
// by reading only their headers.
func (v View) Page(from, to Instant, skip, size int) iter.Seq2[Entry, error] {
	if size < 0 {
		size = math.MaxInt
	}
	if v.kind == Incremental {
		return paginate(sumEntries(v.Sums(from, to)), skip, size)
	}
	if skip == 0 {
		return paginate(v.Range(from, to), 0, size)
	}
	return func(yield func(Entry, error) bool) {
		begin, skip, err := v.skipSegments(from, to, skip)
		if err != nil {
			yield(Entry{}, err)
			return
		}
		paginate(v.Range(begin, to), skip, size)(yield)
	}
}

// skipSegments skips the segments that end before the requested page. It returns the time from
// which to read, and the number of entries still to skip.
func (v View) skipSegments(from, to Instant, skip int) (Instant, int, error) {
	for f, err := range v.segments(from, to) {
		if err != nil {
			return 0, 0, err
		}
		n, err := f.segment.countLiveInRange(from, to)
		if err != nil {
			return 0, 0, err
		}
		if n > skip {
			return max(from, f.segment.Start()), skip, nil
		}
		from, skip = f.segment.End()+1, skip-n
	}
	return from, skip, nil
}

// countLiveInRange counts the live entries between from and to, inclusive.
func (s Segment) countLiveInRange(from, to Instant) (int, error) {
	if s.Start() >= from && s.End() <= to {
		return s.LiveEntries(), nil
	}
	n := 0
	c := s.Cursor()
	for c.Next() && c.Entry().At <= to {
		if e := c.Entry(); e.At >= from {
			n += oneIfLive(e)
		}
	}
	return n, c.Err()
}

// Count returns the number of entries that Page yields between from and to, inclusive. For a plain
// series it mostly reads only segment headers.
func (v View) Count(from, to Instant) (int, error) {
	n := 0
	if v.kind == Incremental {
		var last Instant
		for e, err := range v.Range(from, to) {
			if err != nil {
				return 0, err
			}
			if n == 0 || e.At != last {
				n, last = n+1, e.At
			}
		}
		return n, nil
	}
	for f, err := range v.segments(from, to) {
		if err != nil {
			return 0, err
		}
		within, err := f.segment.countLiveInRange(from, to)
		if err != nil {
			return 0, err
		}
		n += within
	}
	return n, nil
}

// BatchEnd splits work on the entries before cutoff into batches. It returns the exclusive end of
// the first batch, which has about the given number of segments. If there are no more segments than
// that, it returns cutoff. The batch is extended while its segments all start at the same time,
// which is possible in an incremental series, so that its time range is never empty.
func (v View) BatchEnd(cutoff Instant, segments int) (Instant, error) {
	first, n := cutoff, 0
	for f, err := range v.segments(InstantMin, cutoff-1) {
		switch start := f.key.At; {
		case err != nil:
			return 0, err
		case n == 0:
			first = start
		case n >= segments && start > first:
			return start, nil
		}
		n++
	}
	return cutoff, nil
}

// segments yields the segments that can contain entries between from and to.
func (v View) segments(from, to Instant) iter.Seq2[foundSegment, error] {
	return func(yield func(foundSegment, error) bool) {
		f, err := seekSegment(v.source, Key{At: from})
		for err == nil && f.ok && f.key.At <= to {
			key := f.key
			if f.segment.End() >= from && !yield(f, nil) {
				return
			}
			f, err = openFoundSegment(v.source.After(key))
		}
		if err != nil {
			yield(foundSegment{}, err)
		}
	}
}

// paginate skips the first skip entries of seq, and yields up to size of the following ones.
func paginate(seq iter.Seq2[Entry, error], skip, size int) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		if size == 0 {
			return
		}
		skip, remaining := skip, size
		for e, err := range seq {
			if err != nil {
				yield(Entry{}, err)
				return
			}
			if skip > 0 {
				skip--
				continue
			}
			remaining--
			if !yield(e, nil) || remaining == 0 {
				return
			}
		}
	}
}

// First returns the first live entry or, for an incremental series, the first sum. It returns false
// if there is none.
func (v View) First() (Entry, bool, error) {
	for e, err := range v.Page(InstantMin, InstantMax, 0, 1) {
		return e.Clone(), err == nil, err
	}
	return Entry{}, false, nil
}

// Last returns the last live entry or, for an incremental series, the last sum. It returns false if
// there is none.
func (v View) Last() (Entry, bool, error) {
	at, ok, err := v.StartOfLastN(1)
	if err != nil || !ok {
		return Entry{}, false, err
	}
	for e, err := range v.Page(at, InstantMax, 0, 1) {
		return e.Clone(), err == nil, err
	}
	return Entry{}, false, nil
}

// StartOfLastN returns the time at which the last n entries start, or the time of the first entry
// if there are fewer. It counts distinct times with a live entry, and treats an n below 1 as 1. It
// returns false if the series has no live entries.
//
// It reads segments backward, from a key that sorts after all others (the tag "\xff" at
// InstantMax). In a plain series without dead entries, it decodes only the segment that contains
// the result.
func (v View) StartOfLastN(n int) (Instant, bool, error) {
	var at Instant
	remaining := max(n, 1)
	f, err := openFoundSegment(v.source.AtOrBefore(Key{At: InstantMax, Tag: "\xff"}))
	if f.ok && remaining == 1 && f.segment.header.lastValueCount > 0 {
		return f.segment.End(), true, nil // the common case: only the last entry is wanted, and it is live
	}
	for err == nil && f.ok && remaining > 0 {
		if v.kind == Plain && f.segment.LiveEntries() < remaining && f.segment.LiveEntries() == f.segment.Entries() {
			at, remaining = f.segment.Start(), remaining-f.segment.LiveEntries()
		} else if at, remaining, err = v.countBackward(f.segment, at, remaining, remaining == max(n, 1)); err != nil {
			break
		}
		f, err = openFoundSegment(v.source.Before(f.key))
	}
	return at, err == nil && remaining < max(n, 1), err
}

// countBackward counts the distinct times of live entries from the end of s. It takes and returns
// the earliest time counted so far and the number of times left to count, and stops when none are
// left. The earliest time is not counted again, and is ignored if noneCounted is set.
func (v View) countBackward(s Segment, earliest Instant, remaining int, noneCounted bool) (Instant, int, error) {
	entries, err := s.decode()
	if err != nil {
		return 0, 0, err
	}
	for i := len(entries) - 1; i >= 0 && remaining > 0; i-- {
		if e := entries[i]; !e.Dead && (noneCounted || e.At != earliest) {
			earliest, noneCounted = e.At, false
			remaining--
		}
	}
	return earliest, remaining, nil
}

// Stats holds the size and time range of a series' live entries. Start and End are meaningless if
// Entries is 0.
type Stats struct {
	Entries    int // number of distinct times with a live entry
	Start, End Instant
}

// Stats returns the statistics of the whole series. It reads the header of each segment, and
// decodes a segment only if the segment has dead entries or the series is incremental.
func (v View) Stats() (Stats, error) {
	var st Stats
	for f, err := range v.segments(InstantMin, InstantMax) {
		if err != nil {
			return Stats{}, err
		}
		s := f.segment
		if v.kind == Plain && s.LiveEntries() == s.Entries() {
			st.add(s.Start(), s.End(), s.LiveEntries())
			continue
		}
		c := s.Cursor()
		for c.Next() {
			if at := c.Entry().At; !c.Entry().Dead && (st.Entries == 0 || at != st.End) {
				st.add(at, at, 1)
			}
		}
		if c.Err() != nil {
			return Stats{}, c.Err()
		}
	}
	return st, nil
}

func (st *Stats) add(start, end Instant, entries int) {
	if st.Entries == 0 {
		st.Start = start
	}
	st.End = end
	st.Entries += entries
}

// Summary summarizes the live entries between from and to, inclusive. For segments that are
// entirely in the range, it uses the stored column summaries. For an incremental series it
// summarizes the sums.
func (v View) Summary(from, to Instant) (Columns, error) {
	var sum Columns
	if v.kind == Incremental {
		for e, err := range v.Sums(from, to) {
			if err != nil {
				return nil, err
			}
			sum = sum.add(e.Values)
		}
		return sum, nil
	}
	for f, err := range v.segments(from, to) {
		if err != nil {
			return nil, err
		}
		if s := f.segment; s.Start() >= from && s.End() <= to {
			sum = sum.merge(s.Columns())
			continue
		}
		c := f.segment.Cursor()
		for c.Next() && c.Entry().At <= to {
			if c.Entry().At >= from {
				sum = sum.add(c.Entry().Values)
			}
		}
		if c.Err() != nil {
			return nil, c.Err()
		}
	}
	return sum, nil
}
