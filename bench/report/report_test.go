package report_test

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/bench/report"
	"github.com/rookerydb/rookery/bench/workload"
)

var update = flag.Bool("update", false, "render the page and the README's table again from the stored results")

const (
	root         = "../.."
	pageWordsMax = 1500 // counted as by wc, so each border of a table cell is a word
)

// inventedRun returns a complete run. PostgreSQL wins put/1, and Rookery every other row.
func inventedRun() *report.Run {
	run := &report.Run{
		Commit:       "0123456789ab",
		Date:         "2026-01-31",
		Machine:      "Some(R) Processor with a long name @ 2.00GHz, 2 cores, 8.0 GiB of memory, linux/amd64, data on ext4",
		GoVersion:    "go1.26.0",
		PeerVersions: map[string]string{report.Postgres: "18.1", report.MongoDB: "8.3.7"},
		Rounds:       3,
		QueryOrders:  report.QueryOrders,
	}
	for _, section := range report.Sections() {
		for _, row := range section.Rows {
			for _, subject := range section.Subjects() {
				rounds := []float64{1000, 1000, 1000}
				switch {
				case subject == section.Rookery:
					rounds = []float64{9000, 2004, 1500}
				case subject == report.Postgres && row.Workload == workload.HTTPPut1:
					rounds = []float64{4000, 4000, 4000}
				}
				result := workload.Result{Kind: section.Kind, Name: row.Workload, Subject: subject, Rounds: rounds}
				run.Results = append(run.Results, result)
			}
		}
	}
	return run
}

func checkLength(t *testing.T, page string) {
	t.Helper()
	if got := len(strings.Fields(page)); got > pageWordsMax {
		t.Errorf("the page has %d words, want at most %d", got, pageWordsMax)
	}
}

func TestPublishedFigures_MatchStoredResults(t *testing.T) {
	run, err := report.Load(root)
	if err == nil && *update {
		err = report.Publish(root, run)
	}
	if err != nil {
		t.Fatal(err)
	}
	files, err := report.Files(root, run)
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range files {
		got, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(string(got), want); diff != "" {
			t.Errorf("%s differs from the stored results; run go test ./bench/report -update (-got +want):\n%s", name, diff)
		}
	}
	checkLength(t, files[report.PageFile])
}

func TestPage_StaysShort(t *testing.T) {
	page, err := report.Page(inventedRun())
	if err != nil {
		t.Fatal(err)
	}
	checkLength(t, page)
}

func TestFiles_CompareMediansWithFasterPeer(t *testing.T) {
	files, err := report.Files(root, inventedRun())
	if err != nil {
		t.Fatal(err)
	}
	check := func(name, want string) {
		t.Helper()
		if !strings.Contains(files[name], want) {
			t.Errorf("%s lacks %q:\n%s", name, want, files[name])
		}
	}
	check(report.PageFile, "| 1 | 2,000 (1,500–9,000) | 4,000 (4,000–4,000) | 1,000 (1,000–1,000) | **0.50** | PostgreSQL |\n")
	check(report.PageFile, "| 32 | 2,000 (1,500–9,000) | 1,000 (1,000–1,000) | 2.00 | MongoDB |\n")
	check(report.PageFile, "A peer is faster in 1 of")
	check(report.ReadmeFile, "| writes | 1 | 2,000 | PostgreSQL 4,000 | 0.50 |\n")
	check(report.ReadmeFile, "\n## Documentation\n")
}

func TestFiles_RefuseIncompleteRuns(t *testing.T) {
	check := func(want string, change func(*report.Run)) {
		t.Helper()
		run := inventedRun()
		change(run)
		if _, err := report.Files(root, run); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got the error %v, want one with %q", err, want)
		}
	}
	check("at least 3", func(r *report.Run) { r.Rounds = 2 })
	check("instead of 3", func(r *report.Run) { r.Results[0].Rounds = []float64{1, 2} })
	check("positive", func(r *report.Run) { r.Results[0].Rounds[1] = 0 })
	check("no version of postgres", func(r *report.Run) { delete(r.PeerVersions, report.Postgres) })
	check("on mongodb", func(r *report.Run) {
		r.Results = slices.DeleteFunc(r.Results, func(result workload.Result) bool { return result.Subject == report.MongoDB })
	})
}

func TestSections_NameExistingWorkloads(t *testing.T) {
	for _, section := range report.Sections() {
		for _, row := range section.Rows {
			if !workload.IsWorkload(section.Kind, row.Workload) {
				t.Errorf("the kind %s has no workload %s", section.Kind, row.Workload)
			}
		}
	}
}
