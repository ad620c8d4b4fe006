package dump_test

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

func TestNext_ReportsErrorPositions(t *testing.T) {
	checkError := func(format dump.Format, file, wantError string, wantItems int) {
		t.Helper()
		r, err := dump.Open(strings.NewReader(file), dump.ReadOptions{Format: format})
		if err != nil {
			t.Fatal(err)
		}
		got, err := readRest(r)
		if err == nil || !strings.Contains(err.Error(), wantError) || len(got) != wantItems {
			t.Errorf("%s: got %d items and %v, want %d and %s", file, len(got), err, wantItems, wantError)
		}
		if fault.Of(err) != fault.Invalid {
			t.Errorf("%s: error kind = %s, want fault.Invalid", file, fault.Of(err))
		}
	}
	const dumpStart = "{\"BuildVersion\":1,\"Docs\":[\n"
	// Errors between items.
	checkError(dump.Dump, dumpStart+`{"a":1} {"b":2}]}`, "line 2, column 9 (byte 35): a comma or ] was expected after an item of Docs", 1)
	checkError(dump.Dump, dumpStart+`{"a":1}] "x":1}`, "line 2, column 10 (byte 36): a comma or } was expected after a property", 1)
	checkError(dump.Dump, dumpStart+`{"a":1}],x:1}`, "column 10 (byte 36): a property name was expected", 1)
	checkError(dump.Dump, dumpStart+`{"a":1}],"x" 1}`, "column 14 (byte 40): a colon was expected", 1)
	checkError(dump.Dump, dumpStart+`{"a":1}]}x`, "column 10 (byte 36): unexpected data after the end of a dump", 1)
	checkError(dump.Dump, dumpStart+`{"a":[1}]}`, "column 8 (byte 34): mismatched closing bracket", 0)
	checkError(dump.Dump, dumpStart+`,]}`, "a value was expected", 0)
	checkError(dump.Dump, `[]`, "a dump must begin with {", 0)
	checkError(dump.Dump, `{"Docs":5}`, "column 9 (byte 8): the value of Docs must be an array", 0)
	checkError(dump.Dump, `{"Docs":{}}`, "the value of Docs must be an array", 0)
	checkError(dump.Dump, `{"DatabaseRecord":[]}`, "the value of DatabaseRecord must be an object", 0)
	checkError(dump.Dump, `{"BuildVersion":"x"}`, "BuildVersion must be an integer", 0)
	checkError(dump.Dump, `{"BuildVersion":-1}`, "BuildVersion must be an integer", 0)
	checkError(dump.Dump, `{"`+strings.Repeat("x", 2000)+`":1}`, "longer than 1,024 bytes", 0)
	checkError(dump.Dump, "{\"a\x01\":1}", "invalid property name: ", 0)
	checkError(dump.Dump, dumpStart+strings.Repeat("[", 200), "too deep", 0)
	// Errors inside items. Positions are relative to the file.
	checkError(dump.Dump, dumpStart+`{"a":1},{"b":2,`+"\n"+`"b":3}]}`, `line 3, column 1 (byte 43): item 1 (Documents): property "b" appears twice`, 1)
	checkError(dump.Dump, dumpStart+`{"a":1},  {"b":tru}]}`, "line 2, column 16 (byte 42): item 1 (Documents)", 1)
	checkError(dump.Dump, dumpStart+`{"a":1},7]}`, "item 1 (Documents): an object was expected, but found a number", 1)
	checkError(dump.Dump, dumpStart+`{"a":1},null]}`, "an object was expected, but found null", 1)
	checkError(dump.Lines, "{\"a\":1}\n\n {\"b\":}\n{}", "line 3, column 7 (byte 15): item 1 (Documents)", 1)
	checkError(dump.Lines, "{\"a\":1} {\"b\":2}\n", "line 1, column 9 (byte 8): item 0", 0)
	checkError(dump.Array, `[{"a":1},{"a":1}x]`, "column 17 (byte 16): a comma or ] was expected", 2)
	checkError(dump.Array, `[{"a":1}]]`, "unexpected data after the end of the array", 1)
	checkError(dump.Array, `{}`, "an array was expected", 0)
	checkError(dump.Single, "{}\n]", "line 2, column 1 (byte 3): unexpected data after the end of the document", 1)
	checkError(dump.Single, "{}\n[]", "line 2, column 1 (byte 3): item 1 (Documents): an object was expected, but found an array", 1)
	// Truncated files.
	checkError(dump.Dump, dumpStart+`{"a":1},{"b":2},{"c"`, "line 2, column 21 (byte 47): the file is incomplete: it ends in the middle of Docs (complete items: 2)", 2)
	checkError(dump.Dump, dumpStart+`{"a":1}`, "ends in the middle of Docs (complete items: 1)", 1)
	checkError(dump.Dump, dumpStart+`{"a":1},`, "ends in the middle of Docs", 1)
	checkError(dump.Dump, dumpStart+`{"a":1}],"X":[1`, "ends in the middle of the dump", 1)
	checkError(dump.Dump, `{"DatabaseRecord":{`, "ends in the middle of DatabaseRecord", 0)
	for _, part := range []string{`{`, `{"D`, `{"Docs"`, `{"Docs":`, `{"Docs":[`, `{"Docs":[]`, `{"Docs":[],`, `{"BuildVersion":1`} {
		checkError(dump.Dump, part, "the file is incomplete: it ends in the middle of ", 0)
	}
	checkError(dump.Array, `[{"a":1}`, "ends in the middle of the array", 1)
	checkError(dump.Array, `[{"a":1},`, "ends in the middle of the array", 1)
	checkError(dump.Array, ``, "ends in the middle of the array", 0)
	checkError(dump.Single, `{"a":1`, "ends in the middle of the document", 0)
	checkError(dump.Single, ``, "ends in the middle of the document", 0)
	checkError(dump.Lines, "{}\n{\"a", "line 2", 1)
}

