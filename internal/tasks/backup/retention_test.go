package backup

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/plan"
	"github.com/rookerydb/rookery/internal/tasks/backup/verify"
)

// Retention must not delete copies of backups: users keep copies of a chain, and file servers show
// their own snapshots as a subfolder.
func TestRetention_LeavesCopiesAlone(t *testing.T) {
	skipIfShort(t)
	for _, copyOf := range []func(string) string{
		func(name string) string { return ".snapshot/hourly.0/" + name },
		func(name string) string { return "year end/" + name },
		func(name string) string { return strings.Replace(name, "/", " - Copy/", 1) },
	} {
		withFixture(t, 6, 1, func(w *fixture) {
			w.config.Retention, w.config.Continuous = plan.Rule{MinimumChains: 2}, true
			w.start()
			w.wait(shipDeadline)
			w.change(2)
			w.wait(shipDeadline)
			m, first := w.targets[0], w.status(0).LastFull.Folder
			w.backUp(true)
			var copies []string
			for _, name := range m.Names() {
				m.SetFile(copyOf(name), m.File(name))
				copies = append(copies, copyOf(name))
			}
			w.change(2)
			w.wait(shipDeadline)
			w.wantNewest()
			if r := w.backUp(false).Targets[0]; r.Removed > 0 || r.Folder != w.status(0).LastFull.Folder {
				w.t.Errorf("with a copy in %q: result %+v, want nothing removed and the same chain", copyOf(first+"/"), r)
			}
			w.backUp(true)
			w.backUp(true)
			if i := slices.IndexFunc(copies, func(name string) bool { return m.File(name) == nil }); i >= 0 {
				w.t.Errorf("retention deleted the copy %s", copies[i])
			}
		})
	}
}

func TestRetention_TrimsLogDespiteBackupsWithOlderKey(t *testing.T) {
	skipIfShort(t)
	withFixture(t, 7, 1, func(w *fixture) {
		w.config.Retention, w.config.Continuous, w.config.Key = plan.Rule{MinimumChains: 1}, true, testKey()
		w.start()
		w.wait(shipDeadline)
		w.change(2)
		w.wait(shipDeadline)
		w.stop()
		m := w.targets[0]
		earlier := m.Names()
		w.config.Key = archive.NewKey(&[archive.KeyBytes]byte{8})
		w.start()
		w.wait(shipDeadline)
		w.change(2)
		w.wait(shipDeadline)
		log := newestFile(m, ".log")
		if w.backUp(true); m.File(log) != nil {
			w.t.Errorf("retention kept %s, although no chain needs it", log)
		}
		w.shutDown()
		w.wait(2 * plan.UnfinishedAgeMax)
		w.start()
		w.wait(time.Minute)
		w.backUp(true)
		if i := slices.IndexFunc(earlier, func(name string) bool { return m.File(name) == nil }); i >= 0 {
			w.t.Errorf("retention deleted %s, which is encrypted with the earlier key", earlier[i])
		}
	})
}

// fullDisk has no space for a restored copy.
type fullDisk struct{ vfs.FS }

func (fullDisk) FreeBytes(string) (int64, bool) { return 1, true }

// Retention must run even if the drill fails for lack of space. Otherwise a disk that is too full
// for a drill would only get fuller.
func TestRetention_RunsWhenDrillLacksDiskSpace(t *testing.T) {
	skipIfShort(t)
	withFixture(t, 8, 1, func(w *fixture) {
		w.config.Retention, w.config.Drill = plan.Rule{MinimumChains: 1}, true
		w.start()
		proven := w.backUp(true).Targets[0].Folder
		w.runner.o.TempFS = fullDisk{w.disk}
		for range 3 {
			if _, err := w.runner.Backup(w.t.Context(), true, nil); !is[*verify.NoSpaceError](err) {
				w.t.Fatalf("Backup = %v, want *verify.NoSpaceError", err)
			}
		}
		if w.wantBackups(0, 2); w.catalog(w.targets[0]).Backups[0].Folder != proven {
			w.t.Error("retention deleted the chain that last passed a drill")
		}
	})
}
