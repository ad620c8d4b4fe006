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

func (x *faultInjector) fault(c targettest.Call) targettest.Fault {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.cutIn--; x.cutIn == -1 {
		x.cutPower()
	}
	if x.faultRand.IntN(100) >= x.percent {
		return targettest.None
	}
	f := x.faults[x.faultRand.IntN(len(x.faults))]
	if f == targettest.Lose && c.Verb != targettest.Put || c.Verb == targettest.Get && (f == targettest.Flip || f == targettest.Shorten) && x.faultRand.IntN(2) == 0 {
		return targettest.None
	}
	x.damaged = x.damaged || f == targettest.Flip || f == targettest.Shorten
	return f
}

func (x *faultInjector) cutPower() {
	x.cut = &crashImage{status: x.runner.Status(), disk: x.disk.AfterCrash(memfs.CrashModes()[x.faultRand.IntN(4)], x.faultRand.Uint64())}
	for _, m := range x.targets {
		x.cut.targets = append(x.cut.targets, m.Clone())
	}
}

func (x *faultInjector) isCut() bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.cut != nil
}

// runUntilPowerCut starts the node, runs random steps until a power cut, and checks what remains.
func (x *faultInjector) runUntilPowerCut() {
	x.start()
	x.mu.Lock()
	x.cutIn, x.cut = x.faultRand.IntN(120), nil
	x.mu.Unlock()
	for _, m := range x.targets {
		m.SetFaults(x.fault)
	}
	for steps := 0; steps < 12 && !x.isCut(); steps++ {
		x.step()
	}
	x.mu.Lock()
	if x.cutIn = -1; x.cut == nil {
		x.cutPower()
	} else {
		x.seen["a power cut in a call"]++
	}
	cut := x.cut
	x.mu.Unlock()
	x.shutDown()
	x.disk, x.targets = cut.disk, cut.targets
	x.wantReportedPoints(cut.status)
	if x.wait(time.Second); x.rng.IntN(10) == 0 {
		_, err := database.Compact(x.t.Context(), x.options(x.disk), nil)
		must(x.t, err)
	}
}

func (x *faultInjector) step() {
	switch x.rng.IntN(7) {
	case 0, 1:
		ctx, cancel := context.WithTimeout(x.t.Context(), []time.Duration{time.Second, time.Hour}[x.rng.IntN(2)])
		defer cancel()
		x.recordState()
		result, _ := x.runner.Backup(ctx, x.rng.IntN(3) == 0, nil)
		for _, t := range result.Targets {
			if t.Error == "" {
				x.seen[string(t.Method)]++
			}
			if t.Resumed {
				x.seen["a resumed backup"]++
			}
			if t.Removed > 0 {
				x.seen["a removal"]++
			}
		}
	case 2:
		x.change(12)
		must(x.t, errors.Join(x.db.Env().Flush(), x.db.Env().Sync()))
	case 3:
		if x.cluster != nil {
			backuptest.ChangeCluster(x.t, x.cluster, dbName, x.rng, 2)
		}
		fallthrough
	default:
		x.change(1)
		x.wait(time.Duration(x.rng.IntN(8000)) * time.Millisecond)
	}
}

// wantReportedPoints restores the points that the status reported as safe, and one point that the
// listing offers.
func (x *faultInjector) wantReportedPoints(s Status) {
	for i, t := range s.Targets {
		m := x.targets[i]
		var wants []plan.Request
		if last := t.LastFull; t.Log == nil && last != nil {
			if next := t.LastIncremental; next != nil && !next.Time.Before(last.Time) && next.Folder == last.Folder {
				last = next
			}
			wants = append(wants, plan.Request{LastFileName: last.File})
		}
		if t.Log != nil && t.Log.Tx != 0 {
			wants = append(wants, plan.Request{Timeline: s.Timeline, Tx: t.Log.Tx})
			x.seen["a gap"] += len(t.Log.Gaps)
		}
		for _, want := range wants {
			r, err := x.tryRestore(m, want)
			if err != nil && want.LastFileName != "" && x.isSuperseded(m, want.LastFileName) {
				continue
			}
			if err != nil || want.Tx != 0 && r.point.Tx != want.Tx {
				x.t.Fatalf("%s: restore %+v: transaction %d, %v\nstatus %+v\nlog %+v", t.Location, want, r.point.Tx, err, t, t.Log)
			}
			if x.wantConsistent(r) {
				x.seen["a reported point compared"]++
			}
		}
		x.wantListedPoint(m)
	}
}

// isSuperseded reports whether a target has a later backup, in which case retention may have
// deleted this one.
func (x *faultInjector) isSuperseded(m *targettest.Memory, file string) bool {
	all := x.catalog(m).Backups
	return x.config.Retention != plan.Rule{} && len(all) > 0 && all[len(all)-1].FileName() > file
}

func (x *faultInjector) wantListedPoint(m *targettest.Memory) {
	points := plan.Points(x.catalog(m))
	for _, b := range points.Backups {
		if len(b.Faults) > 0 {
			x.t.Fatalf("%s: manifest %s is there, but %v", m.Location(), b.Name(), b.Faults[0])
		}
	}
	if len(points.Spans) == 0 {
		return
	}
	span := points.Spans[x.rng.IntN(len(points.Spans))]
	want := plan.Request{Timeline: span.From.Timeline, Tx: span.From.Tx + storage.TxID(x.rng.Uint64N(uint64(span.To.Tx-span.From.Tx)+1))}
	r, err := x.tryRestore(m, want)
	if is[*archive.DamagedError](err) && x.damaged { // a listing cannot detect corrupt content
		return
	}
	if err != nil || r.point.Tx != want.Tx {
		x.t.Fatalf("%s: restore %+v: transaction %d, %v", m.Location(), want, r.point.Tx, err)
	}
	x.wantConsistent(r)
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
				w.t.Errorf("%q are still held", w.db.Env().LogHolds())
			}
		})
	}
	t.Log(seen)
	// the order of calls is not deterministic, so a small number of schedules may miss a case
	if schedules < 300 || t.Failed() {
		return
	}
	for _, rare := range []string{"a power cut in a call", "a resumed backup", "a removal", "a gap", "a reported point compared", "Incremental", "Log", "Unchanged"} {
		if seen[rare] == 0 {
			t.Errorf("no schedule had %s", rare)
		}
	}
}

func (x *faultInjector) configure() {
	x.config.Continuous = x.rng.IntN(3) > 0
	x.storage.HeldLogBytesMax = []int64{128 << 10, 0}[x.rng.IntN(2)]
	x.tuning.replayBytesMax = []int64{20_000, replayBytesMax}[x.rng.IntN(2)]
	x.tuning.partPages = []int{8, 64}[x.rng.IntN(2)]
	if x.rng.IntN(2) == 0 {
		x.config.Retention = plan.Rule{MinimumChains: 1}
	}
	if x.rng.IntN(2) == 0 {
		x.cluster = backuptest.Cluster(x.t, dbName)
	}
	if x.rng.IntN(2) == 0 {
		x.config.Key, x.encrypted = testKey(), x.rng.IntN(2) == 0
	}
}
