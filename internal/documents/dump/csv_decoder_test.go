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
	"unicode/utf16"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/documents/dump"
)

type options = dump.ReadOptions

// withColumnType returns options that set the type of one column. header is the name of the column,
// or its number, as in "#1".
func withColumnType(header string, typ dump.ColumnType) options {
	return options{Columns: []dump.ColumnOption{{Header: header, Type: typ}}}
}

// readTable returns the documents of a file joined by spaces, followed by the error if there is
// one, and the report. In these tests, a table is a CSV file whose layout and column types the
// reader must infer, as docs/reference/import-formats.md describes.
func readTable(t *testing.T, file string, opts options) (string, dump.Report) {
	t.Helper()
	r := open(t, strings.NewReader(file), opts)
	items, err := readRest(r)
	var texts []string
	for _, x := range items {
		texts = append(texts, x.Text)
	}
	if err != nil {
		texts = append(texts, err.Error())
	}
	return strings.Join(texts, " "), r.Report()
}

// wantTable checks that the documents of a file, joined by spaces, equal want. If wantWarning is
// empty, the report must have no warning. Otherwise it must have exactly one, which contains
// wantWarning.
func wantTable(t *testing.T, file string, opts options, want, wantWarning string) dump.Report {
	t.Helper()
	got, report := readTable(t, file, opts)
	if got != want {
		t.Errorf("%q:\n got %s\nwant %s", file, got, want)
	}
	if w := report.Warnings; len(w) != min(len(wantWarning), 1) || len(w) == 1 && !strings.Contains(w[0], wantWarning) {
		t.Errorf("%q: got the warnings %q, want %q", file, w, wantWarning)
	}
	return report
}

// wantColumn reads a file with the columns a and b, in which column a has the given cells and
// column b is empty. It checks that the documents have the given JSON values in their property a.
// Cells and values are separated by |. wantWarning is as for wantTable.
func wantColumn(t *testing.T, delimiter, cells string, opts options, values, wantWarning string) {
	t.Helper()
	file := "a" + delimiter + "b\n" + strings.ReplaceAll(cells, "|", delimiter+"\n") + delimiter + "\n"
	wantTable(t, file, opts, `{"a":`+strings.ReplaceAll(values, "|", `} {"a":`)+`}`, wantWarning)
}

