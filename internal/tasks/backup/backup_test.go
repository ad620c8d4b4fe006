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

func put(t testing.TB, id, text string) *database.Put {
	t.Helper()
	doc, err := jsondoc.Parse([]byte(text))
	must(t, err)
	return &database.Put{In: docstore.Put{ID: id, Expected: docstore.Any(), Data: doc}}
}

func TestBackup_RestoresEachBackupOfAChain(t *testing.T) {
	withFixture(t, 1, 2, func(w *fixture) {
		w.cluster = backuptest.Cluster(w.t, dbName)
		w.start()
		points := map[string]storage.LogPoint{}
		for _, method := range []Method{MethodFull, MethodIncremental, MethodIncremental} {
			backuptest.ChangeCluster(w.t, w.cluster, dbName, w.rng, 3)
			p := w.change(4)
			points[w.backUp(false, method, method).Targets[0].File] = p
		}
		for file, p := range points {
			w.wantPoint(w.targets[1], plan.Request{LastFileName: file}, p)
		}
		if a, b := w.targets[0].Names(), w.targets[1].Names(); !slices.Equal(a, b) {
			w.t.Errorf("the targets got different files:\n%q\n%q", a, b)
		}

		calls := len(w.targets[0].Calls())
		if w.backUp(false, MethodUnchanged); len(puts(w.targets[0], calls)) > 0 {
			w.t.Errorf("an incremental backup without changes wrote %q", puts(w.targets[0], calls))
		}
		backuptest.ChangeCluster(w.t, w.cluster, dbName, w.rng, 5)
		if w.backUp(false, MethodIncremental); len(puts(w.targets[0], calls)) != 2 {
			w.t.Errorf("an incremental backup of cluster data wrote %q, want the cluster data and a manifest", puts(w.targets[0], calls))
		}
		w.wantClusterData(w.targets[0])
	})
}

func TestBackup_KeepsIndexes(t *testing.T) {
	skipIfShort(t)
	withFixture(t, 2, 1, func(w *fixture) {
		w.start()
		backuptest.AddIndexes(w.t, w.db)
		for _, method := range []Method{MethodFull, MethodIncremental} {
			w.change(30)
			backuptest.IndexDigest(w.t, w.db)
			w.backUp(false, method)
		}
		p, err := plan.Find(w.catalog(w.targets[0]), plan.Request{})
		must(w.t, err)
		if x := p.Last().Indexes; len(x) != 2 || x[0].Since == 0 {
			w.t.Fatalf("the incremental backup has %d indexes, want 2 that contain only changed pages", len(x))
		}
		disk := memfs.New()
		_, err = restore.Files(w.t.Context(), w.targets[0], p, nil, disk, dbName, nil)
		must(w.t, err)
		db := backuptest.Open(w.t, disk, dbName)
		backuptest.AddIndexes(w.t, db)
		backuptest.Equal(w.t, backuptest.IndexDigest(w.t, db), backuptest.IndexDigest(w.t, w.db))

		w.config.ExcludeIndexes = true
		w.stop()
		w.start()
		w.backUp(true, MethodFull)
		if all := w.catalog(w.targets[0]).Backups; len(all[len(all)-1].Indexes) > 0 {
			w.t.Error("the backup contains indexes despite ExcludeIndexes")
		}
	})
}

// Commits, flushes and syncs happen between the files of a snapshot, enough of them to require
// further rounds.
func TestBackup_IsConsistentUnderLoad(t *testing.T) {
	rounds := 0
	for seed := range uint64(iterations(t, "ROOKERY_BACKUP_LOADS", 1, 8)) {
		withFixture(t, seed, 1, func(w *fixture) {
			if w.encrypted = seed%2 == 1; w.encrypted {
				w.config.Key = testKey()
			}
			w.tuning.tailBytesMax, w.config.BytesPerSecond = 4<<10, 50_000
			w.start()
			for _, full := range []bool{true, false} {
				w.change(8)
				var result Result
				var err error
				done := make(chan struct{})
				go func() {
					defer close(done)
					result, err = w.runner.Backup(w.t.Context(), full, func(p Progress) { rounds = max(rounds, p.Round) })
				}()
				for running := 12; running > 0; running-- {
					w.change(1)
					if w.rng.IntN(2) == 0 {
						must(w.t, errors.Join(w.db.Env().Flush(), w.db.Env().Sync()))
					}
					w.wait(50 * time.Millisecond)
				}
				<-done
				must(w.t, err)
				r, err := w.tryRestore(w.targets[0], plan.Request{})
				must(w.t, err)
				if !w.wantConsistent(r) || r.point.Tx != result.Targets[0].Tx {
					w.t.Fatalf("the snapshot restores to transaction %d, want a recorded state and the reported transaction %d", r.point.Tx, result.Targets[0].Tx)
				}
			}
		})
	}
	if rounds < 2 {
		t.Errorf("no snapshot took a second round")
	}
}

