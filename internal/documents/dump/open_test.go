package dump_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/documents/dump"
)

func TestOpen_DetectsFormat(t *testing.T) {
	wantFormat := func(file string, want dump.Format, wantItems ...string) {
		t.Helper()
		r := open(t, strings.NewReader(file), dump.ReadOptions{})
		items, err := readRest(r)
		var got []string
		for _, x := range items {
			got = append(got, x.Text)
		}
		if err != nil || r.Format() != want || !cmp.Equal(got, wantItems) {
			t.Errorf("%q: got %s with %q and %v, want %s with %q", file, r.Format(), got, err, want, wantItems)
		}
	}
	wantFormat(`{"BuildVersion":1,"Docs":[{"a":1}]}`, dump.Dump, `{"a":1}`)
	wantFormat("\xEF\xBB\xBF \n{ \"BuildVersion\" : 1 , \"Docs\" : [ {\"a\":1} , {} ] } \n", dump.Dump, `{"a":1}`, `{}`)
	wantFormat(`[]`, dump.Array)
	wantFormat(` [ {"a":1} , {} ] `, dump.Array, `{"a":1}`, `{}`)
	wantFormat(`{"a":1}`, dump.Lines, `{"a":1}`) // one document on one line counts as JSON Lines
	wantFormat("{\"a\":1}\r\n\r\n\t{\"a\":2}\r\n", dump.Lines, `{"a":1}`, `{"a":2}`)
	wantFormat("{\"a\":\"}\\\"\"}\n{}", dump.Lines, `{"a":"}\""}`, `{}`)
	wantFormat("{\n \"a\": 1\n}\n", dump.Single, `{"a":1}`)
	wantFormat(`{"a":"`+strings.Repeat("x", 1<<17)+`"}`, dump.Lines, `{"a":"`+strings.Repeat("x", 1<<17)+`"}`)
	wantFormat("{\n\"a\":\""+strings.Repeat("x", 1<<17)+`"}`, dump.Single, `{"a":"`+strings.Repeat("x", 1<<17)+`"}`)
	wantFormat("a,b\n1,x\n", dump.CSV, `{"a":1,"b":"x"}`)
	wantFormat("\xEF\xBB\xBFa;b\r\n1;x,y\r\n", dump.CSV, `{"a":1,"b":"x,y"}`)
	wantFormat("a\tb\n1\t2", dump.CSV, `{"a":1,"b":2}`)
	wantFormat("\n \n\tb\n\t2", dump.CSV, `{"b":2}`) // the first column has no name
	wantFormat("\"x,y\"|b\n1|2\n", dump.CSV, `{"x,y":1,"b":2}`)
	wantFormat("name\n\n\"\"\nx\n", dump.CSV, `{}`, `{"name":"x"}`)
}

func TestOpen_RejectsUnsupportedFormatsAndInvalidOptions(t *testing.T) {
	wantFormatError := func(file, want string) {
		t.Helper()
		_, err := dump.Open(strings.NewReader(file), dump.ReadOptions{})
		if _, ok := errors.AsType[*dump.FormatError](err); !ok || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", file, err, want)
		}
	}
	wantFormatError("", "the file is empty")
	wantFormatError(" \n", "the file is empty")
	wantFormatError("\xEF\xBB\xBF", "the file is empty")
	wantFormatError("\x89PNG\r\n\x1a\n\x00\x00\x00\rIHDR\x00\x00\x00\x01", "not a text file")
	wantFormatError("\xFF\xFE\x00\x00a\x00\x00\x00", "UTF-32")
	wantFormatError("PK\x03\x04\x14\x00[Content_Types].xml", "Excel workbook: the file is incomplete or damaged")
	wantFormatError("PK\x03\x04\x14\x00mimetypeapplication/vnd.oasis.opendocument.spreadsheet", "(.ods)")
	wantFormatError("\xD0\xCF\x11\xE0\xA1\xB1\x1A\xE1\x00\x00\x00\x00", "(.xls, ")
	wantFormatError("PK\x03\x04", "ZIP archive")
	wantFormatError("<html><table>", "XML or HTML")
	wantFormatError("PGCOPY\n\xff\r\n\x00", "binary format")
	wantFormatError(" id | zip\n----+-----\n  1 | 2\n", "with psql, add --csv")
	for _, c := range []byte{'"', '\n', '\r', 0xE9} {
		_, err := dump.Open(strings.NewReader("a"), dump.ReadOptions{Delimiter: c})
		if _, ok := errors.AsType[*dump.OptionError](err); !ok {
			t.Errorf("Open() with delimiter %q = %v, want an OptionError", c, err)
		}
	}
	if _, err := dump.Open(strings.NewReader("a"), dump.ReadOptions{Format: 99}); err == nil {
		t.Error("Open() with format 99 succeeded, want an error")
	}
}

