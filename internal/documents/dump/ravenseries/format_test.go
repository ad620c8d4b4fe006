package ravenseries_test

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/pierrec/lz4/v4"

	"github.com/rookerydb/rookery/internal/documents/dump/ravenseries"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
)

// sampleSegment returns a segment that uses every code. The first packedBytes of its bits are
// compressed. Each line of bits is one entry: whether it is deleted, its time, value and tag.
func sampleSegment(t testing.TB, packedBytes int) []byte {
	t.Helper()
	bits := strings.Join(strings.Fields(fmt.Sprintf(`
		0 %031b      11 %064b          11 0000000
		0 10 %07b    10 01100 000000 1 0
		1 0          0                 0
		0 110 %09b   11 1              10
		0 1111 %032b 0                 0
		0 1110 %012b 11 1              11 0000001`,
		5, math.Float64bits(2), 64+9, 256+99, uint32(1<<31+9999), 2048-1000)), "")
	stream := make([]byte, (len(bits)+7)/8)
	for i := range len(bits) {
		stream[i/8] |= (bits[i] - '0') << (7 - i%8)
	}
	var packed []byte
	if packedBytes > 0 {
		packed = make([]byte, lz4.CompressBlockBound(packedBytes))
		n, err := lz4.CompressBlock(stream[:packedBytes], packed, nil)
		if err != nil {
			t.Fatal(err)
		}
		packed = packed[:n]
	}
	tags := []byte("\x01a\x00\x02bc\x00\x03\x04\x02")
	var segment []byte
	for _, part := range []any{
		[]uint32{19355, 9110},
		[]uint16{6, uint16(len(tags))},
		[]byte{1, 1, 1, 0},
		[]float64{2, 3, 3, 2, 12},
		[]uint32{5, 0},
		tags,
		uint32(len(bits) - 8*packedBytes),
		[]uint16{uint16(len(packed)), uint16(packedBytes)},
		packed, stream[packedBytes:],
	} {
		var err error
		if segment, err = binary.Append(segment, binary.LittleEndian, part); err != nil {
			t.Fatal(err)
		}
	}
	return segment
}

func TestDecode_ReadsEveryCode(t *testing.T) {
	want := []timeseries.Entry{
		{At: 1005, Values: []float64{2}, Tag: "a"},
		{At: 1015, Values: []float64{3}, Tag: "a"},
		{At: 1025, Dead: true, Tag: "a"},
		{At: 1135, Values: []float64{2}},
		{At: 11245, Values: []float64{2}},
		{At: 20355, Values: []float64{3}, Tag: "bc"},
	}
	for _, packedBytes := range []int{0, 20} {
		got, err := ravenseries.Decode(sampleSegment(t, packedBytes), 1000)
		if diff := cmp.Diff(got, want); err != nil || diff != "" {
			t.Errorf("%d bytes packed: error %v, entries (-got +want):\n%s", packedBytes, err, diff)
		}
	}
}

func TestDecode_RejectsMismatches(t *testing.T) {
	segment := sampleSegment(t, 20)
	for name, offset := range map[string]int{
		"last time": 0, "entries": 8, "last tag": 12, "first": 16, "last": 24, "largest": 32, "smallest": 40, "sum": 48, "count": 56,
	} {
		changed := slices.Clone(segment)
		changed[offset] ^= 1
		if _, err := ravenseries.Decode(changed, 0); err == nil {
			t.Errorf("a segment with a wrong field %q was accepted", name)
		}
	}
	for n := range segment {
		if _, err := ravenseries.Decode(segment[:n], 0); err == nil {
			t.Errorf("the first %d bytes were accepted", n)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(sampleSegment(f, 0))
	f.Add(sampleSegment(f, 20))
	f.Fuzz(func(t *testing.T, segment []byte) {
		entries, _ := ravenseries.Decode(segment, 0)
		for i, e := range entries {
			if i > 0 && e.At < entries[i-1].At || e.Dead != (len(e.Values) == 0) {
				t.Fatalf("entry %d is invalid: %+v", i, e)
			}
		}
	})
}
