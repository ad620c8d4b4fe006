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
func (f *fixture) ship() {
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

func (f *fixture) wantBackups(i, n int) {
	f.t.Helper()
	if got := len(f.catalog(f.targets[i]).Backups); got != n {
		f.t.Fatalf("target %d has %d backups, want %d", i, got, n)
	}
}

func TestShip_RestoresToRandomPointsInTime(t *testing.T) {
	points := iterations(t, "ROOKERY_BACKUP_POINTS", 4, 200)
	for seed := uint64(0); points > 0; seed, points = seed+1, points-50 {
		withFixture(t, seed, 1, func(w *fixture) {
			if w.encrypted = seed%4 == 3; seed%2 == 1 {
				w.config.Key = testKey()
			}
			w.tuning.replayBytesMax = 100_000
			w.ship()
			type moment struct {
				at    time.Time
				point storage.LogPoint
			}
			var moments []moment
			for range min(points, 50) {
				w.change(1 + w.rng.IntN(2))
				w.wait(time.Duration(1+w.rng.IntN(3000)) * time.Millisecond)
				moments = append(moments, moment{time.Now(), w.recordState()})
				switch w.wait(time.Microsecond); w.rng.IntN(20) {
				case 0:
					w.backUp(w.rng.IntN(2) == 0)
				case 1:
					w.restart()
				case 2:
					disk := w.disk.AfterCrash(memfs.RandomSubset, w.rng.Uint64())
					w.shutDown()
					w.disk = disk
					w.start()
				}
			}
			w.change(1)
			w.wait(shipDeadline)
			if w.wantProtected(); len(w.status(0).Log.Gaps) > 0 {
				w.t.Errorf("wrong number of gaps (want one after losing a file, otherwise none): %+v", w.status(0).Log.Gaps)
			}
			for i, m := range moments {
				if want := (plan.Request{Time: m.at}); i%4 != 3 {
					w.wantPoint(w.targets[0], want, m.point)
				} else {
					w.wantPoint(w.targets[0], plan.Request{Tx: m.point.Tx}, m.point)
				}
			}
		})
	}
}

func TestShip_KeepsUpAndThenUploadsNothing(t *testing.T) {
	withFixture(t, 1, 1, func(w *fixture) {
		w.cluster = backuptest.Cluster(w.t, dbName)
		w.ship()
		m := w.targets[0]
		for range 3 {
			backuptest.ChangeCluster(w.t, w.cluster, dbName, w.rng, 4)
			w.wait(shipDeadline)
			w.wantClusterData(m)
		}
		backuptest.Propose(w.t, w.cluster, state.PutRecordFields{Name: dbName, Fields: json.RawMessage(`{"Expiration":{"Disabled":false}}`)})
		w.wait(shipDeadline) // the database record has changed, but no value has
		w.wantClusterData(m)
		m.SetFaults(onPut(".log", 0, targettest.FailBefore, false))
		w.change(2)
		w.wait(shipDeadline)
		w.wantProtected()
		calls := len(m.Calls())
		w.wait(auditEvery + time.Minute)
		w.restart()
		w.wait(time.Minute)
		if w.wantBackups(0, 1); len(puts(m, calls)) > 0 {
			w.t.Errorf("an idle database uploaded %q", puts(m, calls))
		}
	})
}

func TestShip_SurvivesTargetOutage(t *testing.T) {
	skipIfShort(t)
	for _, fault := range []targettest.Fault{targettest.FailBefore, targettest.FailAfter, targettest.Lose, targettest.Hang} {
		withFixture(t, 2, 2, func(w *fixture) {
			w.ship()
			w.targets[0].SetFaults(targettest.Every(targettest.Put, fault))
			w.wait(time.Hour)
			middle := w.change(5)
			w.wait(5 * time.Minute)
			w.wantPoint(w.targets[1], plan.Request{}, middle)
			if s := w.status(0).Log; (s.UnprotectedFor-5*time.Minute).Abs() > pollEvery || s.Error == nil ||
				s.HeldBytes == 0 || w.status(1).Log.UnprotectedFor != 0 {
				w.t.Errorf("fault %d: log status %+v, other target %+v, want an error and 5 minutes unprotected in the first target only", fault, s, w.status(1).Log)
			}
			w.restart()
			w.change(5)
			w.targets[0].SetFaults(nil)
			w.wait(stallMax + shipDeadline)
			w.wantProtected()
			w.wantPoint(w.targets[0], plan.Request{Tx: middle.Tx}, middle)
			w.wantBackups(0, 1)
		})
	}
}

func TestShip_ReportsAndClosesAGap(t *testing.T) {
	skipIfShort(t)
	for _, fault := range []targettest.Fault{targettest.FailBefore, targettest.Hang} {
		withFixture(t, 3, 1, func(w *fixture) {
			w.storage.HeldLogBytesMax = 256 << 10
			w.ship()
			before := w.change(1)
			w.wait(shipDeadline)
			m, from := w.targets[0], time.Now()
			m.SetFaults(targettest.From(0, fault))
			inGap := w.change(1)
			w.wait(shipDeadline)
			for range 6 {
				w.change(20)
				must(w.t, errors.Join(w.db.Env().Flush(), w.db.Env().Sync()))
			}
			w.wait(time.Minute)
			s := w.status(0).Log
			if len(s.Gaps) != 1 || s.Gaps[0].AfterTx != before.Tx || s.Gaps[0].From.Sub(from).Abs() > shipEvery || !s.Gaps[0].To.IsZero() || s.HeldBytes != 0 {
				w.t.Fatalf("fault %d: log status %+v, want one open gap from the start of the outage, and no held journals", fault, s)
			}
			m.SetFaults(nil)
			w.wait(stallMax + shipDeadline)
			w.change(1)
			w.wait(shipDeadline)
			w.wantProtected()
			if all := w.catalog(m).Backups; len(all) != 2 || all[1].Full() || len(w.status(0).Log.Gaps) != 1 {
				w.t.Errorf("%d backups and the gaps %+v, want a full and an incremental backup, and one gap", len(all), w.status(0).Log.Gaps)
			}
			w.wantPoint(m, plan.Request{Tx: before.Tx}, before)
			if _, err := w.tryRestore(m, plan.Request{Tx: inGap.Tx}); !is[*plan.NoPointError](err) {
				w.t.Errorf("restore to a point in the gap = %v, want an error that there is no such point", err)
			}
		})
	}
}

func TestShip_DetectsLostFiles(t *testing.T) {
	skipIfShort(t)
	for name, lose := range map[string]func(w *fixture, m *targettest.Memory){
		"a log file is damaged during upload": func(w *fixture, m *targettest.Memory) {
			m.SetFaults(onPut(".log", 0, targettest.Flip, false))
			w.change(1)
		},
		"a log file is deleted":        func(w *fixture, m *targettest.Memory) { m.SetFile(newestFile(m, ".log"), nil); w.change(1) },
		"the last log file is deleted": func(_ *fixture, m *targettest.Memory) { m.SetFile(newestFile(m, ".log"), nil) },
		"the last log file is damaged": func(w *fixture, m *targettest.Memory) {
			flipBit(m, newestFile(m, ".log"))
			w.restart()
		},
		"everything is deleted": func(_ *fixture, m *targettest.Memory) {
			for _, name := range m.Names() {
				m.SetFile(name, nil)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			withFixture(t, 4, 1, func(w *fixture) {
				w.ship()
				for range 2 {
					w.change(2)
					w.wait(shipDeadline)
				}
				lose(w, w.targets[0])
				w.wait(2*auditEvery + time.Minute)
				if w.wantProtected(); len(w.status(0).Log.Gaps) != 1 {
					w.t.Errorf("wrong number of gaps (want one after losing a file, otherwise none): %+v", w.status(0).Log.Gaps)
				}
			})
		})
	}
}

func TestShip_StartsNewTimeline(t *testing.T) {
	skipIfShort(t)
	for name, disrupt := range map[string]func(w *fixture, older *memfs.FS){
		"after a compaction": func(w *fixture, _ *memfs.FS) {
			w.shutDown()
			_, err := database.Compact(w.t.Context(), w.options(w.disk), nil)
			must(w.t, err)
		},
		"after the task moved to another node and back": func(w *fixture, _ *memfs.FS) {
			w.stop()
			if w.runner.Cleanup(); len(w.db.Env().LogHolds()) > 0 {
				w.t.Errorf("log holds after Cleanup = %q, want none", w.db.Env().LogHolds())
			}
		},
		"after older files were put back": func(w *fixture, older *memfs.FS) { w.shutDown(); w.disk = older },
		"after older files were put back and written past the log": func(w *fixture, older *memfs.FS) {
			w.shutDown()
			w.disk = older
			w.open()
			w.change(20)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withFixture(t, 5, 1, func(w *fixture) {
				w.ship()
				m, timeline, older := w.targets[0], w.runner.Status().Timeline, w.disk.AfterCrash(memfs.AllWritten, 0)
				last := w.change(4)
				w.stop()
				calls, names := len(m.Calls()), m.Names()
				disrupt(w, older)
				w.ship()
				w.change(2)
				w.wait(shipDeadline)
				if w.wantProtected(); w.runner.Status().Timeline == timeline {
					w.t.Error("the timeline is unchanged, want a new one")
				}
				if slices.ContainsFunc(puts(m, calls), func(name string) bool { return slices.Contains(names, name) }) {
					w.t.Errorf("uploads %q reuse a file name of the old timeline", puts(m, calls))
				}
				w.wantPoint(m, plan.Request{Timeline: timeline, Tx: last.Tx}, last)
			})
		})
	}
}

