package backup

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/clusterdata"
	"github.com/rookerydb/rookery/internal/tasks/backup/logical"
	"github.com/rookerydb/rookery/internal/tasks/backup/plan"
	"github.com/rookerydb/rookery/internal/tasks/backup/verify"
)

// Backup writes a backup to each target. In each target where that succeeds, it then runs the
// restore drill (after a full backup) and applies retention. An incremental backup that has no
// chain to build on becomes a full backup, and an interrupted snapshot is resumed. Backup waits
// while another backup is running. If progress is not nil, it is called frequently, in the calling
// goroutine.
//
// The error joins one *TargetError for each target in which the backup or its drill failed. The
// Result covers all targets.
func (r *Runner) Backup(ctx context.Context, full bool, progress func(Progress)) (Result, error) {
	if err := r.checkConfig(); err != nil {
		return Result{}, err
	}
	if err := r.runMu.lock(ctx); err != nil {
		return Result{}, err
	}
	defer r.runMu.unlock()
	return (&backupRun{Runner: r, fullRequested: full, onProgress: progress}).backUp(ctx, r.destinations)
}

// backupRun holds the state of one backup of the task, across all its targets. It makes one pass
// through all steps of a backup (see runPass), and a second pass for any targets that were too slow
// for the first.
type backupRun struct {
	*Runner
	fullRequested bool
	// forceSnapshot makes an incremental backup write a snapshot even if the log would suffice or
	// nothing has changed.
	forceSnapshot bool
	onProgress    func(Progress)

	waitForSlowTargets bool // do not drop a target for being slower than the others
	started            time.Time
	// etag is the database's last etag when the current pass began.
	etag      int64
	firstTx   storage.TxID // the last commit at that time
	progress  Progress
	sentBytes atomic.Int64
}

// backUp backs up to the given destinations. Targets that were dropped from the first pass for
// being slow get a second pass of their own. The caller holds Runner.runMu.
func (r *backupRun) backUp(ctx context.Context, destinations []*destination) (Result, error) {
	r.started = r.opts.Now()
	defer r.clearProgress()
	if err := logical.ReleaseHolds(ctx, r.opts.DB, func(hold string) bool { return r.isObsoleteHold(hold, r.holdsTombstones()) }); err != nil {
		r.opts.Logger.Warn("cannot release tombstones that a backup task no longer needs", "err", err)
	}
	uploads := make([]*targetUpload, len(destinations))
	for i, d := range destinations {
		uploads[i] = &targetUpload{destination: d, result: TargetResult{Target: string(d.Kind()), Location: d.Location()}}
	}
	r.runPass(ctx, uploads)
	if slow := slices.DeleteFunc(slices.Clone(uploads), func(up *targetUpload) bool { return !errors.Is(up.err, errLagging) }); len(slow) > 0 {
		for _, up := range slow {
			up.err = nil
		}
		r.waitForSlowTargets = true
		r.runPass(ctx, slow)
	}
	result := Result{Started: r.started, Duration: r.opts.Now().Sub(r.started)}
	var failures []error
	for _, up := range uploads {
		if up.err != nil {
			failures = append(failures, &TargetError{Location: up.Location(), Err: up.err})
		}
		result.Full = result.Full || up.result.Method == MethodFull
		result.Targets = append(result.Targets, up.result)
	}
	return result, errors.Join(failures...)
}

// runPass performs all steps of a backup for the given targets, and records each target's error in
// its targetUpload.
func (r *backupRun) runPass(ctx context.Context, uploads []*targetUpload) {
	r.beginStage(StagePreparing, 0, 0)
	timeline := r.listTargets(ctx, uploads)
	_ = r.syncStrict(ctx) // Without a majority, the backup has an earlier prefix of the log.
	r.firstTx = r.env.LastCommit().Tx
	if err := r.checkPrefixSince(r.firstTx); err != nil {
		failUploads(uploads, err)
	}
	r.readEtag(uploads)
	for _, up := range activeUploads(uploads) {
		r.chooseMethod(ctx, up)
	}
	for _, group := range groupUploads(uploads) {
		if r.progress.Full = group[0].parent == nil; r.config.Kind == archive.Snapshot {
			r.writeSnapshot(ctx, group, timeline)
		} else {
			r.writeLogical(ctx, group, timeline)
		}
	}
	r.flushLogs(ctx, uploads)
	r.recordOutcomes(ctx, uploads)
	for _, up := range activeUploads(uploads) {
		if r.config.Drill && up.result.Method == MethodFull {
			r.beginStage(StageDrill, 0, 0)
			if up.err = r.drill(ctx, up.destination, plan.Request{LastFileName: up.result.File}); isErrorType[*verify.NoSpaceError](up.err) {
				r.beginStage(StageRetention, 0, 0)
				// The drill lacked disk space, which retention may free. Because up.err is now set,
				// the retention step below skips this target, so apply retention here.
				// applyRetention stores its errors in up.result.
				_ = r.applyRetention(ctx, up)
			}
		}
	}
	r.beginStage(StageRetention, 0, 0)
	startFanOut(ctx, uploads, r.applyRetention).wait(true)
	r.saveState()
}

