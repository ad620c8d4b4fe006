package dump_test

import (
	"errors"
	"fmt"
	"io"
	"runtime"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/documents/dump"
)

// generateDump returns a dump with about size bytes of text, which is generated while it is read.
func generateDump(size int64, c dump.Compression) io.ReadCloser {
	pr, pw := io.Pipe()
	go func() {
		w := dump.NewWriter(pw, dump.WriteOptions{Compression: c})
		filler := strings.Repeat("lorem ipsum ", 60)
		var err error
		for i := 0; err == nil && w.TextBytes() < size; i++ {
			err = w.Add(dump.Documents, func(dst []byte) []byte {
				return fmt.Appendf(dst, `{"n":%d,"text":"%s","list":[1,2,{"x":true}],"@metadata":{"@id":"docs/%d","@collection":"Docs"}}`, i, filler, i)
			})
		}
		pw.CloseWithError(errors.Join(err, w.Close()))
	}()
	return pr
}

// peakHeap calls step until it returns false, and returns the peak growth of the live heap.
func peakHeap(step func() bool) uint64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	before, peak := m.HeapInuse, m.HeapInuse
	for n := 0; step(); n++ {
		if n%2000 == 0 {
			runtime.GC() // measure only live data: the amount of garbage depends on GOGC and on earlier tests
			runtime.ReadMemStats(&m)
			peak = max(peak, m.HeapInuse)
		}
	}
	return peak - before
}

// measureAllocatedBytes returns the total number of bytes that fn allocates, including freed ones.
func measureAllocatedBytes(fn func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	fn()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// heapBytesMax bounds the memory that a reader may use in these tests. Their full-length inputs are
// ten times as large.
const heapBytesMax = 20 << 20

// A reader's memory depends on its largest item, not on the length of the stream.
func TestReader_MemoryIsBounded(t *testing.T) {
	size := int64(200 << 20)
	if testing.Short() {
		size = 16 << 20
	}
	for _, c := range []dump.Compression{dump.Gzip, dump.Zstd} {
		var r *dump.Reader
		file := generateDump(size, c)
		items := 0
		grown := peakHeap(func() bool {
			if r == nil {
				r = open(t, file, dump.ReadOptions{})
			}
			_, err := r.Next()
			if err != nil && !errors.Is(err, io.EOF) {
				t.Fatal(err)
			}
			items++
			return err == nil
		})
		if r.Progress().TextBytes < size || grown > heapBytesMax/2 {
			t.Errorf("%s: read %d bytes, the heap grew by %d, want the entire dump read with a growth of at most heapBytesMax/2", c, r.Progress().TextBytes, grown)
		}
		t.Logf("%s: %d items, %d MiB of text, heap + %d KiB", c, items, r.Progress().TextBytes>>20, grown>>10)
		file.Close()
	}
}

// repeatReader returns head, followed by n copies of text.
type repeatReader struct {
	head, text string
	n          int
	pending    string
}

func (r *repeatReader) Read(p []byte) (int, error) {
	if r.head != "" {
		r.pending, r.head = r.head, ""
	}
	if r.pending == "" {
		if r.n == 0 {
			return 0, io.EOF
		}
		r.n--
		r.pending = r.text
	}
	n := copy(p, r.pending)
	r.pending = r.pending[n:]
	return n, nil
}

// Unterminated values do not fill the memory. They are skipped, or cause an error. Each value
// consists of n pieces of 64 KiB, which is 200 MiB, or 16 MiB in a short test.
func TestReader_UnterminatedValuesUseBoundedMemory(t *testing.T) {
	n := 200 << 4
	if testing.Short() {
		n = 16 << 4
	}
	text := strings.Repeat("x", 1<<16)
	for format, head := range map[dump.Format]string{dump.Dump: `{"Docs":["`, dump.Lines: `{"`, dump.Array: `["`, dump.Single: `{"`, dump.CSV: "a\n\""} {
		r := open(t, &repeatReader{head: head, text: text, n: n}, dump.ReadOptions{Format: format, ItemBytesMax: 1 << 20})
		used := measureAllocatedBytes(func() {
			if _, err := r.Next(); err == nil || errors.Is(err, io.EOF) {
				t.Errorf("%s: got %v, want an error", format, err)
			}
		})
		if used > heapBytesMax {
			t.Errorf("%s: allocated %d bytes, want at most heapBytesMax", format, used)
		}
	}
	for _, head := range []string{`{"X":"`, `{"`, ` `} { // an unknown member, a name, white space
		filler := text
		if head == " " {
			filler = strings.Repeat(" ", 1<<16)
		}
		r := open(t, &repeatReader{head: head, text: filler, n: n}, dump.ReadOptions{Format: dump.Dump})
		used := measureAllocatedBytes(func() {
			if _, err := r.Next(); err == nil || errors.Is(err, io.EOF) {
				t.Errorf("%q: got %v, want an error", head, err)
			}
		})
		if used > heapBytesMax {
			t.Errorf("%q: allocated %d bytes, want at most heapBytesMax", head, used)
		}
	}
}

// The memory for one huge item is released afterwards.
func TestReader_ReleasesMemoryAfterHugeItem(t *testing.T) {
	huge := strings.Repeat("x", 32<<20)
	for format, file := range map[dump.Format]string{
		dump.Dump:  `{"Docs":[{"a":"` + huge + `"},{},{},{}]}`,
		dump.Lines: `{"a":"` + huge + "\"}\n{}\n{}\n{}\n",
		dump.CSV:   "a,b\n\"" + huge + "\",1\n2,3\n4,5\n6,7\n",
	} {
		var before, after runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&before)
		r := open(t, strings.NewReader(file), dump.ReadOptions{Format: format})
		for range 3 {
			if _, err := r.Next(); err != nil {
				t.Fatal(err)
			}
		}
		runtime.GC()
		runtime.ReadMemStats(&after)
		if grown := int64(after.HeapInuse) - int64(before.HeapInuse); grown > 8<<20 {
			t.Errorf("%s: after a document of 32 MiB, %d bytes are retained, want at most 8 MiB", format, grown)
		}
		runtime.KeepAlive(r)
		runtime.KeepAlive(file)
		r.Close()
	}
}
