package dump_test

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// checkBytewiseRead reads file both at once and byte by byte, with a limit on bad items that is
// never reached. It checks that both reads yield the same items and errors, and that a third reader
// can skip to the final mark. It returns the items, the reader and the final error. The reader is
// nil if Open fails.
func checkBytewiseRead(t *testing.T, file []byte, opts dump.ReadOptions) ([]testItem, *dump.Reader, error) {
	t.Helper()
	opts.BadMax = 1 << 20
	atOnce, err := dump.Open(bytes.NewReader(file), opts)
	bytewise, err2 := dump.Open(iotest.OneByteReader(bytes.NewReader(file)), opts)
	if errorText(err) != errorText(err2) {
		t.Fatalf("Open() = %v when read at once, but %v when read byte by byte", err, err2)
	}
	if err != nil {
		return nil, nil, err
	}
	got, err := readRest(atOnce)
	got2, err2 := readRest(bytewise)
	if diff := cmp.Diff(got, got2); diff != "" || errorText(err) != errorText(err2) || atOnce.Mark() != bytewise.Mark() {
		t.Fatalf("read at once: %v, byte by byte: %v (-at once +byte by byte)\n%s", err, err2, diff)
	}
	if diff := cmp.Diff(itemErrorTexts(atOnce), itemErrorTexts(bytewise)); diff != "" {
		t.Fatalf("bad items differ (-at once +byte by byte)\n%s", diff)
	}
	skipped, openErr := dump.Open(bytes.NewReader(file), opts)
	if openErr != nil {
		t.Fatal(openErr)
	}
	if skipErr := skipped.SkipTo(atOnce.Mark()); skipErr != nil {
		t.Fatalf("SkipTo(%s): %v", atOnce.Mark(), skipErr)
	}
	return got, atOnce, err
}

// mayBeUTF16 reports whether the reader might decode file as UTF-16, which the parsers that it is
// compared with cannot do.
func mayBeUTF16(file []byte) bool {
	return len(file) >= 2 && (file[0] == 0 || file[1] == 0 || file[0] >= 0xFE)
}

func errorText(err error) string {
	if _, ok := errors.AsType[*dump.CompressionError](err); ok {
		return "damaged" // the reported offset depends on the size of the reads
	}
	if err == nil {
		return ""
	}
	return err.Error()
}

func itemErrorTexts(r *dump.Reader) []string {
	var list []string
	for _, e := range r.Report().Errors {
		list = append(list, e.Error())
	}
	return list
}

// FuzzOpen checks that reading any file in any format never panics, and does not depend on how the
// input is split into reads. The argument format selects one of the six Formats.
func FuzzOpen(f *testing.F) {
	for _, seed := range []string{
		`{"BuildVersion":1,"Docs":[{"a":1},{"b":"]}\""}],"X":{},"DatabaseRecord":{}}`, `[{},{"a":[1,{}]}]`, "{}\n{\"a\":1}\n", "{\n}", "a,b.c\n1,\"x\ny\"\n",
		"\x1f\x8b\x08", "\x28\xb5\x2f\xfd\x04", "\xEF\xBB\xBF{}",
	} {
		f.Add([]byte(seed), uint8(0))
	}
	for _, c := range []dump.Compression{dump.Gzip, dump.Zstd} {
		var file bytes.Buffer
		w := dump.NewWriter(&file, dump.WriteOptions{Compression: c})
		_ = w.AddText(dump.Documents, []byte(`{"a":1}`))
		_ = w.Close()
		f.Add(file.Bytes(), uint8(0))
	}
	f.Fuzz(func(t *testing.T, file []byte, format uint8) {
		_, _, _ = checkBytewiseRead(t, file, dump.ReadOptions{Format: dump.Format(format % 6)})
	})
}

