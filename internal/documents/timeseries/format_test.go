package timeseries_test

import (
	"encoding/hex"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
)

// The offsets and widths in docs/internals/format/timeseries.md match the code. The regular
// expression matches the table rows "| offset | bytes | field | meaning |". A row without a field
// marks the end of a part, such as "end of the column", and its offset is the size of that part.
func TestFormat_MatchesDocumentation(t *testing.T) {
	page, err := os.ReadFile("../../../docs/internals/format/timeseries.md")
	must(t, err)
	got := map[string]int{}
	for _, row := range regexp.MustCompile(`(?m)^\| (\d+) \| [^|]*\| ([^|]*)\| ([^|]*)\|`).FindAllStringSubmatch(string(page), -1) {
		field := strings.TrimSpace(row[2])
		if field == "" {
			field = strings.TrimPrefix(strings.TrimSpace(row[3]), "end of the ")
		}
		got[field], _ = strconv.Atoi(row[1])
	}
	if diff := cmp.Diff(timeseries.Layout, got); diff != "" {
		t.Errorf("offsets (-code +document):\n%s", diff)
	}
	for name, widths := range timeseries.Widths {
		line := fmt.Sprintf("- Widths of %s: %s.", name, strings.Trim(strings.Join(strings.Fields(fmt.Sprint(widths)), ", "), "[]"))
		if !strings.Contains(string(page), line) {
			t.Errorf("docs/internals/format/timeseries.md does not contain %q", line)
		}
	}
}

// TestFormat_Bytes pins the encoding of a version 1 segment that has a tag, a dead entry, and times
// and values of several widths. If it fails, existing databases can no longer be read.
func TestFormat_Bytes(t *testing.T) {
	data := buildSegment(t,
		timeseries.Entry{At: 0, Values: []float64{1}},
		timeseries.Entry{At: 1000, Values: []float64{2}, Tag: "ab"},
		timeseries.Entry{At: 2000, Values: []float64{math.Pi}, Tag: "ab"},
		timeseries.Entry{At: 2001, Values: []float64{100.25}, Tag: "ab"},
		timeseries.Entry{At: 900_000, Values: []float64{100.5}, Tag: "ab"},
		timeseries.Entry{At: 900_001, Dead: true},
	)
	if got := hex.EncodeToString(data); got != segmentHex {
		t.Errorf("got\n%s\nwant\n%s", got, segmentHex)
	}
}

// segmentHex consists of the header, one column, one tag and the stream.
const segmentHex = "0101060005000000000000000000a1bb0d00010000000000010a01" +
	"000000000000f03f0000000000205940000000000000f03f0000000000205940b41051ed87dc694005001202" +
	"026162" +
	"820082071f47009998490fdaa22168db067d84bdef000db3ced2078003fffc930c80"

// TestFormat_BytesWithRounds is like TestFormat_Bytes, for version 2. Round 2 fits into the round
// marker, and round 300 needs the 32-bit form.
func TestFormat_BytesWithRounds(t *testing.T) {
	data := buildSegment(t,
		timeseries.Entry{At: 0, Values: []float64{1}},
		timeseries.Entry{At: 1000, Values: []float64{1}, Round: 2},
		timeseries.Entry{At: 2000, Dead: true, Round: 300},
	)
	if got := hex.EncodeToString(data); got != roundsHex {
		t.Errorf("got\n%s\nwant\n%s", got, roundsHex)
	}
}

const roundsHex = "0201030002000000000000000000d0070000e80300000000006c002c0100002c010000000000000000f03f000000000000f03f000000000000f03f000000000000f03f0000000000000040020000008200fe098fa1fff8000009640000"

// The test also checks that DecodeKey rejects keys that are too short, too long or after
// InstantMax, and that an Instant is formatted as clients expect.
func TestKey_EncodingPreservesOrder(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	keys := []timeseries.Key{{At: timeseries.InstantMin}, {At: -1}, {At: 0}, {At: 0, Tag: "a"}, {At: 0, Tag: "b"}, {At: timeseries.InstantMax}}
	for range 100 {
		keys = append(keys, timeseries.Key{At: timeseries.Instant(r.Int64N(1<<40) - 1<<39)})
	}
	slices.SortFunc(keys, timeseries.Key.Compare)
	prev := ""
	for _, key := range keys {
		data := timeseries.AppendKey(nil, key)
		decoded, err := timeseries.DecodeKey(data)
		if err != nil || decoded != key || string(data) < prev {
			t.Errorf("key %+v is encoded as % x and decoded as %+v, %v; want the same key, and encodings in ascending order", key, data, decoded, err)
		}
		prev = string(data)
	}
	for _, bad := range []string{"", "1234567", "\xff2345678", strings.Repeat("\x80", 300)} {
		if _, err := timeseries.DecodeKey([]byte(bad)); err == nil {
			t.Errorf("DecodeKey(%q) succeeded, want an error", bad)
		}
	}
	if got := start.String(); got != "2024-01-02T03:04:05.6780000Z" || timeseries.InstantOf(start.Time()) != start {
		t.Error(got)
	}
}
