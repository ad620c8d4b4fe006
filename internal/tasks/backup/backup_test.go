package backup

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/backuptest"
	"github.com/rookerydb/rookery/internal/tasks/backup/logical"
	"github.com/rookerydb/rookery/internal/tasks/backup/plan"
	"github.com/rookerydb/rookery/internal/tasks/backup/restore"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/internal/tasks/objstore/targettest"
)

func putCommand(t testing.TB, id, text string) *database.Put {
	t.Helper()
	doc, err := jsondoc.Parse([]byte(text))
	must(t, err)
	return &database.Put{In: docstore.Put{ID: id, Expected: docstore.Any(), Data: doc}}
}

func TestBackup_RestoresEachBackupOfAChain(t *testing.T) {
	withFixture(t, 1, 2, func(f *fixture) {
		f.cluster = backuptest.Cluster(f.t, dbName)
		f.start()
		points := map[string]storage.LogPoint{}
		for _, method := range []Method{MethodFull, MethodIncremental, MethodIncremental} {
			backuptest.ChangeCluster(f.t, f.cluster, dbName, f.rng, 3)
			p := f.change(4)
			points[f.backUp(false, method, method).Targets[0].File] = p
		}
		for file, p := range points {
			f.wantPoint(f.targets[1], plan.Request{LastFileName: file}, p)
		}
		if a, b := f.targets[0].Names(), f.targets[1].Names(); !slices.Equal(a, b) {
			f.t.Errorf("the targets got different files:\n%q\n%q", a, b)
		}

		calls := len(f.targets[0].Calls())
		if f.backUp(false, MethodUnchanged); len(uploadedNames(f.targets[0], calls)) > 0 {
			f.t.Errorf("an incremental backup without changes wrote %q", uploadedNames(f.targets[0], calls))
		}
		backuptest.ChangeCluster(f.t, f.cluster, dbName, f.rng, 5)
		if f.backUp(false, MethodIncremental); len(uploadedNames(f.targets[0], calls)) != 2 {
			f.t.Errorf("an incremental backup of cluster data wrote %q, want the cluster data and a manifest", uploadedNames(f.targets[0], calls))
		}
		f.wantClusterData(f.targets[0])
	})
}

func TestBackup_IncludesIndexesUnlessExcluded(t *testing.T) {
	skipIfShort(t)
	withFixture(t, 2, 1, func(f *fixture) {
		f.start()
		backuptest.AddIndexes(f.t, f.db)
		for _, method := range []Method{MethodFull, MethodIncremental} {
			f.change(30)
			backuptest.IndexDigest(f.t, f.db) // waits until the indexes are up to date
			f.backUp(false, method)
		}
		p, err := plan.Find(f.catalog(f.targets[0]), plan.Request{})
		must(f.t, err)
		if indexes := p.Last().Indexes; len(indexes) != 2 || indexes[0].Since == 0 {
			f.t.Fatalf("the incremental backup has %d indexes, want 2 that contain only changed pages", len(indexes))
		}
		disk := memfs.New()
		files := restore.Copy{Target: f.targets[0], FS: disk, Dir: dbName}
		_, err = files.Run(f.t.Context(), p)
		must(f.t, err)
		db := backuptest.Open(f.t, disk, dbName)
		backuptest.AddIndexes(f.t, db)
		backuptest.Equal(f.t, backuptest.IndexDigest(f.t, db), backuptest.IndexDigest(f.t, f.db))

		f.config.ExcludeIndexes = true
		f.stop()
		f.start()
		f.backUp(true, MethodFull)
		if all := f.catalog(f.targets[0]).Backups; len(all[len(all)-1].Indexes) > 0 {
			f.t.Error("the backup contains indexes despite ExcludeIndexes")
		}
	})
}

