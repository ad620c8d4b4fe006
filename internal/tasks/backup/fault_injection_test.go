package backup

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/backuptest"
	"github.com/rookerydb/rookery/internal/tasks/backup/plan"
	"github.com/rookerydb/rookery/internal/tasks/objstore/targettest"
)

// faultInjector injects faults into random calls of the targets, and cuts the power during one of
// the calls.
type faultInjector struct {
	*fixture
	// coverage counts how often each interesting situation occurred, by name.
	seen map[string]int

	mu        sync.Mutex // guards the fields below
	faultRand *rand.Rand
	faults    []targettest.Fault
	percent   int
	cutIn     int // calls until the power cut; negative means never
	cut       *crashImage
	damaged   bool // a target has stored wrong bytes
}

// crashImage is the node's disk and its targets after a power cut, and the status that the node had
// reported until then.
type crashImage struct {
	status  Status
	disk    *memfs.FS
	targets []*targettest.Memory
}

func (fi *faultInjector) fault(c targettest.Call) targettest.Fault {
	fi.mu.Lock()
	defer fi.mu.Unlock()
	if fi.cutIn--; fi.cutIn == -1 {
		fi.cutPower()
	}
	if fi.faultRand.IntN(100) >= fi.percent {
		return targettest.None
	}
	f := fi.faults[fi.faultRand.IntN(len(fi.faults))]
	if f == targettest.Lose && c.Verb != targettest.Put ||
		c.Verb == targettest.Get && (f == targettest.Flip || f == targettest.Shorten) && fi.faultRand.IntN(2) == 0 {
		return targettest.None
	}
	fi.damaged = fi.damaged || f == targettest.Flip || f == targettest.Shorten
	return f
}

func (fi *faultInjector) cutPower() {
	fi.cut = &crashImage{status: fi.runner.Status(), disk: fi.disk.AfterCrash(memfs.CrashModes()[fi.faultRand.IntN(4)], fi.faultRand.Uint64())}
	for _, m := range fi.targets {
		fi.cut.targets = append(fi.cut.targets, m.Clone())
	}
}

func (fi *faultInjector) isCut() bool {
	fi.mu.Lock()
	defer fi.mu.Unlock()
	return fi.cut != nil
}

// runUntilPowerCut starts the node, runs random steps until a power cut, and checks what remains.
func (fi *faultInjector) runUntilPowerCut() {
	fi.start()
	fi.mu.Lock()
	fi.cutIn, fi.cut = fi.faultRand.IntN(120), nil
	fi.mu.Unlock()
	for _, m := range fi.targets {
		m.SetFaults(fi.fault)
	}
	for steps := 0; steps < 12 && !fi.isCut(); steps++ {
		fi.step()
	}
	fi.mu.Lock()
	if fi.cutIn = -1; fi.cut == nil {
		fi.cutPower()
	} else {
		fi.seen["a power cut in a call"]++
	}
	cut := fi.cut
	fi.mu.Unlock()
	fi.shutDown()
	fi.disk, fi.targets = cut.disk, cut.targets
	fi.wantReportedPoints(cut.status)
	if fi.wait(time.Second); fi.rng.IntN(10) == 0 {
		_, err := database.Compact(fi.t.Context(), fi.options(fi.disk), nil)
		must(fi.t, err)
	}
}

func (fi *faultInjector) step() {
	switch fi.rng.IntN(7) {
	case 0, 1:
		ctx, cancel := context.WithTimeout(fi.t.Context(), []time.Duration{time.Second, time.Hour}[fi.rng.IntN(2)])
		defer cancel()
		fi.recordState()
		result, _ := fi.runner.Backup(ctx, fi.rng.IntN(3) == 0, nil)
		for _, t := range result.Targets {
			if t.Error == "" {
				fi.seen[string(t.Method)]++
			}
			if t.Resumed {
				fi.seen["a resumed backup"]++
			}
			if t.Removed > 0 {
				fi.seen["a removal"]++
			}
		}
	case 2:
		fi.change(12)
		must(fi.t, errors.Join(fi.db.Env().Flush(), fi.db.Env().Sync()))
	case 3:
		if fi.cluster != nil {
			backuptest.ChangeCluster(fi.t, fi.cluster, dbName, fi.rng, 2)
		}
		fallthrough
	default:
		fi.change(1)
		fi.wait(time.Duration(fi.rng.IntN(8000)) * time.Millisecond)
	}
}

// wantReportedPoints restores the points that the status reported as safe, and one point that the
// listing offers.
func (fi *faultInjector) wantReportedPoints(s Status) {
	for i, t := range s.Targets {
		m := fi.targets[i]
		var wants []plan.Request
		if last := t.LastFull; t.Log == nil && last != nil {
			if next := t.LastIncremental; next != nil && !next.Time.Before(last.Time) && next.Folder == last.Folder {
				last = next
			}
			wants = append(wants, plan.Request{LastFileName: last.File})
		}
		if t.Log != nil && t.Log.Tx != 0 {
			wants = append(wants, plan.Request{Timeline: s.Timeline, Tx: t.Log.Tx})
			fi.seen["a gap"] += len(t.Log.Gaps)
		}
		for _, want := range wants {
			r, err := fi.tryRestore(m, want)
			if err != nil && want.LastFileName != "" && fi.isSuperseded(m, want.LastFileName) {
				continue
			}
			if err != nil || want.Tx != 0 && r.point.Tx != want.Tx {
				fi.t.Fatalf("%s: restore %+v gave transaction %d, %v, want the reported point\nstatus %+v\nlog %+v", t.Location, want, r.point.Tx, err, t, t.Log)
			}
			if fi.wantConsistent(r) {
				fi.seen["a reported point compared"]++
			}
		}
		fi.wantListedPoint(m)
	}
}

