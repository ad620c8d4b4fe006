package writeset

import (
	"bytes"
	"testing"
)

func TestCompress_RoundTrips(t *testing.T) {
	t.Parallel()
	f := func(data []byte, wantSmaller bool) {
		t.Helper()
		compressed := Compress(data)
		if got := len(compressed) < len(data); got != wantSmaller {
			t.Errorf("Compress turned %d bytes into %d", len(data), len(compressed))
		}
		if got, err := decompress(compressed); err != nil || !bytes.Equal(got, data) {
			t.Errorf("decompress = %d bytes, %v, want the original %d", len(got), err, len(data))
		}
	}
	f(nil, false)
	f(sample(), false)
	f(bytes.Repeat(sample(), 100), true)
}

func FuzzDecompress(f *testing.F) {
	f.Add(Compress(bytes.Repeat(sample(), 100)))
	f.Add([]byte{compressedMarker, 0xff, 0xff, 0xff, 0xff, 0x07})
	f.Fuzz(func(t *testing.T, data []byte) {
		if got, err := decompress(data); err == nil && len(got) != SizeBytes(data) {
			t.Errorf("decompress returned %d bytes, but SizeBytes = %d", len(got), SizeBytes(data))
		}
	})
}
