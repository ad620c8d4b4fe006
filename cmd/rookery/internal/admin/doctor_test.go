package admin

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"testing"
	"time"

	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/monitor"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
)

func TestDoctor_ExitCodes(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	start := func(times int) {
		events := eventlog.Open(eventlog.Options{
			FS: vfs.OS(), Path: filepath.Join(dir, eventlog.FileName), Now: time.Now, Logger: slog.New(slog.DiscardHandler),
		})
		defer events.Close()
		for range times {
			monitor.RecordStart(events, "A", "test")
		}
	}
	program.Expect(t, 2, "not a debug package", "doctor", clitest.TempFile(t, "text"))
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	program.Expect(t, 2, "for the whole server", "doctor", server.URL+"/Shop")
	program.Expect(t, 2, "not a data directory", "doctor", dir)
	start(1)
	program.Expect(t, 0, "No faults found", "doctor", dir)
	start(3)
	program.Expect(t, 1, "warning CrashLoop node=A since=", "doctor", dir)
	program.Expect(t, 1, `"Name": "CrashLoop"`, "doctor", dir, "-o", "json")
}
