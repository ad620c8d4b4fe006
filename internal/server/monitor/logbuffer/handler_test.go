package logbuffer_test

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/monitor/logbuffer"
)

func TestHandler_RetainsLinesBelowForwardingLevel(t *testing.T) {
	var out strings.Builder
	handler := logbuffer.New(slog.NewTextHandler(&out, nil), slog.LevelWarn)
	log := slog.New(handler).With("node", "A").WithGroup("disk")
	log.Debug("one")
	log.Info("two", "bytes", 7)
	log.Warn("three")
	handler.SetLevel(slog.LevelInfo)
	log.Info("four", "long", strings.Repeat("é", 5000))
	lines, lost := handler.Lines().Since(0, 100, nil)
	if lost != 0 || len(lines) != 3 || !strings.HasSuffix(lines[0].Text, "level=INFO msg=two node=A disk.bytes=7") || len(lines[2].Text) > 2048 {
		t.Errorf("retained lines = %v, want two, three and a truncated four", lines)
	}
	if got := out.String(); strings.Contains(got, "two") || !strings.Contains(got, "msg=three node=A") ||
		!strings.Contains(got, "four") || handler.Level() != slog.LevelInfo {
		t.Errorf("forwarded output = %s, want three and four, but not two", got)
	}
}