func TestNext_ReportsCSVErrorPositions(t *testing.T) {
	checkError := func(file, wantError string, wantItems int) {
		t.Helper()
		got, err := read(t, file, dump.ReadOptions{Format: dump.CSV, Delimiter: ','})
		if err == nil || !strings.Contains(err.Error(), wantError) || len(got) != wantItems {
			t.Errorf("%q: got %d items and %v, want %d and %s", file, len(got), err, wantItems, wantError)
		}
	}
	checkError("a,b\n1,2\n3", "line 3, column 1 (byte 8): item 1 (Documents): expected 2 cells, as in the header, found 1", 1)
	checkError("a,b\n1,2,3\n", `cell 3 has a value, "3", but the header ends after column 2`, 0)
	checkError("a,b\n\"x\"y,2\n", "cell 1: something follows the closing quote", 0)
	checkError("a,b\n\"x\ny\",1\n\"p\nq\"r,2\n", "line 4, column 1 (byte 12)", 1)
	checkError("a,b\n1,\"x\ny\n", "the file ends in a quoted cell of the row that begins in line 2", 0)
	checkError("a,b\né,1\n\xff,1\n", `cell 1 ("a") is not UTF-8 (set the encoding`, 1)
	checkError("@id,@collection,a\nx,X\n", "expected 3 cells, as in the header, found 2", 0)
	checkError("a.b,a[0]\n", "two columns use the same field as an array and as an object", 0)
	checkError("a,a.b\n1,2\n", `column "a" has a value, and so do columns nested under it`, 0)
	checkError("@metadata.@id,@id\n", `column "@id": is listed twice`, 0)
	checkError("\n\n", "ends in the middle of the header", 0)
	checkError("\"a\"b\n", "the header: cell 1", 0)
	checkError(strings.Repeat("a.", 200)+"a\n", "too deep", 0)
	checkError(strings.Repeat("a,", 5000)+"\n", "too many columns in a CSV file: the limit is 4096", 0)
}