func TestTable_InfersTypePerColumn(t *testing.T) {
	checkColumn := func(cells, values, warning string) {
		t.Helper()
		wantColumn(t, ",", cells, options{}, values, warning)
	}
	checkColumn(`50667|01234`, `"50667"|"01234"`, "")
	checkColumn(`7|"8"`, `"7"|"8"`, "")
	checkColumn(`7|="0123"|"=""1,5"""`, `"7"|"0123"|"1,5"`, "")
	checkColumn(`12|1E5`, `"12"|"1E5"`, "")
	checkColumn(`1.5|12e4567`, `"1.5"|"12e4567"`, "is not a number")
	checkColumn(`1.5|1E5|1e-07| 3 `, `1.5|1E5|1e-07|3`, "")
	checkColumn(`1|4111111111111111`, `"1"|"4111111111111111"`, "")
	checkColumn(`1|999999999999999`, `1|999999999999999`, "")
	checkColumn(`+4930123|+15550123`, `"+4930123"|"+15550123"`, "")
	checkColumn(`TRUE|false|False|WAHR`, `true|false|false|true`, "")
	checkColumn(`true|maybe|perhaps`, `"true"|"maybe"|"perhaps"`, "")
	checkColumn(`1|null|\N`, `1|null|null`, "")
	checkColumn(`x|null|"""12"""|"""Hi"""|'=1`, `"x"|null|"12"|"\"Hi\""|"'=1"`, "")
	checkColumn(`[1]|{}|2`, `[1]|{}|2`, "")
	checkColumn(`{name}|{x}`, `"{name}"|"{x}"`, "")
	checkColumn(`m|f`, `"m"|"f"`, "")
	checkColumn(`2024-01-31|2024-01-31T10:00:00+02:00`, `"2024-01-31"|"2024-01-31T10:00:00+02:00"`, "")
	// Cells that may be meant as another type remain text, with a warning.
	checkColumn(`"1,500"|7`, `"1,500"|"7"`, `values such as "1,500" were imported as text (2); if they are numbers, set the decimal separator`)
	checkColumn(`$5|(3.50)`, `"$5"|"(3.50)"`, "set the column's type to number")
	checkColumn(`1|n/a|2`, `"1"|"n/a"|"2"`, `"n/a" in line 3 is not a number (1 of 3 cells)`)
	checkColumn(`1.5|NaN`, `1.5|"NaN"`, `JSON has no number for "NaN" in line 3`)
	checkColumn(`f|f`, `"f"|"f"`, "set the column's type to boolean")
	checkColumn(`01/02/2024`, `"01/02/2024"`, "set the date order to dmy or mdy")
	checkColumn(`01/02/2024|31/01/2024`, `"01/02/2024"|"31/01/2024"`, "set the date order to dmy")
	checkColumn(`2024-01-31 10:00:00`, `"2024-01-31 10:00:00"`, "set the column's type to date")

	wantTable(t, "Zip,ShipTo.PostalCode,Phone No.,Tel,Unzip\n50667,1010,5550123,12,12345\n", options{},
		`{"Zip":"50667","ShipTo":{"PostalCode":"1010"},"Phone No.":"5550123","Tel":12,"Unzip":12345}`, "")
	wantTable(t, "OrderDate,Stock\n45322,45322\n", options{}, `{"OrderDate":45322,"Stock":45322}`,
		`column "OrderDate": values such as "45322" look like a spreadsheet's day numbers`)
	wantTable(t, "@id,@collection,a\nx,X,12e4567\n", options{}, `{"@metadata":{"@id":"x","@collection":"X"},"a":"12e4567"}`, "")
	wantTable(t, "\"a\",\"b\"\n\"1\",\"x\"\n", options{}, `{"a":"1","b":"x"}`, "every cell of the file is in quotes")
	wantTable(t, "@id,@collection,a\n1,A,01\n2,A,2\n", options{},
		`{"@metadata":{"@id":"1","@collection":"A"},"a":"01"} {"@metadata":{"@id":"2","@collection":"A"},"a":2}`, "set the column's type to text")
}

// Decimal commas are detected only in files that are separated by semicolons. In the last file,
// column a reveals the decimal comma for column b too. Its report must have "," as Table.Decimal,
// and two notes, one for each of these columns.
func TestTable_DecimalCommas(t *testing.T) {
	wantColumn(t, ";", "3,50|1.500|1.234.567,8|2", options{}, "3.50|1500|1234567.8|2", "")
	wantColumn(t, ";", "1.500|2", options{}, "1.500|2", `"1.500" in line 2 was read with a decimal point`)
	wantColumn(t, ";", "1.500|2.25", options{}, "1.500|2.25", "")
	wantColumn(t, ";", "1,500", options{}, `"1,500"`, "set the decimal separator")
	wantColumn(t, "\t", "1,5", options{}, `"1,5"`, "set the decimal separator")
	report := wantTable(t, "a;b;c\n0,5;1.500;192.168.100.200\n", options{}, `{"a":0.5,"b":1500,"c":"192.168.100.200"}`, "")
	if report.Table.Decimal != "," || len(report.Notes) != 2 {
		t.Errorf("table, notes = %+v, %q, want a decimal comma and 2 notes", report.Table, report.Notes)
	}
}

