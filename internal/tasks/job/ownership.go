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
type mode int

const (
	byTerm    mode = iota // the node has claimed the task and knows a leader
	alone                 // the only node; needs no Raft command, so it works even if the log is full
	firstLive             // the cluster version predates claims; the first reachable member runs the task
)

func modeOf(s *state.State) mode {
	switch {
	case len(s.Nodes) == 1:
		return alone
	case s.ClusterVersion() < state.ObserverVersion:
		return firstLive
	}
	return byTerm
}

// ownershipView is a snapshot of what the cluster state says about a task.
type view struct {
	mode      mode
	self      string // this node's tag
	task      state.Task
	wanted    bool // this node is the owner, and the task is not paused
	hasLeader bool
	awaited   bool // another node holds the task and is able to release it
	outdated  bool // the definition was changed or deleted, and the Set has not reconciled yet

	changed <-chan struct{}
}

func (t *Task) look() view {
	changed := t.nextNews()
	s, _ := t.o.Cluster.Changed()
	v := view{mode: modeOf(s), self: t.o.Cluster.Tag(), changed: changed}
	v.hasLeader, _ = t.o.Cluster.HasLeader()
	d, ok := s.Database(t.o.DB.Name())
	if !ok || d.ID != t.o.DatabaseID {
		return v // the database is about to be closed
	}
	v.task = d.Task(t.name)
	if etag := t.etag.Load(); etag != 0 {
		v.outdated = etagIn(d, t.name) != etag
	}
	v.wanted = !v.outdated && !v.task.Paused && (v.mode == firstLive || s.TaskOwner(d, v.task).Tag == v.self)
	holder, ok := s.Node(v.task.Holder)
	v.awaited = ok && holder.Tag != v.self && !holder.IsAway() && d.Topology.Has(holder.Tag)
	return v
}

func etagIn(d *state.Database, name state.TaskName) uint64 {
	if name.Kind == state.BackupKind {
		def, _ := d.Backup(name.Name)
		return def.Etag
	}
	if name.IsOngoing() {
		def, _ := d.OngoingByName(name.Name)
		return d.OngoingEtag(def)
	}
	def, _ := d.Subscription(name.Name)
	return def.Etag
}

// wait blocks until v may be out of date, tick fires or ctx is canceled. tick may be nil.
func (v *view) wait(ctx context.Context, tick <-chan time.Time) {
	select {
	case <-v.changed:
	case <-tick:
	case <-ctx.Done():
	}
}

// mayRun reports whether this node may run passes of the task.
func (t *Task) mayRun(v view) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if v.mode == byTerm {
		return v.wanted && v.hasLeader && v.task.Holder == v.self && v.task.Term == t.term
	}
	return v.wanted && (v.task.Term == t.known || v.task.Holder == v.self) // otherwise the task was restarted
}

// runWhileHeld calls run each time this node acquires the task, until ctx is canceled. The context
// passed to run is canceled when the node loses the task. etag is the etag of the definition that
// run executes, or 0 if it has none.
func (t *Task) own(ctx context.Context, etag uint64, run func(context.Context)) {
	t.etag.Store(etag)
	for t.await(ctx) {
		held, stop := context.WithCancel(ctx)
		t.mu.Lock()
		t.stop = stop
		t.mu.Unlock()
		var helpers sync.WaitGroup
		helpers.Go(func() {
			defer stop()
			for v := t.look(); held.Err() == nil && t.mayRun(v); v = t.look() {
				v.wait(held, nil)
			}
		})
		helpers.Go(func() { t.keepSaved(held) })
		run(held)
		stop()
		helpers.Wait()
	}
}

// acquire blocks until passes may begin and returns true, or returns false if ctx is canceled.
// Meanwhile it releases the task if this node holds it but should not run it, and claims it if this
// node should.
func (t *Task) await(ctx context.Context) bool {
	var patience time.Time // when to stop waiting for the current holder
	for ctx.Err() == nil {
		v := t.look()
		if v.wanted && v.mode != byTerm {
			t.adopt(v.task, 0)
		}
		if !v.wanted || !v.awaited {
			patience = time.Time{}
		} else if patience.IsZero() {
			patience = time.Now().Add(handOverTimeouts * t.o.ElectionTimeout)
		}
		var err error
		switch {
		case t.mayRun(v):
			return true
		case v.outdated || !v.hasLeader || !v.wanted && v.task.Holder != v.self:
			v.wait(ctx, nil)
		case !v.wanted:
			err = t.release(ctx, v.task.Term)
		case time.Now().Before(patience):
			v.wait(ctx, time.After(time.Until(patience)))
		default:
			err = t.claim(ctx, v.task.Term)
		}
		if _, overtaken := errors.AsType[*FencedError](err); err != nil && !overtaken && ctx.Err() == nil {
			v.changed = nil // back off fully: the failed command may itself have changed the state
			t.o.Logger.Debug("failed to claim or release task", "db", t.o.DB.Name(), "task", t.name.Name, "err", err)
			v.wait(ctx, time.After(t.o.ElectionTimeout))
		}
	}
	return false
}