func TestBackup_Resumes(t *testing.T) {
	withFixture(t, 3, 1, func(w *fixture) {
		w.tuning.partPages = 4
		w.start()
		m := w.targets[0]
		for range 2 {
			m.SetFaults(onPut(".part", 3, targettest.FailBefore, true))
			if _, err := w.runner.Backup(w.t.Context(), true, nil); !errors.Is(err, targettest.ErrInjected) || w.status(0).Error == nil {
				w.t.Fatalf("Backup = %v with status %+v, want the error that interrupted it, reported in the status unless it is a cancellation", err, w.status(0))
			}
			if n := len(w.catalog(m).Backups); n > 0 {
				w.t.Fatalf("a failed backup stored a manifest")
			}
			w.change(3)
			w.restart()
		}
		safe := w.runner.destinations[0].state.Draft.Copy.Parts
		m.SetFaults(nil)
		calls := len(m.Calls())
		if r := w.backUp(false, MethodFull); !r.Targets[0].Resumed || w.status(0).Error != nil {
			w.t.Errorf("Backup = %+v, want a resumed backup and no error in the status", r)
		}
		for _, p := range safe {
			if slices.Contains(puts(m, calls), p.Name) {
				w.t.Errorf("part %s was uploaded again after resuming", p.Name)
			}
		}
		if parts := w.catalog(m).Backups[0].Documents.Parts; len(safe) < 2 || !slices.Equal(parts[:len(safe)], safe) {
			w.t.Errorf("the backup does not begin with the %d parts stored before the interruption (want at least 2)", len(safe))
		}
		w.wantNewest()
	})
}

// A writer that stores the manifest too early is most likely to miss the last file before it.
func TestBackup_ManifestComesLast(t *testing.T) {
	withFixture(t, 4, 1, func(w *fixture) {
		w.cluster = backuptest.Cluster(w.t, dbName)
		w.start()
		for _, fault := range []targettest.Fault{targettest.Lose, targettest.Flip, targettest.Shorten, targettest.FailAfter} {
			w.targets[0].SetFaults(onPut(".cluster", 0, fault, true))
			if _, err := w.runner.Backup(w.t.Context(), true, nil); err == nil || len(w.catalog(w.targets[0]).Backups) > 0 {
				w.t.Fatalf("fault %d: Backup = %v with %d manifests stored, want an error and no manifest", fault, err, len(w.catalog(w.targets[0]).Backups))
			}
		}
		w.targets[0].SetFaults(nil)
		w.backUp(true, MethodFull)
		w.wantNewest()
	})
}

func TestBackup_TargetsDoNotStopEachOther(t *testing.T) {
	skipIfShort(t)
	never := make(chan struct{})
	for name, faults := range map[string]func() func(targettest.Call) targettest.Fault{
		"fails": func() func(targettest.Call) targettest.Fault { return onPut(".part", 1, targettest.FailBefore, true) },
		"hangs": func() func(targettest.Call) targettest.Fault { return onPut(".part", 1, targettest.Hang, true) },
		"never lists": func() func(targettest.Call) targettest.Fault {
			return targettest.Every(targettest.List, targettest.Hang)
		},
		"ignores its context": func() func(targettest.Call) targettest.Fault {
			never = make(chan struct{})
			return func(c targettest.Call) targettest.Fault {
				if c.Verb == targettest.Put {
					<-never
				}
				return targettest.None
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			withFixture(t, 5, 2, func(w *fixture) {
				w.start()
				w.targets[0].SetFaults(faults())
				result, err := w.runner.Backup(w.t.Context(), true, nil)
				bad, good := result.Targets[0], result.Targets[1]
				if failed, ok := errors.AsType[*TargetError](err); !ok || failed.Location != bad.Location || bad.Error == "" || good.Error != "" {
					w.t.Fatalf("Backup = %v, %+v, want only the first target to fail", err, result)
				}
				if good.Duration > lagMax+2*abandonAfter {
					w.t.Errorf("the healthy target took %v, want at most lagMax+2*abandonAfter", good.Duration)
				}
				w.wantPoint(w.targets[1], plan.Request{}, w.recordState())
				if w.targets[0].SetFaults(nil); name == "ignores its context" {
					close(never)
				}
				w.change(3)
				w.backUp(false, MethodFull, MethodIncremental)
				w.wantNewest()
			})
		})
	}
}