func TestTable_GivenTypes(t *testing.T) {
	checkColumn := func(opts options, cells, values string) {
		t.Helper()
		wantColumn(t, ",", cells, opts, values, "")
	}
	checkColumn(withColumnType("a", dump.Text), `1|true|null|[1]|="01"`, `"1"|"true"|"null"|"[1]"|"01"`)
	checkColumn(withColumnType("A", dump.Number), `"7"|007|+5|.5|1E5|(3.50)|2-|-$3|"$1,234.50"|"1,500"|0.25`, `7|7|5|0.5|1E5|-3.50|-2|-3|1234.50|1500|0.25`)
	checkColumn(withColumnType("#1", dump.Boolean), `yes|N|1|"false"`, `true|false|true|false`)
	checkColumn(withColumnType("a", dump.Mixed), `1|01|TRUE|"2"`, `1|"01"|"TRUE"|"2"`)
	checkColumn(withColumnType("a", dump.JSON), `1|"""x"""`, `1|"x"`)
	checkColumn(withColumnType("a", dump.List), `{1}|{}`, `[1]|[]`)
	checkColumn(withColumnType("a", dump.Date), `01/02/2024|1/31/2024 1:05 PM|2024/3/4|5-Mar-2024|"May 6, 2024"`,
		`"2024-01-02"|"2024-01-31T13:05:00"|"2024-03-04"|"2024-03-05"|"2024-05-06"`)
	checkColumn(options{DateOrder: "dmy"}, `01.02.2024|"31.01.2024 23:59:01"`, `"2024-02-01"|"2024-01-31T23:59:01"`)
	checkColumn(options{Null: "n/a"}, `1|n/a`, `1|null`)

	wantError := func(opts options, cell, want string) {
		t.Helper()
		if got, _ := readTable(t, "a,b\n"+cell+",\n", opts); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", cell, got, want)
		}
	}
	wantError(withColumnType("a", dump.Number), "x", `line 2, column 1 (byte 4): item 0 (Documents): column "a": "x" is not a number`)
	wantError(withColumnType("a", dump.Number), "5%", "is not a number")
	wantError(withColumnType("a", dump.Number), `"1,500"`, "can be read as two different numbers")
	wantError(withColumnType("a", dump.Boolean), "2", "is not a boolean")
	wantError(withColumnType("a", dump.JSON), "x", "is not JSON")
	wantError(withColumnType("a", dump.Date), "01/02/2024", `"01/02/2024" in line 2 may begin with the day or with the month`)
	wantError(withColumnType("a", dump.Date), "30.02.2024", "is not a date")
	wantError(withColumnType("a", dump.Date), "31/01/24", "four-digit year")
	wantError(withColumnType("c", dump.Text), "1", `the file has no column "c" (its columns: "a", "b")`)
	wantError(options{Columns: []dump.ColumnOption{{Header: "b", Name: "a"}}}, "1", "is listed twice")
	wantError(options{HeaderLine: 9}, "1", "the file ends before line 9")
	for _, opts := range []options{{DateOrder: "ymd"}, {Encoding: "klingon"}, {HeaderLine: -2}} {
		if _, err := dump.Open(strings.NewReader("a"), opts); err == nil {
			t.Errorf("Open() with %+v succeeded, want an error", opts)
		}
	}
}

func encodeUTF16(text string, bigEndian bool) string {
	var b []byte
	for _, u := range utf16.Encode([]rune(text)) {
		if bigEndian {
			u = u>>8 | u<<8
		}
		b = append(b, byte(u), byte(u>>8))
	}
	return string(b)
}

