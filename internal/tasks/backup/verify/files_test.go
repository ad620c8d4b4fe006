package verify_test

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/backuptest"
	"github.com/rookerydb/rookery/internal/tasks/backup/plan"
	"github.com/rookerydb/rookery/internal/tasks/backup/verify"
	"github.com/rookerydb/rookery/internal/tasks/objstore/targettest"
)

// newFixtureWithAllFileKinds returns a fixture whose target contains every kind of file. There are
// four snapshots, of which 0 and 3 are full, and 1 and 2 are incremental. Each is followed by two
// log files and one file of cluster data. It also has a full and an incremental logical backup.
func newFixtureWithAllFileKinds(t *testing.T, encrypted bool) *fixture {
	t.Helper()
	f := newFixture(t, 1, encrypted)
	f.cluster, f.expect.LogSince = backuptest.Cluster(t, "shop"), time.Now()
	f.makeChanges(0)
	f.startLog()
	for i := range 4 {
		f.takeSnapshot(i%3 == 0)
		if i < 2 {
			f.takeLogicalBackup(i == 0)
		}
		for range 2 {
			f.makeChanges(0)
			f.makeChanges(0)
			f.shipLog()
		}
		backuptest.ChangeCluster(t, f.cluster, "shop", f.rng, 2)
		f.shipCluster()
	}
	return f
}

func (f *fixture) verify() verify.Report {
	return must(verify.Files(f.t.Context(), f.target, f.key, verify.Options{Expect: f.expect}))
}

// corrupt returns the bytes of a file after a random fault, or nil if the fault deletes it. The
// other faults truncate the file, append a byte, zero up to 512 bytes, substitute the contents of a
// file in names, or flip a bit.
func (f *fixture) corrupt(b []byte, names []string) []byte {
	switch at := f.rng.IntN(len(b)); f.rng.IntN(8) {
	case 0, 1:
		return nil
	case 2:
		return b[:at]
	case 3:
		return append(b, byte(at))
	case 4:
		clear(b[at:min(at+512, len(b))])
	case 5:
		return f.target.File(names[f.rng.IntN(len(names))])
	default:
		b[at] ^= 1 << f.rng.IntN(8)
	}
	return b
}

func TestFiles_DetectsEachFault(t *testing.T) {
	for _, encrypted := range []bool{false, true} {
		f := newFixtureWithAllFileKinds(t, encrypted)
		if r := f.verify(); r.Err() != nil || len(r.Warnings) > 0 || r.Files != r.TotalFiles || r.Files == 0 {
			t.Fatalf("Files() without a fault = %+v, want all files read and no problems", r)
		}
		names := slices.DeleteFunc(f.target.Names(), func(name string) bool { return path.Base(name) == "README.txt" })
		for n := iterations("ROOKERY_VERIFY_FAULTS", 30, 5000) / 2; n > 0; {
			name := names[f.rng.IntN(len(names))]
			before := f.target.File(name)
			after := f.corrupt(slices.Clone(before), names)
			if slices.Equal(after, before) {
				continue
			}
			f.target = f.target.Clone() // the clone forgets the calls that the fake target has recorded so far
			f.target.SetFile(name, after)
			r := f.verify()
			if r.ProblemCount != 1 || r.Err() == nil || !must(path.Match(r.Problems[0].File, name)) ||
				(after == nil) != (r.Problems[0].Damage == archive.Missing) {
				t.Fatalf("%s has %d bytes instead of %d: Files() = %+v, want one problem for that file", name, len(after), len(before), r)
			}
			f.target.SetFile(name, before)
			n--
		}
	}
}

