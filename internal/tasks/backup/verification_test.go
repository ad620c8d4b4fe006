package backup

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/backuptest"
	"github.com/rookerydb/rookery/internal/tasks/backup/plan"
	"github.com/rookerydb/rookery/internal/tasks/objstore/targettest"
)

// The test writes three chains: the first passes its drill, the second has no drill, and the third
// fails its drill, because its parts become unreadable once its manifest (the file whose name ends
// with "-snapshot") is stored. Retention must then delete nothing until another drill passes.
//
// Here and below, partPages is raised so that a snapshot has few files.
func TestRetention_WaitsForPassingDrill(t *testing.T) {
	withFixture(t, 1, 1, func(f *fixture) {
		f.config.Retention, f.config.Drill = plan.Rule{MinimumChains: 1}, true
		f.tuning.partPages = 1000
		f.start()
		target := f.targets[0]
		if f.backUp(true); f.status(0).LastProven.IsZero() {
			f.t.Fatalf("LastDrill = %+v, want a passed drill", f.status(0).LastDrill)
		}
		f.config.Drill = false // add a chain that no drill has proven, so that retention has a chain to delete
		f.restart()
		f.backUp(true)
		f.config.Drill = true
		f.restart()

		var manifestStored atomic.Bool
		target.SetFaults(func(c targettest.Call) targettest.Fault {
			if c.Verb == targettest.Put && strings.HasSuffix(c.Name, "-snapshot") {
				manifestStored.Store(true)
			}
			if manifestStored.Load() && strings.HasSuffix(c.Name, ".part") {
				return targettest.FailBefore
			}
			return targettest.None
		})
		if r, err := f.runner.Backup(f.t.Context(), true, nil); err == nil || r.Targets[0].Error != "" || f.status(0).LastDrill.Error == "" {
			f.t.Fatalf("Backup = %v, %+v, want a stored backup and a failed drill", err, r)
		}
		target.SetFaults(nil)
		if r := f.backUp(false).Targets[0]; r.Removed > 0 || r.RetentionError == "" {
			f.t.Fatalf("after a failed drill: %+v, want nothing removed and a RetentionError", r)
		}
		f.wantBackupCount(0, 3)
		must(f.t, f.runner.Drill(f.t.Context()))
		f.backUp(false)
		f.wantBackupCount(0, 1)
		f.wantNewest()
	})
}

// Retention deletes no backup if the node cannot confirm that it owns the task, if the backup
// failed, or if the target refuses deletions or only pretends to delete. It never deletes the files
// of another task. The backup counts include the one backup of that other task.
func TestRetention_RemovesOnlyOwnFilesWhenSafe(t *testing.T) {
	skipIfShort(t)
	withFixture(t, 2, 1, func(f *fixture) {
		target, originalConfig := f.targets[0], f.config
		f.config.TaskID++
		f.start()
		f.backUp(true)
		otherTaskFiles := target.Names()
		f.stop()

		ownershipErr := errors.New("another node runs the task")
		f.config, f.confirmOwnership = originalConfig, func(context.Context) error { return ownershipErr }
		f.config.Retention, f.config.LockFor, f.config.FullEvery = plan.Rule{MinAge: time.Minute}, time.Hour, time.Hour
		f.start()
		f.backUp(true)
		f.wait(4 * time.Hour)
		if r := f.backUp(true).Targets[0]; r.Removed > 0 || !strings.Contains(r.RetentionError, ownershipErr.Error()) {
			f.t.Errorf("without confirmed ownership: %+v, want nothing removed and the error of ConfirmOwnership", r)
		}
		ownershipErr = nil
		target.SetFaults(targettest.InjectEvery(targettest.Put, targettest.FailBefore))
		if r, err := f.runner.Backup(f.t.Context(), true, nil); err == nil || r.Targets[0].Removed > 0 {
			f.t.Errorf("Backup with failing uploads = %v, %+v, want an error and nothing removed", err, r)
		}
		target.SetFaults(targettest.InjectEvery(targettest.Remove, targettest.Refuse))
		if r := f.backUp(false).Targets[0]; r.Removed > 0 || len(r.Refused) != 1 || r.RefusedCount < 3 || r.RetentionError != "" {
			f.t.Errorf("without permission to delete: %+v, want one refused removal and no RetentionError", r)
		}
		target.SetFaults(targettest.InjectEvery(targettest.Remove, targettest.Lose))
		if r := f.backUp(false).Targets[0]; r.RetentionError == "" {
			f.t.Errorf("with a target that only pretends to delete: %+v, want a RetentionError", r)
		}
		f.wantBackupCount(0, 3)
		target.SetFaults(nil)
		f.backUp(false)
		if f.wantBackupCount(0, 2); slices.ContainsFunc(otherTaskFiles, func(name string) bool { return target.File(name) == nil }) {
			f.t.Error("retention deleted a file of another task")
		}
		f.wantNewest()
	})
}

