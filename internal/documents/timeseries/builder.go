package timeseries

import (
	"math"
	"math/bits"
	"slices"

	"github.com/rookerydb/rookery/internal/base/invariant"
)

// Builder builds a segment by appending entries. The zero value is an empty segment.
type Builder struct {
	header  header
	bits    bitWriter
	columns Columns
	states  []columnState
	tags    []string
	tagsLen int // encoded size of all tags, including their length bytes
}

// Reset empties b, and keeps its buffers.
func (b *Builder) Reset() {
	*b = Builder{
		bits:    bitWriter{buf: b.bits.buf[:0]},
		columns: b.columns[:0], states: b.states[:0], tags: b.tags[:0],
	}
}

// Resume resets b to continue segment s. It copies the bit stream without decoding it.
func (b *Builder) Resume(s Segment) {
	b.Reset()
	b.header = s.header
	b.bits.buf = append(b.bits.buf, s.stream...)
	b.bits.bits = s.header.streamBits
	for i := range s.header.columnCount {
		column, w := s.column(i)
		b.columns = append(b.columns, column)
		b.states = append(b.states, columnState{previous: math.Float64bits(column.Last), window: w})
	}
	b.tags = append(b.tags, s.tags()...)
	for _, tag := range b.tags {
		b.tagsLen += 1 + len(tag)
	}
}

// Len returns the number of entries in b, including dead ones.
func (b *Builder) Len() int { return b.header.entries }

// SizeBytes returns the current encoded size of the segment.
func (b *Builder) SizeBytes() int {
	return b.header.sizeBytes() + len(b.columns)*columnBytes + b.tagsLen + len(b.bits.buf)
}

// Append adds e, which must have passed Entry.check and must sort after all previous entries. It
// reports whether e fits. If it does not, b is unchanged. Any entry fits into an empty builder.
//
// The exact size of an entry is known only once it is encoded. Near the size limit, Append
// therefore saves a copy of b, encodes e, and restores the copy if the segment has become too
// large.
func (b *Builder) Append(e Entry) bool {
	if b.header.entries == 0 {
		b.header.start = e.At
	}
	if b.header.entries == EntriesMax || int64(e.At-b.header.start) > SpanMax {
		return false
	}
	tag, found := b.tagIndex(e.Tag)
	if tag > TagsMax {
		return false
	}
	if b.sizeBound(e, found) <= SegmentBytesMax {
		b.add(e, tag, found)
		return true
	}
	saved := b.clone()
	b.add(e, tag, found)
	if b.SizeBytes() <= SegmentBytesMax {
		return true
	}
	invariant.Assert(saved.header.entries > 0, "an entry does not fit into an empty segment")
	*b = saved
	return false
}

// AppendTo appends the encoded segment to dst. The segment must not be empty.
func (b *Builder) AppendTo(dst []byte) []byte {
	invariant.Assert(b.header.entries > 0, "the segment is empty")
	h := b.header
	h.columnCount, h.tagCount, h.streamBits = len(b.columns), len(b.tags), b.bits.bits
	dst = appendHeader(dst, h)
	for i, c := range b.columns {
		dst = appendColumn(dst, c, b.states[i].window)
	}
	for _, tag := range b.tags {
		dst = append(append(dst, byte(len(tag))), tag...)
	}
	return append(dst, b.bits.buf...)
}

// sizeBound returns an upper bound for the size of the segment after adding e.
func (b *Builder) sizeBound(e Entry, tagFound bool) int {
	bound := b.SizeBytes() + (shapeBits+timeBitsMax+len(e.Values)*valueBitsMax)/8 + 1
	bound += max(0, len(e.Values)-len(b.columns)) * columnBytes
	if !tagFound {
		bound += 1 + len(e.Tag)
	}
	if e.Round != b.header.lastRound {
		bound += roundsHeaderBytes - headerBytes + roundBitsMax/8 + 1
	}
	return bound
}

func (b *Builder) clone() Builder {
	saved := *b
	saved.bits.buf = slices.Clone(b.bits.buf)
	saved.columns, saved.states, saved.tags = slices.Clone(b.columns), slices.Clone(b.states), slices.Clone(b.tags)
	return saved
}

// tagIndex returns the 1-based index of a tag in the tag list, or the index that it would get. 0
// means no tag.
func (b *Builder) tagIndex(tag string) (index int, found bool) {
	if tag == "" {
		return 0, true
	}
	if last := b.header.lastTag; last > 0 && b.tags[last-1] == tag {
		return last, true
	}
	if i := slices.Index(b.tags, tag); i >= 0 {
		return i + 1, true
	}
	return len(b.tags) + 1, false
}

