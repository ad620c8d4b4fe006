package backup

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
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
	coverage map[string]int

	mu                  sync.Mutex // guards the fields below
	faultRand           *rand.Rand
	faults              []targettest.Fault
	faultPercent        int
	callsUntilCut       int // calls to the targets that remain before the power cut; negative means never
	image               *crashImage
	mayHaveCorruptFiles bool // targettest.Flip or Shorten was injected, so a target may have stored wrong bytes
}

// crashImage is the node's disk and its targets after a power cut, and the status that the node had
// reported until then.
type crashImage struct {
	status  Status
	disk    *memfs.FS
	targets []*targettest.Memory
}

// fault chooses the fault for a call to a target, and cuts the power first if that is due. It
// injects a random one of fi.faults into faultPercent percent of the calls, with two exceptions:
// targettest.Lose (a call that silently has no effect) is injected only into uploads, and Flip and
// Shorten (which corrupt the file) are injected into downloads only half as often.
func (fi *faultInjector) fault(c targettest.Call) targettest.Fault {
	fi.mu.Lock()
	defer fi.mu.Unlock()
	if fi.callsUntilCut--; fi.callsUntilCut == -1 {
		fi.cutPower()
	}
	if fi.faultRand.IntN(100) >= fi.faultPercent {
		return targettest.None
	}
	f := fi.faults[fi.faultRand.IntN(len(fi.faults))]
	if f == targettest.Lose && c.Verb != targettest.Put ||
		c.Verb == targettest.Get && (f == targettest.Flip || f == targettest.Shorten) && fi.faultRand.IntN(2) == 0 {
		return targettest.None
	}
	fi.mayHaveCorruptFiles = fi.mayHaveCorruptFiles || f == targettest.Flip || f == targettest.Shorten
	return f
}

// cutPower stores in fi.image what a power cut at this moment would leave. The node keeps running
// until runUntilPowerCut replaces its disk and targets with the image. The caller holds fi.mu.
func (fi *faultInjector) cutPower() {
	fi.image = &crashImage{status: fi.runner.Status(), disk: fi.disk.AfterCrash(memfs.CrashModes()[fi.faultRand.IntN(4)], fi.faultRand.Uint64())}
	for _, target := range fi.targets {
		fi.image.targets = append(fi.image.targets, target.Clone())
	}
}

func (fi *faultInjector) isPowerCut() bool {
	fi.mu.Lock()
	defer fi.mu.Unlock()
	return fi.image != nil
}

// runUntilPowerCut starts the node and runs up to 12 random steps. The power is cut during a random
// call to a target, or else after the last step. runUntilPowerCut then switches to the disk and the
// targets that the cut left, and checks their restore points. One time in ten it also compacts the
// database, so that the next start begins a new timeline.
func (fi *faultInjector) runUntilPowerCut() {
	fi.start()
	fi.mu.Lock()
	fi.callsUntilCut, fi.image = fi.faultRand.IntN(120), nil
	fi.mu.Unlock()
	for _, target := range fi.targets {
		target.SetFaults(fi.fault)
	}
	for steps := 0; steps < 12 && !fi.isPowerCut(); steps++ {
		fi.step()
	}
	fi.mu.Lock()
	if fi.callsUntilCut = -1; fi.image == nil {
		fi.cutPower()
	} else {
		fi.coverage["a power cut in a call"]++
	}
	cut := fi.image
	fi.mu.Unlock()
	fi.shutDown()
	fi.disk, fi.targets = cut.disk, cut.targets
	fi.wantReportedPoints(cut.status)
	if fi.wait(time.Second); fi.rng.IntN(10) == 0 {
		_, err := database.Compact(fi.t.Context(), fi.databaseOptions(fi.disk), nil)
		must(fi.t, err)
	}
}

