package timeseries

// Piece is the time range of a series that one segment is responsible for. A consumer that derives
// data from a series, such as an index, stores that data per piece, and recomputes a piece whenever
// its segment is written.
type Piece struct {
	Key      Key
	From, To Instant // inclusive range of the entries; From is after To if earlier pieces cover all of them
	// Before and After are the keys of the neighboring segments, or nil if there are none. Data
	// derived from any other piece between them belongs to a segment that no longer exists.
	Before, After *Key
	// Shared reports that the segment's first time belongs to the previous piece, which sums the
	// entries of both segments at that time, and so must be recomputed too. This happens only in
	// incremental series.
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