// add encodes e, whose tag has the given index.
func (b *Builder) add(e Entry, tag int, tagFound bool) {
	if !tagFound {
		b.tags = append(b.tags, e.Tag)
		b.tagsLen += 1 + len(e.Tag)
	}
	b.writeRound(e.Round)
	b.writeShape(len(e.Values), tag)
	b.writeTime(e.At)
	for i, v := range e.Values {
		if i == len(b.columns) {
			b.columns = append(b.columns, Column{})
			b.states = append(b.states, columnState{previous: math.Float64bits(v)})
		}
		b.columns[i].add(v)
		b.writeValue(&b.states[i], math.Float64bits(v))
	}
	b.header.entries++
	if !e.Dead {
		b.header.live++
	}
}

// writeRound writes a round marker if round differs from the previous entry's. The marker has the
// form of a shape (see writeShape), with roundCode in place of the number of values, and the round
// in place of the tag index. If the round is longRound or more, the marker holds longRound, and the
// round follows in 32 bits.
func (b *Builder) writeRound(round uint32) {
	if round == b.header.lastRound {
		return
	}
	b.bits.write(1<<(shapeBits-1)|roundCode<<shapeTagBits|uint64(min(round, longRound)), shapeBits)
	if round >= longRound {
		b.bits.write(uint64(round), 32)
	}
	b.header.hasRounds, b.header.lastRound, b.header.maxRound = true, round, max(b.header.maxRound, round)
}

// writeShape writes the entry's shape, which is its number of values and its tag index, or a single
// zero bit if both equal the previous entry's.
func (b *Builder) writeShape(values, tag int) {
	if values == b.header.lastValueCount && tag == b.header.lastTag {
		b.bits.write(0, 1)
		return
	}
	b.bits.write(1<<(shapeBits-1)|uint64(values)<<shapeTagBits|uint64(tag), shapeBits)
	b.header.lastValueCount, b.header.lastTag = values, tag
}

// writeTime encodes the entry's step, which is the time since the previous entry, as its difference
// from the previous step. It writes a zero bit if there is no difference, and otherwise a prefix
// that selects the smallest sufficient width in timeBits, followed by the difference.
func (b *Builder) writeTime(at Instant) {
	step := int64(at - b.header.end())
	invariant.Assert(step >= 0, "entries of a segment are out of order")
	deltaOfDelta := step - b.header.step
	b.header.span += step
	b.header.step = step
	if deltaOfDelta == 0 {
		b.bits.write(0, 1)
		return
	}
	class := 0
	for deltaOfDelta < -1<<(timeBits[class]-1) || deltaOfDelta >= 1<<(timeBits[class]-1) {
		class++
	}
	if class == len(timeBits)-1 {
		b.bits.write(1<<len(timeBits)-1, len(timeBits))
	} else {
		b.bits.write(1<<(class+2)-2, class+2) // class+1 one bits, then a zero bit
	}
	b.bits.write(uint64(deltaOfDelta), timeBits[class])
}

// writeValue encodes the bits of a value relative to the previous value of its column. An unchanged
// value is a single zero bit. Otherwise writeValue chooses among three forms, each with its own
// prefix:
//   - 10: the bits of the XOR of the two values that are in the column's current window. The window
//     is a range of bit positions, and must include all bits in which the values differ.
//   - 110: a new window, followed by the bits of the XOR in that window.
//   - 111: a decimal step, which is the difference between the values in units of their last
//     decimal.
//
// It takes the cheapest form, except that it tries a decimal step only if the XOR costs more than
// cheapWindowBits.
func (b *Builder) writeValue(state *columnState, value uint64) {
	prev := state.previous
	xor := value ^ prev
	state.previous = value
	if xor == 0 {
		b.bits.write(0, 1)
		return
	}
	leading := min(bits.LeadingZeros64(xor), 1<<leadingBits-1)
	w := window{leading: leading, width: 64 - leading - bits.TrailingZeros64(xor)}
	cost := 3 + newWindowBits + w.width
	reusesWindow := leading >= state.leading && leading+w.width <= state.leading+state.width && 2+state.width <= cost
	if reusesWindow {
		w, cost = state.window, 2+state.width
	}
	if cost > cheapWindowBits {
		if step, ok := findDecimalStep(math.Float64frombits(prev), math.Float64frombits(value)); ok && step.cost() < cost {
			b.writeDecimal(step)
			return
		}
	}
	if reusesWindow {
		b.bits.write(0b10, 2)
	} else {
		b.bits.write(0b110<<newWindowBits|uint64(w.leading)<<widthBits|uint64(w.width-1), 3+newWindowBits)
	}
	state.window = w
	b.bits.write(xor>>(64-w.leading-w.width), w.width)
}

// writeDecimal writes a decimal step: the prefix 111, the number of decimals, the index in unitBits
// of the width that the units need, and the units.
func (b *Builder) writeDecimal(s decimalStep) {
	b.bits.write(0b111<<(decimalsBits+unitClassBits)|uint64(s.decimals)<<unitClassBits|uint64(s.class), 3+decimalsBits+unitClassBits)
	b.bits.write(uint64(s.units), unitBits[s.class])
}
