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

// drill runs a restore drill for one target and records the outcome. request selects the restore
// point; an empty one selects the newest. The caller holds runMu, so that retention cannot delete
// files during the drill.
func (r *Runner) drill(ctx context.Context, d *destination, request plan.Request) error {
	r.mu.Lock()
	round := d.state.Drills
	r.mu.Unlock()
	var result verify.DrillResult
	target, err := r.openTarget(ctx, d)
	if err == nil {
		result, err = verify.Drill(ctx, verify.DrillOptions{
			Target: target, Key: r.config.Key, Owner: r.owner, Request: request, DB: r.opts.DB, Cluster: r.clusterSource(), FS: r.opts.TempFS,
			TempDir: r.opts.TempDir, Round: round, Now: r.opts.Now,
		})
	}
	if err != nil && (ctx.Err() != nil || r.checkOpen() != nil) {
		return err // canceled, or the database closed or failed: do not record a failed drill
	}
	if damage, ok := errors.AsType[*archive.DamagedError](err); ok {
		r.recordProblem(d, damage.Name, damage.Damage)
	}
	outcome := &Drill{
		Time: r.opts.Now(), Duration: result.Duration, Summary: strings.Join(append([]string{result.Summary}, result.Notes...), " "),
	}
	r.mu.Lock()
	state, base := d.state, d.base
	state.NoRoom = isErrorType[*verify.NoSpaceError](err)
	if state.LastDrill, state.Drills, state.Undrilled = outcome, round+1, false; err != nil {
		outcome.Error = err.Error()
	} else if result.Proven {
		state.LastProven, state.Proven = outcome.Time, result.Backup
	}
	r.mu.Unlock()
	if isErrorType[*verify.MismatchError](err) && base != nil && base.id == result.Backup {
		// The restored copy differs from the database although every file matches its hash. An
		// incremental backup on this base would be just as wrong, so record the base's manifest as
		// damaged, which forces a full backup.
		r.recordDamage(d, base.name)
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
	total := Verification{Time: r.opts.Now()}
	var failures []error
	for _, d := range r.destinations {
		v, err := r.verifyTarget(ctx, d, budgetBytes)
		total.Files, total.Bytes, total.Damaged = total.Files+v.Files, total.Bytes+v.Bytes, append(total.Damaged, v.Damaged...)
		total.Warnings = append(total.Warnings, v.Warnings...)
		if err != nil {
			failures = append(failures, &TargetError{Location: d.Location(), Err: err})
		}
	}
	err := errors.Join(failures...)
	if err != nil {
		total.Error = err.Error()
	}
	return total, err
}

// verifyTarget does the work of Verify for one target, and records the outcome and any damaged
// files in the target's state.
func (r *Runner) verifyTarget(ctx context.Context, d *destination, budgetBytes int64) (Verification, error) {
	opts := verify.Options{Owner: &r.owner, BudgetBytes: budgetBytes}
	r.mu.Lock()
	if budgetBytes > 0 {
		opts.Cursor = d.state.VerifiedUpTo
	}
	manifest := d.state.Manifest
	opts.Expect = r.expectedFiles(d)
	r.mu.Unlock()
	var report verify.Report
	target, err := r.openTarget(ctx, d)
	if err == nil {
		report, err = verify.Files(ctx, target, r.config.Key, opts)
	}
	if ctx.Err() != nil {
		return Verification{}, context.Cause(ctx)
	}
	readOK := err == nil
	// This error is not recorded in the state, because the first backup resolves it.
	if readOK && manifest == "" && report.TotalFiles+report.ProblemCount == 0 {
		return Verification{}, &InvalidError{Reason: "there is no backup of this task to verify"}
	}
	// If a newer backup has completed in the meantime, retention may have deleted the expected
	// files, so the problems may be false alarms. Verify again without expecting any files.
	if readOK && report.ProblemCount > 0 && !r.isNewestManifest(d, manifest) {
		opts.Expect = verify.Expect{}
		report, err = verify.Files(ctx, target, r.config.Key, opts)
		readOK = err == nil
	}
	v := Verification{
		Time: r.opts.Now(), Files: report.Files, Bytes: report.Bytes, Warnings: report.Warnings[:min(len(report.Warnings), reportedNamesMax)],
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
// refers to them. If it expects the last log file, it also records that position in
// shipper.verifiedTx for the next audit. The caller holds Runner.mu.
//
// The LogSince of the result is at least time.Unix(1, 0), which means that retention has deleted no
// log. The zero time would instead turn off the check of where the log begins.
func (r *Runner) expectedFiles(d *destination) verify.Expect {
	expect := verify.Expect{LogSince: maxTime(time.Unix(1, 0), maxTime(d.state.LogSince, r.logRetentionStart()))}
	if name := d.state.Manifest; name != "" {
		expect.Backups = []string{name}
	}
	if s := d.shipper; s.isConnected() {
		expect.Timeline, expect.ClusterIndex = s.timeline.Name(), s.clusterIndex
		// Expect the last log file only if it extends beyond the base backup. Otherwise retention
		// may have deleted it.
		if s.isRestorable() && s.position.Tx > d.base.end.Tx {
			expect.Tx, s.verifiedTx = s.position.Tx, s.position.Tx
		}
	}
	return expect
}

// logRetentionStart returns the start of the period for which retention keeps the log: older log
// files may be deleted even if their chain is kept. It returns zero if the log is kept as long as
// its chain.
func (r *Runner) logRetentionStart() time.Time {
	if r.config.Retention.PointInTimeFor == 0 {
		return time.Time{}
	}
	return r.opts.Now().Add(-r.config.Retention.PointInTimeFor)
}

func (r *Runner) isNewestManifest(d *destination, manifest string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return d.state.Manifest == manifest
}

// recordProblem is like recordDamage, but for a file that may be missing. If the file is missing or
// its name is unknown, recordProblem only makes the shipper list the target again (see
// shipper.audit). A missing file is not recorded as damaged, because every listing reveals its
// absence, and the file is usable again once it is put back.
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
		len(s.damagedClusterFiles) < damagedFilesMax {
		// A new snapshot makes up for a damaged file of cluster data, because it contains all
		// cluster data.
		s.snapshotRequested, s.damagedClusterFiles = true, append(s.damagedClusterFiles, name)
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
	for r.checkConfig() == nil && retry.Sleep(ctx, watchInterval) == nil {
		for _, d := range r.destinations {
			budgetBytes, drillDue := r.dueChecks(d)
			if budgetBytes > 0 {
				if _, err := r.verifyTarget(ctx, d, budgetBytes); err != nil && ctx.Err() == nil {
					r.opts.Logger.Warn("verification of backup files failed", "target", d.Location(), "err", err)
				}
			}
			if !drillDue {
				continue
			}
			done, err := r.acquireRun(ctx)
			if err != nil {
				continue
			}
			// a full backup, with its own drill, may have run while Watch waited
			if _, drillDue = r.dueChecks(d); drillDue {
				err = r.drill(ctx, d, plan.Request{})
			}
			if done(); err != nil && ctx.Err() == nil {
				r.opts.Logger.Warn("restore drill failed", "target", d.Location(), "err", err)
			}
		}
	}
}

// dueChecks returns how many bytes of a target are due for verification, and whether a drill is
// due. Nothing is due before the first full backup. For a continuous task, no drill is due while
// the shipper is not connected or its log is waiting for a new base backup.
func (r *Runner) dueChecks(d *destination) (budgetBytes int64, drillDue bool) {
	now := r.opts.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	state := d.state
	if state.LastFull == nil {
		return 0, false
	}
	// Use the absolute difference: t is in the future if the clock was ahead when t was recorded.
	isOlder := func(t time.Time, age time.Duration) bool { return now.Sub(t).Abs() >= age }
	if v := state.LastVerification; v == nil || isOlder(v.Time, verifyInterval) {
		// To read all files within fullVerifyPeriod, each verification must read an equal share of
		// StoredBytes. Read twice that share, because new files are added in the meantime. The
		// added byte keeps the budget above 0, which would mean that nothing is due.
		budgetBytes = 1 + state.StoredBytes/int64(fullVerifyPeriod/verifyInterval)*2
	}
	switch last := state.LastDrill; {
	case !r.config.Drill || r.config.Continuous && (!d.shipper.isConnected() || d.shipper.needsBackup()):
	case last == nil || state.Undrilled:
		drillDue = true
	case last.Error != "":
		drillDue = isOlder(last.Time, drillRetryAfter)
	default:
		drillDue = r.config.Continuous && isOlder(last.Time, drillInterval)
	}
	return budgetBytes, drillDue
}