// claim starts a new term for this node, provided that the task's current term is after.
func (t *Task) claim(ctx context.Context, after uint64) error {
	term, err := t.propose(ctx, after)
	if err != nil {
		return err
	}
	v := t.look() // includes the previous holder's last save
	if term == 0 || v.task.Term != term {
		return &FencedError{Task: t.name.Name}
	}
	t.mu.Lock()
	if t.known == after { // no other node held the task in between, so the local progress is the newest
		t.known = term
	}
	t.mu.Unlock()
	t.adopt(v.task, term)
	level := slog.LevelInfo
	if t.name.Kind == state.SubscriptionKind { // there may be thousands of subscriptions
		level = slog.LevelDebug
	}
	t.o.Logger.Log(ctx, level, "task claimed", "db", t.o.DB.Name(), "task", t.name.Name, "term", term)
	return nil
}

// proposeClaim proposes a claim that succeeds the given term. It returns the new term, or 0 if the
// claim was rejected.
func (t *Task) propose(ctx context.Context, after uint64) (uint64, error) {
	return t.claims.add(state.TaskClaim{Task: t.name, After: after}, len(t.name.Name)).await(ctx)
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

// adopt loads the saved progress if its term is new to this process. claimed is that term if this
// process holds it, and 0 otherwise.
func (t *Task) adopt(saved state.Task, claimed uint64) {
	progress, err := t.o.decode(saved)
	t.mu.Lock()
	isNew := saved.Term != t.known
	if isNew {
		t.known, t.progress, t.saved = saved.Term, progress, t.sequence
	}
	if isNew || claimed != 0 || saved.Holder == "" {
		t.term = claimed
	}
	t.mu.Unlock()
	if isNew && err != nil {
		t.o.Logger.Warn("task progress is unreadable, starting from the beginning", "db", t.o.DB.Name(), "task", t.name.Name, "err", err)
	}
}

// autoSave saves progress that the passes do not save themselves, at most once per saveInterval,
// until ctx is canceled.
func (t *Task) keepSaved(ctx context.Context) {
	var tried time.Time
	for ctx.Err() == nil {
		changed := t.nextNews()
		s, _ := t.o.Cluster.Changed()
		switch wait := time.Until(tried.Add(saveEvery)); {
		case t.isSaved():
			select {
			case <-t.moved:
			case <-ctx.Done():
			}
		case s.ClusterVersion() < state.ObserverVersion:
			// Saving would raise the cluster version and prevent a downgrade, so wait.
			select {
			case <-changed:
			case <-ctx.Done():
			}
		case t.isLeftUnsaved(ctx, wait):
			tried = time.Now()
			if err := t.Save(ctx); err != nil && ctx.Err() == nil {
				t.o.Logger.Debug("failed to save task progress", "db", t.o.DB.Name(), "task", t.name.Name, "err", err)
			}
		default:
			tried = time.Now() // the passes save explicitly; check again after saveInterval
		}
	}
}

// staysUnsaved sleeps for wait, and reports whether the progress made before the call is still
// unsaved.
func (t *Task) isLeftUnsaved(ctx context.Context, wait time.Duration) bool {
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
	return t.saved < sequence
}

// saveOnClose saves the remaining progress when the database closes, provided that this requires
// neither a claim nor waiting for a leader.
func (t *Task) saveLast(ctx context.Context) {
	v := t.look()
	t.mu.Lock()
	term := t.term
	t.mu.Unlock()
	if !v.hasLeader || v.task.Holder != v.self || v.task.Term != term {
		return
	}
	if err := t.save(ctx, term, false); err != nil {
		t.o.Logger.Debug("failed to save task progress on close", "db", t.o.DB.Name(), "task", t.name.Name, "err", err)
	}
}
