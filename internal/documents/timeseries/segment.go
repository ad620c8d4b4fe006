package timeseries

// Segment is a read-only view of an encoded segment. It is valid as long as the bytes are
// unchanged.
type Segment struct {
	header header
	data   []byte
	stream []byte
}

// Open decodes the header of a segment and checks the sizes of its parts, without copying. It does
// not validate the bit stream, which a Cursor does as it reads. The error is a *CorruptError.
func Open(data []byte) (Segment, error) {
	h, err := decodeHeader(data)
	if err != nil {
		return Segment{}, err
	}
	off := h.sizeBytes() + h.columnCount*columnBytes
	for range h.tagCount {
		if off >= len(data) || data[off] == 0 {
			return Segment{}, &CorruptError{Off: min(off, len(data)), Reason: "tag"}
		}
		off += 1 + int(data[off])
	}
	if off+(h.streamBits+7)/8 != len(data) {
		return Segment{}, &CorruptError{Off: min(off, len(data)), Reason: "the stream's length does not match the header"}
	}
	return Segment{header: h, data: data, stream: data[off:]}, nil
}

// Start returns the time of the first entry, dead or live.
func (s Segment) Start() Instant { return s.header.start }

// End returns the time of the last entry, dead or live.
func (s Segment) End() Instant { return s.header.end() }

// Entries returns the number of entries, including dead ones: 1 to EntriesMax.
func (s Segment) Entries() int { return s.header.entries }

// LiveEntries returns the number of entries that are not dead.
func (s Segment) LiveEntries() int { return s.header.live }

// MaxRound returns the highest round of the segment's entries.
func (s Segment) MaxRound() uint32 { return s.header.maxRound }

// Columns returns the stored summary of the live entries, without decoding them.
func (s Segment) Columns() Columns {
	columns := make(Columns, s.header.columnCount)
	for i := range columns {
		columns[i], _ = s.column(i)
	}
	return columns
}

func (s Segment) column(i int) (Column, window) {
	return decodeColumn(s.data[s.header.sizeBytes()+i*columnBytes:])
}

// tags returns the segment's tag list, or nil if it is empty.
func (s Segment) tags() []string {
	if s.header.tagCount == 0 {
		return nil
	}
	list := make([]string, s.header.tagCount)
	off := s.header.sizeBytes() + s.header.columnCount*columnBytes
	for i := range list {
		size := int(s.data[off])
		list[i] = string(s.data[off+1:][:size])
		off += 1 + size
	}
	return list
}

// lastTag returns the tag of the last entry.
func (s Segment) lastTag() string {
	if s.header.lastTag == 0 {
		return ""
	}
	return s.tags()[s.header.lastTag-1]
}

// decode returns copies of all entries, including dead ones.
func (s Segment) decode() ([]Entry, error) {
	entries := make([]Entry, 0, s.header.entries)
	values := make([]float64, 0, s.header.live*s.header.columnCount)
	c := s.Cursor()
	for c.Next() {
		e := c.Entry()
		from := len(values)
		values = append(values, e.Values...)
		e.Values = values[from:len(values):len(values)]
		entries = append(entries, e)
	}
	return entries, c.Err()
}

// Check decodes all entries, and compares them with the header and the column summaries. The error
// is a *CorruptError.
func (s Segment) Check() error { return s.check(func(Entry) error { return nil }) }

// check is like Check, but also calls visit for every entry.
func (s Segment) check(visit func(Entry) error) error {
	var columns Columns
	live, maxRound := 0, uint32(0)
	c := s.Cursor()
	for c.Next() {
		maxRound = max(maxRound, c.Entry().Round)
		if err := visit(c.Entry()); err != nil {
			return err
		}
		if !c.Entry().Dead {
			live++
			columns = columns.add(c.Entry().Values)
		}
	}
	switch {
	case c.Err() != nil:
		return c.Err()
	case maxRound != s.header.maxRound:
		return &CorruptError{Off: maxRoundOff, Reason: "the stream's highest round does not match the header"}
	case live != s.header.live:
		return &CorruptError{Off: liveOff, Reason: "the stream's live entry count does not match the header"}
	case len(columns) != s.header.columnCount:
		return &CorruptError{Off: columnsOff, Reason: "the stream's column count does not match the header"}
	}
	for i, want := range columns {
		if got, w := s.column(i); !got.equal(want) || w != c.columns[i].window {
			return &CorruptError{Off: s.header.sizeBytes() + i*columnBytes, Reason: "the column summary does not match the stream"}
		}
	}
	return nil
}
