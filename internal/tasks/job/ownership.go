package job

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// ownershipMode is the rule that determines which node runs a task.
type ownershipMode int

const (
	modeClaimed    ownershipMode = iota // the node has claimed the task and knows a leader
	modeSingleNode                      // the only node; needs no Raft command, so it works even if the log is full
	// the cluster version predates claims; the first reachable member runs the task
	modeFirstLive
)

func currentOwnershipMode(s *state.State) ownershipMode {
	switch {
	case len(s.Nodes) == 1:
		return modeSingleNode
	case s.ClusterVersion() < state.ObserverVersion:
		return modeFirstLive
	}
	return modeClaimed
}

// ownershipView is a snapshot of a task's ownership in the cluster state.
type ownershipView struct {
	mode ownershipMode
	self string // this node's tag
	task state.Task
	// shouldRun is set if this node is the owner, the task is not paused, and outdated is false. In
	// modeFirstLive every node counts as the owner, and runner.runsElsewhere decides for each pass.
	shouldRun      bool
	hasLeader      bool
	heldByLiveNode bool // another node holds the task and is able to release it
	outdated       bool // the definition was changed or deleted, and the Set has not reconciled yet

	// changed is closed when this view may be out of date.
	changed <-chan struct{}
}

func (t *Task) currentView() ownershipView {
	changed := t.nextChange()
	s, _ := t.options.Cluster.Changed()
	v := ownershipView{mode: currentOwnershipMode(s), self: t.options.Cluster.Tag(), changed: changed}
	v.hasLeader, _ = t.options.Cluster.HasLeader()
	d, ok := s.Database(t.options.DB.Name())
	if !ok || d.ID != t.options.DatabaseID {
		return v // the database is about to be closed
	}
	v.task = d.Task(t.name)
	if etag := t.etag.Load(); etag != 0 {
		v.outdated = definitionEtag(d, t.name) != etag
	}
	v.shouldRun = !v.outdated && !v.task.Paused && (v.mode == modeFirstLive || s.TaskOwner(d, v.task).Tag == v.self)
	holder, ok := s.Node(v.task.Holder)
	v.heldByLiveNode = ok && holder.Tag != v.self && !holder.IsAway() && d.Topology.Has(holder.Tag)
	return v
}

// definitionEtag returns the etag of the task's current definition in d. Unlike a document's etag,
// it is a Raft log index: the index of the definition's last change. Only backups, ongoing tasks
// and subscriptions have one.
func definitionEtag(d *state.Database, name state.TaskName) uint64 {
	if name.Kind == state.BackupKind {
		def, _ := d.Backup(name.Name)
		return def.Etag
	}
	if name.IsOngoing() {
		def, _ := d.OngoingTaskByName(name.Name)
		return d.OngoingTaskEtag(def)
	}
	def, _ := d.Subscription(name.Name)
	return def.Etag
}

// wait blocks until v may be out of date, tick fires or ctx is canceled. tick may be nil.
func (v *ownershipView) wait(ctx context.Context, tick <-chan time.Time) {
	select {
	case <-v.changed:
	case <-tick:
	case <-ctx.Done():
	}
}

// mayRun reports whether this node may run passes of the task.
func (t *Task) mayRun(v ownershipView) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if v.mode == modeClaimed {
		return v.shouldRun && v.hasLeader && v.task.Holder == v.self && v.task.Term == t.term
	}
	// The other modes need no claim. The in-memory progress must still belong to the current term,
	// unless this node holds that term. Any other term means that an operator has restarted the
	// task, so the progress is obsolete.
	return v.shouldRun && (v.task.Term == t.progressTerm || v.task.Holder == v.self)
}

// checkOwnership returns the current view, and reports whether this node may run passes according
// to it. A single node claims its task while the passes run, so a view from just before that claim
// has an outdated term. checkOwnership then takes a new view.
func (t *Task) checkOwnership() (v ownershipView, ok bool) {
	for v = t.currentView(); !t.mayRun(v); {
		next := t.currentView()
		if next.task.Term == v.task.Term {
			return v, false
		}
		v = next
	}
	return v, true
}

// runWhileHeld calls run each time this node acquires the task, until ctx is canceled. The context
// passed to run is canceled when the node loses the task. etag is the etag of the definition that
// run executes, or 0 if it has none.
func (t *Task) runWhileHeld(ctx context.Context, etag uint64, run func(context.Context)) {
	t.etag.Store(etag)
	for t.acquire(ctx) {
		heldCtx, stop := context.WithCancel(ctx)
		t.mu.Lock()
		t.stop = stop
		t.mu.Unlock()
		var wg sync.WaitGroup
		wg.Go(func() {
			defer stop()
			for v, ok := t.checkOwnership(); ok && heldCtx.Err() == nil; v, ok = t.checkOwnership() {
				v.wait(heldCtx, nil)
			}
		})
		wg.Go(func() { t.autoSave(heldCtx) })
		run(heldCtx)
		stop()
		wg.Wait()
	}
}

