package cell_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/documents/dump/cell"
)

// Callers copy cells into documents based on their kind, so the kinds must agree with the JSON
// parser, and every conversion must produce valid JSON.
func FuzzCell(f *testing.F) {
	for _, seed := range []string{
		"-1.5e-7", "12e4567", "1.", "007", "1.234,5", "($1,234.50)", "\u2212.5", "31 Jan 2024 1:05 pm",
		"2024-02-29T23:59:59.5+05:30", "0001-01-01 00:00:00+01", "12/31/2024",
		`{{1,NULL},{"a\"",t}}`, `{"a":1}`, `"x"`, "null",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if text = cell.Trim(text); len(text) == 0 {
			return
		}
		var c cell.Classifier
		kind := c.Classify(text)
		if isJSON := kind.Has(cell.JSONNumbers | cell.Boolean | cell.Null | cell.JSONContainer | cell.EmptyBraces | cell.JSONString); isJSON != c.IsJSON(text) {
			t.Fatalf("Classify() = %b, which disagrees with IsJSON", kind)
		}
		parseOutput := func(out []byte, ok bool) jsondoc.Doc {
			doc, err := jsondoc.Parse(out)
			if ok && err != nil || !ok && len(out) > 0 {
				t.Fatalf("conversion = %q, %t, and parsing it gave %v; want valid JSON on success and no output on failure", out, ok, err)
			}
			return doc
		}
		parseOutput(cell.AppendAmount(nil, text, '.'))
		parseOutput(cell.AppendAmount(nil, text, ','))
		if kind.Has(cell.Arrays) && parseOutput(cell.AppendArray(nil, text, cell.ElementKind(kind))) == nil {
			t.Fatal("AppendArray() failed for a cell that is classified as an array")
		}
		if date := parseOutput(cell.AppendDate(nil, text, cell.MonthFirst)); date != nil && kind != cell.ISODate {
			if _, err := timestamp.ParseDate(date.Root().Str()); err != nil {
				t.Fatal(err)
			}
		}
	})
}