// Commits, flushes and syncs happen between the files of a snapshot. The rate limit slows the
// snapshot down so that they overlap with it, and tailBytesMax is so small that they require
// further rounds.
func TestBackup_IsConsistentUnderLoad(t *testing.T) {
	highestRound := 0
	for seed := range uint64(iterations(t, "ROOKERY_BACKUP_LOADS", 1, 8)) {
		withFixture(t, seed, 1, func(f *fixture) {
			if f.encrypted = seed%2 == 1; f.encrypted {
				f.config.Key = testKey()
			}
			f.tuning.tailBytesMax, f.config.BytesPerSecond = 4<<10, 50_000
			f.start()
			for _, full := range []bool{true, false} {
				f.change(8)
				var result Result
				var err error
				done := make(chan struct{})
				go func() {
					defer close(done)
					result, err = f.runner.Backup(f.t.Context(), full, func(p Progress) { highestRound = max(highestRound, p.Round) })
				}()
				for remaining := 12; remaining > 0; remaining-- {
					f.change(1)
					if f.rng.IntN(2) == 0 {
						must(f.t, errors.Join(f.db.Env().Flush(), f.db.Env().Sync()))
					}
					f.wait(50 * time.Millisecond)
				}
				<-done
				must(f.t, err)
				r, err := f.tryRestore(f.targets[0], plan.Request{})
				must(f.t, err)
				if !f.wantConsistent(r) || r.point.Tx != result.Targets[0].Tx {
					f.t.Fatalf("the snapshot restores to transaction %d, want a recorded state and the reported transaction %d", r.point.Tx, result.Targets[0].Tx)
				}
			}
		})
	}
	if highestRound < 2 {
		t.Errorf("no snapshot took a second round")
	}
}

func TestBackup_ResumesInterruptedSnapshot(t *testing.T) {
	withFixture(t, 3, 1, func(f *fixture) {
		f.tuning.partPages = 4
		f.start()
		target := f.targets[0]
		for range 2 {
			target.SetFaults(faultOnPut(".part", 3, targettest.FailBefore, true))
			if _, err := f.runner.Backup(f.t.Context(), true, nil); !errors.Is(err, targettest.ErrInjected) || f.status(0).Error == nil {
				f.t.Fatalf("Backup = %v with status %+v, want the error that interrupted it, reported in the status unless it is a cancellation", err, f.status(0))
			}
			if n := len(f.catalog(target).Backups); n > 0 {
				f.t.Fatalf("a failed backup stored a manifest")
			}
			f.change(3)
			f.restart()
		}
		storedParts := f.runner.destinations[0].state.Draft.Copy.Parts
		target.SetFaults(nil)
		calls := len(target.Calls())
		if r := f.backUp(false, MethodFull); !r.Targets[0].Resumed || f.status(0).Error != nil {
			f.t.Errorf("Backup = %+v, want a resumed backup and no error in the status", r)
		}
		for _, p := range storedParts {
			if slices.Contains(uploadedNames(target, calls), p.Name) {
				f.t.Errorf("part %s was uploaded again after resuming", p.Name)
			}
		}
		if parts := f.catalog(target).Backups[0].Documents.Parts; len(storedParts) < 2 || !slices.Equal(parts[:len(storedParts)], storedParts) {
			f.t.Errorf("the backup does not begin with the %d parts stored before the interruption (want at least 2)", len(storedParts))
		}
		f.wantNewest()
	})
}

// The manifest is stored only after all other files have been read back. The test breaks the upload
// of the cluster data, which is the last file before the manifest, and so the one that an early
// manifest would most likely overtake.
func TestBackup_ManifestComesLast(t *testing.T) {
	withFixture(t, 4, 1, func(f *fixture) {
		f.cluster = backuptest.Cluster(f.t, dbName)
		f.start()
		for _, fault := range []targettest.Fault{targettest.Lose, targettest.Flip, targettest.Shorten, targettest.FailAfter} {
			f.targets[0].SetFaults(faultOnPut(".cluster", 0, fault, true))
			if _, err := f.runner.Backup(f.t.Context(), true, nil); err == nil || len(f.catalog(f.targets[0]).Backups) > 0 {
				f.t.Fatalf("fault %d: Backup = %v with %d manifests stored, want an error and no manifest", fault, err, len(f.catalog(f.targets[0]).Backups))
			}
		}
		f.targets[0].SetFaults(nil)
		f.backUp(true, MethodFull)
		f.wantNewest()
	})
}

