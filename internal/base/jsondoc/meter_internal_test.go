package jsondoc

import (
	"bytes"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
)

func FuzzMeter(f *testing.F) {
	for _, text := range []string{
		`1`, `[[],{},[1,[2]]]`, `{"a\\":"\",[{","b":["\\\"",{"c":"\u0041"}]}`, `[1,]`, `]],"`, strings.Repeat("[", 200),
		`[` + strings.Repeat(` `, 70_000) + `[1]]`, `[` + strings.Repeat(`[0],`, 7_000) + `0]`,
	} {
		f.Add([]byte(text), uint8(0))
	}
	f.Fuzz(func(t *testing.T, text []byte, pieceBytes uint8) {
		var whole, pieces Meter
		whole.Add(text)
		for piece := range slices.Chunk(text, int(pieceBytes)+1) {
			pieces.Add(piece)
		}
		if whole != pieces {
			t.Errorf("in pieces: got %+v, want %+v", pieces, whole)
		}
		want, wantErr := Parse(text)
		got, err := new(Parser).appendMeasured(nil, text)
		if !bytes.Equal(got, want) || fmt.Sprint(err) != fmt.Sprint(wantErr) {
			t.Errorf("got %q and %v, want %q and %v", got, err, want, wantErr)
		}
		if int64(len(want)) > whole.DocBytes() {
			t.Errorf("the document has %d bytes, more than the bound %d", len(want), whole.DocBytes())
		}
	})
}

func TestParseBytes_BoundsAllocationsOfLargeText(t *testing.T) {
	for _, item := range []string{`0,`, `{"a":[1,"b"]},`} {
		text := []byte(`[` + strings.Repeat(item, measuredBytesMin/len(item)) + strings.Repeat("1", 20) + `]`)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		if _, err := Parse(text); err != nil {
			t.Fatal(err)
		}
		runtime.ReadMemStats(&after)
		const slackBytes = 256 << 10
		if got, want := int64(after.TotalAlloc-before.TotalAlloc), ParseBytes(text); got > want+slackBytes {
			t.Errorf("%s: allocated %d bytes, want at most %d", item, got, want)
		}
	}
}
