package timeseries_test

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"pgregory.net/rapid"
)

// second is one second in milliseconds, the unit of timeseries.Instant.
const second = 1000

// start is the time at which the tests' series begin: 2024-01-02T03:04:05.678Z. None of its parts,
// from the year to the millisecond, is zero.
const start timeseries.Instant = 1_704_164_645_678

// buildSegment encodes entries into one segment, and fails the test if they do not fit.
func buildSegment(t tb, entries ...timeseries.Entry) []byte {
	t.Helper()
	var b timeseries.Builder
	for i, e := range entries {
		if !b.Append(e) {
			t.Fatalf("entry %d does not fit into the segment", i)
		}
	}
	return b.AppendTo(nil)
}

// readSegment opens a segment, checks it, and returns its entries.
func readSegment(t tb, data []byte) []timeseries.Entry {
	t.Helper()
	s, err := timeseries.Open(data)
	if err != nil {
		t.Fatalf("%v", err)
	}
	if err := s.Check(); err != nil {
		t.Fatalf("%v", err)
	}
	var list []timeseries.Entry
	c := s.Cursor()
	for c.Next() {
		list = append(list, c.Entry().Clone())
	}
	return list
}

func TestSegment_KeepsEveryBitOfValues(t *testing.T) {
	specialValues := []float64{
		0, math.Copysign(0, -1), math.NaN(), math.Float64frombits(0x7ff0_0000_0000_0001), math.Float64frombits(0xfff8_0000_dead_beef),
		math.Inf(1), math.Inf(-1), math.MaxFloat64, math.SmallestNonzeroFloat64, 1, -1, 1, 1,
	}
	var want []timeseries.Entry
	for i, v := range specialValues {
		want = append(want, timeseries.Entry{At: start + timeseries.Instant(i), Values: []float64{v, specialValues[len(specialValues)-1-i]}})
	}
	wantEntries(t, readSegment(t, buildSegment(t, want...)), want)
}

// Every value is encoded after every other, in segments of 100 entries. The values include the edge
// cases of decimal steps: magnitudes around decimalMax (1e12), the largest step of 18 bits
// (131.071) and one beyond it, and numbers with more than three decimals.
func TestSegment_KeepsEveryBitOfDecimals(t *testing.T) {
	values := []float64{
		0, math.Copysign(0, -1), 0.1, 0.2, 0.30000000000000004, 0.3, -0.001, 999_999_999_999.999, 1e12, -1e12, 1e12 - 1,
		131.071, 262.143, 0, 0.0005, 99.99, 100,
	}
	var want []timeseries.Entry
	for i, a := range values {
		for j, b := range values {
			at := start + timeseries.Instant(2*(i*len(values)+j))
			want = append(want, timeseries.Entry{At: at, Values: []float64{a}}, timeseries.Entry{At: at + 1, Values: []float64{b}})
		}
	}
	for len(want) > 0 {
		n := min(100, len(want))
		wantEntries(t, readSegment(t, buildSegment(t, want[:n]...)), want[:n])
		want = want[n:]
	}
}

// Round 126 is the highest that fits into a round marker. From 127 on, the round follows in 32
// bits.
func TestSegment_KeepsRounds(t *testing.T) {
	want := []timeseries.Entry{
		{At: start, Values: []float64{1}},
		{At: start + 1, Values: []float64{1, 2}, Tag: "a", Round: 126},
		{At: start + 2, Values: []float64{1, 2}, Tag: "a", Round: 127},
		{At: start + 3, Dead: true, Round: math.MaxUint32},
		{At: start + 4, Values: []float64{1, 2}, Tag: "a", Round: 1},
		{At: start + 5, Values: []float64{1, 2}, Tag: "a", Round: 1},
	}
	wantEntries(t, readSegment(t, buildSegment(t, want...)), want)
	wantEntries(t, readSegment(t, buildSegment(t, want[0])), want[:1])
	if withoutRound := buildSegment(t, want[0]); withoutRound[0] != 1 {
		t.Errorf("a segment without rounds has version %d, want 1", withoutRound[0])
	}
	var b timeseries.Builder
	for _, e := range want { // append each entry to a resumed segment
		if b.Len() > 0 {
			s, err := timeseries.Open(b.AppendTo(nil))
			must(t, err)
			b.Resume(s)
		}
		b.Append(e)
	}
	wantEntries(t, readSegment(t, b.AppendTo(nil)), want)
}

