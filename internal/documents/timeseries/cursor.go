package timeseries

import "math"

// columnState is the state relative to which a column's next value is encoded.
type columnState struct {
	previous uint64 // bits of the previous value
	window
}

// Cursor decodes the entries of a segment in order.
type Cursor struct {
	segment Segment
	bits    bitReader
	tags    []string
	columns [ValuesMax]columnState
	values  [ValuesMax]float64
	entry   Entry
	// tagIndex is the 1-based index in tags of the entry's tag, or 0 if the entry has no tag.
	tagIndex   int
	valueCount int // number of values in the entry; 0 if it is dead
	// step is the number of milliseconds from the previous entry to the current one.
	step        int64
	entriesRead int
	err         error
}

// Cursor returns a cursor positioned before the first entry.
func (s Segment) Cursor() *Cursor {
	c := &Cursor{}
	c.reset(s)
	return c
}

func (c *Cursor) reset(s Segment) {
	c.segment, c.tags = s, s.tags()
	c.bits = bitReader{buf: s.stream, bits: s.header.streamBits}
	for i := range s.header.columnCount {
		column, _ := s.column(i)
		c.columns[i] = columnState{previous: math.Float64bits(column.First)}
	}
	c.entry = Entry{At: s.header.start}
	c.tagIndex, c.valueCount, c.step, c.entriesRead, c.err = 0, 0, 0, 0, nil
	c.entry.Round = 0
}

// Entry returns the current entry. Its Values are valid until the next call to Next.
func (c *Cursor) Entry() Entry { return c.entry }

// Err returns the *CorruptError that stopped the cursor, or nil.
func (c *Cursor) Err() error { return c.err }

// Next advances to the next entry. It returns false after the last entry, or if the segment is
// corrupt.
func (c *Cursor) Next() bool {
	if c.err != nil {
		return false
	}
	if c.entriesRead == c.segment.header.entries {
		c.finish()
		return false
	}
	prevKey := c.key()
	c.readShape()
	c.readTime()
	for i := range c.valueCount {
		c.values[i] = c.readValue(&c.columns[i])
	}
	if c.bits.overrun {
		c.fail("the stream ends within an entry")
	}
	if c.entriesRead > 0 && c.entry.At <= prevKey.At && prevKey.Compare(c.key()) >= 0 {
		c.fail("entries out of order")
	}
	c.entriesRead++
	c.entry.Dead = c.valueCount == 0
	c.entry.Values = c.values[:c.valueCount:c.valueCount]
	return c.err == nil
}

// key returns the current entry's time and tag, for the order check. That is the entry's key in an
// incremental series. In a plain series all times differ, so the tag does not matter.
func (c *Cursor) key() Key { return Key{At: c.entry.At, Tag: c.entry.Tag} }

// readShape decodes the shape of the next entry: its number of values and its tag. A zero bit means
// that both equal the previous entry's. If the round changes at this entry, a round marker precedes
// the shape. The marker looks like a shape with roundCode as its number of values.
func (c *Cursor) readShape() {
	if !c.bits.readBit() {
		return
	}
	values, tag := int(c.bits.read(shapeValuesBits)), int(c.bits.read(shapeTagBits))
	if values == roundCode && c.segment.header.hasRounds {
		c.readRound(tag)
		if !c.bits.readBit() {
			return
		}
		values, tag = int(c.bits.read(shapeValuesBits)), int(c.bits.read(shapeTagBits))
	}
	c.valueCount, c.tagIndex = values, tag
	switch {
	case c.valueCount > c.segment.header.columnCount:
		c.valueCount = 0
		c.fail("entry with more values than columns")
	case c.tagIndex > len(c.tags):
		c.fail("entry with an unknown tag")
	case c.tagIndex == 0:
		c.entry.Tag = ""
	default:
		c.entry.Tag = c.tags[c.tagIndex-1]
	}
}

// readRound sets the current round from the tag field of a round marker. The field holds the round
// itself, or longRound if the round follows in 32 bits.
func (c *Cursor) readRound(tagField int) {
	if c.entry.Round = uint32(tagField); tagField == longRound {
		c.entry.Round = uint32(c.bits.read(32))
	}
}

// readTime decodes the time of the next entry. The stream holds the difference between this entry's
// step and the previous step, in the width that the prefix selects from timeBits.
func (c *Cursor) readTime() {
	class := 0 // number of leading one bits, at most four
	for class < len(timeBits) && c.bits.readBit() {
		class++
	}
	if class > 0 {
		c.step += c.bits.readSigned(timeBits[class-1])
	}
	at := c.entry.At + Instant(c.step)
	if c.step < 0 || int64(at-c.segment.header.start) > c.segment.header.span {
		c.fail("time outside the span of the segment")
		return
	}
	c.entry.At = at
}

// readValue decodes the next value of a column. The cases are the prefixes in format.go: 0 for the
// same value, 10 for the current window, 110 for a new window, and 111 for a decimal step.
func (c *Cursor) readValue(state *columnState) float64 {
	switch {
	case !c.bits.readBit():
		return math.Float64frombits(state.previous)
	case !c.bits.readBit():
		c.readXORBits(state)
	case !c.bits.readBit():
		state.leading = int(c.bits.read(leadingBits))
		state.width = int(c.bits.read(widthBits)) + 1
		c.readXORBits(state)
	default:
		c.readDecimal(state)
	}
	return math.Float64frombits(state.previous)
}

// readXORBits reads as many bits as the column's window is wide, and XORs them into the column's
// previous value at the window's position.
func (c *Cursor) readXORBits(state *columnState) {
	if state.width == 0 || state.leading+state.width > 64 {
		c.fail("invalid bit window for a value")
		return
	}
	state.previous ^= c.bits.read(state.width) << (64 - state.leading - state.width)
}

// readDecimal reads a decimal step, which is a difference between two values (see decimal.go), and
// applies it to the column's previous value. It has nothing to do with c.step, which is a
// difference between two times.
func (c *Cursor) readDecimal(state *columnState) {
	step := decimalStep{decimals: int(c.bits.read(decimalsBits)), class: int(c.bits.read(unitClassBits))}
	step.units = c.bits.readSigned(unitBits[step.class])
	before := math.Float64frombits(state.previous)
	if !(math.Abs(before) < decimalMax) { // also true for NaN
		c.fail("decimal delta from a value that has no decimal encoding")
		return
	}
	state.previous = math.Float64bits(step.apply(before))
}

// finish checks that the decoder's final state matches the header.
func (c *Cursor) finish() {
	h := c.segment.header
	if c.entry.At != h.end() || c.step != h.step || c.valueCount != h.lastValueCount || c.tagIndex != h.lastTag ||
		c.entry.Round != h.lastRound || c.bits.off != h.streamBits {
		c.fail("the end of the stream does not match the header")
	}
}

func (c *Cursor) fail(reason string) {
	if c.err == nil {
		c.err = &CorruptError{Off: len(c.segment.data) - len(c.segment.stream) + c.bits.off/8, Reason: reason}
	}
}
