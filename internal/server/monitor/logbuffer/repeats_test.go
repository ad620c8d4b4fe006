package logbuffer_test

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/logbuffer"
)

// A warning that repeats with different numbers is logged a few times, followed by one line with
// the count.
func TestHandler_CountsRepeatedWarnings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		log := slog.New(logbuffer.New(slog.NewTextHandler(&out, nil), slog.LevelInfo)).With("db", "a")
		for i := range 1000 {
			log.Warn("not written", "err", fmt.Sprintf("create journal %d: no space left", i))
			log.Info("step", "n", i)
		}
		log.Warn("not written", "err", "the disk is on fire")
		time.Sleep(time.Minute) //nolint:forbidigo // virtual time
		synctest.Wait()
		text := out.String()
		if n := strings.Count(text, "create journal"); n != 4 || !strings.Contains(text, `create journal 999: no space left" repeated=997`) {
			t.Errorf("logged %d lines, want 3 and a summary with repeated=997:\n%s", n, text[max(0, len(text)-1000):])
		}
		if !strings.Contains(text, "on fire") || strings.Count(text, "msg=step") != 1000 {
			t.Error("other lines were suppressed too")
		}
		log.Warn("not written", "err", "create journal 1000: no space left")
		if !strings.HasSuffix(strings.TrimSpace(out.String()), `create journal 1000: no space left"`) {
			t.Error("the warning was not logged immediately after the window ended")
		}
	})
}
