package dump_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// testItem is an item in a form that tests can compare.
type testItem struct {
	Kind dump.Kind
	Text string
}

func parse(t rapid.TB, text string) jsondoc.Doc {
	t.Helper()
	doc, err := jsondoc.Parse([]byte(text))
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return doc
}

func open(t testing.TB, file io.Reader, opts dump.ReadOptions) *dump.Reader {
	t.Helper()
	r, err := dump.Open(file, opts)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.Close() })
	return r
}

// readRest reads all remaining items, and returns them with the final error, which is nil at a
// proper end.
func readRest(r *dump.Reader) ([]testItem, error) {
	var items []testItem
	for {
		item, err := r.Next()
		if errors.Is(err, io.EOF) {
			return items, nil
		}
		if err != nil {
			return items, err
		}
		items = append(items, testItem{item.Kind, string(item.Doc.Text())})
	}
}

func read(t testing.TB, file string, opts dump.ReadOptions) ([]testItem, error) {
	t.Helper()
	return readRest(open(t, strings.NewReader(file), opts))
}

// drawName generates names that stress column paths and quoting.
var drawName = rapid.OneOf(
	rapid.StringMatching(`[a-c]{1,2}`),
	rapid.SampledFrom([]string{"", "@id", "@x", "a.b", "'", "it's", " a", "a,b", "x;y", "\"", "é", "a\nb", "𝄞"}),
)

// drawValue generates JSON values with up to depth levels of nesting. Many of its strings look like
// numbers, booleans or JSON, or need quoting in CSV.
func drawValue(depth int) *rapid.Generator[any] {
	leaf := rapid.OneOf(
		rapid.Just[any](nil), rapid.Map(rapid.Bool(), toAny[bool]), rapid.Map(rapid.Int32(), toAny[int32]),
		rapid.Map(rapid.SampledFrom([]json.Number{"0", "-0.0", "1e3", "12345678901234567890.10"}), toAny[json.Number]),
		rapid.Map(rapid.String(), toAny[string]),
		rapid.Map(rapid.SampledFrom([]string{
			"", "12", "007", "true", "null", "[1]", "[1", "{", "\"q\"", " 5", "5 ", "a\r\nb", "a,b", "x\x01", "]", "}", "\\", "-",
		}),
			toAny[string]),
	)
	if depth == 0 {
		return leaf
	}
	child := drawValue(depth - 1)
	return rapid.OneOf(leaf,
		rapid.Map(rapid.SliceOfN(child, 0, 3), func(v []any) any { return v }),
		rapid.Map(rapid.MapOfN(drawName, child, 0, 4), func(m map[string]any) any { return m }))
}

func toAny[T any](v T) any { return v }

// drawDocument returns the text of a random document as jsondoc prints it, which is the form in
// which a Reader returns it.
func drawDocument(t *rapid.T) string {
	m := rapid.MapOfN(drawName, drawValue(2), 0, 5).Draw(t, "document")
	if rapid.Bool().Draw(t, "metadata") {
		m["@metadata"] = map[string]any{"@id": rapid.String().Draw(t, "id"), "@collection": "Users", "@expires": "2030"}
	}
	text, err := json.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	doc, err := jsondoc.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return string(doc.Text())
}

// drawReader returns a reader of file that delivers the bytes in one of several patterns.
func drawReader(t *rapid.T, file []byte) io.Reader {
	r := io.Reader(bytes.NewReader(file))
	switch rapid.IntRange(0, 3).Draw(t, "read pattern") {
	case 0:
		r = iotest.OneByteReader(r)
	case 1:
		r = iotest.DataErrReader(r)
	case 2:
		r = iotest.HalfReader(r)
	}
	return r
}

var compressions = rapid.SampledFrom([]dump.Compression{dump.Plain, dump.Gzip, dump.Zstd})

func TestDump_RoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var want []testItem
		var file bytes.Buffer
		w := dump.NewWriter(&file, dump.WriteOptions{Compression: compressions.Draw(t, "compression")})
		kinds := rapid.Permutation([]dump.Kind{
			dump.Documents, dump.RevisionDocuments, dump.Indexes, dump.DatabaseRecord, dump.Tombstones, dump.CompareExchange,
			dump.Identities, dump.TimeSeriesDeletedRanges,
		}).Draw(t, "kinds")
		for _, kind := range kinds {
			n := rapid.IntRange(0, 4).Draw(t, "items")
			if kind == dump.DatabaseRecord {
				n = min(n, 1)
			}
			for range n {
				want = append(want, testItem{kind, drawDocument(t)})
				check(t, w.AddText(kind, []byte(want[len(want)-1].Text)))
				if rapid.IntRange(0, 3).Draw(t, "flush") == 0 {
					check(t, w.Flush())
				}
			}
		}
		check(t, w.Close())

		r, err := dump.Open(drawReader(t, file.Bytes()), dump.ReadOptions{})
		check(t, err)
		got, err := readRest(r)
		check(t, err)
		if diff := cmp.Diff(got, want); diff != "" {
			t.Fatalf("(-got +want)\n%s", diff)
		}
		if r.Format() != dump.Dump || r.Report().BuildVersion != dump.BuildVersion {
			t.Fatalf("got format %s and build version %d, want a dump with the current BuildVersion", r.Format(), r.Report().BuildVersion)
		}
		checkResume(t, file.Bytes(), want)
	})
}

// check fails the test if err is not nil.
func check(t interface{ Fatal(...any) }, err error) {
	if err != nil {
		t.Fatal(err)
	}
}