func TestBackup_SlowTargetGetsASecondPass(t *testing.T) {
	skipIfShort(t)
	withFixture(t, 6, 2, func(w *fixture) {
		w.start()
		w.targets[0].SetFaults(func(c targettest.Call) targettest.Fault {
			if c.Verb == targettest.Put {
				<-time.After(lagMax + time.Second)
			}
			return targettest.None
		})
		if r := w.backUp(true, MethodFull, MethodFull); r.Targets[1].Duration > 2*lagMax {
			w.t.Errorf("the fast target took %v, want at most 2*lagMax", r.Targets[1].Duration)
		}
		w.wantNewest()
	})
}

func TestBackup_TargetsShareTheRateLimit(t *testing.T) {
	skipIfShort(t)
	withFixture(t, 7, 2, func(w *fixture) {
		w.config.BytesPerSecond = 10_000
		w.start()
		r := w.backUp(true)
		if sent := r.Targets[0].SentBytes + r.Targets[1].SentBytes; sent == 0 || r.Duration < time.Duration(sent/10_000)*time.Second {
			w.t.Errorf("%d bytes took %v, want at most 10,000 bytes per second", sent, r.Duration)
		}
	})
}

func TestBackup_CancelLeavesNothingHeld(t *testing.T) {
	skipIfShort(t)
	withFixture(t, 8, 1, func(w *fixture) {
		w.config.TaskID = 0
		w.start()
		ctx, cancel := context.WithCancel(w.t.Context())
		defer cancel()
		_, err := w.runner.Backup(ctx, true, func(p Progress) {
			if p.Stage == StageDocuments {
				cancel()
			}
		})
		if s := w.runner.Status(); !errors.Is(err, context.Canceled) || s.Running != nil || s.Targets[0].Error != nil {
			w.t.Errorf("Backup = %v with status %+v, want the error that interrupted it, reported in the status unless it is a cancellation", err, s)
		}
		w.backUp(false, MethodFull)
		w.backUp(false, MethodFull)
		w.stop()
		if names, _ := w.disk.List(dbName + "/" + stateDir); len(names)+len(w.db.Env().LogHolds()) > 0 {
			w.t.Errorf("a one-time backup left the state files %q and the holds %q, want none", names, w.db.Env().LogHolds())
		}
	})
}

func TestBackup_FallsBackToFullWhenChainIsUnusable(t *testing.T) {
	skipIfShort(t)
	for name, disrupt := range map[string]func(w *fixture){
		"a part is missing":   func(w *fixture) { w.targets[0].SetFile(newestFile(w.targets[0], ".part"), nil) },
		"the key was changed": func(w *fixture) { w.config.Key = testKey() },
		"the state file is damaged": func(w *fixture) {
			w.disk.Corrupt(w.runner.statePath(), func(b []byte) []byte { return bytes.Replace(b, []byte(`"Node":"A"`), []byte(`"Node":"B"`), 1) })
		},
		"the object lock expires too soon": func(w *fixture) { w.wait(3*time.Hour + time.Second) },
		"the database was compacted": func(w *fixture) {
			_, err := database.Compact(w.t.Context(), w.options(w.disk), nil)
			must(w.t, err)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withFixture(t, 9, 1, func(w *fixture) {
				w.config.LockFor, w.config.FullEvery = 24*time.Hour, 2*time.Hour
				w.start()
				w.backUp(true)
				w.change(2)
				w.backUp(false, MethodIncremental)
				for _, name := range w.targets[0].Names() {
					if left := time.Until(w.targets[0].KeepUntil(name)); left != 27*time.Hour {
						w.t.Errorf("%s is locked for %v, want 27h", name, left)
					}
				}
				w.shutDown()
				disrupt(w)
				w.wait(time.Second)
				w.start()
				w.change(2)
				w.backUp(false, MethodFull)
				w.wantNewest()
			})
		})
	}
}