// The order of members does not matter, and unknown members are skipped and reported. The report
// must have the BuildVersion 60002, and the four unknown members New, Compressed, n and s.
func TestDump_ToleratesOtherMembers(t *testing.T) {
	const file = `{"BuildVersion":60002,"New":{"x":["]}\"",{}]},"Indexes":[{"Name":"i"}],"Compressed":true,"Docs":null,` +
		`"n":12.5,"s":"x","Docs":[{"a":1}],"DatabaseRecord":{"DatabaseName":"db"},"Identities":[],"DatabaseRecord":null,"Docs":[{"a":2}]}`
	r := open(t, strings.NewReader(file), dump.ReadOptions{})
	got, err := readRest(r)
	if err != nil {
		t.Fatal(err)
	}
	want := []testItem{
		{dump.Indexes, `{"Name":"i"}`}, {dump.Documents, `{"a":1}`}, {dump.DatabaseRecord, `{"DatabaseName":"db"}`}, {dump.Documents, `{"a":2}`},
	}
	if diff := cmp.Diff(got, want); diff != "" {
		t.Errorf("(-got +want)\n%s", diff)
	}
	report := r.Report()
	var unknown []string
	for _, u := range report.Unknown {
		unknown = append(unknown, u.Name)
	}
	if report.BuildVersion != 60002 || report.UnknownCount != 4 || !cmp.Equal(unknown, []string{"New", "Compressed", "n", "s"}) {
		t.Errorf("Report() = %+v, want BuildVersion 60002 and 4 unknown names: New, Compressed, n, s", report)
	}
	if at := report.Unknown[0].At; file[at.Off:at.Off+5] != `"New"` || at.Line != 1 || at.Col != at.Off+1 {
		t.Errorf("the member New is reported at %s, want the position of its name", at)
	}
	if !cmp.Equal(report.MembersInFile, []string{"Indexes", "Docs", "DatabaseRecord", "Identities"}) {
		t.Errorf("MembersInFile = %q, want Indexes, Docs, DatabaseRecord, Identities", report.MembersInFile)
	}
}

// Items of unselected kinds are not parsed, so the invalid document is not a bad item. The report
// must count two skipped documents, one skipped database record, one index definition that was
// read, and no bad items.
func TestDump_SkipsUnselectedKinds(t *testing.T) {
	const file = `{"BuildVersion":1,"Docs":[{"a":1},{"a":tru}],"DatabaseRecord":{},"Indexes":[{"Name":"i"}]}`
	r := open(t, strings.NewReader(file), dump.ReadOptions{Kinds: dump.KindsOf(dump.Indexes)})
	got, err := readRest(r)
	if err != nil || !cmp.Equal(got, []testItem{{dump.Indexes, `{"Name":"i"}`}}) {
		t.Errorf("got %v and error %v, want only the index", got, err)
	}
	report := r.Report()
	if report.Skipped[dump.Documents] != 2 || report.Skipped[dump.DatabaseRecord] != 1 || report.Read[dump.Indexes] != 1 || report.Bad != 0 {
		t.Errorf("Report() = %+v, want 2 documents and 1 database record skipped, 1 index read and Bad 0", report)
	}
}

func TestProgress_EndsAtTheTotal(t *testing.T) {
	for _, c := range []dump.Compression{dump.Plain, dump.Gzip, dump.Zstd} {
		var file bytes.Buffer
		w := dump.NewWriter(&file, dump.WriteOptions{Compression: c})
		for range 100 {
			check(t, w.AddText(dump.Documents, []byte(`{"a":1}`)))
		}
		check(t, w.Close())
		total := int64(file.Len())
		r := open(t, &file, dump.ReadOptions{TotalBytes: total})
		_, err := readRest(r)
		check(t, err)
		want := dump.Progress{FileBytes: total, TotalBytes: total, TextBytes: w.TextBytes(), Items: 100}
		if got := r.Progress(); got != want || r.Compression() != c {
			t.Errorf("%s: got %+v, want %+v", r.Compression(), got, want)
		}
	}
}

