package backup

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/backuptest"
	"github.com/rookerydb/rookery/internal/tasks/backup/plan"
	"github.com/rookerydb/rookery/internal/tasks/objstore/targettest"
)

// shipDeadline is the promised time within which a commit reaches each target.
const shipDeadline = 10 * time.Second

// startShipping starts a continuous task, and waits for its first backup.
func (f *fixture) startShipping() {
	f.t.Helper()
	f.config.Continuous = true
	f.start()
	f.wait(shipDeadline)
}

// wantProtected checks that each target is reported as up to date, and restores to the newest
// commit.
func (f *fixture) wantProtected() {
	f.t.Helper()
	for i := range f.targets {
		if s := f.status(i).Log; s.UnprotectedFor != 0 || s.Error != nil || s.HeldBytes != 0 ||
			slices.ContainsFunc(s.Gaps, func(g Gap) bool { return g.To.IsZero() }) {
			f.t.Fatalf("target %d: log status %+v, error %+v, want up to date, with no error, held journals or open gap", i, s, s.Error)
		}
	}
	f.wantNewest()
}

// wantBackupCount checks that the target with the given index holds the expected number of backups,
// of any task.
func (f *fixture) wantBackupCount(targetIndex, want int) {
	f.t.Helper()
	if got := len(f.catalog(f.targets[targetIndex]).Backups); got != want {
		f.t.Fatalf("target %d has %d backups, want %d", targetIndex, got, want)
	}
}

// Each seed records up to 50 moments, with occasional backups, restarts and power cuts between
// them, and then restores each moment: three in four by time, and the others by transaction. Odd
// seeds encrypt the backups, and every fourth seed also encrypts the database.
func TestShip_RestoresToRandomPointsInTime(t *testing.T) {
	remainingPoints := iterations(t, "ROOKERY_BACKUP_POINTS", 4, 200)
	for seed := uint64(0); remainingPoints > 0; seed, remainingPoints = seed+1, remainingPoints-50 {
		withFixture(t, seed, 1, func(f *fixture) {
			if f.encrypted = seed%4 == 3; seed%2 == 1 {
				f.config.Key = testKey()
			}
			f.tuning.replayBytesMax = 100_000
			f.startShipping()
			type moment struct {
				at    time.Time
				point storage.LogPoint
			}
			var moments []moment
			for range min(remainingPoints, 50) {
				f.change(1 + f.rng.IntN(2))
				f.wait(time.Duration(1+f.rng.IntN(3000)) * time.Millisecond)
				moments = append(moments, moment{time.Now(), f.recordState()})
				switch f.wait(time.Microsecond); f.rng.IntN(20) {
				case 0:
					f.backUp(f.rng.IntN(2) == 0)
				case 1:
					f.restart()
				case 2:
					disk := f.disk.AfterCrash(memfs.RandomSubset, f.rng.Uint64())
					f.shutDown()
					f.disk = disk
					f.start()
				}
			}
			f.change(1)
			f.wait(shipDeadline)
			if f.wantProtected(); len(f.status(0).Log.Gaps) > 0 {
				f.t.Errorf("wrong number of gaps (want one after losing a file, otherwise none): %+v", f.status(0).Log.Gaps)
			}
			for i, m := range moments {
				if byTime := (plan.Request{Time: m.at}); i%4 != 3 {
					f.wantPoint(f.targets[0], byTime, m.point)
				} else {
					f.wantPoint(f.targets[0], plan.Request{Tx: m.point.Tx}, m.point)
				}
			}
		})
	}
}

func TestShip_KeepsUpAndThenUploadsNothing(t *testing.T) {
	withFixture(t, 1, 1, func(f *fixture) {
		f.cluster = backuptest.Cluster(f.t, dbName)
		f.startShipping()
		target := f.targets[0]
		for range 3 {
			backuptest.ChangeCluster(f.t, f.cluster, dbName, f.rng, 4)
			f.wait(shipDeadline)
			f.wantClusterData(target)
		}
		backuptest.Propose(f.t, f.cluster, state.PutRecordFields{Name: dbName, Fields: json.RawMessage(`{"Expiration":{"Disabled":false}}`)})
		f.wait(shipDeadline) // the database record has changed, but no compare-exchange value or identity has
		f.wantClusterData(target)
		target.SetFaults(faultOnPut(".log", 0, targettest.FailBefore, false))
		f.change(2)
		f.wait(shipDeadline)
		f.wantProtected()
		calls := len(target.Calls())
		f.wait(auditInterval + time.Minute)
		f.restart()
		f.wait(time.Minute)
		if f.wantBackupCount(0, 1); len(uploadedNames(target, calls)) > 0 {
			f.t.Errorf("an idle database uploaded %q", uploadedNames(target, calls))
		}
	})
}