func TestSegment_KeepsDifferentShapes(t *testing.T) {
	want := []timeseries.Entry{
		{At: start, Dead: true},
		{At: start + 1, Values: []float64{1, 2, 3}, Tag: "a"},
		{At: start + 2, Values: []float64{1}},
		{At: start + 3, Values: make([]float64, timeseries.ValuesMax), Tag: strings.Repeat("b", timeseries.TagBytesMax)},
		{At: start + 4, Tag: "c", Dead: true},
		{At: start + 5, Values: []float64{1, 2}, Tag: "a"},
		{At: start + math.MaxInt32, Values: []float64{4, 2}, Tag: "a"},
	}
	data := buildSegment(t, want...)
	wantEntries(t, readSegment(t, data), want)
	s, _ := timeseries.Open(data)
	if s.Entries() != 7 || s.LiveEntries() != 5 || s.Start() != start || s.End() != start+math.MaxInt32 {
		t.Errorf("segment has %d entries, %d live, from %v to %v; want 7, 5, from start to start+MaxInt32", s.Entries(), s.LiveEntries(), s.Start(), s.End())
	}
	if got, want := s.Columns()[0], (timeseries.Column{First: 1, Last: 4, Min: 0, Max: 4, Sum: 7, Count: 5}); got != want {
		t.Errorf("column 0: %+v, want %+v", got, want)
	}
}

// drawEntries returns sorted entries that vary in their number of values, tag and round, with time
// steps of all encoded widths.
func drawEntries(t *rapid.T) []timeseries.Entry {
	at := timeseries.Instant(rapid.Int64Range(-1e12, 1e12).Draw(t, "start"))
	decimal := rapid.Custom(func(t *rapid.T) float64 {
		return float64(rapid.IntRange(-300_000, 300_000).Draw(t, "units")) / rapid.SampledFrom([]float64{1, 10, 100, 1000, 1e4}).Draw(t, "power")
	})
	value := rapid.OneOf(rapid.Float64(), decimal, rapid.SampledFrom([]float64{0, 1, 1, 2, 71.25, math.NaN(), math.Inf(-1)}))
	step := rapid.OneOf(rapid.Int64Range(1, 3), rapid.Just[int64](second), rapid.Int64Range(1, 5000), rapid.Int64Range(1, 1<<28))
	return rapid.SliceOfN(rapid.Custom(func(t *rapid.T) timeseries.Entry {
		at += timeseries.Instant(step.Draw(t, "step"))
		e := timeseries.Entry{At: at, Dead: rapid.IntRange(0, 4).Draw(t, "dead") == 0, Round: rapid.SampledFrom([]uint32{0, 0, 0, 1, 127}).Draw(t, "round")}
		if !e.Dead {
			e.Values = rapid.SliceOfN(value, 1, rapid.SampledFrom([]int{1, 1, 2, 5, 32}).Draw(t, "columns")).Draw(t, "values")
			e.Tag = rapid.SampledFrom([]string{"", "", "a", "b", "watches/1"}).Draw(t, "tag")
		}
		return e
	}), 1, 60).Draw(t, "entries")
}

// Resuming the builder after each entry yields the same bytes as building without interruption.
func TestBuilder_ResumeYieldsSameBytes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var uninterrupted, resumed timeseries.Builder
		var want []timeseries.Entry
		for _, e := range drawEntries(t) {
			if !uninterrupted.Append(e) {
				break
			}
			if !resumed.Append(e) {
				t.Fatalf("the resumed builder rejected an entry that the uninterrupted one accepted")
			}
			want = append(want, e)
			s, err := timeseries.Open(resumed.AppendTo(nil))
			if err != nil {
				t.Fatalf("%v", err)
			}
			resumed.Resume(s)
		}
		if got, want := resumed.AppendTo(nil), uninterrupted.AppendTo(nil); !slices.Equal(got, want) {
			t.Fatalf("after resuming:\n% x\nwant\n% x", got, want)
		}
		wantEntries(t, readSegment(t, uninterrupted.AppendTo(nil)), want)
	})
}

