package backup

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
)

// Ship keeps each target up to date with the database's commits and cluster data until ctx is done
// or the database is closed, and then returns nil. It takes the backups on which the log builds:
// the full backup of a new timeline, and the incremental backup that closes a gap. It keeps running
// when targets fail, and Status reports the failures. Only one call may run at a time.
func (r *Runner) Ship(ctx context.Context) error {
	if err := r.checkConfig(); err != nil {
		return err
	}
	if !r.config.Continuous {
		return &InvalidError{Reason: "the backup task has no continuous log"}
	}
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	for _, d := range r.destinations {
		s := newShipper(r, d)
		wg.Go(func() { s.run(ctx) })
	}
	wg.Go(func() { r.runBaseBackups(ctx) })
	for retry.Sleep(ctx, pollInterval) == nil && !isErrorType[*storage.ClosedError](r.checkOpen()) {
		r.refreshLogStatus()
	}
	cancel()
	wg.Wait()
	r.refreshLogStatus()
	r.mu.Lock()
	for _, d := range r.destinations {
		d.shipper = nil
	}
	r.mu.Unlock()
	r.saveState()
	return nil
}

// refreshLogStatus keeps the status current even while a shipper is blocked on its target. If a
// target already has the database's last commit, it advances targetState.SafeAt to the current
// time.
//
// The database may discard held journals, and a blocked shipper would not notice. So for a target
// whose SafeAt is more than two shipping intervals old, refreshLogStatus tries to read the first
// held record, and records a gap if the journals are gone.
func (r *Runner) refreshLogStatus() {
	now := r.opts.Now()
	last := r.env.LastCommit()
	for _, d := range r.destinations {
		r.mu.Lock()
		if d.state.Safe.Tx != 0 && samePoint(d.state.Safe, last) {
			d.state.SafeAt = now
		}
		s, late := d.shipper, now.Sub(d.state.SafeAt) > 2*shipInterval
		hold := s.hold
		r.mu.Unlock()
		if hold == nil || !late {
			continue
		}
		for _, err := range hold.Records() {
			if goneErr, ok := errors.AsType[*storage.LogGoneError](err); ok {
				s.dropHold(hold, goneErr)
			}
			break
		}
	}
}

// runBaseBackups takes backups for the targets whose log needs one, with exponential backoff, until
// ctx is done.
func (r *Runner) runBaseBackups(ctx context.Context) {
	for wait, backoff := pollInterval, backoffMin; retry.Sleep(ctx, wait) == nil; {
		if wait = pollInterval; len(r.targetsNeedingBackup()) == 0 {
			backoff = backoffMin
			continue
		}
		result, err := r.backUpForLog(ctx)
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			r.opts.Logger.Warn("backup for the continuous log failed", "err", err)
		}
		if r.opts.OnBackup != nil && len(result.Targets) > 0 {
			r.opts.OnBackup(result, err)
		}
		// Back off after a success too: a target that corrupts every file must not cause an endless
		// series of backups.
		for until := time.Now().Add(backoff); time.Now().Before(until) && !r.otherTargetNeedsBackup(result) &&
			retry.Sleep(ctx, pollInterval) == nil; {
		}
		backoff = retry.Backoff{Min: backoffMin, Max: backoffMax}.Next(backoff)
	}
}

// otherTargetNeedsBackup reports whether a target that was not part of the last backup needs one.
// Such a target does not have to wait for the backoff of the failed ones.
func (r *Runner) otherTargetNeedsBackup(last Result) bool {
	return len(last.Targets) > 0 && slices.ContainsFunc(r.targetsNeedingBackup(), func(d *destination) bool {
		return !slices.ContainsFunc(last.Targets, func(t TargetResult) bool { return t.Location == d.Location() })
	})
}

func (r *Runner) targetsNeedingBackup() (list []*destination) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, d := range r.destinations {
		if s := d.shipper; s.isConnected() && s.needsBackup() {
			list = append(list, d)
		}
	}
	return list
}

// backUpForLog takes one backup for the targets whose log needs a new base backup. It returns an
// empty Result if no target needs one any longer.
func (r *Runner) backUpForLog(ctx context.Context) (Result, error) {
	done, err := r.acquireRun(ctx)
	if err != nil {
		return Result{}, err
	}
	defer done()
	targets := r.targetsNeedingBackup() // a scheduled backup may have run in the meantime
	if len(targets) == 0 {
		return Result{}, nil
	}
	return (&backupRun{Runner: r, forceSnapshot: true}).backUp(ctx, targets)
}

// acquireRun calls Options.AcquireSlot and then locks runMu, in the same order as a scheduled
// backup. done releases both.
func (r *Runner) acquireRun(ctx context.Context) (done func(), err error) {
	release := func() {}
	if r.opts.AcquireSlot != nil {
		if release, err = r.opts.AcquireSlot(ctx); err != nil {
			return nil, err
		}
	}
	if err := r.runMu.lock(ctx); err != nil {
		release()
		return nil, err
	}
	return func() { r.runMu.unlock(); release() }, nil
}