func TestShip_SurvivesTargetOutage(t *testing.T) {
	skipIfShort(t)
	for _, fault := range []targettest.Fault{targettest.FailBefore, targettest.FailAfter, targettest.Lose, targettest.Hang} {
		withFixture(t, 2, 2, func(f *fixture) {
			f.startShipping()
			f.targets[0].SetFaults(targettest.InjectEvery(targettest.Put, fault))
			f.wait(time.Hour)
			duringOutage := f.change(5)
			f.wait(5 * time.Minute)
			f.wantPoint(f.targets[1], plan.Request{}, duringOutage)
			if s := f.status(0).Log; (s.UnprotectedFor-5*time.Minute).Abs() > pollInterval || s.Error == nil ||
				s.HeldBytes == 0 || f.status(1).Log.UnprotectedFor != 0 {
				f.t.Errorf("fault %d: log status %+v, other target %+v, want an error, held journals and 5 minutes unprotected in the first target, and the other up to date", fault, s, f.status(1).Log)
			}
			f.restart()
			f.change(5)
			f.targets[0].SetFaults(nil)
			f.wait(stallMax + shipDeadline)
			f.wantProtected()
			f.wantPoint(f.targets[0], plan.Request{Tx: duringOutage.Tx}, duringOutage)
			f.wantBackupCount(0, 1)
		})
	}
}

// During an outage of the target, the test writes more than BackupJournalBytesMax, so that the
// database discards journals that were not shipped. Once the target is back, an incremental backup
// must close the resulting gap.
func TestShip_ReportsAndClosesAGap(t *testing.T) {
	skipIfShort(t)
	for _, fault := range []targettest.Fault{targettest.FailBefore, targettest.Hang} {
		withFixture(t, 3, 1, func(f *fixture) {
			f.storage.BackupJournalBytesMax = 256 << 10
			f.startShipping()
			before := f.change(1)
			f.wait(shipDeadline)
			target, from := f.targets[0], time.Now()
			target.SetFaults(targettest.InjectFrom(0, fault))
			inGap := f.change(1)
			f.wait(shipDeadline)
			for range 6 {
				f.change(20)
				must(f.t, errors.Join(f.db.Env().Flush(), f.db.Env().Sync()))
			}
			f.wait(time.Minute)
			s := f.status(0).Log
			if len(s.Gaps) != 1 || s.Gaps[0].AfterTx != before.Tx || s.Gaps[0].From.Sub(from).Abs() > shipInterval || !s.Gaps[0].To.IsZero() || s.HeldBytes != 0 {
				f.t.Fatalf("fault %d: log status %+v, want one open gap from the start of the outage, and no held journals", fault, s)
			}
			target.SetFaults(nil)
			f.wait(stallMax + shipDeadline)
			f.change(1)
			f.wait(shipDeadline)
			f.wantProtected()
			if all := f.catalog(target).Backups; len(all) != 2 || all[1].Full() || len(f.status(0).Log.Gaps) != 1 {
				f.t.Errorf("%d backups and the gaps %+v, want a full and an incremental backup, and one gap", len(all), f.status(0).Log.Gaps)
			}
			f.wantPoint(target, plan.Request{Tx: before.Tx}, before)
			if _, err := f.tryRestore(target, plan.Request{Tx: inGap.Tx}); !isErrorType[*plan.UnrestorableError](err) {
				f.t.Errorf("restore to a point in the gap = %v, want an error that there is no such point", err)
			}
		})
	}
}

