package dump_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/documents/dump"
)

func readFixture(t testing.TB, name string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// XlsxWriter wrote both files. The second has inline strings and counts days from 1904. The sheets
// are Empty, Products (with a title and a row of totals) and Staff.
func TestWorkbook_KeepsCellTypes(t *testing.T) {
	priceWithComma := withColumnType("Price", dump.Number)
	priceWithComma.Decimal = ','
	for _, name := range []string{"shop.xlsx", "shop-1904.xlsx"} {
		for _, opts := range []options{{}, {Decimal: ','}, priceWithComma} {
			result := wantDocs(t, readFixture(t, name), opts, dump.AnyOrigin,
				`{"Name":"Tea,\r\n\"green\"","Code":"007","Price":1.125,"Sold":"2024-01-31","Ok":true,"Ship":{"Zip":"01234"}}`,
				`{"Name":"[1]","Code":"12","Price":2,"Sold":"2024-02-01T10:30:00.0000000","Ok":"#N/A","Column7":"note"}`)
			wantReported(t, result, `other sheets skipped: 1 ("Staff")`, "line 3 was read as the header", "line 6 was skipped", `("E5")`)
		}
	}
}

// openpyxl wrote this file.
func TestWorkbook_WarnsOfMistypedCells(t *testing.T) {
	result := wantDocs(t, readFixture(t, "mistyped.xlsx"), autoDetect, dump.AnyOrigin,
		`{"Price":"1.5","Stock":1,"Date":45322}`, `{"Price":"2","Stock":"n/a"}`)
	wantReported(t, result, `"1.5" are stored as text`, `"n/a" in line 3 is text`, "such cells (1)", "day numbers")
}

func TestWorkbook_OptionsAndErrors(t *testing.T) {
	file := readFixture(t, "shop.xlsx")
	wantDocs(t, file, options{Sheet: "staff"}, dump.AnyOrigin, `{"Name":"Zoë"}`)
	wantRejected(t, file, options{Sheet: "x"}, `"Products", "Staff"`)
	wantRejected(t, file, withColumnType("Ok", dump.Boolean), "line 5")
	wantRejected(t, file, options{Format: dump.CSV}, "looks like xlsx")
	wantRejected(t, file[:len(file)/2], autoDetect, "incomplete or damaged")
	wantRejected(t, "a\n1\n", options{Sheet: "x"}, "only to Excel workbooks")
}

func TestWorkbook_CheckIntegrity(t *testing.T) {
	intact := readFixture(t, "mistyped.xlsx")
	damaged := []byte(intact)
	damaged[strings.LastIndex(intact, "xl/worksheets/sheet1.xml")-30] ^= 1 // the checksum in the ZIP directory
	for _, file := range []string{intact, string(damaged)} {
		r, err := dump.Open(strings.NewReader(file), autoDetect)
		if err != nil {
			t.Fatal(err)
		}
		if err := r.CheckIntegrity(); (err == nil) != (file == intact) {
			t.Errorf("CheckIntegrity() = %v; the file is intact: %t", err, file == intact)
		}
		_ = r.Close()
	}
}