func TestBackup_UsesLogAsIncrementalBackup(t *testing.T) {
	skipIfShort(t)
	withFixture(t, 6, 1, func(w *fixture) {
		w.config.Retention = plan.Rule{MinAge: 30 * 24 * time.Hour, PointInTimeFor: 2 * time.Hour}
		w.ship()
		if p := w.change(1); w.backUp(false, MethodLog).Targets[0].Tx != p.Tx {
			w.t.Errorf("the incremental backup does not end with transaction %d", p.Tx)
		}
		w.wantProtected()

		w.runner.tuning.compareLogBytesMin = 1
		for range 300 { // a lot of log, but few changed pages
			must(w.t, w.db.Do(w.t.Context(), put(w.t, "hot/1", `{"N":1}`)))
		}
		w.wait(shipDeadline)
		w.backUp(false, MethodIncremental)
		must(w.t, w.db.Do(w.t.Context(), put(w.t, "hot/1", `{"N":2}`)))
		w.wait(shipDeadline)
		w.backUp(false, MethodLog)

		w.wait(2 * time.Hour)
		w.backUp(false, MethodIncremental) // retention deletes the log earlier than the backups
		w.wantProtected()
	})
}

func TestBackup_WorksOnAFullDisk(t *testing.T) {
	skipIfShort(t)
	withFixture(t, 7, 1, func(w *fixture) {
		w.ship()
		w.change(3)
		w.wait(shipDeadline)
		w.stop()
		w.change(3)
		must(w.t, w.db.Env().Flush())
		w.disk.SetSizeBytesMax(w.disk.UsedBytes())
		for _, method := range []Method{MethodIncremental, MethodFull} {
			// without Ship, so that the backup has to find the end of the log itself
			w.runner = New(w.runner.o, w.runner.c)
			w.backUp(method == MethodFull, method)
			w.wantNewest()
			w.runner.Close()
		}
		w.disk.SetSizeBytesMax(0)
		w.ship()
		w.wantProtected()
	})
}