// FuzzDump compares the reader with encoding/json. The reader must not accept invalid JSON without
// reporting anything, and it must not lose a document of a file that both accept.
func FuzzDump(f *testing.F) {
	f.Add([]byte(`{"BuildVersion":1,"Docs":[{"a":1},{"b":"]}\""}],"X":{},"DatabaseRecord":{},"Indexes":null}`))
	for _, wrong := range []string{`{"BuildVersion":1,"Docs":nul}`, `{"BuildVersion":+1}`, `{"BuildVersion":01}`} {
		f.Add([]byte(wrong))
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		got, r, err := checkBytewiseRead(t, file, dump.ReadOptions{Format: dump.Dump, Compression: dump.Plain})
		if r == nil || bytes.HasPrefix(file, []byte("\xEF\xBB\xBF")) || mayBeUTF16(file) {
			return
		}
		if err == nil && !json.Valid(file) && r.Report().Bad == 0 && r.Report().UnknownCount == 0 {
			t.Fatalf("read %d items from invalid JSON without any report, want an error, a bad item or an unknown member", len(got))
		}
		var members map[string]json.RawMessage
		var want []json.RawMessage
		if err != nil || json.Unmarshal(file, &members) != nil || json.Unmarshal(members["Docs"], &want) != nil {
			return
		}
		docs := r.Report().Bad
		for _, x := range got {
			if x.Kind == dump.Documents {
				docs++
			}
		}
		if docs < int64(len(want)) {
			t.Fatalf("got %d documents, want at least %d", docs, len(want))
		}
	})
}

// FuzzLines checks that the reader returns exactly the lines that are JSON objects within
// ItemBytesMax, each with an optional comma after it, and that no other line ends the stream.
//
// The same holds if the origin is left to detection, unless the reader recognizes the output of
// another database. If it takes a file of objects for PostgreSQL's output, it must be able to read
// the whole file that way.
func FuzzLines(f *testing.F) {
	for _, seed := range []string{"{}\n\n{\"a\":1}\r\nx\n{\"a", "{ +\n}\n", "{}\n   0 +\n", "{}\n[{}] +\n", "{},\n,{} +\n", "{}\n0\\n "} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		text := bytes.TrimPrefix(file, []byte("\xEF\xBB\xBF"))
		for _, origin := range []dump.Origin{dump.PlainJSON, dump.AnyOrigin} {
			got, r, err := checkBytewiseRead(t, file, dump.ReadOptions{Format: dump.Lines, Compression: dump.Plain, Origin: origin, ItemBytesMax: 1000})
			if r == nil || mayBeUTF16(file) {
				return
			}
			if detected := r.Report().Origin; detected != dump.PlainJSON && detected != dump.AnyOrigin {
				if err != nil && detected == dump.PostgreSQL && bytes.HasPrefix(text, []byte("{")) && len(text) <= 1000 {
					t.Fatalf("the file was taken for PostgreSQL's output, but cannot be read as such: %v", err)
				}
				return
			}
			if err != nil {
				t.Fatalf("origin %v: JSON Lines must only fail with bad items: %v", origin, err)
			}
			if diff := cmp.Diff(got, objectLines(text, 1000)); diff != "" {
				t.Fatalf("origin %v: (-got +want)\n%s", origin, diff)
			}
		}
	})
}

// FuzzRows checks that reading PostgreSQL's rows does not depend on how the input is split into
// reads, and that no line break within a valid object ends that object.
func FuzzRows(f *testing.F) {
	for _, seed := range []string{"{\"a\":\n{\"b\":[\n{},\n{}]}}", "{\"a\":\"b\n {}\n42\n{\"a\":[}\n{}", "doc\n{\"a\":1,\"b\":2}\n(1 row)\n", "\\N\n{}"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		_, _, _ = checkBytewiseRead(t, file, dump.ReadOptions{Origin: dump.PostgreSQL, Compression: dump.Plain})
		doc, err := jsondoc.Parse(file)
		if err != nil || doc.Root().Kind() != jsondoc.Object {
			return
		}
		rows := slices.Concat([]byte("{}\n"), file, []byte("\n{}"))
		got, r, err := checkBytewiseRead(t, rows, dump.ReadOptions{Origin: dump.PostgreSQL, NoIDs: true})
		if err != nil || len(got)+int(r.Report().Bad) != 3 {
			t.Fatalf("got %v and %v, want 3 items", got, err)
		}
	})
}

// objectLines returns the lines of text that are JSON objects of at most bytesMax bytes.
func objectLines(text []byte, bytesMax int) (items []testItem) {
	for line := range bytes.Lines(text) {
		line = bytes.TrimLeft(bytes.TrimSuffix(line, []byte("\n")), " \t\r\n")
		value := bytes.TrimSuffix(bytes.TrimRight(line, " \t\r"), []byte(","))
		if doc, err := jsondoc.Parse(value); err == nil && doc.Root().Kind() == jsondoc.Object && len(line) <= bytesMax {
			items = append(items, testItem{dump.Documents, string(doc.Text())})
		}
	}
	return items
}