func TestShip_DetectsLostFiles(t *testing.T) {
	skipIfShort(t)
	for name, lose := range map[string]func(f *fixture, target *targettest.Memory){
		"a log file is damaged during upload": func(f *fixture, target *targettest.Memory) {
			target.SetFaults(faultOnPut(".log", 0, targettest.Flip, false))
			f.change(1)
		},
		"a log file is deleted": func(f *fixture, target *targettest.Memory) {
			target.SetFile(newestFile(target, ".log"), nil)
			f.change(1)
		},
		"the last log file is deleted": func(_ *fixture, target *targettest.Memory) { target.SetFile(newestFile(target, ".log"), nil) },
		"the last log file is damaged": func(f *fixture, target *targettest.Memory) {
			flipBit(target, newestFile(target, ".log"))
			f.restart()
		},
		"everything is deleted": func(_ *fixture, target *targettest.Memory) {
			for _, name := range target.Names() {
				target.SetFile(name, nil)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			withFixture(t, 4, 1, func(f *fixture) {
				f.startShipping()
				for range 2 {
					f.change(2)
					f.wait(shipDeadline)
				}
				lose(f, f.targets[0])
				f.wait(2*auditInterval + time.Minute)
				if f.wantProtected(); len(f.status(0).Log.Gaps) != 1 {
					f.t.Errorf("wrong number of gaps (want one after losing a file, otherwise none): %+v", f.status(0).Log.Gaps)
				}
			})
		})
	}
}

// Each disruption must start a new timeline, and leave the old one restorable. older is a copy of
// the node's disk from before the last commits that were shipped.
func TestShip_StartsNewTimeline(t *testing.T) {
	skipIfShort(t)
	for name, disrupt := range map[string]func(f *fixture, older *memfs.FS){
		"after a compaction": func(f *fixture, _ *memfs.FS) {
			f.shutDown()
			_, err := database.Compact(f.t.Context(), f.databaseOptions(f.disk), nil)
			must(f.t, err)
		},
		"after the task moved to another node and back": func(f *fixture, _ *memfs.FS) {
			f.stop()
			if f.runner.Cleanup(); len(f.db.Env().LogHolds()) > 0 {
				f.t.Errorf("log holds after Cleanup = %q, want none", f.db.Env().LogHolds())
			}
		},
		"after older database files were put back": func(f *fixture, older *memfs.FS) { f.shutDown(); f.disk = older },
		"after older database files were put back and new commits passed the end of the shipped log": func(f *fixture, older *memfs.FS) {
			f.shutDown()
			f.disk = older
			f.open()
			f.change(20)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withFixture(t, 5, 1, func(f *fixture) {
				f.startShipping()
				target, timeline, older := f.targets[0], f.runner.Status().Timeline, f.disk.AfterCrash(memfs.AllWritten, 0)
				last := f.change(4)
				f.stop()
				calls, names := len(target.Calls()), target.Names()
				disrupt(f, older)
				f.startShipping()
				f.change(2)
				f.wait(shipDeadline)
				if f.wantProtected(); f.runner.Status().Timeline == timeline {
					f.t.Error("the timeline is unchanged, want a new one")
				}
				if slices.ContainsFunc(uploadedNames(target, calls), func(name string) bool { return slices.Contains(names, name) }) {
					f.t.Errorf("uploads %q reuse a file name of the old timeline", uploadedNames(target, calls))
				}
				f.wantPoint(target, plan.Request{Timeline: timeline, Tx: last.Tx}, last)
			})
		})
	}
}

// The test sets compareLogBytesMin to 1, so that even a small log is compared with the changed
// pages; see backupRun.logSuffices.
func TestBackup_UsesLogAsIncrementalBackup(t *testing.T) {
	skipIfShort(t)
	withFixture(t, 6, 1, func(f *fixture) {
		f.config.Retention = plan.Rule{MinAge: 30 * 24 * time.Hour, PointInTimeFor: 2 * time.Hour}
		f.startShipping()
		if p := f.change(1); f.backUp(false, MethodLog).Targets[0].Tx != p.Tx {
			f.t.Errorf("the incremental backup does not end with transaction %d", p.Tx)
		}
		f.wantProtected()

		f.runner.tuning.compareLogBytesMin = 1
		for range 300 { // a lot of log, but few changed pages
			must(f.t, f.db.Do(f.t.Context(), putCommand(f.t, "hot/1", `{"N":1}`)))
		}
		f.wait(shipDeadline)
		f.backUp(false, MethodIncremental)
		must(f.t, f.db.Do(f.t.Context(), putCommand(f.t, "hot/1", `{"N":2}`)))
		f.wait(shipDeadline)
		f.backUp(false, MethodLog)

		f.wait(2 * time.Hour)
		// the last snapshot is older than PointInTimeFor, so the log no longer suffices
		f.backUp(false, MethodIncremental)
		f.wantProtected()
	})
}