func TestBackup_TargetsDoNotStopEachOther(t *testing.T) {
	skipIfShort(t)
	unblock := make(chan struct{})
	for name, faults := range map[string]func() func(targettest.Call) targettest.Fault{
		"fails": func() func(targettest.Call) targettest.Fault {
			return faultOnPut(".part", 1, targettest.FailBefore, true)
		},
		"hangs": func() func(targettest.Call) targettest.Fault { return faultOnPut(".part", 1, targettest.Hang, true) },
		"never lists": func() func(targettest.Call) targettest.Fault {
			return targettest.InjectEvery(targettest.List, targettest.Hang)
		},
		"ignores its context": func() func(targettest.Call) targettest.Fault {
			unblock = make(chan struct{})
			return func(c targettest.Call) targettest.Fault {
				if c.Verb == targettest.Put {
					<-unblock
				}
				return targettest.None
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			withFixture(t, 5, 2, func(f *fixture) {
				f.start()
				f.targets[0].SetFaults(faults())
				result, err := f.runner.Backup(f.t.Context(), true, nil)
				bad, good := result.Targets[0], result.Targets[1]
				if failed, ok := errors.AsType[*TargetError](err); !ok || failed.Location != bad.Location || bad.Error == "" || good.Error != "" {
					f.t.Fatalf("Backup = %v, %+v, want only the first target to fail", err, result)
				}
				if good.Duration > lagMax+2*abandonAfter {
					f.t.Errorf("the healthy target took %v, want at most lagMax+2*abandonAfter", good.Duration)
				}
				f.wantPoint(f.targets[1], plan.Request{}, f.recordState())
				if f.targets[0].SetFaults(nil); name == "ignores its context" {
					close(unblock)
				}
				f.change(3)
				f.backUp(false, MethodFull, MethodIncremental)
				f.wantNewest()
			})
		})
	}
}

func TestBackup_SlowTargetGetsASecondPass(t *testing.T) {
	skipIfShort(t)
	withFixture(t, 6, 2, func(f *fixture) {
		f.start()
		f.targets[0].SetFaults(func(c targettest.Call) targettest.Fault {
			if c.Verb == targettest.Put {
				<-time.After(lagMax + time.Second)
			}
			return targettest.None
		})
		if r := f.backUp(true, MethodFull, MethodFull); r.Targets[1].Duration > 2*lagMax {
			f.t.Errorf("the fast target took %v, want at most 2*lagMax", r.Targets[1].Duration)
		}
		f.wantNewest()
	})
}

func TestBackup_TargetsShareTheRateLimit(t *testing.T) {
	skipIfShort(t)
	withFixture(t, 7, 2, func(f *fixture) {
		f.config.BytesPerSecond = 10_000
		f.start()
		r := f.backUp(true)
		if sent := r.Targets[0].SentBytes + r.Targets[1].SentBytes; sent == 0 || r.Duration < time.Duration(sent/10_000)*time.Second {
			f.t.Errorf("%d bytes took %v, want at most 10,000 bytes per second", sent, r.Duration)
		}
	})
}

// A one-time backup has task ID 0. The test cancels one such backup and completes two more, which
// must both be full ones, since there is no state to build on.
func TestBackup_OneTimeBackupLeavesNoStateOrHolds(t *testing.T) {
	skipIfShort(t)
	withFixture(t, 8, 1, func(f *fixture) {
		f.config.TaskID = 0
		f.start()
		ctx, cancel := context.WithCancel(f.t.Context())
		defer cancel()
		_, err := f.runner.Backup(ctx, true, func(p Progress) {
			if p.Stage == StageDocuments {
				cancel()
			}
		})
		if s := f.runner.Status(); !errors.Is(err, context.Canceled) || s.Running != nil || s.Targets[0].Error != nil {
			f.t.Errorf("Backup = %v with status %+v, want the error that interrupted it, reported in the status unless it is a cancellation", err, s)
		}
		f.backUp(false, MethodFull)
		f.backUp(false, MethodFull)
		f.stop()
		if names, _ := f.disk.List(dbName + "/" + stateDir); len(names)+len(f.db.Env().LogHolds()) > 0 {
			f.t.Errorf("a one-time backup left the state files %q and the holds %q, want none", names, f.db.Env().LogHolds())
		}
	})
}

