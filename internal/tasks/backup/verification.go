package backup

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/plan"
	"github.com/rookerydb/rookery/internal/tasks/backup/verify"
)

// Drill restores the newest restore point of each target to a temporary directory, and compares it
// with the database. It waits while a backup is running. The error joins one *TargetError for each
// target that fails. Status reports the outcome for all targets.
func (r *Runner) Drill(ctx context.Context) error {
	if err := r.checkConfig(); err != nil {
		return err
	}
	if err := r.runMu.lock(ctx); err != nil {
		return err
	}
	defer r.runMu.unlock()
	var failures []error
	for _, d := range r.destinations {
		if err := r.drill(ctx, d, plan.Request{}); err != nil {
			failures = append(failures, &TargetError{Location: d.Location(), Err: err})
		}
	}
	return errors.Join(failures...)
}

// drill runs a restore drill for one target and records the outcome. The caller holds runMu, so
// that retention cannot delete files during the drill.
func (r *Runner) drill(ctx context.Context, d *destination, want plan.Request) error {
	r.mu.Lock()
	round := d.state.Drills
	r.mu.Unlock()
	var result verify.DrillResult
	t, err := r.open(ctx, d)
	if err == nil {
		result, err = verify.Drill(ctx, verify.DrillOptions{
			Target: t, Key: r.c.Key, Owner: r.owner, Request: want, DB: r.o.DB, Cluster: r.source(), FS: r.o.TempFS,
			TempDir: r.o.TempDir, Round: round, Now: r.o.Now,
		})
	}
	if err != nil && (ctx.Err() != nil || r.checkOpen() != nil) {
		return err // the error is no fault of the backup
	}
	if damage, ok := errors.AsType[*archive.DamagedError](err); ok {
		r.recordProblem(d, damage.Name, damage.Damage)
	}
	outcome := &Drill{
		Time: r.o.Now(), Duration: result.Duration, Summary: strings.Join(append([]string{result.Summary}, result.Notes...), " "),
	}
	r.mu.Lock()
	m, b := d.state, d.base
	m.NoRoom = is[*verify.NoSpaceError](err)
	if m.LastDrill, m.Drills, m.Undrilled = outcome, round+1, false; err != nil {
		outcome.Error = err.Error()
	} else if result.Proven {
		m.LastProven, m.Proven = outcome.Time, result.Backup
	}
	r.mu.Unlock()
	if is[*verify.MismatchError](err) && b != nil && b.id == result.Backup {
		// No single file is damaged, but an incremental backup on this base would be just as wrong.
		r.recordDamage(d, b.name)
	}
	r.saveState()
	return err
}

// Verify reads the task's files in each target and compares them with their hashes. If budgetBytes
// is 0, it reads all files. Otherwise it reads about that many bytes per target, continuing where
// the last such call ended. The next backup does not build on damaged files. Backups may run
// concurrently.
//
// The error joins one *TargetError for each target that has damaged files or cannot be read. The
// result is the sum over all targets.
func (r *Runner) Verify(ctx context.Context, budgetBytes int64) (Verification, error) {
	if err := r.checkConfig(); err != nil {
		return Verification{}, err
	}
	all := Verification{Time: r.o.Now()}
	var failures []error
	for _, d := range r.destinations {
		v, err := r.verify(ctx, d, budgetBytes)
		all.Files, all.Bytes, all.Damaged = all.Files+v.Files, all.Bytes+v.Bytes, append(all.Damaged, v.Damaged...)
		all.Warnings = append(all.Warnings, v.Warnings...)
		if err != nil {
			failures = append(failures, &TargetError{Location: d.Location(), Err: err})
		}
	}
	err := errors.Join(failures...)
	if err != nil {
		all.Error = err.Error()
	}
	return all, err
}

func (r *Runner) verify(ctx context.Context, d *destination, budgetBytes int64) (Verification, error) {
	o := verify.Options{Owner: &r.owner, BudgetBytes: budgetBytes}
	r.mu.Lock()
	if budgetBytes > 0 {
		o.Cursor = d.state.VerifiedUpTo
	}
	manifest := d.state.Manifest
	o.Expect = r.expectedFiles(d)
	r.mu.Unlock()
	var report verify.Report
	t, err := r.open(ctx, d)
	if err == nil {
		report, err = verify.Files(ctx, t, r.c.Key, o)
	}
	if ctx.Err() != nil {
		return Verification{}, context.Cause(ctx)
	}
	readOK := err == nil
	// This error is not recorded in the state, because the first backup resolves it.
	if readOK && manifest == "" && report.TotalFiles+report.ProblemCount == 0 {
		return Verification{}, &InvalidError{Reason: "there is no backup of this task to verify"}
	}
	// If a newer backup has completed, retention may have deleted the expected files in the
	// meantime.
	if readOK && report.ProblemCount > 0 && !r.isNewest(d, manifest) {
		o.Expect = verify.Expect{}
		report, err = verify.Files(ctx, t, r.c.Key, o)
		readOK = err == nil
	}
	v := Verification{
		Time: r.o.Now(), Files: report.Files, Bytes: report.Bytes, Warnings: report.Warnings[:min(len(report.Warnings), reportedNamesMax)],
	}
	for i, p := range report.Problems {
		if r.recordProblem(d, p.File, p.Damage); i < reportedNamesMax {
			v.Damaged = append(v.Damaged, p.File)
		}
	}
	if readOK {
		err = report.Err()
	}
	if err != nil {
		v.Error = err.Error()
	}
	r.mu.Lock()
	if d.state.LastVerification = &v; readOK {
		d.state.VerifiedUpTo, d.state.StoredBytes = report.Cursor, report.TotalBytes
	}
	r.mu.Unlock()
	r.saveState()
	return v, err
}

