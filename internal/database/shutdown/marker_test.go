package shutdown_test

import (
	"os"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/database/shutdown"
	"github.com/rookerydb/rookery/internal/storage"
)

func TestIsClean_HoldsOnlyForTheOriginalFilesAfterShutdown(t *testing.T) {
	t.Parallel()
	disk, dir, copyDir := vfs.OS(), t.TempDir(), t.TempDir()
	after := func(step string, err error, dir string, want bool) {
		t.Helper()
		if err != nil {
			t.Fatalf("%s: %v", step, err)
		}
		if got := shutdown.IsClean(disk, dir); got != want {
			t.Errorf("IsClean after %s = %v, want %v", step, got, want)
		}
	}
	after("creating the data file", os.WriteFile(storage.DataFile(dir), []byte("pages"), 0o600), dir, true)
	after("MarkOpen", shutdown.MarkOpen(disk, dir), dir, false)
	after("MarkClean", shutdown.MarkClean(disk, dir), dir, true)
	after("copying the files", os.CopyFS(copyDir, os.DirFS(dir)), copyDir, false)
	after("reading the original", nil, dir, true)
	after("restoring the copy", os.Rename(storage.DataFile(copyDir), storage.DataFile(dir)), dir, false)
	after("the second MarkClean", shutdown.MarkClean(disk, dir), dir, true)
	after("the second MarkOpen", shutdown.MarkOpen(disk, dir), dir, false)
}
