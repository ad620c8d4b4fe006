package job

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// mode says what makes a node the one that runs a task.
type mode int

const (
	byTerm    mode = iota // it has claimed the task, and has a leader
	alone                 // there is no other node. It needs no decision, so it works when the log has no room
	firstLive             // the cluster's version has no claims: it is the first member that it can reach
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

// view is what the cluster says about a task at one moment.
type view struct {
	mode      mode
	self      string // tag of this node
	task      state.Task
	wanted    bool // this node is the owner, and the task is not paused
	hasLeader bool
	awaited   bool // another node holds it, and can release it
	outdated  bool // its definition was changed or deleted, and the Set follows in a moment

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

// wait returns when v may be out of date, or at a tick; nil never ticks.
func (v *view) wait(ctx context.Context, tick <-chan time.Time) {
	select {
	case <-v.changed:
	case <-tick:
	case <-ctx.Done():
	}
}

// mayRun tells whether passes may go on.
func (t *Task) mayRun(v view) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if v.mode == byTerm {
		return v.wanted && v.hasLeader && v.task.Holder == v.self && v.task.Term == t.term
	}
	return v.wanted && (v.task.Term == t.known || v.task.Holder == v.self) // else it was restarted
}

// own calls run whenever this node holds the task, until ctx ends. The context of run ends with the hold. etag is that of the subscription or schedule which run serves, or 0.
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

// await returns true when passes may begin, and false when ctx has ended. On its way it releases a task that this node is not to run, and claims one that it is.
func (t *Task) await(ctx context.Context) bool {
	var patience time.Time // until when the holder is waited for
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
			v.changed = nil // a command that fails is a change, too
			t.o.Logger.Debug("a task is not claimed or released yet", "db", t.o.DB.Name(), "task", t.name.Name, "err", err)
			v.wait(ctx, time.After(t.o.ElectionTimeout))
		}
	}
	return false
}

// claim begins a term after the one that is known.
func (t *Task) claim(ctx context.Context, after uint64) error {
	term, err := t.propose(ctx, after)
	if err != nil {
		return err
	}
	v := t.look() // has the last save of the holder before
	if term == 0 || v.task.Term != term {
		return &FencedError{Task: t.name.Name}
	}
	t.mu.Lock()
	if t.known == after { // nobody else has had it since, so the progress here is the newest
		t.known = term
	}
	t.mu.Unlock()
	t.adopt(v.task, term)
	level := slog.LevelInfo
	if t.name.Kind == state.SubscriptionKind { // there may be thousands
		level = slog.LevelDebug
	}
	t.o.Logger.Log(ctx, level, "task claimed", "db", t.o.DB.Name(), "task", t.name.Name, "term", term)
	return nil
}

// propose asks for the term after a known one, and returns it; 0 when that is refused.
func (t *Task) propose(ctx context.Context, after uint64) (uint64, error) {
	return t.claims.add(state.TaskClaim{Task: t.name, After: after}, len(t.name.Name)).await(ctx)
}

// release saves the last progress, and lets the next owner begin.
func (t *Task) release(ctx context.Context, term uint64) error {
	if err := t.save(ctx, term, true); err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.term = 0
	return nil
}

// adopt takes over the progress of a term that is new here. claimed is that term if this process holds it, else 0.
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
		t.o.Logger.Warn("a task starts from the beginning, as its progress is unreadable", "db", t.o.DB.Name(), "task", t.name.Name, "err", err)
	}
}

// keepSaved saves the progress that no pass saves, once in saveEvery at most, until ctx ends.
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
		case s.ClusterVersion() < state.ObserverVersion: // no reason to raise it: that would end the way back to an older build
			select {
			case <-changed:
			case <-ctx.Done():
			}
		case t.isLeftUnsaved(ctx, wait):
			tried = time.Now()
			if err := t.Save(ctx); err != nil && ctx.Err() == nil {
				t.o.Logger.Debug("the progress of a task is not saved yet", "db", t.o.DB.Name(), "task", t.name.Name, "err", err)
			}
		default:
			tried = time.Now() // the passes save by themselves: look again in saveEvery
		}
	}
}

// isLeftUnsaved waits, and tells whether the progress from before is still not saved.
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

// saveLast stores what is unsaved when the database closes, if that needs no claim and no wait for a leader.
func (t *Task) saveLast(ctx context.Context) {
	v := t.look()
	t.mu.Lock()
	term := t.term
	t.mu.Unlock()
	if !v.hasLeader || v.task.Holder != v.self || v.task.Term != term {
		return
	}
	if err := t.save(ctx, term, false); err != nil {
		t.o.Logger.Debug("the last progress of a task is not saved", "db", t.o.DB.Name(), "task", t.name.Name, "err", err)
	}
}