func TestReader_ReportsItemPositionsAndFailsAfterClose(t *testing.T) {
	r := open(t, strings.NewReader("{}\n  {\"a\":1}\n\n{}"), dump.ReadOptions{})
	for i, want := range []dump.Position{{Off: 0, Line: 1, Col: 1}, {Off: 5, Line: 2, Col: 3}, {Off: 14, Line: 4, Col: 1}} {
		item, err := r.Next()
		if err != nil || item.At != want || item.Ordinal != int64(i) {
			t.Errorf("item %d is at %v with error %v, want position %v", item.Ordinal, item.At, err, want)
		}
	}
	if r.Close(); r.Close() != nil {
		t.Error("Close is not idempotent")
	}
	if _, err := r.Next(); err == nil {
		t.Error("Next returned an item after Close")
	}
}

func TestCSV_ConvertsCellsAndColumnPaths(t *testing.T) {
	wantDocument := func(file, want string) {
		t.Helper()
		got, err := read(t, file, dump.ReadOptions{Format: dump.CSV})
		if err != nil || len(got) != 1 || got[0].Text != want {
			t.Errorf("items of %q = %v, %v, want one item with text %s", file, got, err, want)
		}
	}
	// IDs and collections go into the metadata, and dotted names become nested objects.
	wantDocument("@id,@collection,Name,Address.City,Address.Geo.Lat\nusers/1,Users,Ada,London,51.50\n",
		`{"@metadata":{"@id":"users/1","@collection":"Users"},"Name":"Ada","Address":{"City":"London","Geo":{"Lat":51.50}}}`)
	wantDocument("@metadata.@expires,@id\n2030,a\n", `{"@metadata":{"@expires":2030,"@id":"a"}}`)
	wantDocument("'@id','a.b'.'it''s',''\n1,2,3\n", `{"@id":1,"a.b":{"it's":2},"":3}`)
	// Numbers keep their text. A cell that is not a JSON number is a string. So is 1e3 in a column
	// without fractions, because it may be a code.
	wantDocument("a,b,c,d,e,f\n1.50,-0,1e3,007,+5,1.\n", `{"a":1.50,"b":-0,"c":"1e3","d":"007","e":"+5","f":"1."}`)
	wantDocument("a,b,c,d,e\ntrue,false,null,True,nil\n", `{"a":true,"b":false,"c":null,"d":true,"e":"nil"}`)
	wantDocument("a,b,c\n\"[1,\"\"x\"\"]\",\"{\"\"k\"\":1}\",[1\n", `{"a":[1,"x"],"b":{"k":1},"c":"[1"}`)
	wantDocument("a,b,c\n\"\"\"5\"\"\",\"\"\"\"\"\", 5\n", `{"a":"5","b":"","c":5}`)
	// An empty cell creates neither a property nor its parent object.
	wantDocument("a,b.c,b.d\n\"\",,\n", `{}`)
	wantDocument("a,b.c,b.d,e\n,1,,x\n", `{"b":{"c":1},"e":"x"}`)
	// An unnamed column is ignored if it is empty.
	wantDocument("a,,\n1,,\n", `{"a":1}`)
	wantDocument("a,b\n\"x\r\ny\",\"p,q\"\r\n", `{"a":"x\r\ny","b":"p,q"}`)
	wantDocument("a,b\n\"x\"\"\ny\",\"\"\"\"\n", `{"a":"x\"\ny","b":"\""}`)
	wantDocument("a,b\n5\" pipe,x\n", `{"a":"5\" pipe","b":"x"}`)
}

// Spreadsheets write empty rows, spaces after delimiters, and a sep= line.
func TestCSV_AcceptsSpreadsheetConventions(t *testing.T) {
	const want = `{"a":1,"b":"x,y","c":3}`
	for _, file := range []string{
		",,\n \na,b,c\n , ,\n,,\n1,\"x,y\",3\n,,\r\n,,",
		"sep=;\r\na;b;c\r\n1;x,y;3\r\n",
		"a, b, c\n1, \"x,y\", 3\n",
		" a ,b\t,c\n1,\"x,y\",3\n",
	} {
		got, err := read(t, file, dump.ReadOptions{Format: dump.CSV})
		if err != nil || len(got) != 1 || got[0].Text != want {
			t.Errorf("items read from %q = %v, %v, want only %s and no error", file, got, err, want)
		}
	}
	if got, err := read(t, "sep=a,b\n1,2\n", dump.ReadOptions{Format: dump.CSV}); err != nil || len(got) != 1 || got[0].Text != `{"sep=a":1,"b":2}` {
		t.Errorf("a column that begins with sep=: got %v and error %v, want it read as a column name", got, err)
	}
}