func TestTable_DetectsEncodingAndLayout(t *testing.T) {
	const clean = "Name,Qty,Ok\nCafé €,1,true\nInk,2,false\n"
	wantSameRows := func(file, warning string) {
		t.Helper()
		wantTable(t, file, options{}, `{"Name":"Café €","Qty":1,"Ok":true} {"Name":"Ink","Qty":2,"Ok":false}`, warning)
	}
	wantSameRows(strings.ReplaceAll(clean, "\n", "\r"), "")
	wantSameRows(encodeUTF16("\ufeff"+strings.ReplaceAll(clean, ",", "\t"), false), "")
	wantSameRows(encodeUTF16("\ufeff"+clean, true), "")
	wantSameRows(encodeUTF16(clean, false), "")
	wantSameRows(strings.Replace(clean, "é €", "\xe9 \x80", 1), `was read as windows-1252: if "Café" looks wrong`)
	wantSameRows("Stock,,\n,,\n"+clean, `line 3 was read as the header, and the lines above it were skipped, beginning with "Stock"`)
	wantSameRows("Stock, May\n\n"+strings.ReplaceAll(clean, ",", ";"), "line 3 was read as the header")
	wantSameRows("# Exported: today\n# Source: shop\n"+clean, "line 3 was read as the header")
	wantSameRows("```csv\n"+clean+"```\n", "line 2 was read as the header")
	wantSameRows(clean+"Total,3,\n", "line 4 was skipped, because it holds the totals")
	wantSameRows(strings.ReplaceAll(clean, ",", "|")+"(2 rows)\n", "")

	wantTable(t, "a,b\nx,1\ny,2\nTotal,9\n", options{}, `{"a":"x","b":1} {"a":"y","b":2} {"a":"Total","b":9}`, "line 4 looks like a row of totals")
	wantTable(t, "a,b,c\n1,2\n3\n", options{}, `{"a":1,"b":2} {"a":3}`,
		"fewer cells than the header were imported without their last fields (2, the first in line 2)")
	wantTable(t, "a\n1,2\n", withColumnType("#2", dump.Text), `{"a":1,"Column2":"2"}`, "")
	wantTable(t, "Name\nSmith; John\nDoe; Jane\n", options{}, `{"Name":"Smith; John"} {"Name":"Doe; Jane"}`, "")
	wantTable(t, ",a\n0,5\n1,6\n", options{}, `{"Column1":0,"a":5} {"Column1":1,"a":6}`, "")
	wantTable(t, "Name, first;Price, net\nx;1\n", options{}, `{"Name, first":"x","Price, net":1}`, "")
	wantTable(t, "Land,2023\nx,1\n", options{}, `{"Land":"x","2023":1}`, "")
	wantTable(t, "x,1\ny,2\n", options{}, `{"x":"y","1":2}`, "looks like data")
	wantTable(t, "x,1\n", options{HeaderLine: -1}, `{"Column1":"x","Column2":1}`, "")
	wantTable(t, "p,q\na;b\n1;2\n", options{HeaderLine: 2}, `{"a":1,"b":2}`, "")
	wantTable(t, "a\n\xb3\n", options{Encoding: "iso-8859-2"}, `{"a":"ł"}`, "")
	wantTable(t, "a\n\x81\n", options{Encoding: "cp1252"}, "{\"a\":\"\ufffd\"}", "were replaced")
	wantTable(t, encodeUTF16("\ufeff{\"a\":\"é\"}\r\n", false), options{}, `{"a":"é"}`, "")
}

// A last line with a delimiter is a row, even if the delimiter is white space and the first cell
// looks like a footer.
func TestTable_DistinguishesFooterFromLastRow(t *testing.T) {
	for _, delimiter := range []string{",", "\t", " "} {
		for _, footer := range []string{`\.`, "```", "\x1a", "(1 row)", "(3 rows affected)"} {
			t.Run(fmt.Sprintf("%q,%q", delimiter, footer), func(t *testing.T) {
				opts := options{Delimiter: delimiter[0], Origin: dump.PlainJSON}
				rows := "a" + delimiter + "b\nx" + delimiter + "1\n"
				for _, end := range []string{"", "\n", "\r\n", "\n\t\n"} {
					wantTable(t, rows+footer+end, opts, `{"a":"x","b":1}`, "")
				}
				if delimiter != " " {
					wantTable(t, rows+footer+" \n", opts, `{"a":"x","b":1}`, "")
				}
				if strings.Contains(footer, delimiter) {
					return // as a cell, it would have quotes
				}
				text, err := json.Marshal(footer)
				check(t, err)
				for _, end := range []string{"", "\n", "\r\n", "\n\t\n"} {
					wantTable(t, rows+footer+delimiter+end, opts, `{"a":"x","b":1} {"a":`+string(text)+`}`, "")
				}
			})
		}
	}
}