func TestNext_CollectsBadItems(t *testing.T) {
	checkCounts := func(format dump.Format, file string, opts dump.ReadOptions, wantGood, wantBad int) {
		t.Helper()
		opts.Format = format
		r := open(t, strings.NewReader(file), opts)
		got, err := readRest(r)
		report := r.Report()
		if err != nil || len(got) != wantGood || len(report.Errors) != wantBad || report.Bad != int64(wantBad) ||
			report.Read[dump.Documents] != int64(wantGood) {
			t.Errorf("%s: got %d valid items, error %v and report %+v, want no error, wantGood items returned and counted in Read, and wantBad items in both Bad and Errors", file, len(got), err, report)
		}
		if r.Mark().Items != int64(wantGood+wantBad) {
			t.Errorf("%s: Mark() = %s, want it to count both valid and bad items", file, r.Mark())
		}
	}
	lenient := dump.ReadOptions{BadMax: 10}
	checkCounts(dump.Dump, `{"Docs":[{},{"a":tru},7,{"a":1,"a":2},{}]}`, lenient, 2, 3)
	checkCounts(dump.Lines, "{}\n}\n{\"a\n{}", lenient, 2, 2)
	checkCounts(dump.Array, `[{},[],{}]`, lenient, 2, 1)
	checkCounts(dump.CSV, "a,b\n1,2\n3,3,3\n4,5\n\"x\"y,3\n6,7", lenient, 3, 2)
	// Oversized items are skipped too, in every format.
	lenient.ItemBytesMax = 20
	huge := `{"a":"` + strings.Repeat("x\\\"", 1<<20) + `"}`
	checkCounts(dump.Dump, `{"Docs":[{},`+huge+`,{}]}`, lenient, 2, 1)
	checkCounts(dump.Lines, "{}\n"+huge+"\n{}", lenient, 2, 1)
	checkCounts(dump.Array, `[{},`+huge+`,{}]`, lenient, 2, 1)
	checkCounts(dump.CSV, "a,b\n1,2\n"+strings.Repeat("xxxxxxx,", 1<<18)+"\n4,5\n", lenient, 2, 1)
}

func TestNext_StopsAtTooManyBadItems(t *testing.T) {
	r := open(t, strings.NewReader("{}\nx\n{}\ny\n{}\n"), dump.ReadOptions{Format: dump.Lines, BadMax: 1})
	got, err := readRest(r)
	bad, ok := errors.AsType[*dump.ItemError](err)
	if len(got) != 2 || !ok || bad.Ordinal != 3 || bad.At.Line != 4 {
		t.Fatalf("got %d items and %v, want 2 and the error of item 3 in line 4", len(got), err)
	}
	if got, err = readRest(r); len(got) != 1 || err != nil { // the caller can continue after the error
		t.Errorf("after the error: got %d items and %v, want 1", len(got), err)
	}
}

func TestNext_OversizedItemHasKindTooLarge(t *testing.T) {
	_, err := read(t, `{"aaaaaaaaaaaaaaaa":1}`, dump.ReadOptions{ItemBytesMax: 10})
	if fault.Of(err) != fault.TooLarge {
		t.Errorf("got %v, want an error of kind too large", err)
	}
}

// A file that is truncated at any offset yields the items before that offset, and then a
// *TruncatedError.
func TestNext_TruncatedAtAnyOffset(t *testing.T) {
	for _, c := range []dump.Compression{dump.Plain, dump.Gzip, dump.Zstd} {
		var file bytes.Buffer
		w := dump.NewWriter(&file, dump.WriteOptions{Compression: c})
		ends := make([]int, 0, 5) // ends[i] is the file's length after item i was flushed
		for i := range 5 {
			check(t, w.AddText(dump.Documents, fmt.Appendf(nil, `{"n":%d,"s":"]}\"{["}`, i)))
			check(t, w.Flush())
			ends = append(ends, file.Len())
		}
		check(t, w.Close())
		for n := range file.Len() - 1 {
			r, err := dump.Open(bytes.NewReader(file.Bytes()[:n]), dump.ReadOptions{Format: dump.Dump, Compression: c})
			var got []testItem
			if err == nil {
				got, err = readRest(r)
			}
			if _, ok := errors.AsType[*dump.TruncatedError](err); !ok {
				if c == dump.Plain && n == file.Len()-1 {
					continue // only the final newline is missing
				}
				t.Fatalf("%s truncated after %d of %d bytes: got %v, want a TruncatedError", c, n, file.Len(), err)
			}
			flushed := 0
			for flushed < len(ends) && ends[flushed] <= n {
				flushed++
			}
			if len(got) < flushed {
				t.Fatalf("%s truncated after %d bytes: got %d items, want at least the %d flushed items", c, n, len(got), flushed)
			}
		}
	}
}

