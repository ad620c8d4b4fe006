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

// Retention must not delete copies of backup files that it finds in the target. Users keep copies
// of a chain, and some file servers show their file system snapshots in a subfolder.
func TestRetention_LeavesCopiesAlone(t *testing.T) {
	skipIfShort(t)
	for _, copyName := range []func(string) string{
		func(name string) string { return ".snapshot/hourly.0/" + name },
		func(name string) string { return "year end/" + name },
		func(name string) string { return strings.Replace(name, "/", " - Copy/", 1) },
	} {
		withFixture(t, 6, 1, func(f *fixture) {
			f.config.Retention, f.config.Continuous = plan.Rule{MinimumChains: 2}, true
			f.start()
			f.wait(shipDeadline)
			f.change(2)
			f.wait(shipDeadline)
			target, first := f.targets[0], f.status(0).LastFull.Folder
			f.backUp(true)
			var copies []string
			for _, name := range target.Names() {
				target.SetFile(copyName(name), target.File(name))
				copies = append(copies, copyName(name))
			}
			f.change(2)
			f.wait(shipDeadline)
			f.wantNewest()
			if r := f.backUp(false).Targets[0]; r.Removed > 0 || r.Folder != f.status(0).LastFull.Folder {
				f.t.Errorf("with a copy in %q: result %+v, want nothing removed and the same chain", copyName(first+"/"), r)
			}
			f.backUp(true)
			f.backUp(true)
			if i := slices.IndexFunc(copies, func(name string) bool { return target.File(name) == nil }); i >= 0 {
				f.t.Errorf("retention deleted the copy %s", copies[i])
			}
		})
	}
}

// After the task's key was changed, the manifests of the earlier backups are unreadable. That must
// not keep retention from deleting the log that was written with the new key. Nor may retention
// mistake the earlier files for an unfinished backup, which it would delete after
// plan.UnfinishedAgeMax.
func TestRetention_KeepsFilesOfEarlierKeyButStillTrimsLog(t *testing.T) {
	skipIfShort(t)
	withFixture(t, 7, 1, func(f *fixture) {
		f.config.Retention, f.config.Continuous, f.config.Key = plan.Rule{MinimumChains: 1}, true, testKey()
		f.start()
		f.wait(shipDeadline)
		f.change(2)
		f.wait(shipDeadline)
		f.stop()
		target := f.targets[0]
		earlier := target.Names()
		f.config.Key = archive.NewKey(&[archive.KeyBytes]byte{8})
		f.start()
		f.wait(shipDeadline)
		f.change(2)
		f.wait(shipDeadline)
		log := newestFile(target, ".log")
		if f.backUp(true); target.File(log) != nil {
			f.t.Errorf("retention kept %s, although no chain needs it", log)
		}
		f.shutDown()
		f.wait(2 * plan.UnfinishedAgeMax)
		f.start()
		f.wait(time.Minute)
		f.backUp(true)
		if i := slices.IndexFunc(earlier, func(name string) bool { return target.File(name) == nil }); i >= 0 {
			f.t.Errorf("retention deleted %s, which is encrypted with the earlier key", earlier[i])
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
	withFixture(t, 8, 1, func(f *fixture) {
		f.config.Retention, f.config.Drill = plan.Rule{MinimumChains: 1}, true
		f.start()
		proven := f.backUp(true).Targets[0].Folder
		f.runner.opts.TempFS = fullDisk{f.disk}
		for range 3 {
			if _, err := f.runner.Backup(f.t.Context(), true, nil); !isErrorType[*verify.NoSpaceError](err) {
				f.t.Fatalf("Backup = %v, want *verify.NoSpaceError", err)
			}
		}
		if f.wantBackupCount(0, 2); f.catalog(f.targets[0]).Backups[0].Folder != proven {
			f.t.Error("retention deleted the chain that last passed a drill")
		}
	})
}