// Each case names a file, and the restore points that are lost if that file is deleted, shortened
// or altered. end(i) is the last transaction of snapshot i.
//
// The subtests reuse the fixture. The first one checks that Options.Cursor resumes a verification
// that BudgetBytes has interrupted. The others check that neither a faulty download nor the
// concurrent deletion of expired files by the retention policy is reported as damage. In them, the
// loop variable `no` is the index of the disturbed call to the target, and samples the first 40 or
// 45 calls. The last subtest deletes some of the expired files during that call; the later the
// call, the more files it deletes.
func TestFiles_ReportsAffectedRestorePointsAndNoFalseDamage(t *testing.T) {
	f := newFixtureWithAllFileKinds(t, false)
	c := must(archive.List(t.Context(), f.target, nil))
	snapshots := slices.DeleteFunc(c.Backups, func(b *archive.Backup) bool { return b.Kind != archive.Snapshot })
	log, end := c.Logs[0].Files, func(i int) uint64 { return uint64(snapshots[i].Documents.End.Tx) }
	span := func(first, last uint64) string {
		return fmt.Sprintf("transactions %d to %d of timeline %s", first, last, f.timeline.Name())
	}
	for _, c := range []struct{ name, want string }{
		{
			snapshots[0].Documents.Parts[0].Name,
			fmt.Sprintf("the 3 backups from %s to %s, %s", snapshots[0].FileName(), snapshots[2].FileName(), span(end(0), end(3)-1)),
		},
		{snapshots[1].Cluster.Name, "backup " + snapshots[1].FileName()},
		{snapshots[1].Name(), fmt.Sprintf("the 2 backups from %s to %s", snapshots[1].ID, snapshots[2].FileName())},
		{log[1].Name, span(uint64(log[1].First), end(1)-1)},
	} {
		before := f.target.File(c.name)
		for _, after := range [][]byte{nil, before[1:], append([]byte{0}, before[1:]...)} {
			f.target.SetFile(c.name, after)
			if r := f.verify(); r.ProblemCount != 1 || r.Problems[0].Affects.String() != c.want || !strings.Contains(r.Err().Error(), c.want) {
				t.Errorf("%s: got %+v, want %s", c.name, r.Problems, c.want)
			}
		}
		f.target.SetFile(c.name, before)
	}

	t.Run("cursor visits each file once", func(t *testing.T) {
		fullReport, files, calls := f.verify(), 0, 0
		o := verify.Options{Owner: &owner, BudgetBytes: 1}
		for calls == 0 || o.Cursor != "" {
			r := must(verify.Files(t.Context(), f.target, nil, o))
			o.Cursor, files, calls = r.Cursor, files+r.Files, calls+1
		}
		if files != fullReport.Files || calls != files {
			t.Errorf("read %d of %d files in %d calls, want all files, one per call", files, fullReport.Files, calls)
		}
	})

	t.Run("a bad download is not damage", func(t *testing.T) {
		for _, fault := range []targettest.Fault{targettest.Flip, targettest.Lose, targettest.Stale, targettest.FailAfter} {
			for no := 0; no < 40; no += 7 {
				target := f.target.Clone()
				target.SetFaults(targettest.InjectAt(no, fault))
				if r, err := verify.Files(t.Context(), target, nil, verify.Options{Expect: f.expect}); r.Err() != nil ||
					err != nil && !errors.Is(err, targettest.ErrInjected) {
					t.Errorf("fault %d in call %d: damage = %v, error = %v; want no damage", fault, no, r.Err(), err)
				}
			}
		}
	})

	t.Run("concurrent retention is not damage", func(t *testing.T) {
		now := time.Now().Add(time.Hour)
		files := plan.Retain(must(archive.List(t.Context(), f.target, nil)),
			plan.Rule{MinimumChains: 1, PointInTimeFor: time.Second},
			plan.TaskInfo{Owner: owner, Timeline: f.timeline.Name()}, now).Files()
		for no := 0; no < 45; no += 4 {
			target := f.target.Clone()
			target.SetFaults(func(c targettest.Call) targettest.Fault {
				for i := 0; c.Index == no && i < len(files)*(no+5)/45; i++ {
					target.SetFile(files[min(i, len(files)-1)], nil)
				}
				return targettest.None
			})
			if r := must(verify.Files(t.Context(), target, nil, verify.Options{
				Expect: verify.Expect{Timeline: f.expect.Timeline, Tx: f.expect.Tx, LogSince: now},
			})); r.Err() != nil || len(files) == 0 {
				t.Errorf("deleting up to %d files during call %d: damage = %v, want none", len(files), no, r.Err())
			}
		}
	})
}

// A gap is a range of transactions whose log was never shipped. Unlike a lost log file, it is not
// damage.
func TestFiles_AcceptsGapsAndRequiresKey(t *testing.T) {
	f := newFixture(t, 1, true)
	f.startLog()
	f.takeSnapshot(true)
	for range 2 {
		f.makeChanges(3)
		f.startLog() // the log up to here is never shipped
		f.makeChanges(3)
		f.shipLog()
	}
	if r := f.verify(); r.Err() != nil {
		t.Error(r.Err())
	}
	if _, err := verify.Files(t.Context(), f.target, nil, verify.Options{}); err == nil || !strings.Contains(err.Error(), "no key was given") {
		t.Errorf("Files() without the key = %v, want an error about the missing key", err)
	}
}
