package bulkinsert

import (
	"testing"

	"pgregory.net/rapid"
)

// Scanning eight bytes at a time gives the same result as scanning byte by byte, wherever the input
// is split. Besides JSON's structural characters, the alphabet has bytes that differ from them in
// only a few bits, which a faulty bit trick would confuse with them.
func TestScanner_WordScanMatchesByteScan(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := append([]byte("{[{"), rapid.SliceOfN(rapid.SampledFrom([]byte("\"\"\"{}[]]\\aaaaaa#|;\x02\xa2\xfb\xfd")), 20, 200).Draw(t, "text")...)
		var byByte, byWord scanner
		want := 0
		for i, c := range text {
			if byByte.scanByte(c) {
				want = i + 1
				break
			}
		}
		got := byWord.findEnd(text[:rapid.IntRange(0, len(text)).Draw(t, "cut")])
		if got == 0 {
			got = byWord.findEnd(text)
		}
		if got != want {
			t.Fatalf("%q ends at %d, want %d", text, got, want)
		}
	})
}
