package target_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/tasks/backup/target"
	"github.com/rookerydb/rookery/internal/tasks/backup/target/targettest"
)

func TestTargets_Conform(t *testing.T) {
	f := func(name string, open func(t *testing.T) target.Target) {
		t.Helper()
		t.Run(name, func(t *testing.T) { targettest.Run(t, open) })
	}
	f("memory", func(*testing.T) target.Target { return targettest.New() })
	f("folder in memory", func(*testing.T) target.Target { return target.NewFolder(memfs.New(), "/backups/shop") })
	f("folder", func(t *testing.T) target.Target {
		t.Helper()
		return target.NewFolder(vfs.OS(), t.TempDir()+"/new")
	})
	f("wrapped, with every third call failing", func(*testing.T) target.Target {
		m := targettest.New()
		m.SetFaults(func(c targettest.Call) targettest.Fault {
			return map[int]targettest.Fault{0: targettest.FailBefore, 3: targettest.FailAfter}[c.No%6]
		})
		return target.Throttle(target.Retry(target.Sub(m, "a/b"), target.Backoff{Attempts: 100, First: 1}), target.NewLimiter(1<<40))
	})
}
