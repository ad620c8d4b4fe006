package dump_test

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"github.com/rookerydb/rookery/internal/documents/dump"
)

// A text of several blocks decompresses to the plain text. The gzip reader has multistream support
// turned off, which proves that the blocks form one gzip stream, and not several concatenated ones.
func TestWriter_CompressesLongTextsInOrder(t *testing.T) {
	write := func(c dump.Compression) *bytes.Buffer {
		var file bytes.Buffer
		w := dump.NewLinesWriter(&file, c)
		for i := range 40 {
			if err := w.Add(func(dst []byte) []byte {
				return fmt.Appendf(dst, `{"n":%d,"pad":"%s"}`, i, strings.Repeat("pad", i*1000))
			}); err != nil {
				t.Fatal(err)
			}
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		return &file
	}
	gzipReader, err := gzip.NewReader(write(dump.Gzip))
	if err != nil {
		t.Fatal(err)
	}
	gzipReader.Multistream(false)
	zstdReader, err := zstd.NewReader(write(dump.Zstd))
	if err != nil {
		t.Fatal(err)
	}
	defer zstdReader.Close()
	for _, r := range []io.Reader{gzipReader, zstdReader} {
		if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, write(dump.Plain).Bytes()) {
			t.Errorf("%T returned %d bytes that differ from the plain text: %v", r, len(got), err)
		}
	}
}
