package report

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// groupedInteger matches numbers such as 1.234, which is 1234 in countries with a decimal comma.
var groupedInteger = regexp.MustCompile(`^[1-9]\d{0,2}\.\d{3}$`)

// ParseHistory reads a table in the format of Rookery's bench/history.tsv, and returns a sample in
// the group "History" for each row.
//
// The table has dates but no times, so all samples of a day have the same Time.
func ParseHistory(src io.Reader) (Report, error) {
	table, err := newTableReader(src, "date", "commit", "workload", "subject", "median", "unit")
	if err != nil {
		return Report{}, err
	}
	var r Report
	var ambiguity error
	hasDecimalPoint := table.csv.Comma == ',' // With a decimal comma, the separator would differ.
	for {
		row, err := table.readRow()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return Report{}, err
		}
		s, err := parseHistoryRow(row)
		if err != nil {
			return Report{}, fmt.Errorf("line %d: %w", table.line(), err)
		}
		if median := row["median"]; groupedInteger.MatchString(median) {
			ambiguity = cmp.Or(ambiguity, fmt.Errorf("line %d: median %q is ambiguous: write %s or %s0",
				table.line(), median, strings.ReplaceAll(median, ".", ""), median))
		} else if strings.Contains(median, ".") {
			hasDecimalPoint = true
		}
		r.Samples = append(r.Samples, s)
	}
	if len(r.Samples) == 0 {
		return Report{}, errors.New("the table has no rows below its header")
	}
	if ambiguity != nil && !hasDecimalPoint {
		return Report{}, ambiguity
	}
	return r, r.Validate()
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
		Group: "History", Name: row["workload"], Unit: row["unit"],
		Subject: row["subject"],
		Commit:  row["commit"],
		Time:    day,
		Value:   value,
	}
	return s, s.validate()
}