// acquire blocks until passes may begin and returns true, or returns false if ctx is canceled.
// Meanwhile it releases the task if this node holds it but should not run it, and claims it if this
// node should.
func (t *Task) acquire(ctx context.Context) bool {
	var handOverDeadline time.Time // when to stop waiting for the current holder
	for ctx.Err() == nil {
		v := t.currentView()
		if v.shouldRun && v.mode != modeClaimed {
			t.adoptSavedProgress(v.task, 0)
		}
		if !v.shouldRun || !v.heldByLiveNode {
			handOverDeadline = time.Time{}
		} else if handOverDeadline.IsZero() {
			handOverDeadline = time.Now().Add(handOverTimeouts * t.options.ElectionTimeout)
		}
		var err error
		switch {
		case t.mayRun(v):
			return true
		case v.outdated || !v.hasLeader || !v.shouldRun && v.task.Holder != v.self:
			v.wait(ctx, nil)
		case !v.shouldRun:
			err = t.release(ctx, v.task.Term)
		case time.Now().Before(handOverDeadline):
			v.wait(ctx, time.After(time.Until(handOverDeadline)))
		default:
			err = t.claim(ctx, v.task.Term)
		}
		if _, fenced := errors.AsType[*FencedError](err); err != nil && !fenced && ctx.Err() == nil {
			// Wait for the whole timeout even if the cluster state changes, because the failed
			// command may itself have changed it.
			v.changed = nil
			t.options.Logger.Debug("failed to claim or release task", "db", t.options.DB.Name(), "task", t.name.Name, "err", err)
			v.wait(ctx, time.After(t.options.ElectionTimeout))
		}
	}
	return false
}

// claim starts a new term for this node, provided that the task's current term is previousTerm.
func (t *Task) claim(ctx context.Context, previousTerm uint64) error {
	term, err := t.proposeClaim(ctx, previousTerm)
	if err != nil {
		return err
	}
	v := t.currentView() // a view taken after the claim includes the previous holder's last save
	if term == 0 || v.task.Term != term {
		return &FencedError{Task: t.name.Name}
	}
	t.mu.Lock()
	// If the in-memory progress belongs to the previous term, no other node has held the task in
	// between. That progress is then the newest, so carry it over to the new term.
	if t.progressTerm == previousTerm {
		t.progressTerm = term
	}
	t.mu.Unlock()
	t.adoptSavedProgress(v.task, term)
	level := slog.LevelInfo
	if t.name.Kind == state.SubscriptionKind { // there may be thousands of subscriptions
		level = slog.LevelDebug
	}
	t.options.Logger.Log(ctx, level, "task claimed", "db", t.options.DB.Name(), "task", t.name.Name, "term", term)
	return nil
}

// proposeClaim proposes a claim that the cluster accepts only if previousTerm is still the task's
// current term. It returns the new term, or 0 if the claim was rejected.
func (t *Task) proposeClaim(ctx context.Context, previousTerm uint64) (uint64, error) {
	return t.claims.add(state.TaskClaim{Task: t.name, After: previousTerm}, len(t.name.Name)).await(ctx)
}

// release saves the final progress and gives up the task, so that the next owner can start.
func (t *Task) release(ctx context.Context, term uint64) error {
	if err := t.save(ctx, term, true); err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.term = 0
	return nil
}

// adoptSavedProgress replaces the in-memory progress with the saved progress, unless the in-memory
// progress already continues from saved.Term. claimedTerm is saved.Term if this process has just
// claimed that term, and 0 otherwise. It becomes t.term, except that 0 does not erase an earlier
// claim while that term is still current and held.
func (t *Task) adoptSavedProgress(saved state.Task, claimedTerm uint64) {
	progress, err := t.options.decodeProgress(saved)
	t.mu.Lock()
	isNew := saved.Term != t.progressTerm
	if isNew {
		t.progressTerm, t.progress, t.savedSequence = saved.Term, progress, t.sequence
	}
	if isNew || claimedTerm != 0 || saved.Holder == "" {
		t.term = claimedTerm
	}
	t.mu.Unlock()
	if isNew && err != nil {
		t.options.Logger.Warn("task progress is unreadable, starting from the beginning", "db", t.options.DB.Name(), "task", t.name.Name, "err", err)
	}
}

// autoSave saves progress that the passes do not save themselves, at most once per saveInterval,
// until ctx is canceled.
func (t *Task) autoSave(ctx context.Context) {
	var lastAttempt time.Time
	for ctx.Err() == nil {
		changed := t.nextChange()
		s, _ := t.options.Cluster.Changed()
		switch wait := time.Until(lastAttempt.Add(saveInterval)); {
		case t.isSaved():
			select {
			case <-t.dirty:
			case <-ctx.Done():
			}
		case s.ClusterVersion() < state.ObserverVersion:
			// Saving would raise the cluster version and prevent a downgrade, so wait.
			select {
			case <-changed:
			case <-ctx.Done():
			}
		case t.staysUnsaved(ctx, wait):
			lastAttempt = time.Now()
			if err := t.Save(ctx); err != nil && ctx.Err() == nil {
				t.options.Logger.Debug("failed to save task progress", "db", t.options.DB.Name(), "task", t.name.Name, "err", err)
			}
		default:
			lastAttempt = time.Now() // the passes save explicitly; check again after saveInterval
		}
	}
}

// staysUnsaved sleeps for the given duration, and reports whether the progress made before the call
// is still unsaved.
func (t *Task) staysUnsaved(ctx context.Context, wait time.Duration) bool {
	if t.name.Kind == state.SubscriptionKind {
		wait = max(wait, saveGrace)
	}
	t.mu.Lock()
	sequence := t.sequence
	t.mu.Unlock()
	if wait > 0 {
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return false
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.savedSequence < sequence
}

// saveOnClose saves the remaining progress when the database closes, provided that this requires
// neither a claim nor waiting for a leader.
func (t *Task) saveOnClose(ctx context.Context) {
	v := t.currentView()
	t.mu.Lock()
	term := t.term
	t.mu.Unlock()
	if !v.hasLeader || v.task.Holder != v.self || v.task.Term != term {
		return
	}
	if err := t.save(ctx, term, false); err != nil {
		t.options.Logger.Debug("failed to save task progress on close", "db", t.options.DB.Name(), "task", t.name.Name, "err", err)
	}
}