func TestBackup_WorksOnAFullDisk(t *testing.T) {
	skipIfShort(t)
	withFixture(t, 7, 1, func(f *fixture) {
		f.startShipping()
		f.change(3)
		f.wait(shipDeadline)
		f.stop()
		f.change(3)
		must(f.t, f.db.Env().Flush())
		f.disk.SetSizeBytesMax(f.disk.UsedBytes())
		for _, method := range []Method{MethodIncremental, MethodFull} {
			// without Ship, so that the backup has to find the end of the log itself
			f.runner = New(f.runner.opts, f.runner.config)
			f.backUp(method == MethodFull, method)
			f.wantNewest()
			f.runner.Close()
		}
		f.disk.SetSizeBytesMax(0)
		f.startShipping()
		f.wantProtected()
	})
}

// Shipping must continue during a listing, because weeks of log take minutes to list. The test
// blocks the listing of the first audit for over a minute. After so slow a listing,
// auditPauseFactor postpones the next audit beyond the end of the test.
func TestShip_ContinuesDuringListing(t *testing.T) {
	skipIfShort(t)
	withFixture(t, 9, 1, func(f *fixture) {
		f.startShipping()
		var listCalls atomic.Int32
		target, unblockListing := f.targets[0], make(chan struct{})
		target.SetFaults(func(c targettest.Call) targettest.Fault {
			if c.Verb == targettest.List && listCalls.Add(1) == 1 {
				<-unblockListing
			}
			return targettest.None
		})
		for listCalls.Load() == 0 {
			f.wait(pollInterval)
		}
		var omittedFile string
		for range 2 {
			omittedFile = newestFile(target, ".log")
			f.change(2)
			if f.wait(shipDeadline); f.status(0).Log.UnprotectedFor > 0 {
				f.t.Errorf("log status during the listing = %+v, want up to date", f.status(0).Log)
			}
		}
		f.wait(time.Minute)
		// a listing can lack a file that was uploaded while it ran, yet include the next one
		content := target.File(omittedFile)
		target.SetFile(omittedFile, nil)
		close(unblockListing)
		f.wait(0)
		target.SetFile(omittedFile, content)
		f.wait(auditInterval + time.Minute)
		if f.wantProtected(); len(f.status(0).Log.Gaps) > 0 || listCalls.Load() > 1 {
			f.t.Errorf("%d listings, gaps %+v, want one listing and no gaps", listCalls.Load(), f.status(0).Log.Gaps)
		}
	})
}

// If the node is lost between two uploads, the target must not contain the documents of a
// cluster-wide transaction without its compare-exchange values.
func TestShip_StoresClusterDataBeforeTheLog(t *testing.T) {
	withFixture(t, 1, 1, func(f *fixture) {
		f.cluster = backuptest.Cluster(f.t, dbName)
		f.startShipping()
		target := f.targets[0]
		from := len(target.Calls())
		backuptest.Propose(f.t, f.cluster, values.SeedIdentity{Name: dbName, Identity: "users|", Value: 7})
		f.change(1)
		f.wait(shipDeadline)
		if got := uploadedNames(target, from); len(got) != 2 || !strings.HasSuffix(got[0], ".cluster") {
			f.t.Errorf("got the uploads %q, want cluster data and then the log", got)
		}
		f.wantClusterData(target)
	})
}

func TestShip_ReplacesDamagedClusterDataAfterRestart(t *testing.T) {
	withFixture(t, 1, 1, func(f *fixture) {
		f.cluster = backuptest.Cluster(f.t, dbName)
		f.startShipping()
		backuptest.Propose(f.t, f.cluster, values.SeedIdentity{Name: dbName, Identity: "users|", Value: 7})
		f.wait(shipDeadline)
		f.shutDown()
		target := f.targets[0]
		files := f.catalog(target).Logs[0].Cluster
		flipBit(target, files[len(files)-1].Name)

		f.start()
		f.wait(time.Minute)
		f.wantClusterData(target)
	})
}