// After each disruption, a request for an incremental backup must result in a full one.
func TestBackup_FallsBackToFullWhenChainIsUnusable(t *testing.T) {
	skipIfShort(t)
	for name, disrupt := range map[string]func(f *fixture){
		"a part is missing":   func(f *fixture) { f.targets[0].SetFile(newestFile(f.targets[0], ".part"), nil) },
		"the key was changed": func(f *fixture) { f.config.Key = testKey() },
		"the state file is damaged": func(f *fixture) {
			// The JSON stays valid, so only the checksum reveals the damage.
			f.disk.Corrupt(f.runner.statePath(), func(b []byte) []byte { return bytes.Replace(b, []byte(`"Node":"A"`), []byte(`"Node":"B"`), 1) })
		},
		// The chain is locked for LockFor+FullEvery+objectLockMargin (27 hours), and accepts
		// incremental backups only while at least LockFor (24 hours) remains.
		"the object lock expires too soon": func(f *fixture) { f.wait(3*time.Hour + time.Second) },
		"the database was compacted": func(f *fixture) {
			_, err := database.Compact(f.t.Context(), f.databaseOptions(f.disk), nil)
			must(f.t, err)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withFixture(t, 9, 1, func(f *fixture) {
				f.config.LockFor, f.config.FullEvery = 24*time.Hour, 2*time.Hour
				f.start()
				f.backUp(true)
				f.change(2)
				f.backUp(false, MethodIncremental)
				for _, name := range f.targets[0].Names() {
					if left := time.Until(f.targets[0].KeepUntil(name)); left != 27*time.Hour {
						f.t.Errorf("%s is locked for %v, want 27h", name, left)
					}
				}
				f.shutDown()
				disrupt(f)
				f.wait(time.Second)
				f.start()
				f.change(2)
				f.backUp(false, MethodFull)
				f.wantNewest()
			})
		})
	}
}

// The test rolls the database back by replacing its disk with a copy (older) from before the
// incremental backup. That backup must stay restorable, although the database has lost its commits.
func TestBackup_RollbackStartsNewTimeline(t *testing.T) {
	withFixture(t, 10, 1, func(f *fixture) {
		f.start()
		f.backUp(true)
		older, timeline := f.disk.AfterCrash(memfs.AllWritten, 0), f.runner.Status().Timeline
		lost := f.change(2)
		file := f.backUp(false, MethodIncremental).Targets[0].File
		f.shutDown()
		f.disk = older
		f.wait(time.Second)
		f.start()
		f.change(8) // go past the last transaction of the incremental backup
		if f.backUp(false, MethodFull); f.runner.Status().Timeline == timeline {
			f.t.Error("the timeline is unchanged, want a new one")
		}
		f.wantNewest()
		f.wantPoint(f.targets[0], plan.Request{LastFileName: file}, lost)
	})
}

func TestBackup_FailsOnCorruptPage(t *testing.T) {
	skipIfShort(t)
	withFixture(t, 11, 1, func(f *fixture) {
		f.start()
		must(f.t, f.db.Do(f.t.Context(), putCommand(f.t, "plain/1", `{"Text":"needle in a page"}`)))
		f.backUp(true)
		f.disk.Corrupt(dbName+"/data", func(b []byte) []byte { return bytes.ReplaceAll(b, []byte("needle"), []byte("noodle")) })
		if _, err := f.runner.Backup(f.t.Context(), true, nil); !isErrorType[*storage.CorruptError](err) || len(f.catalog(f.targets[0]).Backups) != 1 {
			f.t.Errorf("Backup = %v, want *storage.CorruptError and no new backup", err)
		}
	})
}