// The test damages the second of two full backups in the first target only: a part of a snapshot,
// or the export of a logical backup, whose name ends with "-full-backup". Retention must not count
// the damaged chain among the two that it keeps.
func TestVerify_DamageForcesFullBackup(t *testing.T) {
	skipIfShort(t)
	for _, kind := range []archive.Kind{archive.Snapshot, archive.Logical} {
		withFixture(t, 3, 2, func(f *fixture) {
			f.cluster, f.config.Kind, f.config.Incremental = backuptest.Cluster(f.t, dbName), kind, true
			f.config.Drill, f.config.Retention = true, plan.Rule{MinimumChains: 2}
			f.start()
			f.backUp(true)
			intact := f.status(0).LastFull.Folder
			f.wait(time.Second)
			f.backUp(true)
			target := f.targets[0]
			name := newestFile(target, map[archive.Kind]string{archive.Snapshot: ".part", archive.Logical: "-full-backup"}[kind])
			flipBit(target, name)
			if v, err := f.runner.Verify(f.t.Context(), 0); err == nil || !slices.Equal(v.Damaged, []string{name}) {
				f.t.Fatalf("Verify = %v, %+v, want damage of %s", err, v, name)
			}
			f.restart()
			f.change(2)
			f.backUp(false, MethodFull, MethodIncremental)
			must(f.t, f.runner.Drill(f.t.Context()))
			if !slices.ContainsFunc(f.catalog(target).Backups, func(b *archive.Backup) bool { return b.Folder == intact }) {
				f.t.Error("retention kept the damaged chain instead of an intact one")
			}
		})
	}
}

// The test damages the newest part of the snapshot, or the newest log file or file of cluster data
// in the timeline's folder, whose name ends with "-log". Watch must find the damage, and Ship must
// then take a second backup, which makes the newest commit restorable again. The case ".log" also
// checks the daily drill.
func TestWatch_FindsDamageAndTheLogRecovers(t *testing.T) {
	skipIfShort(t)
	for _, suffix := range []string{".part", ".log", ".cluster"} {
		t.Run(suffix, func(t *testing.T) {
			withFixture(t, 4, 1, func(f *fixture) {
				f.cluster, f.config.Drill, f.tuning.partPages = backuptest.Cluster(f.t, dbName), true, 1000
				f.startShipping()
				f.change(3)
				backuptest.ChangeCluster(f.t, f.cluster, dbName, f.rng, 4)
				f.wait(shipDeadline)
				target, name := f.targets[0], ""
				for _, n := range target.Names() {
					if strings.HasSuffix(n, suffix) && (suffix == ".part" || strings.Contains(n, "-log/")) {
						name = n
					}
				}
				flipBit(target, name)
				ctx, cancel := context.WithCancel(f.t.Context())
				var wg sync.WaitGroup
				defer wg.Wait()
				defer cancel()
				wg.Go(func() { f.runner.Watch(ctx) })
				for i := 0; i < 10 && len(f.status(0).Damaged) == 0; i++ {
					f.runner.mu.Lock()
					f.runner.destinations[0].state.LastVerification = nil // make the verification due
					f.runner.mu.Unlock()
					f.wait(watchInterval + time.Minute)
				}
				if s := f.status(0); !slices.Equal(s.Damaged, []string{name}) {
					f.t.Fatalf("Damaged = %q, want %s", s.Damaged, name)
				}
				f.wantProtected()
				f.wantClusterData(target)
				f.wantBackupCount(0, 2)
				if suffix != ".log" {
					return
				}
				f.change(1)
				f.runner.mu.Lock() // backdate the drill: simulating a whole day takes seconds
				f.runner.destinations[0].state.LastDrill = &Drill{Time: time.Now().Add(-drillInterval)}
				f.runner.mu.Unlock()
				f.wait(watchInterval)
				if s := f.status(0); time.Since(s.LastProven) > watchInterval || s.LastDrill.Error != "" {
					f.t.Errorf("LastDrill = %+v, want a daily drill that has just passed", s.LastDrill)
				}
				f.wantBackupCount(0, 2)
			})
		})
	}
}

