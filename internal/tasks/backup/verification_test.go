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

func TestRetention_WaitsForPassingDrill(t *testing.T) {
	withFixture(t, 1, 1, func(w *fixture) {
		w.config.Retention, w.config.Drill = plan.Rule{MinimumChains: 1}, true
		w.tuning.partPages = 1000
		w.start()
		m := w.targets[0]
		if w.backUp(true); w.status(0).LastProven.IsZero() {
			w.t.Fatalf("LastDrill = %+v, want a passed drill", w.status(0).LastDrill)
		}
		w.config.Drill = false // write a chain without a drill, which retention may delete
		w.restart()
		w.backUp(true)
		w.config.Drill = true
		w.restart()

		var stored atomic.Bool
		m.SetFaults(func(c targettest.Call) targettest.Fault {
			if c.Verb == targettest.Put && strings.HasSuffix(c.Name, "-snapshot") {
				stored.Store(true)
			}
			if stored.Load() && strings.HasSuffix(c.Name, ".part") {
				return targettest.FailBefore
			}
			return targettest.None
		})
		if r, err := w.runner.Backup(w.t.Context(), true, nil); err == nil || r.Targets[0].Error != "" || w.status(0).LastDrill.Error == "" {
			w.t.Fatalf("Backup = %v, %+v, want a stored backup and a failed drill", err, r)
		}
		m.SetFaults(nil)
		if r := w.backUp(false).Targets[0]; r.Removed > 0 || r.RetentionError == "" {
			w.t.Fatalf("after a failed drill: %+v, want nothing removed and a RetentionError", r)
		}
		w.wantBackups(0, 3)
		must(w.t, w.runner.Drill(w.t.Context()))
		w.backUp(false)
		w.wantBackups(0, 1)
		w.wantNewest()
	})
}

func TestRetention_RemovesOnlyOwnFilesWhenSafe(t *testing.T) {
	skipIfShort(t)
	withFixture(t, 2, 1, func(w *fixture) {
		m, other := w.targets[0], w.config
		w.config.TaskID++
		w.start()
		w.backUp(true)
		foreign := m.Names()
		w.stop()

		fenced := errors.New("another node runs the task")
		w.config, w.confirm = other, func(context.Context) error { return fenced }
		w.config.Retention, w.config.LockFor, w.config.FullEvery = plan.Rule{MinAge: time.Minute}, time.Hour, time.Hour
		w.start()
		w.backUp(true)
		w.wait(4 * time.Hour)
		if r := w.backUp(true).Targets[0]; r.Removed > 0 || !strings.Contains(r.RetentionError, fenced.Error()) {
			w.t.Errorf("without confirmed ownership: %+v, want nothing removed and the error of ConfirmOwnership", r)
		}
		fenced = nil
		m.SetFaults(targettest.Every(targettest.Put, targettest.FailBefore))
		if r, err := w.runner.Backup(w.t.Context(), true, nil); err == nil || r.Targets[0].Removed > 0 {
			w.t.Errorf("Backup with failing uploads = %v, %+v, want an error and nothing removed", err, r)
		}
		m.SetFaults(targettest.Every(targettest.Remove, targettest.Refuse))
		if r := w.backUp(false).Targets[0]; r.Removed > 0 || len(r.Refused) != 1 || r.RefusedCount < 3 || r.RetentionError != "" {
			w.t.Errorf("without permission to delete: %+v, want one refused removal and no RetentionError", r)
		}
		m.SetFaults(targettest.Every(targettest.Remove, targettest.Lose))
		if r := w.backUp(false).Targets[0]; r.RetentionError == "" {
			w.t.Errorf("with a target that only pretends to delete: %+v, want a RetentionError", r)
		}
		w.wantBackups(0, 3)
		m.SetFaults(nil)
		w.backUp(false)
		if w.wantBackups(0, 2); slices.ContainsFunc(foreign, func(name string) bool { return m.File(name) == nil }) {
			w.t.Error("retention deleted a file of another task")
		}
		w.wantNewest()
	})
}

func TestVerify_DamageForcesFullBackup(t *testing.T) {
	skipIfShort(t)
	for _, kind := range []archive.Kind{archive.Snapshot, archive.Logical} {
		withFixture(t, 3, 2, func(w *fixture) {
			w.cluster, w.config.Kind, w.config.Incremental = backuptest.Cluster(w.t, dbName), kind, true
			w.config.Drill, w.config.Retention = true, plan.Rule{MinimumChains: 2}
			w.start()
			w.backUp(true)
			intact := w.status(0).LastFull.Folder
			w.wait(time.Second)
			w.backUp(true)
			m := w.targets[0]
			name := newestFile(m, map[archive.Kind]string{archive.Snapshot: ".part", archive.Logical: "-full-backup"}[kind])
			flipBit(m, name)
			if v, err := w.runner.Verify(w.t.Context(), 0); err == nil || !slices.Equal(v.Damaged, []string{name}) {
				w.t.Fatalf("Verify = %v, %+v, want damage of %s", err, v, name)
			}
			w.restart()
			w.change(2)
			w.backUp(false, MethodFull, MethodIncremental)
			must(w.t, w.runner.Drill(w.t.Context()))
			if !slices.ContainsFunc(w.catalog(m).Backups, func(b *archive.Backup) bool { return b.Folder == intact }) {
				w.t.Error("retention kept the damaged chain instead of an intact one")
			}
		})
	}
}

