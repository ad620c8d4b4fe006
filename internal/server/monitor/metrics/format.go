package metrics

import (
	"bytes"
	"compress/flate"
	"encoding/binary"
	"io"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// The encoding of a History, which docs/internals/format/metrics.md describes.
const (
	formatVersion = 1
	headerBytes   = 5 // the version, and the length of the compressed body

	// encodedBytesMax limits the body before compression, and encodedSamplesMax and encodedSeriesMax
	// limit its content. They bound the memory that decoding takes.
	encodedBytesMax   = 64 << 20
	encodedSamplesMax = 4096
	encodedSeriesMax  = 1 << 19
)

// The flags of an encoded change.
const (
	flagAbsent  = 1 << iota
	flagFloat   // the value has 8 bytes; otherwise it is an integer difference to the previous value
	flagNote    // a note follows; otherwise the note is unchanged
	flagSummary // a summary follows; otherwise it is zero
	flagsEnd
)

// Selection selects a part of a History. The zero value selects everything.
type Selection struct {
	After   time.Time       // only later samples
	Include func(Name) bool // nil means all metrics
}

// AppendHistory appends the encoding of the selected part of h. The latest snapshot becomes the last
// sample. Histograms keep only their Summary. Any goroutine may encode a History.
func AppendHistory(dst []byte, h *History, selection Selection) ([]byte, error) {
	part := h.extract(selection)
	body := binary.AppendUvarint(nil, uint64(len(part.times)))
	var previous int64
	for _, at := range part.times {
		body = binary.AppendVarint(body, at.UnixNano()-previous)
		previous = at.UnixNano()
	}
	seriesCount := 0
	for _, name := range slices.Sorted(maps.Keys(part.tracks)) {
		body = appendString(body, string(name))
		body = binary.AppendUvarint(body, uint64(len(part.tracks[name])))
		for _, labels := range part.Labels(name) {
			for _, label := range labels {
				body = appendString(body, label)
			}
			body = part.appendTrack(body, part.tracks[name][labels])
			seriesCount++
		}
	}
	if len(body) > encodedBytesMax || len(part.times) > encodedSamplesMax || seriesCount > encodedSeriesMax {
		return dst, fault.Errorf(fault.TooLarge, "the history of %d series is too large to encode", seriesCount)
	}
	return appendCompressed(dst, body), nil
}

// extract returns the selected samples, followed by the latest snapshot if it is not a sample.
// Unlike Record, it never appends to the arrays of h.
func (h *History) extract(selection Selection) *History {
	at := h.latest.At.UTC()
	if !at.After(selection.After) {
		return &History{}
	}
	part := &History{times: h.Times()[h.firstSampleFrom(selection.After.Add(1)):], tracks: map[Name]map[Labels]track{}}
	isSampled := h.firstSampleFrom(at) < len(h.times)
	if !isSampled {
		part.times = append(part.times, at)
	}
	for _, name := range slices.AppendSeq(slices.Collect(maps.Keys(h.tracks)), maps.Keys(h.latest.Series)) {
		if part.tracks[name] != nil || selection.Include != nil && !selection.Include(name) {
			continue
		}
		tracks := make(map[Labels]track, len(h.tracks[name]))
		for labels, t := range h.tracks[name] {
			t = t.trim(part.times[0], at.Add(1))
			t.changes = slices.Clip(t.changes)
			tracks[labels] = t
		}
		if !isSampled {
			addSample(tracks, at, h.latest.ByLabels(name))
		}
		for labels, t := range tracks {
			tracks[labels] = t.trim(part.times[0], at.Add(1)) // the new sample may be the only one
		}
		part.tracks[name] = tracks
	}
	return part
}

// addSample adds one sample to the tracks of a metric.
func addSample(tracks map[Labels]track, at time.Time, sample map[Labels]Series) {
	for labels, t := range tracks {
		if _, present := sample[labels]; !present {
			t.add(at, 0, detail{absent: true})
			tracks[labels] = t
		}
	}
	for labels, series := range sample {
		t := tracks[labels]
		t.add(at, series.Value, detail{note: series.Note, summary: t.summarize(series.Distribution)})
		tracks[labels] = t
	}
}

func (h *History) appendTrack(dst []byte, t track) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(t.changes)))
	var previous change
	nextSample := 0
	for _, c := range t.changes {
		sample := h.firstSampleFrom(time.Unix(0, c.unixNano))
		dst = binary.AppendUvarint(dst, uint64(sample-nextSample))
		dst = appendChange(dst, c, previous)
		previous, nextSample = c, sample+1
	}
	return dst
}

func appendChange(dst []byte, c, previous change) []byte {
	flagsOffset := len(dst)
	dst = append(dst, 0)
	d := c.details()
	if d.absent {
		dst[flagsOffset] |= flagAbsent
	}
	if isSmallInteger(c.value) && isSmallInteger(previous.value) {
		dst = binary.AppendVarint(dst, int64(c.value-previous.value))
	} else {
		dst[flagsOffset] |= flagFloat
		dst = appendFloats(dst, c.value)
	}
	if d.note != previous.details().note {
		dst[flagsOffset] |= flagNote
		dst = appendString(dst, d.note)
	}
	if d.summary != (Summary{}) {
		dst[flagsOffset] |= flagSummary
		dst = appendFloats(dst, d.summary.Sum, d.summary.P50, d.summary.P99)
	}
	return dst
}