// Retention first deletes old log files. Verify must not report them, even after the rule has been
// changed to keep all of the log (PointInTimeFor is 0). The test then removes files that are still
// needed, one at a time, and Verify must report each.
func TestVerify_ReportsLostFilesButNotOnesDeletedByRetention(t *testing.T) {
	skipIfShort(t)
	withFixture(t, 5, 1, func(f *fixture) {
		f.cluster, f.config.Retention = backuptest.Cluster(f.t, dbName), plan.Rule{MinimumChains: 3, PointInTimeFor: time.Minute}
		f.tuning.partPages = 1000
		f.startShipping()
		target, removed := f.targets[0], 0
		changeAndShip := func() {
			f.change(2)
			backuptest.ChangeCluster(f.t, f.cluster, dbName, f.rng, 4)
			f.wait(shipDeadline)
		}
		for range 4 {
			changeAndShip()
			f.wait(2 * time.Minute)
			removed += f.backUp(true).Targets[0].Removed
			_, err := f.runner.Verify(f.t.Context(), 0)
			must(f.t, err)
		}
		f.config.Retention.PointInTimeFor = 0
		f.restart()
		changeAndShip()
		changeAndShip()
		if _, err := f.runner.Verify(f.t.Context(), 0); err != nil || removed == 0 {
			f.t.Fatalf("retention removed %d files, and Verify = %v; want some removed and no error", removed, err)
		}
		chain, log := f.status(0).LastFull.Folder, f.catalog(target).Logs[0]
		lost := []string{log.Files[len(log.Files)-2].Name, log.Files[len(log.Files)-1].Name, log.Cluster[len(log.Cluster)-1].Name}
		for _, name := range target.Names() {
			if inFolder(name, chain) && name != archive.ReadmeName(chain) {
				lost = append(lost, name)
			}
		}
		for _, name := range lost {
			b := target.File(name)
			target.SetFile(name, nil)
			if _, err := f.runner.Verify(f.t.Context(), 0); err == nil {
				f.t.Errorf("the loss of %s was not reported", name)
			}
			target.SetFile(name, b)
		}
	})
}

// Verify must report a lost backup even though the listing shows nothing wrong: an unmounted file
// system looks like an empty folder, and no other file refers to the newest backup.
func TestVerify_ReportsLostBackupsAfterRestart(t *testing.T) {
	skipIfShort(t)
	for _, kind := range []archive.Kind{archive.Snapshot, archive.Logical} {
		withFixture(t, 6, 1, func(f *fixture) {
			f.cluster, f.config.Kind = backuptest.Cluster(f.t, dbName), kind
			f.start()
			if _, err := f.runner.Verify(f.t.Context(), 0); err == nil || f.status(0).LastVerification != nil {
				f.t.Errorf("Verify before the first backup = %v, LastVerification = %+v, want an error that is not recorded", err, f.status(0).LastVerification)
			}
			target := f.targets[0]
			for _, folder := range slices.Backward([]string{f.backUp(true).Targets[0].Folder, f.backUp(true).Targets[0].Folder}) {
				f.restart()
				for _, name := range target.Names() {
					if inFolder(name, folder) {
						target.SetFile(name, nil)
					}
				}
				if v, err := f.runner.Verify(f.t.Context(), 0); err == nil || len(f.status(0).Damaged) == 0 {
					f.t.Errorf("the loss of %s was not reported: %+v", folder, v)
				}
			}
			f.backUp(false, MethodFull)
			_, err := f.runner.Verify(f.t.Context(), 0)
			must(f.t, err)
		})
	}
}

func TestBackup_RepairsTimelineFile(t *testing.T) {
	skipIfShort(t)
	for _, key := range []*archive.Key{nil, testKey()} {
		withFixture(t, 7, 1, func(f *fixture) {
			f.config.Key, f.tuning.partPages = key, 1000
			f.startShipping()
			f.change(1)
			f.wait(shipDeadline)
			target := f.targets[0]
			name := newestFile(target, "timeline.json")
			wantDamaged := func(want ...string) {
				f.t.Helper()
				_, err := f.runner.Verify(f.t.Context(), 0)
				if got := f.status(0).Damaged; !slices.Equal(got, want) || (err == nil) != (want == nil) {
					f.t.Fatalf("Verify = %v, Damaged = %q, want %q", err, got, want)
				}
			}
			target.SetFile(name, nil)
			wantDamaged(name)
			f.backUp(true)
			wantDamaged()

			flipBit(target, name)
			target.SetFaults(targettest.InjectEvery(targettest.Remove, targettest.Refuse))
			f.backUp(false)
			wantDamaged(name)
			target.SetFaults(nil)
			f.backUp(false)
			wantDamaged()
		})
	}
}
