package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/rookerydb/rookery/examples/statusboard/report"
)

// sendTimeout allows for a slow board that stores several large reports before this one.
const sendTimeout = 5 * time.Minute

// runJob runs a command, and reports its outcome, its duration and the results in its output.
func runJob(ctx context.Context, args []string) error {
	flags := flag.NewFlagSet("run", flag.ExitOnError)
	url := flags.String("url", "http://"+defaultAddress, "`URL` of the board")
	job := flags.String("job", "", "`name` of the job")
	commit := flags.String("commit", "", "`hash` of the commit that is built")
	if flags.Parse(args) != nil || flags.NArg() == 0 || *job == "" {
		return errUsage
	}

	var parser report.Parser
	cmd := exec.CommandContext(ctx, flags.Arg(0), flags.Args()[1:]...)
	cmd.Stdin = os.Stdin
	cmd.Stdout = io.MultiWriter(os.Stdout, &parser)
	cmd.Stderr = os.Stderr
	cmd.WaitDelay = 10 * time.Second // A daemon that the command has started may keep its output open.
	start := time.Now()
	runErr := cmd.Run()
	if errors.Is(runErr, exec.ErrWaitDelay) {
		runErr = nil
	}
	r := parser.Report(report.Build{
		Job:     *job,
		Commit:  *commit,
		Time:    start.UTC(),
		Seconds: time.Since(start).Seconds(),
		Passed:  runErr == nil,
	})
	return errors.Join(runErr, send(ctx, *url, r))
}

// importHistory reports the rows of a table of benchmark results.
func importHistory(ctx context.Context, args []string) error {
	flags := flag.NewFlagSet("import", flag.ExitOnError)
	url := flags.String("url", "http://"+defaultAddress, "`URL` of the board")
	if flags.Parse(args) != nil || flags.NArg() != 1 {
		return errUsage
	}
	file, err := os.Open(flags.Arg(0))
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	r, err := report.ParseHistory(file)
	if err != nil {
		return fmt.Errorf("read %s: %w", file.Name(), err)
	}
	if err := send(ctx, *url, r); err != nil {
		return err
	}
	fmt.Fprintf(os.Stdout, "imported %d samples\n", len(r.Samples))
	return nil
}

// send posts r to the board at url. If it returns nil, the report is durable.
func send(ctx context.Context, url string, r report.Report) error {
	body, err := json.Marshal(r)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	url = strings.TrimSuffix(url, "/") + "/reports"
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, url, nil)
	if err != nil {
		return fmt.Errorf("send report: %w", err)
	}
	req.Header.Set("Content-Type", "application/json")
	if token := os.Getenv(tokenVariable); token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	resp, err := doWithRetry(req, body)
	if err != nil {
		return fmt.Errorf("send report: %w", err)
	}
	defer func() { _ = resp.Body.Close() }()
	if resp.StatusCode != http.StatusNoContent {
		message, _ := io.ReadAll(io.LimitReader(resp.Body, 1024)) // The status suffices if this fails.
		return fmt.Errorf("send report: %s: %s", resp.Status, bytes.TrimSpace(message))
	}
	return nil
}

// doWithRetry sends req with the given body, and repeats it each second while the board is busy.
func doWithRetry(req *http.Request, body []byte) (*http.Response, error) {
	for {
		attempt := req.Clone(req.Context())
		attempt.Body, attempt.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
		resp, err := http.DefaultClient.Do(attempt)
		if err != nil || resp.Header.Get("Retry-After") == "" {
			return resp, err
		}
		_ = resp.Body.Close()
		<-time.After(time.Second) // The next attempt fails if the context has ended.
	}
}
