package web

import (
	"bufio"
	"bytes"
	"io"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/klauspost/compress/zstd"
)

func TestZstdFrameReader_ReportsWindowOfEachFrame(t *testing.T) {
	text := make([]byte, 600<<10) // gives raw, compressed and run-length blocks
	_, _ = rand.NewChaCha8([32]byte{}).Read(text[:200<<10])
	stream := bytes.NewBufferString("\x50\x2a\x4d\x18\x02\x00\x00\x00ab") // a skippable frame
	want := []int64{0, 1 << 10, 8 << 20, 1 << 20}
	for i, window := range want[1:] {
		w, err := zstd.NewWriter(stream, zstd.WithWindowSize(int(window)), zstd.WithEncoderCRC(i == 1))
		if err != nil {
			t.Fatal(err)
		}
		_, _ = w.Write(text)
		_ = w.Close()
	}
	stream.WriteString("\x28\xb5") // a truncated header

	var got []int64
	read, err := io.ReadAll(&zstdFrameReader{
		source: bufio.NewReader(bytes.NewReader(stream.Bytes())),
		reserve: func(n int64) error {
			got = append(got, n)
			return nil
		},
	})
	if err != nil || !bytes.Equal(read, stream.Bytes()) {
		t.Errorf("read %d of %d bytes: %v", len(read), stream.Len(), err)
	}
	if !slices.Equal(got, want) {
		t.Errorf("got the windows %v, want %v", got, want)
	}
}