// No file in the target may contain the text of a document ("needle") or the key of a
// compare-exchange value ("ocks/" matches both "locks/" and "Locks/" of backuptest.ChangeCluster).
// A snapshot must also contain the wrapped key of the database, which storagetest.Encryption sets
// to {1, 2, 3}.
func TestBackup_LeavesNoClearText(t *testing.T) {
	skipIfShort(t)
	for _, kind := range []archive.Kind{archive.Snapshot, archive.Logical} {
		withFixture(t, 12, 1, func(f *fixture) {
			f.cluster, f.encrypted = backuptest.Cluster(f.t, dbName), true
			f.config.Kind, f.config.Continuous, f.config.Compression = kind, false, archive.NoCompression
			f.start()
			if _, err := f.runner.Backup(f.t.Context(), true, nil); !isErrorType[*InvalidError](err) {
				f.t.Fatalf("Backup of an encrypted database without a key = %v, want *InvalidError", err)
			}
			f.stop()
			f.config.Key, f.config.Continuous = testKey(), kind == archive.Snapshot
			f.start()
			for range 2 {
				must(f.t, f.db.Do(f.t.Context(), putCommand(f.t, "needle/1", `{"Text":"needle"}`)))
				backuptest.ChangeCluster(f.t, f.cluster, dbName, f.rng, 8)
				f.backUp(false)
			}
			for _, name := range f.targets[0].Names() {
				if b := f.targets[0].File(name); bytes.Contains(b, []byte("needle")) || bytes.Contains(b, []byte("ocks/")) {
					f.t.Errorf("%s has clear text", name)
				}
			}
			if b := f.catalog(f.targets[0]).Backups[0]; kind == archive.Snapshot {
				var key [archive.KeyBytes]byte
				if must(f.t, testKey().Unwrap(&key, b.DatabaseKey)); key != [archive.KeyBytes]byte{1, 2, 3} {
					f.t.Error("the snapshot does not contain the database's key")
				}
			}
		})
	}
}

// wantLogicalRestore restores the newest logical backup in target, and checks that it matches the
// database and its cluster data.
func (f *fixture) wantLogicalRestore(target *targettest.Memory) {
	f.t.Helper()
	p, err := plan.Find(f.catalog(target), plan.Request{})
	must(f.t, err)
	var files []logical.File
	for _, b := range p.Backups {
		files = append(files, func() (io.ReadCloser, error) {
			return archive.OpenStream(f.t.Context(), target.Clone(), f.config.Key, *b.Export)
		})
	}
	db := backuptest.Open(f.t, memfs.New(memfs.WithoutCrashTracking()), "copy")
	must(f.t, logical.Restore(f.t.Context(), db, logical.RestoreOptions{}, files...))
	backuptest.Equal(f.t, backuptest.Digest(f.t, db), backuptest.Digest(f.t, f.db))
	f.wantClusterData(target)
}

// A chain of logical backups restores in both targets, although one of them missed a backup. The
// test also checks that the next backup is a full one after the task's holds on tombstones were
// released, and that Cleanup leaves no state file and no hold. Such a hold is a consumer of the
// change feed, whose name contains the fixture's task ID, as "7/".
func TestBackup_LogicalChainRestores(t *testing.T) {
	skipIfShort(t)
	withFixture(t, 13, 2, func(f *fixture) {
		f.cluster = backuptest.Cluster(f.t, dbName)
		f.config.Kind, f.config.Incremental = archive.Logical, true
		f.start()
		f.backUp(false, MethodFull, MethodFull)
		f.backUp(false, MethodUnchanged, MethodUnchanged)

		f.change(20)
		f.targets[0].SetFaults(targettest.InjectEvery(targettest.Put, targettest.FailBefore))
		if r, err := f.runner.Backup(f.t.Context(), false, nil); err == nil || r.Targets[1].Error != "" {
			f.t.Fatalf("Backup = %v, %+v, want only the first target to fail", err, r)
		}
		f.targets[0].SetFaults(nil)
		f.restart()
		f.change(20)
		backuptest.ChangeCluster(f.t, f.cluster, dbName, f.rng, 5)
		f.backUp(false, MethodIncremental, MethodIncremental)
		f.wantLogicalRestore(f.targets[0])
		f.wantLogicalRestore(f.targets[1])

		must(f.t, logical.ReleaseHolds(f.t.Context(), f.db, func(string) bool { return true }))
		f.change(5)
		f.backUp(false, MethodFull, MethodFull)
		f.wantLogicalRestore(f.targets[0])

		f.runner.Cleanup()
		f.stop()
		consumers, err := f.db.Consumers()
		must(f.t, err)
		names, _ := f.disk.List(dbName + "/" + stateDir)
		if len(names) > 0 || slices.ContainsFunc(consumers, func(c database.ConsumerState) bool { return strings.Contains(c.Name, "7/") }) {
			f.t.Errorf("after Cleanup: state files %q, consumers %+v, want none of this task", names, consumers)
		}
	})
}