func TestTable_MapsHeadersToFields(t *testing.T) {
	wantDocuments := func(file, want string) {
		t.Helper()
		wantTable(t, file, options{}, want, "")
	}
	wantDocuments("No.,Price (incl.VAT),Approx. kg,PM2.5,@foo,it's,Ship To.City\n1,2,3,4,5,6,7\n",
		`{"No.":1,"Price (incl.VAT)":2,"Approx. kg":3,"PM2.5":4,"@foo":5,"it's":6,"Ship To":{"City":7}}`)
	wantDocuments(" @ID ,@Collection\n7,A\n", `{"@metadata":{"@id":"7","@collection":"A"}}`)
	wantDocuments("a[1].b,a[0].b,a[0].c,m[0][0],m[0][1]\n1,2,x,3,\n4,,,,\n,,,,5\n", `{"a":[{"b":2,"c":"x"},{"b":1}],"m":[[3]]} {"a":[null,{"b":4}]} {"m":[[null,5]]}`)
	wantDocuments("p[1],p[2],Size[1],Sales[2024],Area [0]\n1,2,3,4,5\n", `{"p":[1,2],"Size[1]":3,"Sales[2024]":4,"Area [0]":5}`)
	wantDocuments("@id,@collection,a[0]\nx,X,1\n", `{"@metadata":{"@id":"x","@collection":"X"},"a[0]":1}`)
	wantTable(t, "a,a,a_2\n1,2,3\n", options{}, `{"a":1,"a_3":2,"a_2":3}`, "column #2 was imported as a_3")
	// Report.Columns includes an unnamed column between others, because callers refer to columns by
	// number. It omits the empty column at the end. The report must therefore have three columns,
	// and no notes.
	if _, report := readTable(t, "a,,b,\n1,,2,\n", options{}); len(report.Columns) != 3 || len(report.Notes) != 0 {
		t.Errorf("columns, notes = %+v, %q, want 3 columns and no notes", report.Columns, report.Notes)
	}
	opts := options{
		Columns: []dump.ColumnOption{{Header: "k", Name: "@id"}, {Header: "#3", Name: "x.y"}, {Header: "#3", Type: dump.Text}, {Header: "s", Type: dump.Skip}},
	}
	report := wantTable(t, "k,z,z,s,\n1,01,3,4,\n2,5,,4,\n", opts, `{"@metadata":{"@id":"1"},"z":"01","x":{"y":"3"}} {"@metadata":{"@id":"2"},"z":"5"}`, "")
	want := []dump.Column{
		{Header: "k", Name: "@id", Type: dump.Text, Suggested: dump.Text, Samples: []string{"1", "2"}},
		{Header: "z", Name: "z", Type: dump.Text, Suggested: dump.Text, Samples: []string{"01", "5"}, Reason: `"01" in line 2 has a leading zero`},
		{Header: "#3", Name: "x.y", Type: dump.Text, Suggested: dump.Text, Samples: []string{"3"}, Empty: 1},
		{Header: "s", Name: "s", Type: dump.Skip, Suggested: dump.Skip, Samples: []string{"4"}},
	}
	if diff := cmp.Diff(report.Columns, want); diff != "" {
		t.Errorf("(-got +want)\n%s", diff)
	}
}

// The constants hold the same two rows as PostgreSQL 15 writes them: csvRows in the CSV format of
// COPY, and textRows in the text format of COPY.
func TestTable_FromPostgreSQL(t *testing.T) {
	const (
		header  = "ok,note,at,atz,tags,grid,j,b\n"
		csvRows = `t,"",2024-01-31 10:00:00.5,2024-01-01 02:00:00.123456+05:30,"{7,""b c"",NULL,""NULL"",""q\""\\""}","{{1,2},{3,4}}","{""a"": 1}",\xdead` +
			"\n" +
			"f,\"a\tb\",infinity,2024-01-31 08:00:00+00,{},{},\"\"\"s\"\"\",\n"
		textRows = "t\t\t2024-01-31 10:00:00.5\t2024-01-01 02:00:00.123456+05:30\t" + `{7,"b c",NULL,"NULL","q\\"\\\\"}` +
			"\t{{1,2},{3,4}}\t{\"a\": 1}\t\\\\xdead\n" +
			"f\ta\\tb\tinfinity\t2024-01-31 08:00:00+00\t{}\t{}\t\"s\"\t\\N\n"
		want = `{"ok":true,"note":"","at":"2024-01-31T10:00:00.5","atz":"2023-12-31T20:30:00.1234560Z","tags":["7","b c",null,"NULL","q\"\\"],"grid":[[1,2],[3,4]],"j":{"a":1},"b":"\\xdead"} ` +
			`{"ok":false,"note":"a\tb","at":"infinity","atz":"2024-01-31T08:00:00.0000000Z","tags":[],"grid":[],"j":"s"`
	)
	if report := wantTable(t, header+csvRows, options{}, want+"}", ""); report.Origin != dump.PostgreSQL {
		t.Errorf("Origin = %s, want postgresql", report.Origin)
	}
	wantTable(t, header+csvRows, options{Origin: dump.PostgreSQL}, want+`,"b":null}`, `without a value in the column "id"`)
	wantTable(t, strings.ReplaceAll(header, ",", "\t")+textRows+"\\.\n", options{}, want+`,"b":null}`, "")
	wantTable(t, "1,t\n2,f\n", options{}, `{"Column1":1,"Column2":true} {"Column1":2,"Column2":false}`, "the first line looks like data")
	wantTable(t, "a,b\n\"{1,2}\",1\n", options{Origin: dump.PlainJSON}, `{"a":"{1,2}","b":1}`, "")
}

