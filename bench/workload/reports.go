package workload

import (
	"cmp"
	"fmt"
	"math"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/rookerydb/rookery/bench/dataset"
)

// Reporter is a system that has no indexes, and answers reports.
type Reporter interface {
	// Load is like ApplicationConn.Load.
	Load(count int, generate func(number int) dataset.Document) error
	// Report returns the rows of a report, and the time that they took. It leaves nothing behind that
	// would speed up a later call, apart from cached pages.
	Report(r dataset.Report) ([]dataset.ReportRow, time.Duration, error)
}

// ReportSubject is a system for RunReports.
type ReportSubject struct {
	Name string
	// With starts the system with its data in the new directory dir, calls fn, and stops it.
	With func(dir string, fn func(Reporter) error) error
}

// NewReportSubject returns the subject for a server whose connections are Reporters.
func NewReportSubject(name string, start ApplicationStarter) ReportSubject {
	return ReportSubject{name, func(dir string, fn func(Reporter) error) error {
		round := &applicationRound{dir: dir}
		return round.run(scenario{run: func(r *applicationRound) error {
			return r.withConn(0, func(c ApplicationConn) error { return fn(c.(Reporter)) })
		}}, start)
	}}
}

// RunReports measures the first answers of dataset.Reports on one subject after another. It fails unless
// all give the same rows.
func RunReports(c *Config, orders int, subjects []ReportSubject) (list []Result, err error) {
	var names []string
	for _, report := range selectableReports(c) {
		names = append(names, report.Name)
	}
	dir, err := c.prepare(names)
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	if dir, err = filepath.Abs(dir); err != nil {
		return nil, err
	}
	run := reportRun{config: c, orders: orders, answers: map[string][]dataset.ReportRow{}}
	for _, s := range subjects {
		run.results = results{subject: s.Name}
		err := s.With(filepath.Join(dir, s.Name), run.measure)
		if list = append(list, run.results.list...); err != nil {
			return list, fmt.Errorf("%s: %w", s.Name, err)
		}
	}
	return list, nil
}

// selectableReports includes those with scripts only if c names its workloads.
func selectableReports(c *Config) []dataset.Report {
	if len(c.Only) == 0 {
		return dataset.Reports()
	}
	return append(dataset.Reports(), dataset.ScriptReports()...)
}

type reportRun struct {
	config  *Config
	orders  int
	answers map[string][]dataset.ReportRow // the first for each report
	results results
}

func (r *reportRun) measure(system Reporter) error {
	if err := system.Load(dataset.Company.Cardinality(), dataset.CompanyDocument); err != nil {
		return err
	}
	if err := system.Load(r.orders, dataset.OrderDocument); err != nil {
		return err
	}
	for range r.config.Rounds {
		for _, report := range selectableReports(r.config) {
			if !r.config.wants(report.Name) {
				continue
			}
			rows, took, err := system.Report(report)
			if err := cmp.Or(err, r.check(report.Name, rows)); err != nil {
				return fmt.Errorf("%s: %w", report.Name, err)
			}
			r.results.add(report.Name, "ms", milliseconds(took))
		}
	}
	return nil
}

func (r *reportRun) check(name string, rows []dataset.ReportRow) error {
	slices.SortFunc(rows, func(a, b dataset.ReportRow) int { return cmp.Compare(a.K, b.K) })
	if r.answers[name] == nil {
		r.answers[name] = rows
	}
	want := r.answers[name]
	if len(rows) == 0 || len(rows) != len(want) {
		return fmt.Errorf("the answer has %d rows, and the first one had %d", len(rows), len(want))
	}
	for i, row := range rows {
		if row.K != want[i].K || math.Abs(row.V-want[i].V) > 1e-9*want[i].V {
			return fmt.Errorf("the answer has the row %v instead of %v", row, want[i])
		}
	}
	return nil
}

// Report deletes any index that the report has created.
func (c *httpApplicationConn) Report(r dataset.Report) ([]dataset.ReportRow, time.Duration, error) {
	var response struct {
		Results []dataset.ReportRow
	}
	began := time.Now()
	request := queryRequest{Query: r.RQL}
	if r.Index != nil {
		request.waitForNonStaleResults()
		if err := c.sendJSON("PUT", "/admin/indexes", map[string]any{"Indexes": []any{r.Index}}, &struct{}{}); err != nil {
			return nil, 0, err
		}
	}
	err := c.sendJSON("POST", "/queries", request, &response)
	took := time.Since(began)
	var stats struct{ Indexes []struct{ Name string } }
	err = cmp.Or(err, c.sendJSON("GET", "/stats", nil, &stats))
	for _, index := range stats.Indexes {
		err = cmp.Or(err, c.send("DELETE", "/indexes?name="+url.QueryEscape(index.Name), nil))
	}
	return response.Results, took, err
}
