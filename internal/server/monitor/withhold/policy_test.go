package withhold

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"strings"
	"testing"
)

func TestLogger_KeepsOnlySystemErrors(t *testing.T) {
	var out strings.Builder
	log := Policy{encrypted: true}.Logger(slog.New(slog.NewTextHandler(&out, nil)))
	log.With("cause", errors.New("secret")).WithGroup("task").Warn("failed", "err", "secret")
	log.Warn("failed", "err", fmt.Errorf("secret: %w", &fs.PathError{Op: "open", Path: "data", Err: fs.ErrPermission}))
	if got := out.String(); strings.Contains(got, "secret") || !strings.Contains(got, "open data: permission denied") {
		t.Errorf("log = %s, want only the error of the file system", got)
	}
}