// step performs one random action: a backup, which may time out or fail; many changes followed by a
// flush and a sync; or one change, sometimes of cluster data too, followed by a pause of up to 8
// seconds.
func (fi *faultInjector) step() {
	switch fi.rng.IntN(7) {
	case 0, 1:
		ctx, cancel := context.WithTimeout(fi.t.Context(), []time.Duration{time.Second, time.Hour}[fi.rng.IntN(2)])
		defer cancel()
		fi.recordState()
		result, _ := fi.runner.Backup(ctx, fi.rng.IntN(3) == 0, nil)
		for _, t := range result.Targets {
			if t.Error == "" {
				fi.coverage[string(t.Method)]++
			}
			if t.Resumed {
				fi.coverage["a resumed backup"]++
			}
			if t.Removed > 0 {
				fi.coverage["a removal"]++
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
	for i, status := range s.Targets {
		target := fi.targets[i]
		var requests []plan.Request
		if last := status.LastFull; status.Log == nil && last != nil {
			if next := status.LastIncremental; next != nil && !next.Time.Before(last.Time) && next.Folder == last.Folder {
				last = next
			}
			requests = append(requests, plan.Request{LastFileName: last.File})
		}
		if status.Log != nil && status.Log.Tx != 0 {
			requests = append(requests, plan.Request{Timeline: s.Timeline, Tx: status.Log.Tx})
			fi.coverage["a gap"] += len(status.Log.Gaps)
		}
		for _, request := range requests {
			r, err := fi.tryRestore(target, request)
			// If the target has corrupted a file of cluster data, only OrEarlier restores the point until
			// the next snapshot. It must still give all documents of the reported transaction.
			damaged, ok := errors.AsType[*archive.DamagedError](err)
			if ok && fi.mayHaveCorruptFiles && strings.Contains(damaged.Name, "/cluster/") {
				request.OrEarlier = true
				r, err = fi.tryRestore(target, request)
			}
			if err != nil && request.LastFileName != "" && fi.isSuperseded(target, request.LastFileName) {
				continue
			}
			if err != nil || request.Tx != 0 && r.point.Tx != request.Tx {
				fi.t.Fatalf("%s: restore %+v gave transaction %d, %v, want the reported point\nstatus %+v\nlog %+v", status.Location, request, r.point.Tx, err, status, status.Log)
			}
			if fi.wantConsistent(r) {
				fi.coverage["a reported point compared"]++
			}
		}
		fi.wantListedPoint(target)
	}
}

// isSuperseded reports whether retention is enabled and the target has a later backup than the one
// with the given manifest file. In that case retention may have deleted that backup.
func (fi *faultInjector) isSuperseded(target *targettest.Memory, file string) bool {
	all := fi.catalog(target).Backups
	return fi.config.Retention != plan.Rule{} && len(all) > 0 && all[len(all)-1].FileName() > file
}

// wantListedPoint checks that no listed backup is incomplete, and restores a random transaction
// that plan.Points reports as restorable.
func (fi *faultInjector) wantListedPoint(target *targettest.Memory) {
	points := plan.Points(fi.catalog(target))
	for _, b := range points.Backups {
		if len(b.Faults) > 0 {
			fi.t.Fatalf("%s: manifest %s was stored for an incomplete backup: %v", target.Location(), b.Name(), b.Faults[0])
		}
	}
	if len(points.Spans) == 0 {
		return
	}
	span := points.Spans[fi.rng.IntN(len(points.Spans))]
	request := plan.Request{Timeline: span.From.Timeline, Tx: span.From.Tx + storage.TxID(fi.rng.Uint64N(uint64(span.To.Tx-span.From.Tx)+1))}
	r, err := fi.tryRestore(target, request)
	// a listing cannot detect corrupt content
	if isErrorType[*archive.DamagedError](err) && fi.mayHaveCorruptFiles {
		return
	}
	if err != nil || r.point.Tx != request.Tx {
		fi.t.Fatalf("%s: restore %+v gave transaction %d, %v, want the requested transaction", target.Location(), request, r.point.Tx, err)
	}
	fi.wantConsistent(r)
}

// Whatever faults the targets have, and whenever the power is cut, every point that Status reported
// as safe must be restorable. Each seed is one random run with two power cuts.
// ROOKERY_BACKUP_SCHEDULES sets the number of seeds, and SEED the first seed.
func TestRunner_ReportedPointsRestoreUnderFaults(t *testing.T) {
	tiertest.Medium(t)
	first, _ := strconv.ParseUint(os.Getenv("SEED"), 10, 64)
	seedCount, coverage := iterations(t, "ROOKERY_BACKUP_SCHEDULES", 0, 30), map[string]int{}
	for seed := first; seed < first+uint64(seedCount) && !t.Failed(); seed++ {
		withFixture(t, seed, 1+int(seed%2), func(f *fixture) {
			injector := &faultInjector{fixture: f, coverage: coverage, faultRand: rand.New(rand.NewPCG(seed, 3)), faultPercent: []int{0, 2, 5, 15}[f.rng.IntN(4)]}
			injector.faults = []targettest.Fault{targettest.FailBefore, targettest.FailAfter, targettest.Lose, targettest.Stale, targettest.Refuse, targettest.Hang}
			if f.rng.IntN(2) == 0 {
				injector.faults = append(injector.faults, targettest.Flip, targettest.Shorten)
			}
			injector.randomizeSettings()
			for range 2 {
				injector.runUntilPowerCut()
			}
			// Once the faults stop, the task recovers by itself.
			f.start()
			f.change(1)
			if f.config.Continuous {
				f.wait(time.Minute)
				f.recordState()
				f.wantProtected()
			} else {
				f.backUp(false)
				f.wantNewest()
			}
			if f.cluster != nil {
				f.wantClusterData(f.targets[0])
			}
			f.stop()
			if f.runner.Cleanup(); len(f.db.Env().LogHolds()) > 0 {
				f.t.Errorf("log holds after Cleanup = %q, want none", f.db.Env().LogHolds())
			}
		})
	}
	t.Log(coverage)
	// The order of calls is not deterministic, so a small number of seeds may miss a situation.
	if seedCount < 300 || t.Failed() {
		return
	}
	for _, situation := range []string{
		"a power cut in a call", "a resumed backup", "a removal", "a gap", "a reported point compared", "Incremental", "Log", "Unchanged",
	} {
		if coverage[situation] == 0 {
			t.Errorf("the situation '%s' never occurred, want it with at least one seed", situation)
		}
	}
}

// randomizeSettings chooses the task's configuration at random. Each limit is either large (a
// BackupJournalBytesMax of 0 is the default), or so small that the test reaches it, which causes
// gaps, further base backups, or many parts.
func (fi *faultInjector) randomizeSettings() {
	fi.config.Continuous = fi.rng.IntN(3) > 0
	fi.storage.BackupJournalBytesMax = []int64{128 << 10, 0}[fi.rng.IntN(2)]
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
