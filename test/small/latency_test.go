//go:build operations && linux

package small_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/bench/workload"
	"github.com/rookerydb/rookery/internal/base/vfs/slowfs"
	"github.com/rookerydb/rookery/test/nodes"
)

const (
	limitsPage  = "../../docs/reference/tested.md"
	historyFile = "../../bench/small_history.tsv"
)

var (
	duration = flag.Duration("time", 2*time.Minute, "duration of the measured load")
	record   = flag.String("record", "", "append the results to the history, under this commit")
)

// percentiles lists the columns of the table of limits.
var percentiles = [...]int{50, 95, 99}

// row is a row of the table of limits.
type row struct {
	request   string
	perSecond float64
	limitsMs  [len(percentiles)]int
}

// result is one percentile of the latency of one kind of request.
type result struct {
	name           string
	latency, limit time.Duration
}

func (r result) exceedsLimit() bool { return r.latency > r.limit }

func TestShop_MeetsLatencyLimits(t *testing.T) {
	if *duration < 10*time.Second {
		t.Fatal("-time must be at least 10s, so that every kind of request is sent several times")
	}
	s := startShop(t)
	s.runLoad(5 * time.Second) // compiles the scripts, and lets the nodes flush the initial data

	commitsBefore, bytesBefore := s.diskTotals()
	results := s.runLoad(*duration)
	commits, bytes := s.diskTotals()
	nodeSeconds := nodes.Count * duration.Seconds()
	t.Logf("each second, a node made %.1f journal writes and wrote %.0f KB",
		(commits-commitsBefore)/nodeSeconds, (bytes-bytesBefore)/nodeSeconds/1000)
	s.logMemory()

	for _, r := range results {
		t.Logf("%-42s %5d ms, limit %4d ms", r.name, r.latency.Milliseconds(), r.limit.Milliseconds())
		if r.exceedsLimit() {
			t.Errorf("%s exceeds its limit", r.name)
		}
	}
	s.waitForIndexes()
	if *record != "" {
		s.must(appendHistory(*record, results))
	}
}

// The benchmark flags a slower disk, and the nodes raise an alert for a much slower one.
func TestShop_FlagsPlantedSlowdown(t *testing.T) {
	s := startShop(t)
	s.profile.SetDiskSpeed(slowfs.Speed{BytesPerSecond: 5e6, SyncTime: 50 * time.Millisecond})
	flagged := false
	for _, r := range s.runLoad(10 * time.Second) {
		if r.exceedsLimit() {
			t.Logf("%s is flagged at %d ms", r.name, r.latency.Milliseconds())
			flagged = flagged || r.name == "place an order p50"
		}
	}
	if !flagged {
		t.Error("the median time to place an order is within its limit, want it flagged")
	}

	s.profile.SetDiskSpeed(slowfs.Speed{BytesPerSecond: 5e6, SyncTime: 150 * time.Millisecond})
	s.WaitUntil("DiskSlow is raised", func() error {
		s.must(s.placeOrder(t.Context(), 0))
		if s.sumMetric(`rookery_alert_active{alert="DiskSlow"`) == 0 {
			return errors.New("no node has the alert")
		}
		return nil
	})
}

// runLoad sends all requests of the table at their rates. The test fails if a request does.
func (s *shop) runLoad(duration time.Duration) []result {
	ctx, cancel := context.WithTimeout(s.t.Context(), duration+time.Minute)
	defer cancel()
	rows, err := readLimits()
	s.must(err)
	latencies := make([]func(percentile int) time.Duration, len(rows))
	errs := make([]error, len(rows))
	var wg sync.WaitGroup
	for i, row := range rows {
		var sent atomic.Int64
		send := func() error { return requests[row.request](s, ctx, int(sent.Add(1))) }
		wg.Go(func() { latencies[i], errs[i] = workload.MeasureOpenLoop(duration, row.perSecond, send) })
	}
	wg.Wait()
	s.must(errors.Join(errs...))

	var results []result
	for i, row := range rows {
		for column, p := range percentiles {
			results = append(results, result{
				name:    fmt.Sprintf("%s p%d", row.request, p),
				latency: latencies[i](p),
				limit:   time.Duration(row.limitsMs[column]) * time.Millisecond,
			})
		}
	}
	return results
}

// diskTotals returns the journal writes and the written bytes of all nodes. Each journal write
// costs a sync.
func (s *shop) diskTotals() (commits, bytes float64) {
	commits = s.sumMetric(`rookery_disk_duration_seconds_count{op="journal"`)
	return commits, s.sumMetric("rookery_disk_written_bytes_total")
}

// readLimits parses the table in the manual, so that the published limits are the tested ones.
func readLimits() ([]row, error) {
	page, err := os.ReadFile(limitsPage)
	if err != nil {
		return nil, err
	}
	_, table, _ := strings.Cut(string(page), "| request | per second | p50 | p95 | p99 |\n|---|--:|--:|--:|--:|\n")
	table, _, _ = strings.Cut(table, "\n\n")
	var rows []row
	for line := range strings.Lines(table) {
		name, cells, _ := strings.Cut(strings.TrimPrefix(line, "| "), " | ")
		r := row{request: name}
		_, err := fmt.Sscanf(cells, "%g | %d ms | %d ms | %d ms |",
			&r.perSecond, &r.limitsMs[0], &r.limitsMs[1], &r.limitsMs[2])
		if err != nil || requests[name] == nil || r.perSecond <= 0 {
			return nil, fmt.Errorf("%s: invalid row %q", limitsPage, line)
		}
		rows = append(rows, r)
	}
	if len(rows) != len(requests) {
		return nil, fmt.Errorf("%s has limits for %d requests, want %d", limitsPage, len(rows), len(requests))
	}
	return rows, nil
}

func appendHistory(commit string, results []result) error {
	text, err := os.ReadFile(historyFile)
	if err != nil {
		return err
	}
	date := time.Now().UTC().Format(time.DateOnly)
	for _, r := range results {
		text = fmt.Appendf(text, "%s\t%s\t%s\t%.1f\n", date, commit, r.name, 1000*r.latency.Seconds())
	}
	return os.WriteFile(historyFile, text, 0o644)
}
