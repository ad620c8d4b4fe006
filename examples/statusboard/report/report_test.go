package report_test

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/examples/statusboard/report"
)

const header = "date\tcommit\tworkload\tsubject\tmedian\tunit\n"

func readFile(tb testing.TB, name string) string {
	tb.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		tb.Fatal(err)
	}
	return string(text)
}

// parse writes output in pieces that split its lines, and returns the report of a failed build.
func parse(output string) report.Report {
	var p report.Parser
	for piece := range slices.Chunk([]byte(output), 7) {
		_, _ = p.Write(piece)
	}
	return p.Report(report.Build{Job: "test", Time: time.Unix(1e9, 0)})
}

// The files in testdata are unedited output of Go 1.26.
func TestParser_ExtractsSamples(t *testing.T) {
	f := func(output string, want ...string) {
		t.Helper()
		var got []string
		for _, s := range parse(output).Samples {
			got = append(got, fmt.Sprintf("%s: %g %s", s.Name, s.Value, s.Unit))
		}
		if diff := cmp.Diff(got, want); diff != "" {
			t.Errorf("-got +want:\n%s", diff)
		}
	}
	f(readFile(t, "testdata/gotest.json"),
		"price Format-2: 91.1 ns/op", "price Format-2: 8 B/op", "price Format-2: 1 allocs/op", "price: 0.192 s")
	f(readFile(t, "testdata/bench.txt"),
		"price Format-2: 321.9 ns/op", "price Format-2: 8 B/op", "price Format-2: 1 allocs/op", "price: 0.474 s")
	f(`{"Action":"output","Output":"BenchmarkSplit \t"}`+"\n"+`{"Action":"output","Output":"  10\t 5 ns/op\n"}`,
		"Split: 5 ns/op")
	f("deep: crash: power cuts\r\ndeep: crash passed in 261 s\r\n", "deep: crash: 261 s")
	f(strings.Repeat("x", 100_000)+"\nok  \tshop\t2s\tcoverage: 50.0% of statements", "shop: 2 s")
	f("ok  \tshop\t(cached)\nBenchmarkOdd 1 NaN ns/op\n")
}

func TestParser_ListsFailures(t *testing.T) {
	got := parse(readFile(t, "testdata/gotest.json")).Build
	want := []string{"broken", "TestTotal/<b>", "TestTotal", "cart"}
	if got.Tests != 3 || !slices.Equal(got.Failures, want) {
		t.Errorf("got %d tests and failures %q, want 3 and %q", got.Tests, got.Failures, want)
	}
	if err := parse(strings.Repeat("--- FAIL: TestMany (0.00s)\n", 100)).Validate(); err != nil {
		t.Error(err)
	}
}

func TestParseHistory_ReadsEveryRowOfTheProject(t *testing.T) {
	text := readFile(t, "../../../bench/history.tsv")
	r, err := report.ParseHistory(strings.NewReader(text))
	if want := strings.Count(text, "\n") - 1; err != nil || len(r.Samples) != want {
		t.Fatalf("got %d samples and error %v, want %d samples", len(r.Samples), err, want)
	}
}

func TestParseHistory_AcceptsSpreadsheetForms(t *testing.T) {
	const table = header + "2026-12-18\t01d075b\thttp start\trookery\t35.7\tms\n"
	want := []report.Sample{{
		Group: "History", Name: "http start", Unit: "ms",
		Subject: "rookery",
		Commit:  "01d075b",
		Time:    time.Date(2026, 12, 18, 0, 0, 0, 0, time.UTC),
		Value:   35.7,
	}}
	utf16 := "\xfe\xff\x00" + strings.Join(strings.Split(table, ""), "\x00")
	for _, text := range []string{
		table, "\ufeff" + table, utf16,
		"Unit,note,date,commit,workload,subject,median\rms,,2026-12-18,01d075b,http start,rookery,35.7",
		strings.ReplaceAll(table, "\t", "; "), strings.ReplaceAll(table, "\n", "\t\r\n\t\t\r\n"),
	} {
		got, err := report.ParseHistory(strings.NewReader(text))
		if diff := cmp.Diff(got.Samples, want); err != nil || diff != "" {
			t.Errorf("%q: error %v, -got +want:\n%s", text, err, diff)
		}
	}
}

func TestParseHistory_InfersDecimalPoint(t *testing.T) {
	const table = header + "2026-01-02\tc\tw\ts\t1.234\tms\n"
	for _, text := range []string{table + "2026-01-03\tc\tw\ts\t1.5\tms", strings.ReplaceAll(table, "\t", ",")} {
		if r, err := report.ParseHistory(strings.NewReader(text)); err != nil || r.Samples[0].Value != 1.234 {
			t.Errorf("%q: got %v and error %v, want 1.234", text, r.Samples, err)
		}
	}
}

func TestParseHistory_NamesTheProblem(t *testing.T) {
	f := func(text, want string) {
		t.Helper()
		if _, err := report.ParseHistory(strings.NewReader(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
	f("", "must name the columns")
	f(header, "no rows")
	f("Median\t"+header, `"median" appears twice`)
	f(header+"2026-01-02\tc\tw\ts\t1.234\tms", "write 1234 or 1.2340")
	f(header+"01/02/2026\tc\tw\ts\t1\tms", `line 2: date "01/02/2026"`)
	f(header+"\n2026-01-02\tc\tw\ts\t1,234\tms", `line 3: median "1,234"`)
	f(header+"2026-01-02\tc\tw\ts\tNaN\tms", "line 2: NaN is not between")
	f(header+"2026-01-02\t\tw\ts\t1\tms", "line 2: the commit is missing")
	f(header+"2026-01-02\tc\tw\ts\t1\t5\tms", "line 2: more cells")
	f(header+strings.Repeat("\n", report.BytesMax), "larger than")
}

// No input causes a panic, and no output of a command makes its report invalid.
func FuzzParsers(f *testing.F) {
	f.Add([]byte(readFile(f, "testdata/bench.txt")))
	f.Add([]byte(`{"Action":"output","Output":"--- FAIL: TestTotal\n"}`))
	f.Add([]byte(header + "2026-01-02\tc\tw\ts\t1\tms"))
	f.Fuzz(func(t *testing.T, text []byte) {
		text = text[:min(len(text), 10_000)] // This is too short to exceed the limit on samples.
		_, _ = report.Decode(text)
		_, _ = report.ParseHistory(bytes.NewReader(text))
		if err := parse(string(text)).Validate(); err != nil {
			t.Fatal(err)
		}
	})
}