// isShipping reports whether a shipper has already confirmed that the target's log of the timeline
// belongs to the database's history.
func (r *Runner) isShipping(d *destination, timeline *archive.Timeline) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return d.shipper.isConnected() && d.shipper.timeline == timeline
}

// advanceSafePoint advances the safe point, which is the newest commit that can be restored from
// the target. It records that the given commit of the timeline can be restored, and that it was
// still the last commit at the time safeAt, so that everything written before that time can be
// restored. It never moves either value back. The caller holds Runner.mu.
func (d *destination) advanceSafePoint(commit storage.LogPoint, safeAt time.Time) {
	if state := d.state; commit.Tx >= state.Safe.Tx {
		if state.Safe = commit; safeAt.After(state.SafeAt) {
			state.SafeAt = safeAt
		}
	}
}

// logStatus returns the status of the continuous log in a target. last is the database's last
// commit. The caller holds Runner.mu.
func (r *Runner) logStatus(d *destination, last storage.LogPoint, now time.Time) *LogStatus {
	state := d.state
	status := &LogStatus{Tx: state.Safe.Tx, Time: state.SafeAt, Gaps: slices.Clone(state.Gaps)}
	switch {
	case state.SafeAt.IsZero():
		status.UnprotectedFor = now.Sub(r.created)
	case samePoint(state.Safe, last):
		status.Time = now
	default:
		status.UnprotectedFor = max(0, now.Sub(state.SafeAt))
	}
	if sh := d.shipper; sh != nil {
		if status.Error = sh.failure; sh.hold != nil {
			status.HeldBytes = sh.hold.HeldBytes()
		}
	}
	return status
}

// logSuffices reports whether the shipped log can serve as the incremental backup. After scattered
// writes the log is far smaller than the changed pages, and it is already in the target.
//
// The log does not suffice if shipping is not healthy, if the log would take too long to replay, if
// retention requires a snapshot (see below), or if the log is large and the changed pages are
// smaller.
func (r *backupRun) logSuffices(ctx context.Context, up *targetUpload) bool {
	r.mu.Lock()
	s := up.shipper
	healthy := s.isConnected() && s.failure == nil && !s.needsBackup()
	r.mu.Unlock()
	rule := r.config.Retention
	switch {
	case !healthy || up.log.bytes > r.tuning.replayBytesMax:
		return false
	case rule.PointInTimeFor > 0 && r.started.Sub(up.parent.Time) >= min(rule.PointInTimeFor, 24*time.Hour)-objectLockMargin:
		// Retention deletes the log after PointInTimeFor but keeps backups for longer. A snapshot
		// with its own files is therefore needed at least once per day and once per PointInTimeFor,
		// so that restore points remain when the log is gone. objectLockMargin serves only as a
		// margin here, so that a backup that starts slightly before that interval is over takes the
		// snapshot.
		return false
	}
	return up.log.bytes < r.tuning.compareLogBytesMin || !r.pagesAreSmaller(ctx, up)
}

// pagesAreSmaller reports whether the pages that have changed since the parent backup are smaller
// than the shipped log, assuming that they compress like the pages of the full backup. It computes
// how many pages would be as large as the log, and reads changed pages until it has found that
// many. packedBytes starts at 1 to avoid a division by zero. After a read error it returns true, so
// that the snapshot reports the error.
func (r *backupRun) pagesAreSmaller(ctx context.Context, up *targetUpload) bool {
	packedBytes, pages := 1.0, 0.0
	for _, p := range up.chain[0].Documents.Parts {
		packedBytes, pages = packedBytes+float64(p.Size), pages+float64(p.Pages)
	}
	export, err := r.env.Export()
	if err != nil {
		return true
	}
	defer export.Close()
	pace, buf := pacer{env: r.env}, make([]byte, archive.FrameBytes)
	for pagesLeft := float64(up.log.bytes) * pages / packedBytes; pagesLeft > 0; {
		_, changed, err := export.Next(up.parent.Documents.Start.Tx, buf)
		// usually io.EOF: the changed pages ran out before they reached the size of the log
		if err != nil || pace.step(ctx) != nil {
			return true
		}
		pagesLeft -= float64(len(changed) / archive.PageBytes)
	}
	return false
}

// flushLogs ships the log up to the last commit to the targets in which it serves as the
// incremental backup.
func (r *backupRun) flushLogs(ctx context.Context, uploads []*targetUpload) {
	uploads = slices.DeleteFunc(activeUploads(uploads), func(up *targetUpload) bool { return up.result.Method != MethodLog })
	startFanOut(ctx, uploads, func(ctx context.Context, up *targetUpload) error {
		last := r.env.LastCommit()
		r.mu.Lock()
		s := up.shipper
		r.mu.Unlock()
		if s == nil {
			return errors.New("the continuous log has stopped")
		}
		if err := s.shipNow(ctx); err != nil {
			return err
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		if up.result.Tx = up.state.Safe.Tx; up.result.Tx < last.Tx || up.timeline != r.state.Timeline {
			return errors.New("the continuous log has a gap; the next backup closes it")
		}
		return nil
	}).wait(r.waitForSlowTargets)
}