// expectedFiles describes the files whose loss a listing cannot reveal, because no other file
// refers to them. The caller holds Runner.mu.
func (r *Runner) expectedFiles(d *destination) verify.Expect {
	e := verify.Expect{LogSince: later(time.Unix(1, 0), later(d.state.LogSince, r.logSince()))}
	if name := d.state.Manifest; name != "" {
		e.Backups = []string{name}
	}
	if s := d.shipper; s.isConnected() {
		e.Timeline, e.ClusterIndex = s.timeline.Name(), s.clusterIndex
		// otherwise retention may have deleted the last log file
		if s.isRestorable() && s.position.Tx > d.base.end.Tx {
			e.Tx, s.verifiedTx = s.position.Tx, s.position.Tx
		}
	}
	return e
}

// logSince returns the time before which retention deletes the log of retained chains, or zero if
// it keeps that log.
func (r *Runner) logSince() time.Time {
	if r.c.Retention.PointInTimeFor == 0 {
		return time.Time{}
	}
	return r.o.Now().Add(-r.c.Retention.PointInTimeFor)
}

func (r *Runner) isNewest(d *destination, manifest string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return d.state.Manifest == manifest
}

// recordProblem is like recordDamage, but for a file that may be missing. A missing file is not
// recorded, because every listing shows that it is missing until it is put back.
func (r *Runner) recordProblem(d *destination, name string, damage archive.Damage) {
	if damage != archive.Missing && name != "" {
		r.recordDamage(d, name)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	d.shipper.requestAudit(name)
}

// recordDamage records that a file differs from what was written, so that no backup builds on it.
func (r *Runner) recordDamage(d *destination, name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !d.state.addDamaged(name) {
		return
	}
	if d.base != nil && inFolder(name, d.base.folder) {
		d.invalidateBase()
	}
	d.shipper.requestAudit(name)
}

// requestAudit makes the shipper list the target at its next step, because of a problem with the
// named file. The caller holds Runner.mu.
func (s *shipper) requestAudit(name string) {
	if !s.isConnected() {
		return
	}
	s.auditRequested = true
	if inFolder(name, s.timeline.Folder+"/cluster") && !slices.Contains(s.damagedClusterFiles, name) &&
		len(s.damagedClusterFiles) < damagedMax {
		// a snapshot contains all cluster data
		s.stale, s.damagedClusterFiles = true, append(s.damagedClusterFiles, name)
	}
}

// damagedNames returns the names of files that are known to be damaged or missing: the last
// reportedNamesMax in sort order, which are the newest.
func (s *targetState) damagedNames() []string {
	names := slices.Clone(s.Damaged)
	if s.LastVerification != nil {
		names = append(names, s.LastVerification.Damaged...)
	}
	slices.Sort(names)
	names = slices.Compact(names)
	return names[max(0, len(names)-reportedNamesMax):]
}

// Watch checks the backups periodically until ctx is done. Every hour it verifies some files, so
// that each file is read again within 30 days. If Config.Drill is set, it runs a daily drill for a
// continuous task, and repeats a drill that was interrupted or failed. Status reports the outcomes.
func (r *Runner) Watch(ctx context.Context) {
	for r.checkConfig() == nil && retry.Sleep(ctx, watchEvery) == nil {
		for _, d := range r.destinations {
			budgetBytes, drill := r.dueChecks(d)
			if budgetBytes > 0 {
				if _, err := r.verify(ctx, d, budgetBytes); err != nil && ctx.Err() == nil {
					r.o.Logger.Warn("verification of backup files failed", "target", d.Location(), "err", err)
				}
			}
			if !drill {
				continue
			}
			done, err := r.acquireRun(ctx)
			if err != nil {
				continue
			}
			// a full backup, with its own drill, may have run while Watch waited
			if _, drill = r.dueChecks(d); drill {
				err = r.drill(ctx, d, plan.Request{})
			}
			if done(); err != nil && ctx.Err() == nil {
				r.o.Logger.Warn("restore drill failed", "target", d.Location(), "err", err)
			}
		}
	}
}

// dueChecks returns how many bytes of a target are due for verification, and whether a drill is
// due.
func (r *Runner) dueChecks(d *destination) (budgetBytes int64, drill bool) {
	now := r.o.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	m := d.state
	if m.LastFull == nil {
		return 0, false
	}
	// Use the absolute difference, because the clock may have been ahead.
	isOlder := func(t time.Time, age time.Duration) bool { return now.Sub(t).Abs() >= age }
	if v := m.LastVerification; v == nil || isOlder(v.Time, verifyEvery) {
		// The budget is doubled, because new files are added in the meantime.
		budgetBytes = 1 + m.StoredBytes/int64(verifyWithin/verifyEvery)*2
	}
	switch last := m.LastDrill; {
	case !r.c.Drill || r.c.Continuous && (!d.shipper.isConnected() || d.shipper.needsBackup()):
	case last == nil || m.Undrilled:
		drill = true
	case last.Error != "":
		drill = isOlder(last.Time, drillRetry)
	default:
		drill = r.c.Continuous && isOlder(last.Time, drillEvery)
	}
	return budgetBytes, drill
}