// isSmallInteger reports whether v is an integer whose difference to another such integer is exact.
func isSmallInteger(v float64) bool { return v == math.Trunc(v) && math.Abs(v) < 1<<52 }

func appendString(dst []byte, s string) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(s))), s...)
}

func appendFloats(dst []byte, values ...float64) []byte {
	for _, v := range values {
		dst = binary.LittleEndian.AppendUint64(dst, math.Float64bits(v))
	}
	return dst
}

func appendCompressed(dst, body []byte) []byte {
	var compressed bytes.Buffer
	// None of these calls can fail: the level is valid, and a Buffer accepts every write.
	w, _ := flate.NewWriter(&compressed, flate.DefaultCompression)
	_, _ = w.Write(body)
	_ = w.Close()
	dst = binary.LittleEndian.AppendUint32(append(dst, formatVersion), uint32(compressed.Len()))
	return append(dst, compressed.Bytes()...)
}

// DecodeHistory decodes the History at the start of src. It keeps metrics that this build does not
// define.
func DecodeHistory(src []byte) (h *History, rest []byte, err error) {
	if len(src) > 0 && src[0] != formatVersion {
		return nil, nil, fault.Errorf(fault.Corrupt, "the metrics have format %d, and this build reads format %d", src[0], formatVersion)
	}
	if len(src) < headerBytes || int64(binary.LittleEndian.Uint32(src[1:])) > int64(len(src)-headerBytes) {
		return nil, nil, fault.Errorf(fault.Corrupt, "the metrics are truncated")
	}
	end := headerBytes + int(binary.LittleEndian.Uint32(src[1:]))
	body, err := io.ReadAll(io.LimitReader(flate.NewReader(bytes.NewReader(src[headerBytes:end])), encodedBytesMax+1))
	d := decoder{rest: body, failed: err != nil || len(body) > encodedBytesMax}
	h = d.history()
	if d.failed {
		return nil, nil, fault.Errorf(fault.Corrupt, "the metrics are damaged")
	}
	return h, src[end:], nil
}

// decoder consumes an uncompressed body. After a failure, all counts are zero.
type decoder struct {
	rest   []byte
	failed bool
}

func (d *decoder) history() *History {
	h := &History{tracks: map[Name]map[Labels]track{}}
	var previous int64
	for i := range d.count(encodedSamplesMax) {
		at := previous + d.varint()
		if i > 0 && at <= previous || at == math.MaxInt64 {
			d.failed = true
		}
		h.times = append(h.times, time.Unix(0, at).UTC())
		previous = at
	}
	for seriesLeft := encodedSeriesMax; len(d.rest) > 0 && !d.failed; {
		name := Name(d.text())
		for n := d.count(seriesLeft); n > 0 && !d.failed; n-- {
			var labels Labels
			for i := range labels {
				labels[i] = d.text()
			}
			if h.tracks[name] == nil {
				h.tracks[name] = map[Labels]track{}
			}
			h.tracks[name][labels] = d.track(h.times)
			seriesLeft--
		}
	}
	return h.Until(time.Unix(0, previous))
}

func (d *decoder) track(times []time.Time) track {
	var t track
	var value float64
	var note string
	for range d.count(len(times)) {
		skipped := d.count(len(times) - 1)
		flags := d.count(flagsEnd - 1)
		if d.failed {
			break
		}
		if flags&flagFloat != 0 {
			value = d.float()
		} else {
			value += float64(d.varint())
		}
		if flags&flagNote != 0 {
			note = d.text()
		}
		details := detail{absent: flags&flagAbsent != 0, note: note}
		if flags&flagSummary != 0 {
			details.summary = Summary{Sum: d.float(), P50: d.float(), P99: d.float()}
		}
		t.add(times[skipped], value, details)
		times = times[skipped+1:]
	}
	return t
}

// count consumes an unsigned integer that must not exceed limit.
func (d *decoder) count(limit int) int {
	v, n := binary.Uvarint(d.rest)
	if d.failed || n <= 0 || limit < 0 || v > uint64(limit) {
		d.failed = true
		return 0
	}
	d.rest = d.rest[n:]
	return int(v)
}

func (d *decoder) varint() int64 {
	v, n := binary.Varint(d.rest)
	if n <= 0 {
		d.failed = true
		return 0
	}
	d.rest = d.rest[n:]
	return v
}

func (d *decoder) take(n int) []byte {
	if n > len(d.rest) {
		d.failed = true
		return make([]byte, n)
	}
	b := d.rest[:n]
	d.rest = d.rest[n:]
	return b
}

func (d *decoder) text() string   { return string(d.take(d.count(len(d.rest)))) }
func (d *decoder) float() float64 { return math.Float64frombits(binary.LittleEndian.Uint64(d.take(8))) }
