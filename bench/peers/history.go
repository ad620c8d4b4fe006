package main

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/rookerydb/rookery/bench/workload"
)

// historyColumns is the header of the history file, which holds the medians of earlier runs,
// tab-separated and oldest first. Runs are made on different machines, so only the ratios between
// values of one run are meaningful.
//
// For some runs, the file records no absolute values. Their lines have the unit "relative", and
// their values are scaled: for example, 1 for Rookery and 0.4 for a peer.
const historyColumns = "date\tcommit\tworkload\tsubject\tmedian\tunit"

// historyEntry is one result of an earlier run.
type historyEntry struct {
	run string // identifies the run by its date and the Git commit that it measured
	measurement
}

// parseHistory parses the format that appendHistory writes.
func parseHistory(text string) ([]historyEntry, error) {
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	if lines[0] != historyColumns {
		return nil, fmt.Errorf("history: line 1 must name the columns %q", historyColumns)
	}
	var list []historyEntry
	for i, line := range lines[1:] {
		cells := strings.Split(line, "\t")
		if len(cells) != 6 {
			return nil, fmt.Errorf("history: line %d has %d columns instead of 6", i+2, len(cells))
		}
		kind, name, _ := strings.Cut(cells[2], " ")
		median, err := strconv.ParseFloat(cells[4], 64)
		if err != nil || !workload.IsWorkload(kind, name) {
			return nil, fmt.Errorf("history: line %d: %q is not a valid workload result", i+2, line)
		}
		r := workload.Result{Subject: cells[3], Name: name, Value: median, Unit: cells[5], Rounds: []float64{median}}
		list = append(list, historyEntry{run: cells[0] + " " + cells[1], measurement: measurement{kind: kind, result: r}})
	}
	return list, nil
}

// appendHistory appends one line to dst for each result of a run. commit is the Git commit that the
// run measured.
func appendHistory(dst []byte, day time.Time, commit string, results []workload.Result) []byte {
	for _, r := range results {
		dst = fmt.Appendf(dst, "%s\t%s\t%s %s\t%s\t%.4g\t%s\n", day.Format(time.DateOnly), commit, r.Kind, r.Name,
			r.Subject, r.Value, cmp.Or(r.Unit, "count"))
	}
	return dst
}

// drift compares a ratio of the current run with its most recently recorded value.
type drift struct {
	goalResult // from the current run

	previous   float64
	run        string  // the run that recorded previous
	regression float64 // fraction by which the ratio got worse; negative if it improved
}

// computeDrifts compares each ratio of the current run with its newest value in the history. It
// skips absolute values, which depend on the machine as much as on Rookery.
//
// A ratio gets worse by rising if its goal is an upper bound. Every other ratio, including one
// without a bound, counts as worse when it falls.
func computeDrifts(history []historyEntry, current []goalResult) []drift {
	type ratio struct{ kind, name, against string }
	last := map[ratio]drift{}
	for len(history) > 0 {
		run := history[0].run
		end := slices.IndexFunc(history, func(entry historyEntry) bool { return entry.run != run })
		if end < 0 {
			end = len(history)
		}
		var measurements []measurement
		for _, entry := range history[:end] {
			measurements = append(measurements, entry.measurement)
		}
		history = history[end:]
		for _, result := range evaluateGoals(measurements) {
			last[ratio{result.Kind, result.Name, result.Against}] = drift{previous: result.Figure, run: run}
		}
	}
	var list []drift
	for _, result := range current {
		d := last[ratio{result.Kind, result.Name, result.Against}]
		if result.Against == "" || result.Figure == 0 || d.previous == 0 {
			continue
		}
		d.goalResult = result
		if d.regression = 1 - result.Figure/d.previous; strings.HasPrefix(result.Wanted, "<=") { // lower is better
			d.regression = 1 - d.previous/result.Figure
		}
		list = append(list, d)
	}
	return list
}

// regressionError lists the ratios that got worse by more than the tolerance.
type regressionError struct {
	ratios    []string
	tolerance float64
}

func (e *regressionError) Error() string {
	return fmt.Sprintf("worse than the last recorded ratio by more than %.0f%%: %s", 100*e.tolerance, strings.Join(e.ratios, ", "))
}

// printDrifts prints one row per ratio. It returns a *regressionError if any ratio got worse by
// more than tolerance.
func printDrifts(w io.Writer, list []drift, tolerance float64) error {
	fmt.Fprintln(w)
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(table, "rookery\tagainst\tratio\tlast\tof\t\t")
	worse := &regressionError{tolerance: tolerance}
	for _, d := range list {
		result := "kept"
		if d.regression > tolerance {
			result = "worse"
			worse.ratios = append(worse.ratios, fmt.Sprintf("%s %s against %s", d.Kind, d.Name, d.Against))
		}
		fmt.Fprintf(table, "%s %s\t%s\t%.3g\t%.3g\t%s\t%s\t\n", d.Kind, d.Name, d.Against, d.Figure, d.previous, d.run, result)
	}
	if err := table.Flush(); err != nil {
		return err
	}
	if len(worse.ratios) > 0 {
		return worse
	}
	return nil
}

// compareWithHistory prints how the ratios of the current run compare with the history in file. If
// commit, the Git commit that was measured, is not empty, compareWithHistory also appends the run's
// medians to the file under that commit.
func compareWithHistory(w io.Writer, file string, tolerance float64, commit string, results []workload.Result, current []goalResult) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return fmt.Errorf("read the history: %w", err)
	}
	history, err := parseHistory(string(text))
	if err != nil {
		return err
	}
	if commit != "" {
		if !bytes.HasSuffix(text, []byte("\n")) {
			text = append(text, '\n')
		}
		if err := os.WriteFile(file, appendHistory(text, time.Now(), commit, results), 0o644); err != nil {
			return fmt.Errorf("write the history: %w", err)
		}
	}
	return printDrifts(w, computeDrifts(history, current), tolerance)
}