func TestNext_PropagatesReadErrors(t *testing.T) {
	errBroken := errors.New("broken")
	var zipped bytes.Buffer
	z := gzip.NewWriter(&zipped)
	_, err := z.Write([]byte("{\"a\":1}\n{\"a\":2}\n"))
	check(t, err)
	check(t, z.Close())
	for _, file := range [][]byte{[]byte("{\"a\":1}\n{\"a\":2}\n{\"a"), zipped.Bytes()[:zipped.Len()-3]} {
		r, err := dump.Open(io.MultiReader(bytes.NewReader(file), iotest.ErrReader(errBroken)), dump.ReadOptions{})
		check(t, err)
		got, err := readRest(r)
		if !errors.Is(err, errBroken) || len(got) != 2 {
			t.Errorf("got %d items and %v, want 2 and the read error", len(got), err)
		}
		if _, again := r.Next(); !errors.Is(again, errBroken) {
			t.Errorf("second Next() = %v, want the same read error", again)
		}
	}
	if _, err := dump.Open(iotest.ErrReader(errBroken), dump.ReadOptions{}); !errors.Is(err, errBroken) {
		t.Errorf("Open() = %v, want the read error", err)
	}
}

func TestNext_ReportsCorruptCompressedData(t *testing.T) {
	for _, c := range []dump.Compression{dump.Gzip, dump.Zstd} {
		var file bytes.Buffer
		w := dump.NewLinesWriter(&file, c)
		for i := range 1000 {
			check(t, w.Add(func(dst []byte) []byte { return fmt.Appendf(dst, `{"n":%d}`, i*i*7919) }))
		}
		check(t, w.Close())
		damaged := file.Bytes()
		damaged[len(damaged)-6] ^= 0x55 // in the checksum, or just before it
		r, err := dump.Open(bytes.NewReader(damaged), dump.ReadOptions{})
		if err == nil {
			_, err = readRest(r)
		}
		if err == nil || fault.Of(err) != fault.Invalid {
			t.Errorf("%s: got %v, want an error of kind invalid", c, err)
		}
	}
	_, err := dump.Open(strings.NewReader("\x1f\x8bxxxxxxxxxxxx"), dump.ReadOptions{})
	if _, ok := errors.AsType[*dump.CompressionError](err); !ok {
		t.Errorf("got %v, want a CompressionError", err)
	}
	_, err = dump.Open(strings.NewReader("\x1f\x8b"), dump.ReadOptions{})
	if _, ok := errors.AsType[*dump.TruncatedError](err); !ok {
		t.Errorf("got %v, want a TruncatedError", err)
	}
}

// The items of the file end at the offsets 7 and 15. The three marks have a wrong offset, more
// items than the file has, and an offset without any item. The test also checks that ParseMark
// rejects malformed texts.
func TestSkipTo_RejectsMarksOfOtherFiles(t *testing.T) {
	const file = "{\"a\":1}\n{\"a\":2}\n"
	for _, m := range []dump.Mark{{Items: 1, Off: 8}, {Items: 3, Off: 16}, {Items: 0, Off: 1}} {
		r := open(t, strings.NewReader(file), dump.ReadOptions{})
		err := r.SkipTo(m)
		if _, ok := errors.AsType[*dump.MarkError](err); !ok {
			t.Errorf("%s: got %v, want a MarkError", m, err)
		}
		if _, again := r.Next(); again == nil {
			t.Errorf("%s: Next succeeded after the failed SkipTo", m)
		}
	}
	for _, text := range []string{"", "1", ":", "1:", "-1:0", "1:-1", "01:1", "1:1:1", "a:b", "+1:1"} {
		if m, err := dump.ParseMark(text); err == nil {
			t.Errorf("ParseMark(%q) = %v, want an error", text, m)
		}
	}
}

// failingWriter accepts n bytes, and then fails.
type failingWriter struct{ n int }

var errFull = errors.New("full")

func (w *failingWriter) Write(p []byte) (int, error) {
	if w.n -= len(p); w.n < 0 {
		return 0, errFull
	}
	return len(p), nil
}

