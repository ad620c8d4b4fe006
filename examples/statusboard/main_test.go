//go:build examples && linux

package main

import (
	"bufio"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rookerydb/rookery/examples/statusboard/report"
)

var soak = flag.Duration("soak", 0, "how long TestServe_FitsSmallMachine continues to send reports")

// TestMain runs the program instead of the tests in the processes that startBoard starts.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "serve" {
		main()
		return
	}
	m.Run()
}

// startBoard starts a board on one core, and kills it at the end of the test.
func startBoard(t *testing.T, dir string) (cmd *exec.Cmd, url string) {
	t.Helper()
	cmd = exec.CommandContext(t.Context(), os.Args[0], "serve", "-dir", dir, "-listen", "127.0.0.1:0")
	cmd.Env = append(os.Environ(), "GOMAXPROCS=1")
	cmd.Stderr = os.Stderr
	stdout, err := cmd.StdoutPipe()
	check(t, err)
	check(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() })
	line, err := bufio.NewReader(stdout).ReadString('\n')
	check(t, err)
	return cmd, strings.TrimSpace(strings.TrimPrefix(line, "listening on"))
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// getPage returns the page at url, which must contain each of the wanted texts.
func getPage(t *testing.T, url string, want ...string) string {
	t.Helper()
	resp, err := http.Get(url)
	check(t, err)
	defer resp.Body.Close()
	page, err := io.ReadAll(resp.Body)
	check(t, err)
	for _, text := range want {
		if !strings.Contains(string(page), text) {
			t.Fatalf("%s does not contain %q:\n%s", url, text, page)
		}
	}
	return string(page)
}

// newReport returns a report with one sample for each of the given number of metrics.
func newReport(group string, metrics, run int) report.Report {
	var r report.Report
	for i := range metrics {
		r.Samples = append(r.Samples, report.Sample{
			Group: group, Name: fmt.Sprintf("example.com/shop/package%d", i), Unit: "s",
			Commit: fmt.Sprintf("%040x", run),
			Time:   time.Unix(1e9+int64(run), 0),
			Value:  float64(i+run) / 7,
		})
	}
	return r
}

func TestCommands_ShowResultsOnBoard(t *testing.T) {
	t.Setenv(tokenVariable, "secret")
	_, url := startBoard(t, t.TempDir())
	run := func(job, script string) error {
		return dispatch(t.Context(), []string{"run", "-url", url, "-job", job, "-commit", "abc1234", "sh", "-c", script})
	}
	check(t, run("bench", "cat report/testdata/bench.txt"))
	if err := run("test", "exit 3"); exitCode(err) != 3 {
		t.Errorf("got %v, want exit code 3", err)
	}
	check(t, dispatch(t.Context(), []string{"import", "-url", url, "../../bench/history.tsv"}))

	getPage(t, url, "1 of 2 failing", "abc1234", "Chart of bench")
	getPage(t, url+"?group=bench", "price Format-2", "<b>322</b>")
	getPage(t, url+"?group=History&filter=start", "Chart of http start", "35.7 ms", "postgres")
}

func TestServe_RequiresTokenBeyondLoopback(t *testing.T) {
	t.Setenv(tokenVariable, "")
	// The directory is invalid, so that nothing listens even if the check is missing.
	err := serve(t.Context(), []string{"-dir", os.DevNull, "-listen", ":0"})
	if err == nil || !strings.Contains(err.Error(), tokenVariable) {
		t.Errorf("got %v, want an error that names %s", err, tokenVariable)
	}
}

func TestServe_KeepsAcknowledgedReportsAfterKill(t *testing.T) {
	t.Parallel()
	const metrics = 10
	dir := t.TempDir()
	cmd, url := startBoard(t, dir)
	for round := range 5 {
		group := strconv.Itoa(round)
		acknowledged := 0
		// A chart has a marker for each of up to 40 reports.
		for acknowledged < 40 && send(t.Context(), url, newReport(group, metrics, acknowledged)) == nil {
			acknowledged++
			if acknowledged == 3 {
				// The delay varies the point at which the kill interrupts the following reports.
				process := cmd.Process
				time.AfterFunc(time.Duration(round)*2*time.Millisecond, func() { _ = process.Kill() })
			}
		}
		if acknowledged < 3 {
			t.Fatal("a report failed before the kill")
		}
		_ = cmd.Wait()

		// The interrupted report is either complete or absent.
		cmd, url = startBoard(t, dir)
		got := strings.Count(getPage(t, url+"?group="+group), "<circle")
		if got != acknowledged*metrics && got != (acknowledged+1)*metrics {
			t.Fatalf("got %d points after %d reports of %d samples", got, acknowledged, metrics)
		}
	}
}

// The board gets the largest number of metrics, in reports with the largest number of samples.
func TestServe_FitsSmallMachine(t *testing.T) {
	t.Parallel()
	cmd, url := startBoard(t, t.TempDir())
	start := time.Now()
	runs := 0
	for ; runs < 2 || time.Since(start) < *soak; runs++ {
		check(t, send(t.Context(), url, newReport(report.Overview, 5000, runs)))
		getPage(t, url, "<svg")
	}
	check(t, cmd.Process.Signal(syscall.SIGTERM))
	check(t, cmd.Wait())

	peakMiB := cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss >> 10
	t.Logf("peak resident memory after %d reports: %d MiB", runs, peakMiB)
	if peakMiB > 400 {
		t.Errorf("got %d MiB, want at most 400", peakMiB)
	}
}