// In a file whose header is quoted, quotes make a cell a string, unless the cell needs them anyway
// because it contains a delimiter or a quote.
func TestCSV_QuotedCellsAreStrings(t *testing.T) {
	wantDocument := func(row, want string, opts dump.ReadOptions) {
		t.Helper()
		got, err := read(t, "\"a\",\"b\",\"c\"\r\n"+row+"\r\n", opts)
		if err != nil || len(got) != 1 || got[0].Text != want {
			t.Errorf("%s: got %v and %v, want %s", row, got, err, want)
		}
	}
	wantDocument(`"12345","true",7`, `{"a":"12345","b":"true","c":7}`, dump.ReadOptions{})
	wantDocument(`"null","-1.5",false`, `{"a":"null","b":"-1.5","c":false}`, dump.ReadOptions{})
	wantDocument(`"[1,""x""]","{""y"":1}",""`, `{"a":[1,"x"],"b":{"y":1}}`, dump.ReadOptions{})
	wantDocument(`"1,500","1500",3.5`, `{"a":1500,"b":"1500","c":3.5}`, dump.ReadOptions{Decimal: '.'})
}

func TestCSV_FormattedNumbers(t *testing.T) {
	wantValue := func(decimal byte, cell, want string) {
		t.Helper()
		got, err := read(t, "a|b\n"+cell+"|", dump.ReadOptions{Format: dump.CSV, Decimal: decimal})
		if want = `{"a":` + want + `}`; err != nil || len(got) != 1 || got[0].Text != want {
			t.Errorf("%q with %q: got %v and %v, want %s", cell, decimal, got, err, want)
		}
	}
	for cell, want := range map[string]string{
		"3,50": "3.50", "-0,5": "-0.5", "1.234.567,8": "1234567.8", "1.500": "1500", "12": "12", "\u22123,25": "-3.25", "1\u00a0500": "1500", "1'500": "1500",
		"1 234 567": "1234567", "3.25": `"3.25"`, "007": `"007"`, "007,5": `"007,5"`, "0.500": `"0.500"`, "1.50.000": `"1.50.000"`, "1.500 000": `"1.500 000"`,
		"1234.500": `"1234.500"`, "1,": `"1,"`, ",5": `",5"`, "1,2,3": `"1,2,3"`, "31.01.2026": `"31.01.2026"`,
		"true": "true", "-": `"-"`, "1.5000": `"1.5000"`,
	} {
		wantValue(',', cell, want)
	}
	for cell, want := range map[string]string{
		"1,234.50": "1234.50", "1,500": "1500", "3.50": "3.50", "1e+3": "1e+3", "3,50": `"3,50"`, "1.234,5": `"1.234,5"`,
	} {
		wantValue('.', cell, want)
	}
	if _, err := dump.Open(strings.NewReader("a"), dump.ReadOptions{Decimal: ';'}); err == nil {
		t.Error("Open() with ; as the decimal separator succeeded, want an error")
	}
}

// The test also checks that invalid columns and an invalid delimiter are rejected.
func TestCSVWriter_WritesOnlySelectedColumns(t *testing.T) {
	columns, err := dump.NewColumns("@id", "b.c")
	check(t, err)
	var file bytes.Buffer
	w, err := dump.NewCSVWriter(&file, dump.CSVOptions{Columns: columns})
	check(t, err)
	check(t, w.Add(parse(t, `{"a":1,"b":{"c":"x,y","d":2},"@metadata":{"@id":"u/1","@collection":"U"}}`)))
	check(t, w.Close())
	if got, want := file.String(), "@id,b.c\nu/1,\"x,y\"\n"; got != want || w.Omitted() != 3 {
		t.Errorf("got %q with %d values omitted, want %q with 3", got, w.Omitted(), want)
	}
	for _, names := range [][]string{{"a", "'a'"}, {"@x"}, {""}, make([]string, dump.ColumnsMax+1)} {
		if _, err := dump.NewColumns(names...); err == nil {
			t.Errorf("NewColumns() with the %d columns %.20q succeeded, want an error", len(names), names)
		}
	}
	if _, err := dump.NewCSVWriter(&file, dump.CSVOptions{}); err == nil {
		t.Error("NewCSVWriter() without columns succeeded, want an error")
	}
	if _, err := dump.NewCSVWriter(&file, dump.CSVOptions{Columns: columns, Delimiter: '"'}); err == nil {
		t.Error("NewCSVWriter() with a quote as the delimiter succeeded, want an error")
	}
}
