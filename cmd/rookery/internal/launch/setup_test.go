package launch

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/server/setup"
)

const (
	anyPort  = "http://127.0.0.1:0"
	setupArg = "--Setup.Url=" + anyPort
)

func parseOptions(t *testing.T, args ...string) Options {
	t.Helper()
	cfg, _, err := ParseSettings(args)
	if err != nil {
		t.Fatal(err)
	}
	return Options{Config: cfg, Logs: NewLogs(io.Discard, cfg)}
}

// startSeed starts a node, and returns its URL.
func startSeed(t *testing.T, address string) string {
	t.Helper()
	n, err := Start(parseOptions(t, "--DataDir="+t.TempDir(), "--ServerUrl="+address))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = n.Stop() })
	return n.URL
}

// interruptedJoin returns the data directory of a process that was killed as it began to join.
func interruptedJoin(t *testing.T, seed string) string {
	t.Helper()
	dir := t.TempDir()
	settings := fmt.Sprintf(`{"ServerUrl": %q, "Cluster.Join": %q}`, anyPort, seed)
	for name, text := range map[string]string{"setup.json": settings, "setup.pending": ""} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// restart reports whether a start with args offers the setup page.
func restart(t *testing.T, args ...string) (hasPage bool, err error) {
	t.Helper()
	opts := parseOptions(t, args...)
	if !NeedsSetup(opts.Config) {
		t.Fatal("the interrupted attempt is ignored")
	}
	stopper := NewStopper(opts.Config, strings.NewReader(""))
	defer stopper.Close()
	n, err := StartWithSetup(opts, args, stopper, func(string) {
		hasPage = true
		stopper.RequestStop()
	})
	if n != nil {
		err = n.Stop()
	}
	return hasPage, err
}

func TestStartWithSetup_RollsBackInterruptedJoin(t *testing.T) {
	t.Parallel()
	other := httptest.NewServer(http.NotFoundHandler())
	defer other.Close()
	dirArg := "--DataDir=" + interruptedJoin(t, other.URL)
	if _, err := restart(t, dirArg); err == nil || !strings.Contains(err.Error(), "--setup") {
		t.Errorf("error = %v, want the advice to use --setup", err)
	}
	if hasPage, err := restart(t, dirArg, setupArg); !hasPage || err != nil {
		t.Errorf("page = %t, error = %v, want the page", hasPage, err)
	}
}

func TestStartWithSetup_KeepsMemberAfterInterruptedJoin(t *testing.T) {
	t.Parallel()
	args := []string{"--DataDir=" + interruptedJoin(t, startSeed(t, anyPort)), setupArg}
	n, _, err := attemptSetup(t.Context(), parseOptions(t, args...), args)
	if err != nil {
		t.Fatal(err)
	}
	if err := n.Stop(); err != nil {
		t.Fatal(err)
	}
	if hasPage, err := restart(t, args...); hasPage || err != nil {
		t.Errorf("page = %t, error = %v, want a running node", hasPage, err)
	}
	if cfg := parseOptions(t, args...).Config; NeedsSetup(cfg) || cfg.Cluster.JoinURL != "" {
		t.Error("the attempt was not committed")
	}
}

func TestAttemptSetup_ExplainsWrongAddressWithoutRetrying(t *testing.T) {
	t.Parallel()
	tlsPort := strings.Replace(startSeed(t, "https://127.0.0.1:0"), "https", "http", 1)
	for arg, want := range map[string]string{
		"--ServerUrl=" + tlsPort:    "in use: choose another port",
		"--Cluster.Join=" + tlsPort: "only accepts TLS",
	} {
		ctx, cancel := context.WithTimeout(t.Context(), setup.JoinTimeout-time.Second)
		args := []string{"--DataDir=" + t.TempDir(), "--ServerUrl=" + anyPort, arg}
		_, _, err := attemptSetup(ctx, parseOptions(t, args...), args)
		if err == nil || !strings.Contains(err.Error(), want) || ctx.Err() != nil {
			t.Errorf("%s: error = %v, context error = %v, want %q before the timeout", arg, err, ctx.Err(), want)
		}
		cancel()
	}
}