func TestBackup_RollbackStartsNewTimeline(t *testing.T) {
	withFixture(t, 10, 1, func(w *fixture) {
		w.start()
		w.backUp(true)
		older, timeline := w.disk.AfterCrash(memfs.AllWritten, 0), w.runner.Status().Timeline
		lost := w.change(2)
		file := w.backUp(false, MethodIncremental).Targets[0].File
		w.shutDown()
		w.disk = older
		w.wait(time.Second)
		w.start()
		w.change(8) // go past the last transaction of the incremental backup
		if w.backUp(false, MethodFull); w.runner.Status().Timeline == timeline {
			w.t.Error("the timeline is unchanged, want a new one")
		}
		w.wantNewest()
		w.wantPoint(w.targets[0], plan.Request{LastFileName: file}, lost)
	})
}

func TestBackup_FailsOnCorruptPage(t *testing.T) {
	skipIfShort(t)
	withFixture(t, 11, 1, func(w *fixture) {
		w.start()
		must(w.t, w.db.Do(w.t.Context(), put(w.t, "plain/1", `{"Text":"needle in a page"}`)))
		w.backUp(true)
		w.disk.Corrupt(dbName+"/data", func(b []byte) []byte { return bytes.ReplaceAll(b, []byte("needle"), []byte("noodle")) })
		if _, err := w.runner.Backup(w.t.Context(), true, nil); !is[*storage.CorruptError](err) || len(w.catalog(w.targets[0]).Backups) != 1 {
			w.t.Errorf("Backup = %v, want *storage.CorruptError and no new backup", err)
		}
	})
}

func TestBackup_LeavesNoClearText(t *testing.T) {
	skipIfShort(t)
	for _, kind := range []archive.Kind{archive.Snapshot, archive.Logical} {
		withFixture(t, 12, 1, func(w *fixture) {
			w.cluster, w.encrypted = backuptest.Cluster(w.t, dbName), true
			w.config.Kind, w.config.Continuous, w.config.Compression = kind, false, archive.NoCompression
			w.start()
			if _, err := w.runner.Backup(w.t.Context(), true, nil); !is[*InvalidError](err) {
				w.t.Fatalf("Backup of an encrypted database without a key = %v, want *InvalidError", err)
			}
			w.stop()
			w.config.Key, w.config.Continuous = testKey(), kind == archive.Snapshot
			w.start()
			for range 2 {
				must(w.t, w.db.Do(w.t.Context(), put(w.t, "needle/1", `{"Text":"needle"}`)))
				backuptest.ChangeCluster(w.t, w.cluster, dbName, w.rng, 8)
				w.backUp(false)
			}
			for _, name := range w.targets[0].Names() {
				if b := w.targets[0].File(name); bytes.Contains(b, []byte("needle")) || bytes.Contains(b, []byte("ocks/")) {
					w.t.Errorf("%s has clear text", name)
				}
			}
			if b := w.catalog(w.targets[0]).Backups[0]; kind == archive.Snapshot {
				var key [archive.KeyBytes]byte
				if must(w.t, testKey().Unwrap(&key, b.DatabaseKey)); key != [archive.KeyBytes]byte{1, 2, 3} {
					w.t.Error("the snapshot does not have the database's key")
				}
			}
		})
	}
}

// wantLogicalRestore restores the newest logical backup in target, and checks that it matches the
// database and its cluster data.
func (f *fixture) wantLogical(m *targettest.Memory) {
	f.t.Helper()
	p, err := plan.Find(f.catalog(m), plan.Request{})
	must(f.t, err)
	var files []logical.File
	for _, b := range p.Backups {
		files = append(files, func() (io.ReadCloser, error) {
			return archive.OpenStream(f.t.Context(), m.Clone(), f.config.Key, *b.Export)
		})
	}
	db := backuptest.Open(f.t, memfs.New(memfs.WithoutCrashes()), "copy")
	must(f.t, logical.Restore(f.t.Context(), db, logical.RestoreOptions{}, files...))
	backuptest.Equal(f.t, backuptest.Digest(f.t, db), backuptest.Digest(f.t, f.db))
	f.wantClusterData(m)
}

