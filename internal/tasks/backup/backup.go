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
	if err := r.check(); err != nil {
		return Result{}, err
	}
	if err := r.turn.take(ctx); err != nil {
		return Result{}, err
	}
	defer r.turn.give()
	return (&run{Runner: r, full: full, report: progress}).backUp(ctx, r.destinations)
}

// backupRun holds the state of one backup of the task, across all its targets.
type run struct {
	*Runner
	full bool
	// forceSnapshot makes an incremental backup write a snapshot even if the log would suffice or
	// nothing has changed.
	forced bool
	report func(Progress)

	patient  bool // do not drop a target for being slower than the others
	started  time.Time
	etag     int64
	progress Progress
	written  atomic.Int64
}

// backUp backs up to the given destinations. Targets that were dropped from the first pass for
// being slow get a second pass of their own. The caller holds Runner.runMu.
func (u *run) backUp(ctx context.Context, destinations []*destination) (Result, error) {
	u.started = u.o.Now()
	defer u.idle()
	if err := logical.Release(ctx, u.o.DB, func(hold string) bool { return u.isUnused(hold, u.holdsTombstones()) }); err != nil {
		u.o.Logger.Warn("cannot release tombstones that a backup task no longer needs", "err", err)
	}
	legs := make([]*leg, len(destinations))
	for i, d := range destinations {
		legs[i] = &leg{destination: d, result: TargetResult{Target: string(d.Kind()), Location: d.Location()}}
	}
	u.pass(ctx, legs)
	if slow := slices.DeleteFunc(slices.Clone(legs), func(l *leg) bool { return !errors.Is(l.err, errLagging) }); len(slow) > 0 {
		for _, l := range slow {
			l.err = nil
		}
		u.patient = true
		u.pass(ctx, slow)
	}
	result := Result{Started: u.started, Duration: u.o.Now().Sub(u.started)}
	var failures []error
	for _, l := range legs {
		if l.err != nil {
			failures = append(failures, &TargetError{Location: l.Location(), Err: l.err})
		}
		result.Full = result.Full || l.result.Method == MethodFull
		result.Targets = append(result.Targets, l.result)
	}
	return result, errors.Join(failures...)
}

// runPass performs all steps of a backup for the given targets, and records each target's error in
// its targetUpload.
func (u *run) pass(ctx context.Context, legs []*leg) {
	u.begin(StagePreparing, 0, 0)
	timeline := u.surveyAll(ctx, legs)
	u.readEtag(legs)
	for _, l := range alive(legs) {
		u.choose(ctx, l)
	}
	for _, group := range groups(legs) {
		if u.progress.Full = group[0].parent == nil; u.c.Kind == archive.Snapshot {
			u.writeSnapshot(ctx, group, timeline)
		} else {
			u.writeLogical(ctx, group, timeline)
		}
	}
	u.flushLogs(ctx, legs)
	u.noteOutcomes(ctx, legs)
	for _, l := range alive(legs) {
		if u.c.Drill && l.result.Method == MethodFull {
			u.begin(StageDrill, 0, 0)
			if l.err = u.drill(ctx, l.destination, plan.Want{LastFileName: l.result.File}); is[*verify.NoRoomError](l.err) {
				u.begin(StageRetention, 0, 0)
				_ = u.retain(ctx, l) // retention may free the missing space; its errors go into the result
			}
		}
	}
	u.begin(StageRetention, 0, 0)
	startStep(ctx, legs, u.retain).wait(true)
	u.save()
}

// listTargets lists the targets, and returns a timeline that none of them contradicts.
func (u *run) surveyAll(ctx context.Context, legs []*leg) *archive.Timeline {
	timeline := u.timeline()
	var diverged atomic.Bool
	startStep(ctx, legs, func(ctx context.Context, l *leg) (err error) {
		shipping := u.isShipping(l.destination, timeline)
		if l.survey, err = u.Runner.survey(ctx, l.destination, timeline); err != nil {
			return err
		}
		other := u.contradicts(l.survey)
		if err = u.unlessClosed(); err == nil && !shipping {
			other, err = u.diverged(ctx, l.destination, l.survey)
		}
		if other && err == nil {
			diverged.Store(true)
		}
		return err
	}).wait(u.patient)
	if diverged.Load() {
		timeline = u.leave(timeline, wentBack)
		for _, l := range alive(legs) {
			l.survey = &survey{target: l.target, catalog: l.catalog, timeline: timeline}
		}
	}
	return timeline
}

func (u *run) readEtag(legs []*leg) {
	stats, err := u.o.DB.Stats()
	if u.etag = stats.Documents.LastEtag; err != nil {
		fail(legs, err)
	}
}

// chooseMethod decides which kind of backup a target gets, and on which parent it builds.
func (u *run) choose(ctx context.Context, l *leg) {
	if l.parent = l.head(); u.full || l.parent == nil || !u.lockLasts(l.parent.KeepUntil) {
		l.parent = nil
	}
	if l.draft = u.resumable(l); l.draft != nil && l.draft.Manifest.Full() {
		l.parent = nil
	}
	switch {
	case l.parent == nil:
		l.result.Method = MethodFull
	case u.forced || u.c.Kind == archive.Logical:
		l.result.Method = MethodIncremental
	case u.isUnchanged(l):
		u.settleFor(l, MethodUnchanged)
	case l.draft == nil && u.logWillDo(ctx, l):
		u.settleFor(l, MethodLog)
	default:
		l.result.Method = MethodIncremental
	}
}