// No segment exceeds the size limit, a rejected entry leaves no trace, and little space is wasted.
// The values are random bits, which do not compress. The test allows 12 unused bytes per column, a
// little more than one such value takes.
func TestBuilder_FillsUpToSizeLimit(t *testing.T) {
	for _, columns := range []int{1, 5, timeseries.ValuesMax} {
		var b timeseries.Builder
		var want []timeseries.Entry
		xorshift := uint64(88172645463325252)
		for {
			e := timeseries.Entry{At: start + timeseries.Instant(len(want)), Tag: fmt.Sprint("t", len(want)%3)}
			for range columns {
				xorshift ^= xorshift << 13
				xorshift ^= xorshift >> 7
				xorshift ^= xorshift << 17
				e.Values = append(e.Values, math.Float64frombits(xorshift))
			}
			if !b.Append(e) {
				break
			}
			want = append(want, e)
		}
		data := b.AppendTo(nil)
		if len(data) != b.SizeBytes() || len(data) > timeseries.SegmentBytesMax || len(data) < timeseries.SegmentBytesMax-12*columns {
			t.Errorf("%d columns: the segment has %d bytes, want Builder.SizeBytes(), and at most 12 bytes per column below SegmentBytesMax", columns, len(data))
		}
		wantEntries(t, readSegment(t, data), want)
	}
}

func TestBuilder_FitsLargestEntry(t *testing.T) {
	e := timeseries.Entry{At: start, Values: make([]float64, timeseries.ValuesMax), Tag: strings.Repeat("t", timeseries.TagBytesMax)}
	for i := range e.Values {
		e.Values[i] = math.Float64frombits(0x3fe5_5555_5555_5555 * uint64(i+1))
	}
	wantEntries(t, readSegment(t, buildSegment(t, e)), []timeseries.Entry{e})
}

// The limits are SpanMax, TagsMax and SegmentBytesMax. Dead entries at regular times take two bits
// each, so about 8,000 of them fill a segment.
func TestBuilder_RejectsEntriesBeyondLimits(t *testing.T) {
	var b timeseries.Builder
	b.Append(timeseries.Entry{At: start, Values: []float64{1}})
	if b.Append(timeseries.Entry{At: start + timeseries.SpanMax + 1, Values: []float64{1}}) {
		t.Error("accepted an entry beyond the span")
	}
	for i := range timeseries.TagsMax + 1 {
		e := timeseries.Entry{At: start + timeseries.Instant(i) + 1, Values: []float64{1}, Tag: fmt.Sprint(i)}
		if got, want := b.Append(e), i < timeseries.TagsMax; got != want {
			t.Errorf("Append() with tag number %d = %v, want true only up to TagsMax", i+1, got)
		}
	}
	b.Reset()
	for b.Append(timeseries.Entry{At: start + timeseries.Instant(b.Len()), Dead: true}) {
	}
	if b.Len() < 7000 || b.Len() >= timeseries.EntriesMax {
		t.Errorf("%d dead entries fit, want at least 7000, and the size limit reached before EntriesMax", b.Len())
	}
}

// A flipped bit never causes a panic or an error other than a *CorruptError, although it may go
// unnoticed, because a segment has no checksum. A truncated segment or an invalid header field is
// always rejected.
func TestOpen_RejectsCorruption(t *testing.T) {
	data := buildSegment(t,
		timeseries.Entry{At: start, Values: []float64{1, 2}, Tag: "a"}, timeseries.Entry{At: start + 5, Values: []float64{3}})
	for i := range data {
		for bit := range 8 {
			bad := slices.Clone(data)
			bad[i] ^= 1 << bit
			s, err := timeseries.Open(bad)
			if err == nil {
				err = s.Check()
			}
			var corruptErr *timeseries.CorruptError
			if err != nil && (!errors.As(err, &corruptErr) || fault.Of(err) != fault.Corrupt || corruptErr.Error() == "") {
				t.Errorf("byte %d, bit %d flipped: got %v, want no error or a CorruptError", i, bit, err)
			}
		}
		if _, err := timeseries.Open(data[:i]); err == nil {
			t.Errorf("Open() of the first %d bytes succeeded, want an error", i)
		}
	}
	// Open itself checks the header fields. The map has an invalid byte for each of these offsets:
	// 0 version, 1 columns, 2 entries, 4 live entries, 12 start, 17 span, 18 step, 22 values of the
	// last entry, 23 its tag, 24 tags, 25 length of the stream.
	for off, value := range map[int]byte{0: 2, 1: 33, 2: 200, 4: 9, 12: 0x7f, 17: 0xff, 18: 99, 22: 3, 23: 2, 24: 3, 25: 0} {
		bad := slices.Clone(data)
		bad[off] = value
		if _, err := timeseries.Open(bad); err == nil {
			t.Errorf("Open() with the value %d at offset %d succeeded, want an error", value, off)
		}
	}
}