func TestBackup_Logical(t *testing.T) {
	skipIfShort(t)
	withFixture(t, 13, 2, func(w *fixture) {
		w.cluster = backuptest.Cluster(w.t, dbName)
		w.config.Kind, w.config.Incremental = archive.Logical, true
		w.start()
		w.backUp(false, MethodFull, MethodFull)
		w.backUp(false, MethodUnchanged, MethodUnchanged)

		w.change(20)
		w.targets[0].SetFaults(targettest.Every(targettest.Put, targettest.FailBefore))
		if r, err := w.runner.Backup(w.t.Context(), false, nil); err == nil || r.Targets[1].Error != "" {
			w.t.Fatalf("Backup = %v, %+v, want only the first target to fail", err, r)
		}
		w.targets[0].SetFaults(nil)
		w.restart()
		w.change(20)
		backuptest.ChangeCluster(w.t, w.cluster, dbName, w.rng, 5)
		w.backUp(false, MethodIncremental, MethodIncremental)
		w.wantLogical(w.targets[0])
		w.wantLogical(w.targets[1])

		must(w.t, logical.Release(w.t.Context(), w.db, func(string) bool { return true }))
		w.change(5)
		w.backUp(false, MethodFull, MethodFull)
		w.wantLogical(w.targets[0])

		w.runner.Cleanup()
		w.stop()
		consumers, err := w.db.Consumers()
		must(w.t, err)
		names, _ := w.disk.List(dbName + "/" + stateDir)
		if len(names) > 0 || slices.ContainsFunc(consumers, func(c database.ConsumerState) bool { return strings.Contains(c.Name, "7/") }) {
			w.t.Errorf("after Cleanup: state files %q, consumers %+v, want none of this task", names, consumers)
		}
	})
}

func TestSpool_ReadsWhatWasWritten(t *testing.T) {
	disk := memfs.New(memfs.WithoutCrashes())
	r := &Runner{o: Options{TempFS: disk, TempDir: "temp", Now: time.Now}, c: Config{TaskID: 1}}
	s, want := &spool{runner: r}, targettest.Random(1, spoolMemoryBytes+100_000)
	for chunk := range slices.Chunk(want, 70_000) {
		_, err := s.Write(chunk)
		must(t, err)
	}
	got := make([]byte, len(want)+1)
	if n, err := s.ReadAt(got[5:], 5); n != len(want)-5 || !errors.Is(err, io.EOF) || !bytes.Equal(got[5:len(want)], want[5:]) || len(disk.Files()) != 1 {
		t.Errorf("ReadAt = %d bytes, want %d; error %v, want io.EOF; files %q, want one", n, len(want)-5, err, disk.Files())
	}
	if r.removeSpools(); len(disk.Files()) > 0 { // as after a crash
		t.Errorf("removeSpools left %q, want no files", disk.Files())
	}
}

func TestYieldingTarget_PausesOnlyWhileClientsWrite(t *testing.T) {
	withFixture(t, 14, 0, func(w *fixture) {
		w.open()
		folder, err := objstore.Options{FS: memfs.New()}.Open(w.t.Context(), objstore.InFolder("/backups"))
		must(w.t, err)
		to := yieldingTarget{folder, w.db.Env()}
		store := func(name string) time.Duration {
			start := time.Now()
			must(w.t, to.Put(w.t.Context(), name, objstore.Bytes(make([]byte, 2*yieldBytes-1)), time.Time{}))
			_, err := objstore.ReadAll(w.t.Context(), to, name)
			must(w.t, err)
			return time.Since(start)
		}
		w.change(1)
		busy := store("busy")
		w.wait(busyWindow)
		if idle := store("idle"); idle != 0 || busy != 2*yieldPause { // one pause while writing, one while reading
			w.t.Errorf("paused for %v when idle and for %v when busy, want 0 when idle and the configured pauses when busy", idle, busy)
		}
	})
}

func TestPacer_PausesOnlyWhileClientsWrite(t *testing.T) {
	withFixture(t, 14, 0, func(w *fixture) {
		w.open()
		p := pacer{env: w.db.Env()}
		pauseAfterWork := func() time.Duration {
			<-time.After(time.Millisecond)
			start := time.Now()
			must(w.t, p.step(w.t.Context()))
			return time.Since(start)
		}
		idle := pauseAfterWork() + pauseAfterWork()
		w.change(1)
		busy := pauseAfterWork()
		w.wait(busyWindow)
		synctest.Wait()
		if idle += pauseAfterWork(); idle != 0 || busy != pauseFactor*time.Millisecond {
			w.t.Errorf("paused for %v when idle and for %v when busy, want 0 when idle and the configured pauses when busy", idle, busy)
		}
	})
}