// checkResume reads a random number of items from file, and checks that a new Reader that resumes
// at the resulting mark returns the remaining items of want.
func checkResume(t *rapid.T, file []byte, want []testItem) {
	n := rapid.IntRange(0, len(want)).Draw(t, "first part")
	first, err := dump.Open(bytes.NewReader(file), dump.ReadOptions{})
	check(t, err)
	for range n {
		_, err := first.Next()
		check(t, err)
	}
	mark, err := dump.ParseMark(first.Mark().String())
	check(t, err)
	second, err := dump.Open(bytes.NewReader(file), dump.ReadOptions{})
	check(t, err)
	check(t, second.SkipTo(mark))
	got, err := readRest(second)
	check(t, err)
	if diff := cmp.Diff(got, append([]testItem(nil), want[n:]...)); diff != "" {
		t.Fatalf("after mark %s: (-got +want)\n%s", mark, diff)
	}
	if second.Mark() != (dump.Mark{Items: int64(len(want)), Off: second.Mark().Off}) {
		t.Fatalf("the mark at the end is %s, want %d items", second.Mark(), len(want))
	}
}

func TestLines_RoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var want []testItem
		var file bytes.Buffer
		w := dump.NewLinesWriter(&file, compressions.Draw(t, "compression"))
		for range rapid.IntRange(1, 6).Draw(t, "documents") {
			text := drawDocument(t)
			want = append(want, testItem{dump.Documents, text})
			check(t, w.Add(func(dst []byte) []byte { return append(dst, text...) }))
		}
		check(t, w.Close())
		r, err := dump.Open(drawReader(t, file.Bytes()), dump.ReadOptions{})
		check(t, err)
		got, err := readRest(r)
		check(t, err)
		if diff := cmp.Diff(got, want); diff != "" {
			t.Fatalf("(-got +want)\n%s", diff)
		}
		checkResume(t, file.Bytes(), want)
	})
}

func TestCSV_RoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var want []testItem
		var columns dump.Columns
		for range rapid.IntRange(1, 6).Draw(t, "documents") {
			text := drawDocument(t)
			doc, err := jsondoc.Parse([]byte(text))
			check(t, err)
			check(t, columns.AddFields(doc))
			want = append(want, testItem{dump.Documents, text})
		}
		var file bytes.Buffer
		delimiter := rapid.SampledFrom([]byte{0, ',', ';', '\t', '|'}).Draw(t, "delimiter")
		w, err := dump.NewCSVWriter(&file, dump.CSVOptions{Columns: &columns, Delimiter: delimiter, Compression: compressions.Draw(t, "compression")})
		check(t, err)
		for _, d := range want {
			doc, _ := jsondoc.Parse([]byte(d.Text))
			check(t, w.Add(doc))
		}
		check(t, w.Close())
		if w.Omitted() != 0 || w.Count() != int64(len(want)) {
			t.Fatalf("Omitted() = %d, Count() = %d, want 0 and the number of documents", w.Omitted(), w.Count())
		}
		r, err := dump.Open(drawReader(t, file.Bytes()), dump.ReadOptions{})
		check(t, err)
		got, err := readRest(r)
		if err != nil {
			t.Fatalf("%v\n%s", err, file.Bytes())
		}
		if diff := cmp.Diff(sortProperties(t, got), sortProperties(t, want)); diff != "" {
			t.Fatalf("(-got +want)\n%s\n%s", diff, file.Bytes())
		}
	})
}

// sortProperties returns the items with their properties in alphabetical order. Numbers keep their
// text.
func sortProperties(t *rapid.T, items []testItem) []testItem {
	var out []testItem
	for _, x := range items {
		d := json.NewDecoder(strings.NewReader(x.Text))
		d.UseNumber()
		var v any
		check(t, d.Decode(&v))
		text, err := json.Marshal(v)
		check(t, err)
		out = append(out, testItem{x.Kind, string(text)})
	}
	return out
}

func TestAttachments_RoundTrip(t *testing.T) {
	sizes := []int{0, 1, dump.ChunkBytes - 1, dump.ChunkBytes, dump.ChunkBytes + 1, 3*dump.ChunkBytes + 7}
	var file bytes.Buffer
	w := dump.NewWriter(&file, dump.WriteOptions{})
	content := func(i int) []byte {
		b := make([]byte, sizes[i])
		for j := range b {
			b[j] = byte(i + j*7 + j>>8)
		}
		return b
	}
	for i := range sizes {
		check(t, w.AddAttachment(fmt.Sprint("hash", i), int64(sizes[i]), bytes.NewReader(content(i))))
	}
	check(t, w.Close())

	r := open(t, &file, dump.ReadOptions{})
	var chunks dump.ChunkDecoder
	var assembled []byte
	i := 0
	for {
		item, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		check(t, err)
		chunk, err := chunks.Decode(item.Doc)
		check(t, err)
		assembled = append(assembled, chunk.Data...)
		if chunk.IsLast() {
			if chunk.Hash != fmt.Sprint("hash", i) || !bytes.Equal(assembled, content(i)) {
				t.Errorf("attachment %d came back as %s with %d bytes, want %d", i, chunk.Hash, len(assembled), sizes[i])
			}
			assembled = assembled[:0]
			i++
		}
	}
	check(t, chunks.Close())
	if i != len(sizes) {
		t.Errorf("got %d attachments, want %d", i, len(sizes))
	}
}