// listTargets lists the targets, and returns the timeline to write to. That is the current
// timeline, unless a target's copy of it contains commits outside the database's history. In that
// case the database was rolled back, and listTargets starts a new timeline.
func (r *backupRun) listTargets(ctx context.Context, uploads []*targetUpload) *archive.Timeline {
	timeline := r.currentTimeline()
	var diverged atomic.Bool
	startFanOut(ctx, uploads, func(ctx context.Context, up *targetUpload) (err error) {
		shipping := r.isShipping(up.destination, timeline)
		if up.targetListing, err = r.Runner.listTarget(ctx, up.destination, timeline); err != nil {
			return err
		}
		r.checkLocking(ctx, up)
		diverges := r.contradictsDatabase(up.targetListing)
		if err = r.checkOpen(); err == nil && !shipping {
			diverges, err = r.hasDiverged(ctx, up.destination, up.targetListing)
		}
		if diverges && err == nil {
			diverged.Store(true)
		} else if err == nil {
			r.repairTimelineFile(ctx, up.destination, up.targetListing)
		}
		return err
	}).wait(r.waitForSlowTargets)
	if diverged.Load() {
		timeline = r.startTimeline(timeline, reasonRolledBack)
		for _, up := range activeUploads(uploads) {
			up.targetListing = &targetListing{target: up.target, catalog: up.catalog, timeline: timeline}
		}
	}
	return timeline
}

// checkLocking records whether a target enforces the task's object locks. If it does not, the
// backup continues, because a backup without a lock is better than none.
func (r *backupRun) checkLocking(ctx context.Context, up *targetUpload) {
	if r.config.LockFor == 0 {
		return
	}
	switch err := up.target.CheckLocking(ctx); {
	case err == nil:
		up.lockError.Store(new(""))
	case ctx.Err() == nil:
		up.lockError.Store(new(err.Error()))
		r.opts.Logger.Warn("backup target does not confirm object lock", "target", up.Location(), "err", err)
	}
}

// readEtag records the database's last etag. If it cannot be read, the backup fails in all targets.
func (r *backupRun) readEtag(uploads []*targetUpload) {
	stats, err := r.opts.DB.Stats()
	if r.etag = stats.Documents.LastEtag; err != nil {
		failUploads(uploads, err)
	}
}

// chooseMethod decides which kind of backup a target gets, and on which parent it builds.
//
// The backup is a full one if that was requested, if the target has no intact chain, if a manifest
// after the chain is unreadable, if the chain's object lock ends too soon, or if an interrupted full
// backup can be resumed. Otherwise it is incremental. An incremental snapshot writes no files if
// nothing has changed or the shipped log suffices, unless r.forceSnapshot is set.
func (r *backupRun) chooseMethod(ctx context.Context, up *targetUpload) {
	up.parent = up.head()
	if r.fullRequested || up.parent == nil || up.parent.ID < up.lastID() || !r.lockSuffices(up.parent.KeepUntil) {
		up.parent = nil
	}
	if up.draft = r.resumableDraft(up); up.draft != nil && up.draft.Manifest.Full() {
		up.parent = nil
	}
	switch {
	case up.parent == nil:
		up.result.Method = MethodFull
	case r.forceSnapshot || r.config.Kind == archive.Logical:
		up.result.Method = MethodIncremental
	case r.isUnchanged(up):
		r.finishWithoutFiles(up, MethodUnchanged)
	case up.draft == nil && r.logSuffices(ctx, up):
		r.finishWithoutFiles(up, MethodLog)
	default:
		up.result.Method = MethodIncremental
	}
}

// finishWithoutFiles fills in the result of an incremental backup that writes no backup files.
func (r *backupRun) finishWithoutFiles(up *targetUpload, method Method) {
	up.result.Summary = r.newSummary(&up.parent.Manifest, method)
	up.result.Time = r.started
}

func (r *backupRun) newSummary(m *archive.Manifest, method Method) Summary {
	s := Summary{Method: method, Folder: m.Folder, File: m.FileName(), Time: m.Time, Duration: r.opts.Now().Sub(r.started), Etag: r.etag}
	if m.Documents != nil {
		s.Tx = m.Documents.End.Tx
	}
	return s
}

// isUnchanged reports whether the upload's parent backup already contains the last commit and the
// current cluster data.
func (r *backupRun) isUnchanged(up *targetUpload) bool {
	return samePoint(up.parent.Documents.End, r.env.LastCommit()) && r.parentHasCurrentClusterData(up)
}

// samePoint reports whether a and b are the same commit. It ignores their times.
func samePoint(a, b storage.LogPoint) bool { return a.Tx == b.Tx && a.Hash == b.Hash }