// Shipping must continue during a listing, because weeks of log take minutes to list.
func TestShip_ContinuesDuringListing(t *testing.T) {
	skipIfShort(t)
	withFixture(t, 9, 1, func(w *fixture) {
		w.ship()
		var lists atomic.Int32
		m, listed := w.targets[0], make(chan struct{})
		m.SetFaults(func(c targettest.Call) targettest.Fault {
			if c.Verb == targettest.List && lists.Add(1) == 1 {
				<-listed
			}
			return targettest.None
		})
		for lists.Load() == 0 {
			w.wait(pollEvery)
		}
		var late string
		for range 2 {
			late = newestFile(m, ".log")
			w.change(2)
			if w.wait(shipDeadline); w.status(0).Log.UnprotectedFor > 0 {
				w.t.Errorf("log status during the listing = %+v, want up to date", w.status(0).Log)
			}
		}
		w.wait(time.Minute)
		// a listing can lack a file that was uploaded while it ran, yet include the next one
		content := m.File(late)
		m.SetFile(late, nil)
		close(listed)
		w.wait(0)
		m.SetFile(late, content)
		w.wait(auditEvery + time.Minute)
		if w.wantProtected(); len(w.status(0).Log.Gaps) > 0 || lists.Load() > 1 {
			w.t.Errorf("%d listings, gaps %+v, want one listing and no gaps", lists.Load(), w.status(0).Log.Gaps)
		}
	})
}

// If the node is lost between two uploads, the target must not have documents without their values.
func TestShip_StoresClusterDataBeforeTheLog(t *testing.T) {
	withFixture(t, 1, 1, func(w *fixture) {
		w.cluster = backuptest.Cluster(w.t, dbName)
		w.ship()
		m := w.targets[0]
		from := len(m.Calls())
		backuptest.Propose(w.t, w.cluster, values.SeedIdentity{Name: dbName, Identity: "users|", Value: 7})
		w.change(1)
		w.wait(shipDeadline)
		if got := puts(m, from); len(got) != 2 || !strings.HasSuffix(got[0], ".cluster") {
			w.t.Errorf("got the uploads %q, want cluster data and then the log", got)
		}
		w.wantClusterData(m)
	})
}
