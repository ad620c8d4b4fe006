//go:build examples

package board

import (
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/examples/statusboard/report"
	"github.com/rookerydb/rookery/rookerytest"
)

func minute(n int) time.Time { return time.Date(2026, 1, 1, 0, n, 0, 0, time.UTC) }

func newBoard(t *testing.T) *Board {
	t.Helper()
	return New(rookerytest.New(t), func() time.Time { return minute(0) })
}

// buildReport returns the report of a build that started in minute n, and passed after n seconds.
func buildReport(job string, n int) report.Report {
	return new(report.Parser).Report(report.Build{Job: job, Time: minute(n), Seconds: float64(n), Passed: true})
}

func record(t *testing.T, b *Board, r report.Report) {
	t.Helper()
	if err := b.Record(t.Context(), r); err != nil {
		t.Fatal(err)
	}
}

func overview(t *testing.T, b *Board, filter string, number int) *page {
	t.Helper()
	p, err := b.loadPage(t.Context(), selection{Group: report.Overview, Filter: filter, Page: number})
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func durations(t *testing.T, b *Board, job string) []client.Entry {
	t.Helper()
	entries, err := b.loadSeries(t.Context(), seriesKey{metricID(buildReport(job, 0).Samples[0].Metric), seriesName(0)})
	if err != nil {
		t.Fatal(err)
	}
	return entries
}

func TestRecord_RetainsNewestBuildsAndPoints(t *testing.T) {
	t.Parallel()
	b := newBoard(t)
	const total = pointsMax + 5
	for n := range total {
		record(t, b, buildReport("test", n))
	}
	// Neither a repeated report nor a late one displaces anything.
	record(t, b, buildReport("test", total-1))
	record(t, b, buildReport("test", 0))

	if got := durations(t, b, "test"); len(got) != pointsMax || got[0].Values[0] != total-pointsMax {
		t.Errorf("got %d points from %v, want the newest %d", len(got), got[0], pointsMax)
	}
	if got := overview(t, b, "", 1).Jobs[0].Builds; len(got) != buildsMax || got[0].Seconds != total-buildsMax {
		t.Errorf("got %d builds from %v, want the newest %d", len(got), got[0], buildsMax)
	}
}

func TestRecord_SplitHistoryGivesSameChart(t *testing.T) {
	t.Parallel()
	importFiles := func(files ...string) []chart {
		b := newBoard(t)
		for _, rows := range files {
			r, err := report.ParseHistory(strings.NewReader("date,commit,workload,subject,median,unit\n" + rows))
			if err != nil {
				t.Fatal(err)
			}
			record(t, b, r)
		}
		p, err := b.loadPage(t.Context(), selection{Group: "History", Page: 1})
		if err != nil {
			t.Fatal(err)
		}
		return p.Charts
	}
	const first = "2026-12-02,a,w,s,1,ms\n"
	const second = "2026-12-02,b,w,t,3,ms\n2026-12-02,b,w,s,2,ms\n"
	want := importFiles(first + second)
	if lines := want[0].Lines; len(lines[0].Markers) != 2 || lines[0].Markers[1].X != lines[1].Markers[0].X {
		t.Errorf("got %+v, want a column for each commit", lines)
	}
	for _, files := range [][]string{{first, second}, {first + second, second, second + first}} {
		if diff := cmp.Diff(importFiles(files...), want); diff != "" {
			t.Errorf("%q: -got +want:\n%s", files, diff)
		}
	}
}

func TestRecord_DeletesIdleJobsAndMetrics(t *testing.T) {
	t.Parallel()
	b := newBoard(t)
	record(t, b, buildReport("idle", 1))
	record(t, b, buildReport("active", 1))
	b.now = func() time.Time { return minute(1).Add(idleMax) }
	record(t, b, buildReport("active", 2))

	if p := overview(t, b, "", 1); len(p.Jobs) != 1 || len(p.Charts) != 1 || len(p.Jobs[0].Builds) != 2 {
		t.Errorf("got %+v, want only the active job and its chart", p)
	}
	if got := durations(t, b, "idle"); len(got) != 0 {
		t.Errorf("got %v, want no points", got)
	}
	record(t, b, buildReport("idle", 1))
	if got := durations(t, b, "idle"); len(got) != 1 {
		t.Errorf("got %v, want the point that was reported again", got)
	}
}

func TestRecord_StoresNothingBeyondLimits(t *testing.T) {
	t.Parallel()
	b := newBoard(t)
	for n := range jobsMax {
		record(t, b, buildReport(strconv.Itoa(n), 1))
	}
	withSamples := func(count int, rename func(*report.Sample, string)) report.Report {
		r := buildReport("0", 2)
		for n := range count {
			sample := r.Samples[0]
			rename(&sample, "new "+strconv.Itoa(n))
			r.Samples = append(r.Samples, sample)
		}
		return r
	}
	before := overview(t, b, "", 1)
	for limit, r := range map[string]report.Report{
		"jobs":     buildReport("new", 1),
		"subjects": withSamples(subjectsMax, func(s *report.Sample, name string) { s.Subject = name }),
		"metrics":  withSamples(metricsMax-jobsMax+1, func(s *report.Sample, name string) { s.Name = name }),
	} {
		if err := b.Record(t.Context(), r); !errors.Is(err, ErrRejected) {
			t.Errorf("%s: got %v, want ErrRejected", limit, err)
		}
	}
	if diff := cmp.Diff(overview(t, b, "", 1), before, cmp.AllowUnexported(page{})); diff != "" {
		t.Errorf("-got +want:\n%s", diff)
	}
}

func TestLoadPage_FiltersAndPaginates(t *testing.T) {
	t.Parallel()
	b := newBoard(t)
	for n := range chartsPerPage + 1 {
		record(t, b, buildReport("Job "+strconv.Itoa(10+n), 1))
	}
	for _, p := range []*page{overview(t, b, "", 2), overview(t, b, "jOB 34", 1)} {
		if len(p.Charts) != 1 || p.Charts[0].Name != "Job 34" {
			t.Errorf("%+v: got %+v, want only Job 34", p.selection, p.Charts)
		}
	}
}

func TestNewChart_AlignsLinesByRun(t *testing.T) {
	entry := func(n int, v float64) client.Entry { return client.Entry{At: minute(n), Values: []float64{v}} }
	m := &metric{Unit: "ns/op", Subjects: []string{"a", "b"}}
	c := newChart(m, [][]client.Entry{{entry(0, 2000), entry(50, 3600)}, {entry(1, 0)}})
	got := []string{c.Top, c.Unit, c.Lines[0].Points, c.Lines[0].Latest, c.Lines[0].Change, c.Lines[1].Points}
	want := []string{"4", "µs/op", "45.0,50.0 225.0,10.0", "3.6", "+80%", "135.0,100.0"}
	if diff := cmp.Diff(got, want); diff != "" {
		t.Errorf("-got +want:\n%s", diff)
	}
}