// With a valid header, a random stream yields entries in order, followed by a *CorruptError or no
// error. The stream follows the header of 27 bytes and a block of 44 bytes for each column.
func TestCursor_StopsAtCorruptStream(t *testing.T) {
	var b timeseries.Builder
	for i := range 20 {
		e := timeseries.Entry{At: start + timeseries.Instant(i*i*70_000), Values: []float64{float64(i) / 7, 1e300}[:1+i%2]}
		b.Append(e)
	}
	data := b.AppendTo(nil)
	s, _ := timeseries.Open(data)
	streamOff := 27 + 44*len(s.Columns())
	r := rand.New(rand.NewPCG(5, 6))
	reasonCounts := map[string]int{}
	for range 20_000 {
		for i := streamOff; i < len(data); i++ {
			// with fewer one bits, times are more often in range
			data[i] = byte(r.Uint32()) & byte(r.Uint32()|r.Uint32())
		}
		s, err := timeseries.Open(data)
		must(t, err)
		prev := timeseries.Instant(math.MinInt64)
		c := s.Cursor()
		for c.Next() {
			if e := c.Entry(); e.At <= prev || e.At < s.Start() || e.At > s.End() || len(e.Values) > 2 || e.Dead != (len(e.Values) == 0) {
				t.Fatalf("got entry %+v after %v, want a well-formed entry in order and within the segment's span", e, prev)
			}
			prev = c.Entry().At
		}
		var corruptErr *timeseries.CorruptError
		if c.Err() != nil && !errors.As(c.Err(), &corruptErr) {
			t.Fatal(c.Err())
		}
		if corruptErr != nil {
			reasonCounts[corruptErr.Reason]++
		}
	}
	for _, reason := range []string{
		"invalid bit window for a value", "entries out of order", "entry with more values than columns", "entry with an unknown tag",
		"time outside the span of the segment", "decimal delta from a value that has no decimal encoding",
	} {
		if reasonCounts[reason] == 0 {
			t.Errorf("no random stream failed with the reason %s; reasons seen: %v", reason, reasonCounts)
		}
	}
}

// A time is stored as the difference between consecutive time steps, in one of several bit widths.
// The test uses differences at and around the largest that each width can hold.
func TestSegment_KeepsStepsOfAllWidths(t *testing.T) {
	for _, width := range []int{1, 7, 12, 20, 31} {
		for offset := timeseries.Instant(-2); offset <= 2; offset++ {
			largeStep := max(timeseries.Instant(1)<<(width-1)+offset, 0)
			for _, steps := range [][]timeseries.Instant{{largeStep + 1, 2 * largeStep, 5}, {1, largeStep, 1, 1}, {largeStep/2 + 1, 1, 1}} {
				want := []timeseries.Entry{{At: start, Values: []float64{1}}}
				for _, step := range steps {
					if at := want[len(want)-1].At + max(step, 1); at-start <= timeseries.SpanMax {
						want = append(want, timeseries.Entry{At: at, Values: []float64{1}})
					}
				}
				wantEntries(t, readSegment(t, buildSegment(t, want...)), want)
			}
		}
	}
}

// FuzzDecode checks that no input makes the decoder panic, that a valid segment yields as many
// entries as its header says, and that appending to it leaves these entries unchanged.
func FuzzDecode(f *testing.F) {
	f.Add(buildSegment(f, timeseries.Entry{At: start, Values: []float64{1.5, math.NaN()}, Tag: "watches/1"}, timeseries.Entry{At: start + second, Dead: true}))
	f.Add(buildSegment(f, timeseries.Entry{At: start, Values: []float64{1}}, timeseries.Entry{At: start + second, Values: []float64{1.25}},
		timeseries.Entry{At: start + 3*second, Values: []float64{7, 8, 9}, Tag: "b"}))
	f.Fuzz(func(t *testing.T, input []byte) {
		s, err := timeseries.Open(input)
		if err != nil {
			return
		}
		var list []timeseries.Entry
		c := s.Cursor()
		for c.Next() {
			list = append(list, c.Entry().Clone())
		}
		if c.Err() != nil || s.Check() != nil {
			return
		}
		if len(list) != s.Entries() {
			t.Fatalf("%d entries, the header says %d", len(list), s.Entries())
		}
		var b timeseries.Builder // any valid segment can be resumed
		b.Resume(s)
		if b.Append(timeseries.Entry{At: s.End() + 1, Values: []float64{42}}) {
			wantEntries(t, readSegment(t, b.AppendTo(nil))[:len(list)], list)
		}
	})
}
