package storage

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// sampleMarker is an example of the file that marks a compaction's replacement environment as
// complete. All bytes of its fields differ, so that a misplaced field is noticed.
var sampleMarker = swapMarker{
	old: [16]byte{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16},
	new: [16]byte{17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30, 31, 32}, sequence: 0x3132333435363738,
}

func TestSwapMarker_RoundTrips(t *testing.T) {
	got, err := decodeSwapMarker(appendSwapMarker(nil, sampleMarker))
	if err != nil || got != sampleMarker {
		t.Errorf("got %+v, %v, want %+v", got, err, sampleMarker)
	}
}

func TestSwapMarker_DetectsEveryFlippedBit(t *testing.T) {
	b := appendSwapMarker(nil, sampleMarker)
	for bit := range len(b) * 8 {
		b[bit/8] ^= 1 << (bit % 8)
		if _, err := decodeSwapMarker(b); err == nil {
			t.Fatalf("flipped bit %d was not detected", bit)
		}
		b[bit/8] ^= 1 << (bit % 8)
	}
}

// FuzzDecodeSwap checks that decodeSwapMarker never panics, and that every marker it accepts
// survives a round trip.
func FuzzDecodeSwap(f *testing.F) {
	f.Add(appendSwapMarker(nil, sampleMarker))
	f.Fuzz(func(t *testing.T, b []byte) {
		m, err := decodeSwapMarker(b)
		if err != nil {
			return
		}
		if again, err := decodeSwapMarker(appendSwapMarker(nil, m)); err != nil || again != m {
			t.Errorf("round trip of %+v = %+v, %v, want it unchanged", m, again, err)
		}
	})
}

// The table in docs/internals/format/swap.md must match the field offsets in swap_format.go.
func TestSwapMarker_MatchesDocumentedOffsets(t *testing.T) {
	doc, err := os.ReadFile("../../docs/internals/format/swap.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range []struct {
		off, bytes  int
		description string
	}{
		{swapMagicOff, 8, `magic: "rookswp1"`},
		{swapVersionOff, 4, fmt.Sprintf("version of the format: %d", swapVersion)},
		{swapOldOff, 16, "id of the environment that is replaced"},
		{swapNewOff, 16, "id of the environment that replaces it"},
		{swapSequenceOff, 8, "sequence of the newest header of the one that is replaced"},
		{swapChecksumOff, 8, "checksum: XXH3-64 of all before it"},
	} {
		if line := fmt.Sprintf("| %d | %d | %s |", row.off, row.bytes, row.description); !strings.Contains(string(doc), line) {
			t.Errorf("swap.md lacks the line %s", line)
		}
	}
	if string(appendSwapMarker(nil, sampleMarker)[:8]) != "rookswp1" {
		t.Error("the encoded marker does not start with rookswp1")
	}
}
