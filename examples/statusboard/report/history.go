package report

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"
)

// ParseHistory reads a table in the format of Rookery's bench/history.tsv, and returns a sample in
// the group "History" for each row.
//
// The table has dates but no times. To keep the commits of one day apart, each gets a millisecond
// of that day in order of appearance, which does not change when rows are appended.
func ParseHistory(src io.Reader) (Report, error) {
	table, err := newTableReader(src, "date", "commit", "workload", "subject", "median", "unit")
	if err != nil {
		return Report{}, err
	}
	var r Report
	commitsByDay := map[time.Time][]string{}
	for {
		row, err := table.readRow()
		if errors.Is(err, io.EOF) {
			return r, r.Validate()
		}
		if err != nil {
			return Report{}, err
		}
		s, err := parseHistoryRow(row)
		if err != nil {
			return Report{}, fmt.Errorf("line %d: %w", table.line(), err)
		}
		if !slices.Contains(commitsByDay[s.Time], s.Commit) {
			commitsByDay[s.Time] = append(commitsByDay[s.Time], s.Commit)
		}
		run := slices.Index(commitsByDay[s.Time], s.Commit)
		s.Time = s.Time.Add(time.Duration(run) * time.Millisecond)
		r.Samples = append(r.Samples, s)
	}
}

func parseHistoryRow(row map[string]string) (Sample, error) {
	day, err := time.Parse(time.DateOnly, row["date"])
	if err != nil {
		return Sample{}, fmt.Errorf("date %.40q: write it as YYYY-MM-DD", row["date"])
	}
	value, err := strconv.ParseFloat(row["median"], 64)
	if err != nil {
		return Sample{}, fmt.Errorf("median %.40q: write a plain number, such as 1234.5", row["median"])
	}
	s := Sample{
		Metric:  Metric{Group: "History", Name: row["workload"], Unit: row["unit"]},
		Subject: row["subject"],
		Commit:  row["commit"],
		Time:    day,
		Value:   value,
	}
	return s, s.validate()
}
