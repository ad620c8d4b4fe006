package timeseries

// Piece is the time range of a series that one segment is responsible for. A consumer that derives
// data from a series, such as an index, stores that data per piece, and recomputes a piece whenever
// its segment is written.
type Piece struct {
	Key Key
	// inclusive range of times; empty (From > To) if Shared is set and all of the segment's entries
	// have the same time
	From, To Instant
	// Before and After are the keys of the neighboring segments, or nil if there are none. Data
	// derived from any other piece between them belongs to a segment that no longer exists.
	Before, After *Key
	// Shared reports that the previous segment ends at the time at which this segment starts. That
	// happens only in an incremental series, where one time has several entries. The shared time
	// belongs to the earlier piece, so From is one millisecond later. The earlier piece sums the
	// entries of both segments at that time, and must therefore be recomputed together with this
	// one.
	Shared bool
}

// Piece returns the piece of the segment with the given key, or false if there is none.
func (v View) Piece(key Key) (Piece, bool, error) {
	f, err := openFoundSegment(v.source.AtOrBefore(key))
	if err != nil || !f.ok || f.key != key {
		return Piece{}, false, err
	}
	p := Piece{Key: key, From: f.segment.Start(), To: f.segment.End()}
	before, err := openFoundSegment(v.source.Before(key))
	if err != nil {
		return Piece{}, false, err
	}
	if before.ok {
		p.Before = &before.key
		if p.Shared = before.segment.End() == p.From; p.Shared {
			p.From++
		}
	}
	p.After, _, err = keyOrNil(v.source.After(key))
	return p, err == nil, err
}

// PieceAfter returns the first piece after key, or the first of all if key is nil. It returns false
// if there is none.
func (v View) PieceAfter(key *Key) (Piece, bool, error) {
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
		return Piece{}, false, err
	}
	return v.Piece(*next)
}
