package main

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/bench/workload"
)

// sampleHistory has two runs. In the first, Rookery's put rate is 3 relative to the subject
// "postgres" and 0.75 relative to "durable", and its disk usage is 0.5 relative to "postgres". The
// second run records only one ratio, a put rate of 0.5 relative to "durable"; it did not measure
// PostgreSQL.
const sampleHistory = historyColumns + `
2026-01-01	aaaaaaa	http put/32	rookery	3000	1/s
2026-01-01	aaaaaaa	http put/32	postgres	1000	1/s
2026-01-01	aaaaaaa	http put/32	durable	4000	1/s
2026-01-01	aaaaaaa	http disk	rookery	50	MB
2026-01-01	aaaaaaa	http disk	postgres	100	MB
2026-01-01	aaaaaaa	http patch/100	rookery	90000	1/s
2026-02-01	bbbbbbb	http put/32	rookery	1	relative
2026-02-01	bbbbbbb	http put/32	durable	2	relative
`

func httpMeasurement(subject, name string, value float64) measurement {
	return measurement{kind: "http", result: workload.Result{Subject: subject, Name: name, Rounds: []float64{value}}}
}

// Each ratio is compared with the newest run that has it, regardless of the machine. Absolute
// values are not compared.
func TestDrifts_CompareWithNewestRecordedRatio(t *testing.T) {
	history, err := parseHistory(sampleHistory)
	if err != nil {
		t.Fatal(err)
	}
	check := func(current []measurement, tolerance float64, wantWorse ...string) {
		t.Helper()
		err := printDrifts(&strings.Builder{}, computeDrifts(history, evaluateGoals(current)), tolerance)
		var got []string
		if worse, ok := errors.AsType[*regressionError](err); ok {
			got = worse.ratios
		} else if err != nil {
			t.Error(err)
		}
		if !slices.Equal(got, wantWorse) {
			t.Errorf("regressed ratios = %q, want %q", got, wantWorse)
		}
	}
	putRates := func(rookery, postgres, durable float64) []measurement {
		return []measurement{
			httpMeasurement("rookery", workload.HTTPPut32, rookery),
			httpMeasurement("postgres", workload.HTTPPut32, postgres),
			httpMeasurement("durable", workload.HTTPPut32, durable),
		}
	}
	// The ratios are 3 against "postgres" and 0.5 against "durable", as in the history.
	check(putRates(300, 100, 600), 0.1)
	// 2.4 instead of 3: 20% worse, within the tolerance
	check(putRates(300, 125, 600), 0.3)
	check(putRates(300, 125, 600), 0.1, "http put/32 against postgres") // the same, with a lower tolerance
	// The ratio against "durable" is 0.3, down from 0.5 in the newest run. The ratio against
	// "postgres" has improved.
	check(putRates(300, 50, 1000), 0.3, "http put/32 against durable")
	check([]measurement{httpMeasurement("rookery", workload.HTTPPatch100, 9)}, 0.1) // an absolute value

	diskUsage := func(rookery float64) []measurement { // lower is better
		return []measurement{httpMeasurement("rookery", workload.ServerDisk, rookery), httpMeasurement("postgres", workload.ServerDisk, 100)}
	}
	check(diskUsage(10), 0.1)
	check(diskUsage(80), 0.3, "http disk against postgres")
}

// A recorded run becomes the baseline for the next run. All three runs have the ratio 1, where the
// history has 3. The first names no Git commit, so it is not recorded. The second is recorded, but
// is still compared with the old history. The third is compared with the second.
func TestCompareWithHistory_RecordsRunAsNextBaseline(t *testing.T) {
	file := filepath.Join(t.TempDir(), "history.tsv")
	if err := os.WriteFile(file, []byte(sampleHistory), 0o600); err != nil {
		t.Fatal(err)
	}
	run := func(rookery float64, commit string) error {
		measurements := []measurement{httpMeasurement("rookery", workload.HTTPPut32, rookery), httpMeasurement("postgres", workload.HTTPPut32, 100)}
		return compareWithHistory(&strings.Builder{}, file, 0.3, commit, medians(measurements), evaluateGoals(measurements))
	}
	if err := run(100, ""); err == nil {
		t.Error("a ratio of 1 instead of 3 was not reported as worse")
	}
	if err := run(100, "ccccccc"); err == nil {
		t.Error("no regression reported: the previous run was recorded although it named no Git commit, or this run was compared with itself")
	}
	if err := run(100, ""); err != nil {
		t.Errorf("compareWithHistory() of a run equal to the last recorded run = %v, want nil", err)
	}
}

func TestParseHistory_RejectsMalformedLines(t *testing.T) {
	wantError := func(text, want string) {
		t.Helper()
		if _, err := parseHistory(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("parseHistory(%q) error = %v, want it to contain %q", text, err, want)
		}
	}
	wantError("", "line 1")
	wantError(historyColumns+"\n2026-01-01\tx\thttp put/32\n", "line 2 has 3 columns")
	wantError(historyColumns+"\n2026-01-01\tx\thttp put/33\trookery\t1\t1/s\n", "line 2")
	wantError(historyColumns+"\n2026-01-01\tx\thttp put/32\trookery\tfast\t1/s\n", "line 2")
}

// The history file in the repository parses, and its runs are sorted by date.
func TestHistory_CommittedFileIsValid(t *testing.T) {
	text, err := os.ReadFile("../history.tsv")
	if err != nil {
		t.Fatal(err)
	}
	history, err := parseHistory(string(text))
	if err != nil {
		t.Fatal(err)
	}
	date := func(p historyEntry) string { return p.run[:len(time.DateOnly)] }
	if !slices.IsSortedFunc(history, func(a, b historyEntry) int { return strings.Compare(date(a), date(b)) }) {
		t.Error("runs are not in the order of their dates")
	}
}