// FuzzCSV checks that the reader finds as many rows as encoding/csv in a plain file that both
// accept. The reader may skip blank rows.
func FuzzCSV(f *testing.F) {
	f.Add([]byte("a,b\n1,\"x\"\"y\n\"\n\n3,4\r\n"))
	f.Fuzz(func(t *testing.T, file []byte) {
		got, r, err := checkBytewiseRead(t, file, dump.ReadOptions{Format: dump.CSV, Compression: dump.Plain, Delimiter: ','})
		if r == nil || err != nil {
			return
		}
		std := csv.NewReader(bytes.NewReader(bytes.TrimPrefix(file, []byte("\xEF\xBB\xBF"))))
		std.FieldsPerRecord = -1
		rows, stdErr := std.ReadAll()
		if stdErr != nil || len(rows) == 0 || bytes.Contains(file, []byte("\r")) {
			return // the two readers treat a lone \r differently
		}
		isEmpty := func(row []string) bool { return strings.Trim(strings.Join(row, ""), " \t") == "" }
		if isEmpty(rows[0]) || bytes.Contains(file, []byte(", ")) || bytes.Contains(file, []byte("sep=")) {
			return // package csv does not know these spreadsheet conventions
		}
		if r.Report().Table.HeaderLine != 1 || r.Report().Table.Encoding != "utf-8" || len(r.Report().Warnings) > 0 || bytes.ContainsAny(file, "(`\\\x1a") {
			// Package csv also has no support for titles, other encodings and footers. Each of the
			// listed characters can start a footer: a row count, a code fence, or the end marker of
			// COPY or of DOS.
			return
		}
		maxRows := len(rows) - 1
		minRows := len(slices.DeleteFunc(rows, isEmpty)) - 1
		if n := len(got) + int(r.Report().Bad); n < minRows || n > maxRows {
			t.Fatalf("got %d rows, want %d to %d", n, minRows, maxRows)
		}
	})
}

// FuzzChunks checks that ChunkDecoder never accepts a chunk that lies outside of its attachment.
func FuzzChunks(f *testing.F) {
	f.Add([]byte("{\"Hash\":\"a\",\"Size\":5,\"Off\":0,\"Data\":\"YWJj\"}\n{\"Hash\":\"a\",\"Size\":5,\"Off\":3,\"Data\":\"ZGU=\"}"))
	f.Fuzz(func(t *testing.T, file []byte) {
		r, err := dump.Open(bytes.NewReader(file), dump.ReadOptions{Format: dump.Lines, Compression: dump.Plain})
		if err != nil {
			return
		}
		var chunks dump.ChunkDecoder
		for {
			item, err := r.Next()
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil {
				continue
			}
			if c, err := chunks.Decode(item.Doc); err == nil && (c.Off < 0 || c.Off+int64(len(c.Data)) > c.Size) {
				t.Fatalf("Decode() accepted the chunk %+v, which exceeds the bounds of its attachment", c)
			}
		}
	})
}

func FuzzParseOptions(f *testing.F) {
	f.Add([]byte(clientDefaults))
	f.Add([]byte(`{"Collections":["a"],"CompressionAlgorithm":"Zstd","IncludeArchived":false,"RemoveAnalyzers":true}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		first, err := dump.ParseOptions(text)
		if err != nil {
			return
		}
		first.Unknown = nil
		printed := first.AppendJSON(nil)
		second, err := dump.ParseOptions(printed)
		if err != nil {
			t.Fatalf("ParseOptions(%s) = %v, want no error for printed options", printed, err)
		}
		if again := second.AppendJSON(nil); !bytes.Equal(again, printed) {
			t.Fatalf("options printed as %s, but as %s after a round trip", printed, again)
		}
	})
}

func FuzzParseMark(f *testing.F) {
	f.Add("12:345")
	f.Fuzz(func(t *testing.T, text string) {
		if m, err := dump.ParseMark(text); err == nil && m.String() != text {
			t.Fatalf("ParseMark(%q).String() = %s, want the input", text, m)
		}
	})
}