// finishWithoutFiles fills in the result of an incremental backup that writes no backup files.
func (u *run) settleFor(l *leg, method Method) {
	l.result.Summary = u.summary(&l.parent.Manifest, method)
	l.result.Time = u.started
}

func (u *run) summary(m *archive.Manifest, method Method) Summary {
	s := Summary{Method: method, Folder: m.Folder, File: m.FileName(), Time: m.Time, Duration: u.o.Now().Sub(u.started), Etag: u.etag}
	if m.Documents != nil {
		s.Tx = m.Documents.End.Tx
	}
	return s
}

func (u *run) isUnchanged(l *leg) bool {
	return samePoint(l.parent.Documents.End, u.env.LastCommit()) && u.hasClusterData(l)
}

func samePoint(a, b storage.LogPoint) bool { return a.Tx == b.Tx && a.Hash == b.Hash }

// groupUploads returns the uploads that need backup files, grouped so that the members of a group
// receive identical files.
func groups(legs []*leg) (all [][]*leg) {
	places := map[string]int{}
	for _, l := range alive(legs) {
		if l.result.Method != MethodFull && l.result.Method != MethodIncremental {
			continue
		}
		// The key has the whole manifest and not just its ID, because a resumed backup ends
		// differently in each target.
		var parent *archive.Manifest
		if l.parent != nil {
			parent = &l.parent.Manifest
		}
		key, err := json.Marshal([]any{parent, l.draft})
		if l.err = err; err != nil {
			continue
		}
		if _, ok := places[string(key)]; !ok {
			places[string(key)], all = len(all), append(all, nil)
		}
		all[places[string(key)]] = append(all[places[string(key)]], l)
	}
	return all
}

// newManifest starts the manifest of the backup for one group of uploads.
func (u *run) newManifest(legs []*leg, timeline *archive.Timeline) archive.Manifest {
	m := archive.Manifest{
		Kind: u.c.Kind, Owner: u.owner, Database: u.o.DB.Name(), Node: u.o.NodeTag, ReplicaID: u.o.DB.ID(), Timeline: timeline.Name(),
		Encrypted: u.c.Key != nil, DatabaseEncrypted: timeline.Identity.Encrypted, Continuous: u.c.Continuous,
	}
	now := u.o.Now()
	stamp := now
	// IDs must increase even if the clock goes back, because the newest backup is found by its ID.
	for _, l := range legs {
		if l.newest != nil && stamp.Sub(l.newest.ID.Time()) < time.Millisecond {
			stamp = l.newest.ID.Time().Add(time.Millisecond)
		}
	}
	if parent := legs[0].parent; parent != nil {
		m.Follow(&parent.Manifest, stamp, u.o.Random)
		m.KeepUntil = parent.KeepUntil
	} else {
		m.StartChain(stamp, u.o.Random)
		m.KeepUntil = u.keepUntil(now)
	}
	return m
}

// addSentBytes counts a file that was uploaded and verified. It is called from the goroutines of a
// fanOut.
func (u *run) count(l *leg, bytes int64) {
	u.written.Add(bytes)
	u.mu.Lock()
	defer u.mu.Unlock()
	l.result.SentBytes += bytes
}

// complete records a backup whose manifest has been stored in the target of up.
func (u *run) complete(l *leg, m *archive.Manifest, mark *clusterdata.Mark) {
	method, chainStart := MethodFull, m.Time
	if !m.Full() {
		method, chainStart = MethodIncremental, l.chain[0].Time
	}
	summary := u.summary(m, method)
	u.mu.Lock()
	defer u.mu.Unlock()
	summary.SentBytes, summary.Resumed = l.result.SentBytes, l.result.Resumed
	l.result.Summary, l.memory.Draft, l.memory.Manifest = summary, nil, m.Name()
	if l.timeline != u.memory.Timeline {
		return
	}
	l.setBase(baseOf(m, chainStart))
	l.base.mark = mark
	if m.Documents != nil {
		l.secure(m.Documents.End, m.Time)
	}
	if s := l.shipper; s != nil {
		s.stale, s.bytes = false, 0
		s.settle()
	}
}

func (u *run) noteOutcomes(ctx context.Context, legs []*leg) {
	now := u.o.Now()
	u.mu.Lock()
	for _, l := range legs {
		switch summary := l.result.Summary; {
		case errors.Is(l.err, errLagging):
			continue
		case l.err != nil:
			l.result.Error = l.err.Error()
		case summary.Method == MethodFull:
			l.memory.LastFull, l.memory.Undrilled = &summary, true
		default:
			l.memory.LastIncremental = &summary
		}
		if l.err == nil || ctx.Err() == nil { // a cancellation is not a failure of the target
			l.memory.Error = failing(l.memory.Error, l.err, now)
		}
	}
	u.mu.Unlock()
	u.save()
}

func (u *run) begin(stage Stage, round int, totalBytes int64) {
	u.progress = Progress{Stage: stage, Full: u.progress.Full || u.full && stage == StagePreparing, Round: round, TotalBytes: totalBytes}
	u.advance(0)
}

func (u *run) advance(readBytes int64) {
	u.progress.ReadBytes, u.progress.SentBytes = readBytes, u.written.Load()
	p := u.progress
	u.mu.Lock()
	u.running = &p
	u.mu.Unlock()
	if u.report != nil {
		u.report(p)
	}
}

func (r *Runner) idle() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.running = nil
}