// groupUploads returns the elements of uploads whose targets need backup files, grouped so that the
// targets of a group receive identical files.
func groupUploads(uploads []*targetUpload) (groups [][]*targetUpload) {
	groupIndex := map[string]int{}
	for _, up := range activeUploads(uploads) {
		if up.result.Method != MethodFull && up.result.Method != MethodIncremental {
			continue
		}
		// The key includes the parent's whole manifest and not just its ID. A backup that was
		// interrupted is resumed from a different point in each target, so parents with the same ID
		// can have different contents.
		var parent *archive.Manifest
		if up.parent != nil {
			parent = &up.parent.Manifest
		}
		key, err := json.Marshal([]any{parent, up.draft})
		if up.err = err; err != nil {
			continue
		}
		if _, ok := groupIndex[string(key)]; !ok {
			groupIndex[string(key)], groups = len(groups), append(groups, nil)
		}
		groups[groupIndex[string(key)]] = append(groups[groupIndex[string(key)]], up)
	}
	return groups
}

// newManifest starts the manifest of the backup for one group of targets (see groupUploads).
func (r *backupRun) newManifest(uploads []*targetUpload, timeline *archive.Timeline) archive.Manifest {
	m := archive.Manifest{
		Kind: r.config.Kind, Owner: r.owner, Database: r.opts.DB.Name(), Node: r.opts.NodeTag, ReplicaID: r.opts.DB.ID(), Timeline: timeline.Name(),
		Encrypted: r.config.Key != nil, DatabaseEncrypted: timeline.Identity.Encrypted, Continuous: r.config.Continuous,
	}
	now := r.opts.Now()
	idTime := now
	// IDs must increase even if the clock goes back, because the newest backup is found by its ID.
	for _, up := range uploads {
		if last := up.lastID(); last != "" && idTime.Sub(last.Time()) < time.Millisecond {
			idTime = last.Time().Add(time.Millisecond)
		}
	}
	if parent := uploads[0].parent; parent != nil {
		m.ExtendChain(&parent.Manifest, idTime, r.opts.Random)
		m.KeepUntil = parent.KeepUntil
	} else {
		m.StartChain(idTime, r.opts.Random)
		m.KeepUntil = r.keepUntil(now)
	}
	return m
}

// addSentBytes counts a file that was uploaded and verified. It is called from the goroutines of a
// fanOut.
func (r *backupRun) addSentBytes(up *targetUpload, bytes int64) {
	r.sentBytes.Add(bytes)
	r.mu.Lock()
	defer r.mu.Unlock()
	up.result.SentBytes += bytes
}

// recordCompleted records a backup whose manifest has been stored in the upload's target. The
// backup becomes the target's base backup, unless a new timeline has begun in the meantime. mark
// summarizes the backup's cluster data, so that later changes can be detected; it is nil if the
// backup has no cluster data.
func (r *backupRun) recordCompleted(up *targetUpload, m *archive.Manifest, mark *clusterdata.Mark) {
	method, chainStart := MethodFull, m.Time
	if !m.Full() {
		method, chainStart = MethodIncremental, up.chain[0].Time
	}
	summary := r.newSummary(m, method)
	r.mu.Lock()
	defer r.mu.Unlock()
	summary.SentBytes, summary.Resumed = up.result.SentBytes, up.result.Resumed
	up.result.Summary, up.state.Draft, up.state.Manifest = summary, nil, m.Name()
	if up.timeline != r.state.Timeline {
		return
	}
	up.setBase(newBaseBackup(m, chainStart))
	up.base.mark = mark
	if m.Documents != nil {
		up.advanceSafePoint(m.Documents.End, m.Time)
	}
	if s := up.shipper; s != nil {
		s.snapshotRequested, s.logBytes = false, 0
		s.updateSafePoint()
	}
}

// recordOutcomes stores each target's success or failure in its result and in the task's state, and
// saves the state. It skips the targets that will get a second pass.
func (r *backupRun) recordOutcomes(ctx context.Context, uploads []*targetUpload) {
	now := r.opts.Now()
	r.mu.Lock()
	for _, up := range uploads {
		switch summary := up.result.Summary; {
		case errors.Is(up.err, errLagging):
			continue
		case up.err != nil:
			up.result.Error = up.err.Error()
		case summary.Method == MethodFull:
			up.state.LastFull, up.state.Undrilled = &summary, true
		default:
			up.state.LastIncremental = &summary
		}
		if up.err == nil || ctx.Err() == nil { // a cancellation is not a failure of the target
			up.state.Error = updateFailure(up.state.Error, up.err, now)
		}
	}
	r.mu.Unlock()
	r.saveState()
}

// beginStage resets the progress for a new stage, and reports it. Progress.Full carries over from
// the previous stage; until the methods are chosen, it shows whether a full backup was requested.
func (r *backupRun) beginStage(stage Stage, round int, totalBytes int64) {
	r.progress = Progress{Stage: stage, Full: r.progress.Full || r.fullRequested && stage == StagePreparing, Round: round, TotalBytes: totalBytes}
	r.reportProgress(0)
}

func (r *backupRun) reportProgress(readBytes int64) {
	r.progress.ReadBytes, r.progress.SentBytes = readBytes, r.sentBytes.Load()
	p := r.progress
	r.mu.Lock()
	r.currentProgress = &p
	r.mu.Unlock()
	if r.onProgress != nil {
		r.onProgress(p)
	}
}

func (r *Runner) clearProgress() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.currentProgress = nil
}