func TestTable_ReadsSpreadsheetExport(t *testing.T) {
	const doc = `{"@metadata":{"@id":"a/1","@collection":"A"},"Zip":"01234","f":"=1+1","g":"'-x","n":-1.125,"ok":true,"l":[1,"x"],"-o":{"d":"3/4"}}`
	for _, delimiter := range []byte{',', ';'} {
		var columns dump.Columns
		check(t, columns.AddFields(parse(t, doc)))
		var file bytes.Buffer
		w, err := dump.NewSpreadsheetWriter(&file, dump.SpreadsheetOptions{Columns: &columns, Delimiter: delimiter})
		check(t, err)
		check(t, errors.Join(w.Add(parse(t, doc)), w.Close()))
		wantTable(t, file.String(), options{}, doc, "")
	}
}

// fileWithRowsAfterSample returns a file whose first rows are padded to fill the sample from which
// the types are inferred. In those rows, n is a number and e is empty. The two rows after them have
// a leading zero, one in each column.
func fileWithRowsAfterSample() (file string, firstRows int) {
	const rows = 32
	return "n,e,pad\n" + strings.Repeat("1,,"+strings.Repeat("x", 100<<10)+"\n", rows) + "007,5,\n2,05,\n", rows
}

// A cell after the sample that does not fit the inferred type of its column, a misfit, is imported
// as a string and reported.
func TestTable_KeepsLaterCellsOfWrongTypeAsStrings(t *testing.T) {
	file, firstRows := fileWithRowsAfterSample()
	opts := withColumnType("pad", dump.Skip)
	const want = `{"n":"007","e":5} {"n":2,"e":"05"}`
	got, report := readTable(t, file, opts)
	if n, e := report.Columns[0], report.Columns[1]; !strings.HasSuffix(got, `{"n":1} `+want) || n.Type != dump.Number ||
		n.Misfits != 1 || n.Suggested != dump.Text || e.Suggested != dump.Text {
		t.Errorf("got %s with the columns %+v and %+v, want one misfit in the number column n, and the type text suggested for both", got, n, e)
	}
	if w := report.Warnings; len(w) != 2 || !strings.Contains(w[0], `column "n": the first rows gave it the type number, but "007" in line 34 does not fit`) {
		t.Errorf("Warnings = %q, want two, the first about the misfit in column n", w)
	}

	// A resumed reader infers the same types.
	first := open(t, strings.NewReader(file), opts)
	for range firstRows {
		_, err := first.Next()
		check(t, err)
	}
	second := open(t, iotest.HalfReader(strings.NewReader(file)), opts)
	check(t, second.SkipTo(first.Mark()))
	if late, err := readRest(second); err != nil || len(late) != 2 || late[0].Text+" "+late[1].Text != want {
		t.Errorf("after resuming: got %v and error %v, want the same last two rows", late, err)
	}
}

