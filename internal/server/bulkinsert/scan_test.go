package bulkinsert

import (
	"testing"

	"pgregory.net/rapid"
)

// Scanning eight bytes at a time gives the same result as scanning byte by byte, wherever the input
// is split.
func TestScan_WordsAgreeWithBytes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := append([]byte("{[{"), rapid.SliceOfN(rapid.SampledFrom([]byte("\"\"\"{}[]]\\aaaaaa#|;\x02\xa2\xfb\xfd")), 20, 200).Draw(t, "text")...)
		var one, all scan
		want := 0
		for i, c := range text {
			if one.take(c) {
				want = i + 1
				break
			}
		}
		got := all.end(text[:rapid.IntRange(0, len(text)).Draw(t, "cut")])
		if got == 0 {
			got = all.end(text)
		}
		if got != want {
			t.Fatalf("%q ends at %d, want %d", text, got, want)
		}
	})
}
