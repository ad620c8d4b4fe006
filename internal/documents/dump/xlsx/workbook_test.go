package xlsx

import (
	"archive/zip"
	"bytes"
	"errors"
	"html"
	"io"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// readCells builds a workbook with one row and one number format, and reads it in 1 MiB.
func readCells(t *testing.T, row, format, shared string) (cells []Cell, _ error) {
	t.Helper()
	var file bytes.Buffer
	archive := zip.NewWriter(&file)
	for name, content := range map[string]string{
		"_rels/.rels": `<Relationship Type="x/officeDocument" Target="xl/w.xml"/>`,
		"xl/_rels/w.xml.rels": `<Relationships><Relationship Id="1" Target="/xl/1.xml"/>` +
			`<Relationship Type="x/styles" Target="f.xml"/><Relationship Type="x/sharedStrings" Target="s.xml"/></Relationships>`,
		"xl/w.xml": `<workbook><sheets><sheet name="A" r:id="1"/></sheets></workbook>`,
		"xl/1.xml": `<worksheet><sheetData><row>` + row + `</row></sheetData></worksheet>`,
		"xl/s.xml": `<sst>` + shared + `</sst>`,
		"xl/f.xml": `<styleSheet><numFmts><numFmt numFmtId="164" formatCode="` + html.EscapeString(format) +
			`"/></numFmts><cellXfs><xf numFmtId="164"/></cellXfs></styleSheet>`,
	} {
		w, err := archive.Create(name)
		if err == nil {
			_, err = io.WriteString(w, content)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}
	book, err := open(&file, &memoryBudget{remaining: 1 << 20, reserve: func(int64) error { return nil }})
	if err != nil || len(book.Sheets) == 0 {
		return nil, err
	}
	rows := book.Rows(book.Sheets[0])
	for err = rows.Next(); err == nil; err = rows.Next() {
		cells = append(cells, rows.Cells...)
	}
	if errors.Is(err, io.EOF) {
		return cells, nil
	}
	return nil, err
}

func TestRows_InterpretsNumberFormats(t *testing.T) {
	f := func(value, format string, want Cell) {
		t.Helper()
		got, err := readCells(t, "<c><v>"+value+"</v></c>", format, "")
		if err != nil || !cmp.Equal(got, []Cell{want}) {
			t.Errorf("%s as %s = %v, %v, want %v", value, format, got, err, want)
		}
	}
	for _, format := range []string{"General", "GENERAL", "0%", "0.00E+00", `[Red]0 "days"`, `0\ \m`, "[$USD] #,##0.00", "@"} {
		f("1.1000000000000001", format, Cell{Number, "1.1"})
	}
	f("9007199254740993", "0", Cell{Number, "9007199254740993"})
	f("45322", `[$-F800]dddd\,\ mmmm\ dd\,\ yyyy`, Cell{Date, "2024-01-31"})
	f("45322.5", "mmm", Cell{Date, "2024-01-31T12:00:00.0000000"})
	f("1234.0", "00000", Cell{Text, "01234"})
	f("12345678", `00000\-0000`, Cell{Text, "01234-5678"})
	f("12345678", `[$-409]000"-"00"-"0000;@`, Cell{Text, "012-34-5678"})
	f("12345", `(00)\ 00`, Cell{Text, "(123) 45"})
	f("5", "00.00", Cell{Number, "5"})
	f("59", "d/m/yy", Cell{Date, "1900-02-28"})
	f("60", "d/m/yy", Cell{Number, "60"})
	f("61", "d/m/yy", Cell{Date, "1900-03-01"})
	f("1e300", "d/m/yy", Cell{Number, "1e+300"})
	f("0.33333333333333331", "h:mm AM/PM", Cell{Date, "08:00:00"})
	f("100.5", "[h]:mm", Cell{Date, "100.12:00:00"})
}

func TestRows_ReadsTextAndFormulas(t *testing.T) {
	got, err := readCells(t, `<c r="B1" t="s"><v>0</v></c><c><f>1+1</f><v/></c>`, "",
		`<si><r><t>a_x000D_</t></r><r><t>_x005F_x0041_</t></r><rPh><t>guide</t></rPh></si>`)
	if want := []Cell{{}, {Text, "a\r_x0041_"}, {Type: Uncalculated}}; err != nil || !cmp.Equal(got, want) {
		t.Errorf("got %v, %v, want %v", got, err, want)
	}
}

func TestRows_RejectsDamageAndExcess(t *testing.T) {
	f := func(row, shared, want string) {
		t.Helper()
		if _, err := readCells(t, row, "", shared); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.50s: got %v, want %s", row, err, want)
		}
	}
	const cell = `<c t="s"><v>0</v></c>`
	long := "<si><t>" + strings.Repeat("x", 100_000) + "</t></si>"
	f(cell, "", "is missing")
	f(cell, strings.Repeat(long, 11), "distinct strings exceed")
	f(strings.Repeat(cell, 100), long, "the row exceeds")
	f("<c><v>"+strings.Repeat("1", 2*tokenBytesMax), "", "element exceeds")
	f(`<c r="ZZZZ1"><v>1</v></c>`, "", "columns")
	f("<c><v>1", "", "unexpected EOF")
}

func FuzzRows(f *testing.F) {
	f.Add(`<c r="B1" t="s"><v>0</v></c><c s="0"><f/><v>1.5</v></c>`, "[h]:mm", `<si><t>_x000D_</t></si>`)
	f.Fuzz(func(t *testing.T, row, format, shared string) { _, _ = readCells(t, row, format, shared) })
}

func FuzzParseFormat(f *testing.F) {
	f.Add(`[$€-407][>1][Red]d\.m "x" [h]:ss.0 AM/PM;_(* #,##0.0E+0 ?/8;General;@`)
	f.Fuzz(func(_ *testing.T, code string) { parseFormat(code) })
}

func TestRows_ReadsLowercaseReferencesAndISODurations(t *testing.T) {
	got, err := readCells(t, `<c r="b1" t="d"><v>PT26H30M0.5S</v></c>`, "General", "")
	if want := []Cell{{}, {Date, "1.02:30:00.5000000"}}; err != nil || !cmp.Equal(got, want) {
		t.Errorf("got %v, %v, want %v", got, err, want)
	}
}