// If a read error cuts the sample short, the reader returns no rows at all. Types inferred from the
// few rows before a broken connection could differ from the types that a retry infers.
func TestTable_NoRowsFromTruncatedSample(t *testing.T) {
	errBroken := errors.New("broken")
	got, err := readRest(open(t, io.MultiReader(strings.NewReader("a\n50667\n"), iotest.ErrReader(errBroken)), options{}))
	if len(got) != 0 || !errors.Is(err, errBroken) {
		t.Errorf("got %v and error %v, want no rows and the read error", got, err)
	}
}

// With any column types, a row either becomes a document or is rejected with a *RowError. The
// generated JSON is never invalid, although it may be nested too deep for a document.
//
// typ selects one of the nine ColumnTypes for the first column. The three lowest base-3 digits of
// optionChoices select Decimal, DateOrder and HeaderLine.
func FuzzTable(f *testing.F) {
	for i, seed := range []string{
		"a,b[0].c,b[1].c\n1.5,\"{1,2}\",t\n007,{},f\n", "Title;;\n\na;b;a\n1,5;31.01.2024 10:00;=\"01\"\n2;;\nTotal;3,5;\n", "1\t\\N\ta\\nb\n2\tt\t\n\\.\n",
		"\xff\xfea\x00\r\x001\x00", "a,b\r\xe9,($1)\r", "\"a\",\"b\"\n\"x\",1e5\n", "a,b\n2024-01-31 10:00:00+02,\"{\"\"a\"\",NULL}\"\n",
	} {
		f.Add([]byte(seed), uint8(i), uint8(i))
	}
	f.Fuzz(func(t *testing.T, file []byte, typ, optionChoices uint8) {
		opts := withColumnType("#1", dump.ColumnType(typ%9))
		opts.Format, opts.Compression = dump.CSV, dump.Plain
		opts.Decimal, opts.DateOrder, opts.HeaderLine = "\x00.,"[optionChoices%3], []string{"", "dmy", "mdy"}[optionChoices/3%3], []int{0, -1, 2}[optionChoices/9%3]
		_, r, _ := checkBytewiseRead(t, file, opts)
		if r == nil {
			return
		}
		for _, bad := range r.Report().Errors {
			if _, ok := errors.AsType[*dump.RowError](bad.Err); !ok && !strings.Contains(bad.Error(), "deep") {
				t.Fatal(bad)
			}
		}
	})
}

// A GUID in braces is not read as a PostgreSQL array, even though the booleans t and f suggest that
// PostgreSQL wrote the file. The backslashes of a Windows path are not read as escapes of COPY,
// even though the file has COPY's \N.
func TestTable_KeepsValuesThatResemblePostgreSQL(t *testing.T) {
	const guid = "{3F2504E0-4F89-11D3-9A0C-0305E82C3301}"
	wantTable(t, "a,b\n"+guid+",t\n,f\n", options{}, `{"a":"`+guid+`","b":true} {"b":false}`, "")
	wantTable(t, "path\tn\nC:\\Users\\new\t\\N\n", options{}, `{"path":"C:\\Users\\new","n":null}`, "")
}

func TestTable_RejectsTooManyColumnsBeforeEndOfHeader(t *testing.T) {
	readFirst := func(file io.Reader) error {
		r, err := dump.Open(file, options{Format: dump.CSV})
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()
		_, err = r.Next()
		return err
	}
	file := strings.NewReader(strings.Repeat("name,", 4<<20) + "\n1\n")
	if err := readFirst(file); !strings.Contains(errorText(err), "too many columns") {
		t.Errorf("got %v, want an error for too many columns", err)
	}
	if read := file.Size() - int64(file.Len()); read > file.Size()/4 {
		t.Errorf("%d of %d bytes were read before the refusal", read, file.Size())
	}
	// This header is also longer than the sample, but its delimiters are in quotes.
	for _, delimiter := range []string{",", ", "} {
		var names []string
		for i := range dump.ColumnsMax {
			names = append(names, fmt.Sprintf(`"%sc%d"`, strings.Repeat("word,", 180), i))
		}
		if err := readFirst(strings.NewReader(strings.Join(names, delimiter) + "\n1\n")); err != nil {
			t.Errorf("%d long names, separated by %q: %.200v", len(names), delimiter, err)
		}
	}
}