func TestSpool_ReadsWhatWasWritten(t *testing.T) {
	disk := memfs.New(memfs.WithoutCrashTracking())
	r := &Runner{opts: Options{TempFS: disk, TempDir: "temp", Now: time.Now}, config: Config{TaskID: 1}}
	s, want := &spool{runner: r}, targettest.Random(1, spoolMemoryBytes+100_000)
	for chunk := range slices.Chunk(want, 70_000) {
		_, err := s.Write(chunk)
		must(t, err)
	}
	got := make([]byte, len(want)+1)
	if n, err := s.ReadAt(got[5:], 5); n != len(want)-5 || !errors.Is(err, io.EOF) || !bytes.Equal(got[5:len(want)], want[5:]) || len(disk.Files()) != 1 {
		t.Errorf("ReadAt = %d bytes, want %d that equal the written ones; error %v, want io.EOF; files %q, want one", n, len(want)-5, err, disk.Files())
	}
	if r.removeSpools(); len(disk.Files()) > 0 { // the spool was never closed, as after a crash
		t.Errorf("removeSpools left %q, want no files", disk.Files())
	}
}

func TestYieldingTarget_PausesOnlyWhileClientsWrite(t *testing.T) {
	withFixture(t, 14, 0, func(f *fixture) {
		f.open()
		folder, err := objstore.Options{FS: memfs.New()}.Open(f.t.Context(), objstore.LocalDestination("/backups"))
		must(f.t, err)
		to := yieldingTarget{folder, f.db.Env()}
		store := func(name string) time.Duration {
			start := time.Now()
			must(f.t, to.Put(f.t.Context(), name, objstore.Bytes(make([]byte, 2*yieldBytes-1)), time.Time{}))
			_, err := objstore.ReadAll(f.t.Context(), to, name)
			must(f.t, err)
			return time.Since(start)
		}
		f.change(1)
		busy := store("busy")
		f.wait(busyWindow)
		if idle := store("idle"); idle != 0 || busy != 2*yieldPause { // one pause while writing, one while reading
			f.t.Errorf("paused for %v when idle and for %v when busy, want a pause only when busy, of the configured length", idle, busy)
		}
	})
}

func TestPacer_PausesOnlyWhileClientsWrite(t *testing.T) {
	withFixture(t, 14, 0, func(f *fixture) {
		f.open()
		p := pacer{env: f.db.Env()}
		pauseAfterWork := func() time.Duration {
			<-time.After(time.Millisecond)
			start := time.Now()
			must(f.t, p.step(f.t.Context()))
			return time.Since(start)
		}
		idle := pauseAfterWork() + pauseAfterWork()
		f.change(1)
		busy := pauseAfterWork()
		f.wait(busyWindow)
		synctest.Wait()
		if idle += pauseAfterWork(); idle != 0 || busy != pauseFactor*time.Millisecond {
			f.t.Errorf("paused for %v when idle and for %v when busy, want a pause only when busy, of the configured length", idle, busy)
		}
	})
}

func TestBackup_ReportsTargetWithoutObjectLock(t *testing.T) {
	skipIfShort(t)
	withFixture(t, 9, 1, func(f *fixture) {
		f.config.LockFor = time.Hour
		f.start()
		for want, err := range map[string]error{"no locks": errors.New("no locks"), "": nil} {
			f.targets[0].SetLockingError(err)
			f.backUp(true)
			if got := *f.runner.Status().Targets[0].LockError; got != want {
				f.t.Errorf("LockError = %q, want %q", got, want)
			}
		}
	})
}