// isSuperseded reports whether a target has a later backup, in which case retention may have
// deleted this one.
func (fi *faultInjector) isSuperseded(m *targettest.Memory, file string) bool {
	all := fi.catalog(m).Backups
	return fi.config.Retention != plan.Rule{} && len(all) > 0 && all[len(all)-1].FileName() > file
}

func (fi *faultInjector) wantListedPoint(m *targettest.Memory) {
	points := plan.Points(fi.catalog(m))
	for _, b := range points.Backups {
		if len(b.Faults) > 0 {
			fi.t.Fatalf("%s: manifest %s was stored for an incomplete backup: %v", m.Location(), b.Name(), b.Faults[0])
		}
	}
	if len(points.Spans) == 0 {
		return
	}
	span := points.Spans[fi.rng.IntN(len(points.Spans))]
	want := plan.Request{Timeline: span.From.Timeline, Tx: span.From.Tx + storage.TxID(fi.rng.Uint64N(uint64(span.To.Tx-span.From.Tx)+1))}
	r, err := fi.tryRestore(m, want)
	if is[*archive.DamagedError](err) && fi.damaged { // a listing cannot detect corrupt content
		return
	}
	if err != nil || r.point.Tx != want.Tx {
		fi.t.Fatalf("%s: restore %+v gave transaction %d, %v, want the requested transaction", m.Location(), want, r.point.Tx, err)
	}
	fi.wantConsistent(r)
}

// ROOKERY_BACKUP_SCHEDULES sets the number of random schedules, and SEED the first seed.
func TestRunner_ReportedPointsRestoreUnderFaults(t *testing.T) {
	tiertest.Medium(t)
	tiertest.SkipUnderRace(t)
	first, _ := strconv.ParseUint(os.Getenv("SEED"), 10, 64)
	schedules, seen := iterations(t, "ROOKERY_BACKUP_SCHEDULES", 0, 30), map[string]int{}
	for seed := first; seed < first+uint64(schedules) && !t.Failed(); seed++ {
		withFixture(t, seed, 1+int(seed%2), func(w *fixture) {
			x := &faultInjector{fixture: w, seen: seen, faultRand: rand.New(rand.NewPCG(seed, 3)), percent: []int{0, 2, 5, 15}[w.rng.IntN(4)]}
			x.faults = []targettest.Fault{targettest.FailBefore, targettest.FailAfter, targettest.Lose, targettest.Stale, targettest.Refuse, targettest.Hang}
			if w.rng.IntN(2) == 0 {
				x.faults = append(x.faults, targettest.Flip, targettest.Shorten)
			}
			x.configure()
			for range 2 {
				x.runUntilPowerCut()
			}
			// Once the faults stop, the task recovers by itself.
			w.start()
			w.change(1)
			if w.config.Continuous {
				w.wait(time.Minute)
				w.recordState()
				w.wantProtected()
			} else {
				w.backUp(false)
				w.wantNewest()
			}
			if w.cluster != nil {
				w.wantClusterData(w.targets[0])
			}
			w.stop()
			if w.runner.Cleanup(); len(w.db.Env().LogHolds()) > 0 {
				w.t.Errorf("log holds after Cleanup = %q, want none", w.db.Env().LogHolds())
			}
		})
	}
	t.Log(seen)
	// The order of calls is not deterministic, so a small number of schedules may miss a case.
	if schedules < 300 || t.Failed() {
		return
	}
	for _, rare := range []string{
		"a power cut in a call", "a resumed backup", "a removal", "a gap", "a reported point compared", "Incremental", "Log", "Unchanged",
	} {
		if seen[rare] == 0 {
			t.Errorf("no schedule had %s", rare)
		}
	}
}

func (fi *faultInjector) configure() {
	fi.config.Continuous = fi.rng.IntN(3) > 0
	fi.storage.HeldLogBytesMax = []int64{128 << 10, 0}[fi.rng.IntN(2)]
	fi.tuning.replayBytesMax = []int64{20_000, replayBytesMax}[fi.rng.IntN(2)]
	fi.tuning.partPages = []int{8, 64}[fi.rng.IntN(2)]
	if fi.rng.IntN(2) == 0 {
		fi.config.Retention = plan.Rule{MinimumChains: 1}
	}
	if fi.rng.IntN(2) == 0 {
		fi.cluster = backuptest.Cluster(fi.t, dbName)
	}
	if fi.rng.IntN(2) == 0 {
		fi.config.Key, fi.encrypted = testKey(), fi.rng.IntN(2) == 0
	}
}
