package ravenseries

import (
	"math"

	"github.com/rookerydb/rookery/internal/documents/timeseries"
)

// bitReader reads bits, starting with the highest bit of each byte.
type bitReader struct {
	data     []byte
	pos, end int  // in bits
	failed   bool // a read was invalid, and returned 0
}

func (r *bitReader) read(n int) (v uint64) {
	if n > r.end-r.pos {
		r.failed = true
		return 0
	}
	for n > 0 {
		used := r.pos % 8
		take := min(n, 8-used)
		v = v<<take | uint64(r.data[r.pos/8]<<used>>(8-take))
		r.pos += take
		n -= take
	}
	return v
}

// readPrefix reads up to limit bits, stops after the first 0, and returns the number of ones.
func (r *bitReader) readPrefix(limit int) (ones int) {
	for ones < limit && r.read(1) == 1 {
		ones++
	}
	return ones
}

// entryDecoder holds the previous entry, relative to which the next entry is encoded.
type entryDecoder struct {
	bits    bitReader
	offset  int64 // milliseconds after the baseline
	delta   int64 // milliseconds between the last two entries
	columns []column
	tags    []string
	tag     int // index into tags, or noTag
}

// column holds the previous value of a column, and the zero bits at both ends of its last XOR.
type column struct {
	value             uint64
	leading, trailing int
}

// decodeAll decodes count entries, which must use up the bits exactly.
func (d *entryDecoder) decodeAll(count int, baseline timeseries.Instant) ([]timeseries.Entry, error) {
	const firstOffsetBits = 31
	var entries []timeseries.Entry
	for i := range count {
		e := timeseries.Entry{Dead: d.bits.read(1) == 1}
		if i == 0 {
			d.offset = int64(d.bits.read(firstOffsetBits))
		} else {
			d.delta += d.readDeltaOfDeltas()
			d.offset += d.delta
		}
		e.At = baseline + timeseries.Instant(d.offset)
		values := d.readValues()
		e.Tag = d.readTag()
		if d.bits.failed || d.delta < 0 || e.At > timeseries.InstantMax || !e.Dead && len(values) == 0 {
			return nil, errLayout
		}
		if !e.Dead {
			e.Values = values
		}
		entries = append(entries, e)
	}
	if d.bits.pos != d.bits.end {
		return nil, errLayout
	}
	return entries, nil
}

func (d *entryDecoder) readDeltaOfDeltas() int64 {
	widths := [...]int{0, 7, 9, 12, 32}
	width := widths[d.bits.readPrefix(len(widths)-1)]
	if width == 0 {
		return 0
	}
	change := int64(d.bits.read(width)) - 1<<(width-1)
	if change >= 0 {
		change++ // Zero has its own code.
	}
	return change
}

func (d *entryDecoder) readValues() []float64 {
	const unchanged, newWindow = 0, 1
	values := make([]float64, len(d.columns))
	for i := range d.columns {
		c := &d.columns[i]
		code := d.bits.readPrefix(2)
		if code == newWindow {
			c.leading = int(d.bits.read(5))
			c.trailing = 64 - c.leading - int(d.bits.read(6)+1)
		}
		if c.trailing < 0 {
			d.bits.failed = true
			return nil
		}
		if code != unchanged {
			c.value ^= d.bits.read(64-c.leading-c.trailing) << c.trailing
		}
		values[i] = math.Float64frombits(c.value)
	}
	return values
}

func (d *entryDecoder) readTag() string {
	const cleared, numbered = 1, 2
	switch d.bits.readPrefix(2) {
	case cleared:
		d.tag = noTag
	case numbered:
		d.tag = int(d.bits.read(7))
	}
	if d.tag < len(d.tags) {
		return d.tags[d.tag]
	}
	if d.tag != noTag {
		d.bits.failed = true
	}
	return ""
}