func TestWatch_FindsDamageAndTheLogRecovers(t *testing.T) {
	skipIfShort(t)
	for _, suffix := range []string{".part", ".log", ".cluster"} {
		t.Run(suffix, func(t *testing.T) {
			withFixture(t, 4, 1, func(w *fixture) {
				w.cluster, w.config.Drill, w.tuning.partPages = backuptest.Cluster(w.t, dbName), true, 1000
				w.ship()
				w.change(3)
				backuptest.ChangeCluster(w.t, w.cluster, dbName, w.rng, 4)
				w.wait(shipDeadline)
				m, name := w.targets[0], ""
				for _, n := range m.Names() {
					if strings.HasSuffix(n, suffix) && (suffix == ".part" || strings.Contains(n, "-log/")) {
						name = n
					}
				}
				flipBit(m, name)
				ctx, cancel := context.WithCancel(w.t.Context())
				var wg sync.WaitGroup
				defer wg.Wait()
				defer cancel()
				wg.Go(func() { w.runner.Watch(ctx) })
				for i := 0; i < 10 && len(w.status(0).Damaged) == 0; i++ {
					w.runner.mu.Lock()
					w.runner.destinations[0].state.LastVerification = nil // make the verification due
					w.runner.mu.Unlock()
					w.wait(watchEvery + time.Minute)
				}
				if s := w.status(0); !slices.Equal(s.Damaged, []string{name}) {
					w.t.Fatalf("Damaged = %q, want %s", s.Damaged, name)
				}
				w.wantProtected()
				w.wantClusterData(m)
				w.wantBackups(0, 2)
				if suffix != ".log" {
					return
				}
				w.change(1)
				w.runner.mu.Lock() // backdate the drill: simulating a whole day takes seconds
				w.runner.destinations[0].state.LastDrill = &Drill{Time: time.Now().Add(-drillEvery)}
				w.runner.mu.Unlock()
				w.wait(watchEvery)
				if s := w.status(0); time.Since(s.LastProven) > watchEvery || s.LastDrill.Error != "" {
					w.t.Errorf("LastDrill = %+v, want a daily drill that has just passed", s.LastDrill)
				}
				w.wantBackups(0, 2)
			})
		})
	}
}

func TestVerify_ReportsLostFilesButNotExpiredOnes(t *testing.T) {
	skipIfShort(t)
	withFixture(t, 5, 1, func(w *fixture) {
		w.cluster, w.config.Retention = backuptest.Cluster(w.t, dbName), plan.Rule{MinimumChains: 3, PointInTimeFor: time.Minute}
		w.tuning.partPages = 1000
		w.ship()
		m, removed := w.targets[0], 0
		work := func() {
			w.change(2)
			backuptest.ChangeCluster(w.t, w.cluster, dbName, w.rng, 4)
			w.wait(shipDeadline)
		}
		for range 4 {
			work()
			w.wait(2 * time.Minute)
			removed += w.backUp(true).Targets[0].Removed
			_, err := w.runner.Verify(w.t.Context(), 0)
			must(w.t, err)
		}
		w.config.Retention.PointInTimeFor = 0
		w.restart()
		work()
		work()
		if _, err := w.runner.Verify(w.t.Context(), 0); err != nil || removed == 0 {
			w.t.Fatalf("retention removed %d files, and Verify = %v; want some removed and no error", removed, err)
		}
		chain, log := w.status(0).LastFull.Folder, w.catalog(m).Logs[0]
		lost := []string{log.Files[len(log.Files)-2].Name, log.Files[len(log.Files)-1].Name, log.Cluster[len(log.Cluster)-1].Name}
		for _, name := range m.Names() {
			if inFolder(name, chain) && name != archive.ReadmeName(chain) {
				lost = append(lost, name)
			}
		}
		for _, name := range lost {
			b := m.File(name)
			m.SetFile(name, nil)
			if _, err := w.runner.Verify(w.t.Context(), 0); err == nil {
				w.t.Errorf("the loss of %s was not reported", name)
			}
			m.SetFile(name, b)
		}
	})
}

// Verify must report a lost backup even though the listing shows nothing wrong: an unmounted file
// system looks like an empty folder, and no other file refers to the newest backup.
func TestVerify_ReportsLostBackupsAfterRestart(t *testing.T) {
	skipIfShort(t)
	for _, kind := range []archive.Kind{archive.Snapshot, archive.Logical} {
		withFixture(t, 6, 1, func(w *fixture) {
			w.cluster, w.config.Kind = backuptest.Cluster(w.t, dbName), kind
			w.start()
			if _, err := w.runner.Verify(w.t.Context(), 0); err == nil || w.status(0).LastVerification != nil {
				w.t.Errorf("Verify before the first backup = %v, LastVerification = %+v, want an error that is not recorded", err, w.status(0).LastVerification)
			}
			m := w.targets[0]
			for _, folder := range slices.Backward([]string{w.backUp(true).Targets[0].Folder, w.backUp(true).Targets[0].Folder}) {
				w.restart()
				for _, name := range m.Names() {
					if inFolder(name, folder) {
						m.SetFile(name, nil)
					}
				}
				if v, err := w.runner.Verify(w.t.Context(), 0); err == nil || len(w.status(0).Damaged) == 0 {
					w.t.Errorf("the loss of %s was not reported: %+v", folder, v)
				}
			}
			w.backUp(false, MethodFull)
			_, err := w.runner.Verify(w.t.Context(), 0)
			must(w.t, err)
		})
	}
}
