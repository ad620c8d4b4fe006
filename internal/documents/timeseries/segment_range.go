package timeseries

// SegmentRange is the time range of a series that one segment is responsible for. A consumer that
// derives data from a series, such as an index, stores that data per range, and recomputes a range
// whenever its segment is written.
type SegmentRange struct {
	Key Key
	// inclusive range of times; empty (From > To) if OverlapsPrev is set and all of the segment's
	// entries have the same time
	From, To Instant
	// PrevKey and NextKey are the keys of the neighboring segments, or nil if there are none. Data
	// derived from any other range between them belongs to a segment that no longer exists.
	PrevKey, NextKey *Key
	// OverlapsPrev reports that the previous segment ends at the time at which this segment starts.
	// That happens only in an incremental series, where one time has several entries. The shared
	// time belongs to the earlier range, so From is one millisecond later. The earlier range sums
	// the entries of both segments at that time, and must therefore be recomputed together with
	// this one.
	OverlapsPrev bool
}

// SegmentRange returns the time range of the segment with the given key, or false if there is none.
func (v View) SegmentRange(key Key) (SegmentRange, bool, error) {
	f, err := openFoundSegment(v.source.AtOrBefore(key))
	if err != nil || !f.ok || f.key != key {
		return SegmentRange{}, false, err
	}
	p := SegmentRange{Key: key, From: f.segment.Start(), To: f.segment.End()}
	before, err := openFoundSegment(v.source.Before(key))
	if err != nil {
		return SegmentRange{}, false, err
	}
	if before.ok {
		p.PrevKey = &before.key
		if p.OverlapsPrev = before.segment.End() == p.From; p.OverlapsPrev {
			p.From++
		}
	}
	p.NextKey, _, err = keyOrNil(v.source.After(key))
	return p, err == nil, err
}

// SegmentRangeAfter returns the first segment range after key, or the first of all if key is nil.
// It returns false if there is none.
func (v View) SegmentRangeAfter(key *Key) (SegmentRange, bool, error) {
	var next *Key
	var err error
	if key != nil {
		next, _, err = keyOrNil(v.source.After(*key))
	} else {
		var first foundSegment
		first, err = seekSegment(v.source, Key{At: InstantMin})
		next = &first.key
		if !first.ok {
			next = nil
		}
	}
	if err != nil || next == nil {
		return SegmentRange{}, false, err
	}
	return v.SegmentRange(*next)
}