func TestWriter_KeepsItsFirstError(t *testing.T) {
	text := []byte(`{"a":"` + strings.Repeat("x", 1<<16) + `"}`)
	for _, c := range []dump.Compression{dump.Plain, dump.Gzip, dump.Zstd} {
		w := dump.NewWriter(&failingWriter{}, dump.WriteOptions{Compression: c})
		_ = w.AddText(dump.Documents, text)
		if err := w.Flush(); !errors.Is(err, errFull) {
			t.Errorf("%s: Flush() = %v, want errFull", c, err)
		}
		if err := w.AddText(dump.Documents, text); !errors.Is(err, errFull) {
			t.Errorf("%s: AddText() = %v, want errFull", c, err)
		}
		if err := w.Close(); !errors.Is(err, errFull) {
			t.Errorf("%s: Close() = %v, want errFull", c, err)
		}
	}
	w := dump.NewWriter(io.Discard, dump.WriteOptions{})
	check(t, w.Close())
	check(t, w.Close())
	if err := w.AddText(dump.Documents, text); fault.Of(err) != fault.Unavailable {
		t.Errorf("AddText() after Close = %v, want an error of kind fault.Unavailable", err)
	}
}

func TestAddAttachment_RejectsWrongSize(t *testing.T) {
	for _, size := range []int64{2, 4, dump.ChunkBytes * 2} {
		w := dump.NewWriter(io.Discard, dump.WriteOptions{})
		if err := w.AddAttachment("h", size, strings.NewReader("abc")); err == nil {
			t.Errorf("AddAttachment() of 3 bytes with size %d succeeded, want an error", size)
		}
		if err := w.Close(); err == nil {
			t.Errorf("size %d: Close() succeeded, want the error of AddAttachment", size)
		}
	}
}

// wantError decodes the items and closes the decoder. An empty want means that neither may fail. In
// Data, "YWJj" is the three bytes "abc", and "ZGU=" is the two bytes "de".
func TestChunkDecoder_RequiresValidContiguousChunks(t *testing.T) {
	wantError := func(want string, items ...string) {
		t.Helper()
		var chunks dump.ChunkDecoder
		var err error
		for _, item := range items {
			if _, e := chunks.Decode(parse(t, item)); err == nil {
				err = e
			}
		}
		if e := chunks.Close(); err == nil {
			err = e
		}
		if err == nil && want != "" || err != nil && (want == "" || !strings.Contains(err.Error(), want)) {
			t.Errorf("%v: got %v, want %q", items, err, want)
		}
	}
	const firstChunk, secondChunk, emptyChunk = `{"Hash":"a","Size":5,"Off":0,"Data":"YWJj"}`, `{"Hash":"a","Size":5,"Off":3,"Data":"ZGU="}`, `{"Hash":"b","Size":0,"Off":0,"Data":""}`
	wantError("", firstChunk, secondChunk, emptyChunk, firstChunk, secondChunk)
	wantError("the content ends after 3 of 5 bytes", firstChunk)
	wantError("the content ends after 3 of 5 bytes", firstChunk, emptyChunk)
	wantError("byte 3 does not continue", secondChunk)
	wantError("byte 3 does not continue", firstChunk, secondChunk, secondChunk)
	wantError("byte 3 does not continue", firstChunk, `{"Hash":"c","Size":5,"Off":3,"Data":"ZGU="}`)
	wantError("byte 3 does not continue", firstChunk, `{"Hash":"a","Size":6,"Off":3,"Data":"ZGU="}`)
	wantError("byte 6 does not continue", `{"Hash":"a","Size":9,"Off":0,"Data":"YWJj"}`, `{"Hash":"a","Size":9,"Off":6,"Data":"YWJj"}`)
	wantError("not base64", `{"Hash":"a","Size":5,"Off":0,"Data":"?"}`)
	wantError("integers", `{"Hash":"a","Size":5.5,"Off":0,"Data":""}`)
	wantError("integers", `{"Size":5,"Off":0,"Data":""}`)
	wantError("is not valid for an attachment", `{"Hash":"a","Size":2,"Off":0,"Data":"YWJj"}`)
	wantError("is not valid for an attachment", `{"Hash":"a","Size":2,"Off":0,"Data":""}`)
	wantError("is not valid for an attachment", `{"Hash":"a","Size":-9223372036854775808,"Off":9223372036854775807,"Data":"YQ=="}`)
	wantError("is not valid for an attachment", `{"Hash":"a","Size":9,"Off":-1,"Data":"YWJj"}`)
}
