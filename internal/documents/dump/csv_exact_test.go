package dump_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// writeWithColumns writes documents as CSV with the named columns, as an export does.
func writeWithColumns(t rapid.TB, delimiter byte, names []string, docs ...string) []byte {
	t.Helper()
	columns, err := dump.NewColumns(names...)
	check(t, err)
	for _, doc := range docs {
		columns.ObserveValues(parse(t, doc))
	}
	var file bytes.Buffer
	w, err := dump.NewCSVWriter(&file, dump.CSVOptions{Columns: columns, Delimiter: delimiter})
	check(t, err)
	for _, doc := range docs {
		err = errors.Join(err, w.Add(parse(t, doc)))
	}
	check(t, errors.Join(err, w.Close()))
	return file.Bytes()
}

func TestCSVWriter_QuotesOnlyIfTypesWouldChange(t *testing.T) {
	wantCSV := func(want string, docs ...string) {
		t.Helper()
		if got := string(writeWithColumns(t, 0, []string{"a", "b"}, docs...)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	wantCSV("a,b\nx,1.5\nnull,\n", `{"a":"x","b":1.5}`, `{"a":null}`)
	wantCSV("\"a\",\"b\"\n\"x\",1\n5,\n", `{"a":"x","b":1}`, `{"a":5}`)
	wantCSV("\"a\",\"b\"\n\"TRUE\",\n", `{"a":"TRUE"}`)
}

func TestCSVWriter_PutsAnObjectIntoItsOwnColumn(t *testing.T) {
	wantCSV := func(names []string, want string, docs ...string) {
		t.Helper()
		if got := string(writeWithColumns(t, 0, names, docs...)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	const doc, cell = `{"a":{"b":1,"c":{"d":2}}}`, `"{""b"":1,""c"":{""d"":2}}"`
	wantCSV([]string{"a"}, "a\n"+cell+"\n", doc)
	wantCSV([]string{"a"}, "\"a\"\n"+cell+"\n\"x\"\n", doc, `{"a":"x"}`)
	wantCSV([]string{"a", "a.b"}, "a,a.b\n"+cell+",1\n", doc)
	wantCSV([]string{"a", "a.b", "a.c"}, "a,a.b,a.c\n,1,\"{\"\"d\"\":2}\"\n", doc)
}

// lookAlikes are values that a CSV reader could mistake for other values.
var lookAlikes = []any{
	"x", "y z", "a;b", "a,b", "01234", "50667", "1E5", "1,5", "1.500", "TRUE", "t", "f", "NaN", "null", `\N`, `\.`,
	"{1,2}", "{}", `="1"`, "'=1", "Total", "", " ", " 5", `"q"`,
	"2024-01-31", "2024-01-31 10:00:00+00", "01/02/2024", "infinity", "(2 rows)", "a\rb", nil, true, false,
	[]any{1},
	map[string]any{},
	json.Number("1"), json.Number("2"), json.Number("50667"), json.Number("1.500"), json.Number("1E5"), json.Number("12345678901234567890"),
}

// The test drops the first two columns, @id and @collection, so that the reader infers one type for
// each column instead of one for each cell (see Columns.Exact). The documents must still be read
// back unchanged, even if their names and values look like something else.
func TestCSV_SelectedColumnsRoundTrip(t *testing.T) {
	name := rapid.OneOf(drawName, rapid.SampledFrom([]string{"Zip", "a[0]", "No.", "5", "true", `="x"`, "sep=;", "@ID", "(x", "<html"}))
	rapid.Check(t, func(t *rapid.T) {
		var columns dump.Columns
		var docs []string
		var want []testItem
		names := rapid.SliceOfN(name, 1, 3).Draw(t, "names")
		values := rapid.SampledFrom(rapid.SliceOfN(rapid.SampledFrom(lookAlikes), 1, 3).Draw(t, "values"))
		nested := rapid.Bool().Draw(t, "nested")
		for i := range rapid.IntRange(1, 4).Draw(t, "documents") {
			m := map[string]any{}
			for _, name := range names {
				if i == 0 || rapid.Bool().Draw(t, "present") {
					m[name] = values.Draw(t, "value")
				}
			}
			if nested {
				m = map[string]any{"v1": m}
			}
			text, err := json.Marshal(m)
			check(t, err)
			doc := parse(t, string(text))
			check(t, columns.AddFields(doc))
			docs, want = append(docs, string(text)), append(want, testItem{dump.Documents, string(doc.Text())})
		}
		file := writeWithColumns(t, rapid.SampledFrom([]byte(",;\t|")).Draw(t, "delimiter"), slices.Clone(columns.Names()[2:]), docs...)
		r, err := dump.Open(bytes.NewReader(file), dump.ReadOptions{})
		check(t, err)
		got, err := readRest(r)
		if err != nil {
			t.Fatalf("%v\n%s", err, file)
		}
		if diff := cmp.Diff(sortProperties(t, got), sortProperties(t, want)); diff != "" {
			t.Fatalf("(-got +want)\n%s\n%s", diff, file)
		}
	})
}

func TestCSV_HeadersWithPunctuationStayNames(t *testing.T) {
	names := []string{"No.", "Price (incl. VAT)", "Ann's", "'a.b'"}
	const doc = `{"No.":1,"Price (incl. VAT)":2,"Ann's":3,"a.b":4}`
	if got := string(writeWithColumns(t, 0, names, doc)); !strings.HasSuffix(got, "\n1,2,3,4\n") {
		t.Errorf("CSVWriter wrote %q, want it to end with the row 1,2,3,4", got)
	}
	columns, err := dump.NewColumns(names...)
	check(t, err)
	var file bytes.Buffer
	w, err := dump.NewSpreadsheetWriter(&file, dump.SpreadsheetOptions{Columns: columns})
	check(t, err)
	check(t, errors.Join(w.Add(parse(t, doc)), w.Close()))
	if want := "\ufeffNo.,Price (incl. VAT),Ann's,'a.b'\r\n1,2,3,4\r\n"; file.String() != want {
		t.Errorf("got %q, want %q", &file, want)
	}
	wantTable(t, file.String(), options{}, doc, "")
}

func TestColumns_AddObservationsFindsMixedTypes(t *testing.T) {
	t.Parallel()
	observe := func(text string) *dump.Columns {
		c, err := dump.NewColumns("A", "B")
		doc, parseErr := jsondoc.Parse([]byte(text))
		if err != nil || parseErr != nil {
			t.Fatal(err, parseErr)
		}
		c.ObserveValues(doc)
		return c
	}
	for other, isPlain := range map[string]bool{`{"A":2,"B":"x"}`: true, `{}`: true, `{"A":"x"}`: false, `{"B":"07"}`: false} {
		c := observe(`{"A":1}`)
		if c.AddObservations(observe(other)); c.NeedsValues() != isPlain {
			t.Errorf("with %s, NeedsValues() = %t, want %t", other, c.NeedsValues(), isPlain)
		}
	}
}
