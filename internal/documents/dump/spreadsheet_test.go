package dump_test

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"errors"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// writeSpreadsheet returns the spreadsheet CSV for the documents, with the named columns, or with
// all columns if names is nil.
func writeSpreadsheet(t testing.TB, opts dump.SpreadsheetOptions, names []string, texts ...string) string {
	t.Helper()
	columns, err := dump.NewColumns(names...)
	docs := make([]jsondoc.Doc, len(texts))
	for i, text := range texts {
		if err == nil {
			docs[i], err = jsondoc.Parse([]byte(text))
		}
		if err == nil && names == nil {
			err = columns.AddFields(docs[i])
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	var file bytes.Buffer
	opts.Columns = columns
	w, err := dump.NewSpreadsheetWriter(&file, opts)
	if err != nil {
		t.Fatal(err)
	}
	for _, doc := range docs {
		err = errors.Join(err, w.Add(doc))
	}
	if err = errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	return file.String()
}

func TestSpreadsheet_EscapesCells(t *testing.T) {
	var opts dump.SpreadsheetOptions
	wantCell := func(value, want string) {
		t.Helper()
		got := writeSpreadsheet(t, opts, []string{"a"}, `{"a":`+value+`}`)
		if want = "\ufeffa\r\n" + want + "\r\n"; got != want {
			t.Errorf("%s: got %q, want %q", value, got, want)
		}
	}
	// Values that need no protection.
	wantCell(`"Köln"`, `Köln`)
	wantCell(`"12 Main Street"`, `12 Main Street`)
	wantCell(`"orders/1-A"`, `orders/1-A`)
	wantCell(`"May"`, `May`)
	wantCell(`"2024-02-01"`, `2024-02-01`)
	wantCell(`"2024-02-01T10:00:00.0000000Z"`, `2024-02-01T10:00:00.0000000Z`)
	wantCell(`-12.50`, `-12.50`)
	wantCell(`123456789012345`, `123456789012345`)
	wantCell(`true`, `TRUE`)
	wantCell(`false`, `FALSE`)
	wantCell(`null`, ``)
	wantCell(`""`, ``)
	wantCell(`"a, b"`, `"a, b"`)
	wantCell(`["a",1]`, `"[""a"",1]"`)
	wantCell(`{"b":1}`, `"{""b"":1}"`)
	wantCell(`"\ud800"`, "\ufffd")
	// Formulas.
	wantCell(`"=1+1"`, `'=1+1`)
	wantCell(`"+49 221 1234"`, `'+49 221 1234`)
	wantCell(`"-5"`, `'-5`)
	wantCell(`"@SUM(A1)"`, `'@SUM(A1)`)
	wantCell(`" \n=1"`, "\"' \n=1\"")
	wantCell(`"\tx"`, "\"'\tx\"")
	wantCell(`"＝1"`, `'＝1`)
	wantCell(`"'=1"`, `''=1`)
	wantCell(`"'t Hooft"`, `'t Hooft`)
	// Values that a spreadsheet would convert.
	for _, code := range []string{"01234", "50667", "1E5", "3/4", "10:30", "1.10", "01/02/2024", "(5)", "12%", "2-Mar", "SEPT2", "true", " 7"} {
		wantCell(`"`+code+`"`, `="`+code+`"`)
	}
	wantCell(`"1,234"`, `"=""1,234"""`)
	wantCell(`9007199254740993`, `="9007199254740993"`)

	opts.Decimal = ','
	wantCell(`-12.50`, `-12,50`)
	wantCell(`"1,234"`, `="1,234"`)
	opts.Delimiter = ','
	wantCell(`12.50`, `"12,50"`)
}

func TestSpreadsheet_WritesHeaderAndRows(t *testing.T) {
	got := writeSpreadsheet(t, dump.SpreadsheetOptions{Delimiter: ';'}, nil,
		`{"Price":1.5,"Address":{"Zip":"01234"},"@metadata":{"@id":"a/1","@collection":"A"}}`,
		`{"=cmd":1,"Price":2,"@metadata":{"@id":"-1"}}`)
	want := "\ufeff'@id;'@collection;Price;Address.Zip;'=cmd\r\n" + "a/1;A;1,5;=\"01234\";\r\n" + "'-1;;2;;1\r\n"
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// Any text takes exactly one cell, is never evaluated except as a constant, and can be recovered
// from that cell.
func FuzzSpreadsheet_TextStaysText(f *testing.F) {
	for _, text := range []string{"=1", "1\"&A1&\"", "x,=1", "\n@a", "007", "1,5", "''-", "\u200b=1"} {
		f.Add(text)
	}
	constant := regexp.MustCompile(`^="([^"]*)"$`)
	f.Fuzz(func(t *testing.T, text string) {
		if !utf8.ValidString(text) || strings.Contains(text, "\r\n") { // encoding/csv drops the \r
			return
		}
		value, _ := json.Marshal(text)
		file := csv.NewReader(strings.NewReader(writeSpreadsheet(t, dump.SpreadsheetOptions{}, []string{"a", "b"}, `{"a":`+string(value)+`,"b":1}`)))
		file.LazyQuotes = true
		rows, err := file.ReadAll()
		if err != nil || len(rows) != 2 || rows[1][1] != "1" {
			t.Fatalf("got the rows %q and error %v, want a header and one row that ends with 1", rows, err)
		}
		cell := rows[1][0]
		if m := constant.FindStringSubmatch(cell); m != nil && m[1] == text {
			return
		}
		if cell != text && cell != "'"+text || strings.IndexAny(strings.TrimSpace(cell), "=+-@") == 0 {
			t.Errorf("%q became the cell %q, want the same text, escaped if it starts a formula", text, cell)
		}
	})
}
