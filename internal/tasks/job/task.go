package job

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
)

// Task is this node's hold on a task, as its passes use it. Its methods may be called by any number of goroutines.
type Task struct {
	name   state.TaskName
	o      *Options
	claims *batch[state.TaskClaim]
	saves  *batch[state.TaskSave]
	moved  chan struct{} // capacity 1: the progress has changed

	confirmed *confirmation
	etag      atomic.Uint64 // of the definition that the passes serve; 0: the cluster's state has none

	// claiming holds an element while Term claims, so that passes and saves get the same term. It is no mutex, as a claim can take seconds, and who waits for it may give up.
	claiming chan struct{}

	mu       sync.Mutex // guards what follows
	term     uint64     // that this process has claimed; 0: none
	known    uint64     // the term that progress goes on from
	progress Progress
	sequence uint64                   // counts the changes of progress
	saved    uint64                   // the sequence that the cluster has
	saving   *request[state.TaskSave] // the newest save that has progress
	news     chan struct{}            // see nextNews; nil while nobody has asked
	stop     func()                   // ends the passes that run
}

// FencedError reports that this node does not hold a task any more.
type FencedError struct{ Task string }

// Kind implements the fault package's contract.
func (e *FencedError) Kind() fault.Kind { return fault.Unavailable }

func (e *FencedError) Error() string { return fmt.Sprintf("this node no longer owns task %s", e.Task) }

// Position returns where the task stands: where the owner before left it, or where Advance has put it.
func (t *Task) Position() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.progress.Position
}

// Advance says that all up to a position is done. It is saved within saveEvery, and when the task moves.
func (t *Task) Advance(position string) {
	t.change(func(p Progress) Progress {
		p.Position = position
		return p
	})
}

// Count adds to the number of things that are done, for a pass that does not end to tell it. It is saved with the position.
func (t *Task) Count(n int64) {
	now := t.o.Now().UTC()
	t.change(func(p Progress) Progress {
		p.Processed, p.At, p.Failing = p.Processed+n, now, false
		return p
	})
}

// SetDetails keeps a short text that the kind of the task reads, for what all nodes are to tell of it. It is saved with the position, and shares its limit.
func (t *Task) SetDetails(details string) {
	t.change(func(p Progress) Progress {
		p.Details = details
		return p
	})
}

// Details returns what SetDetails has kept, here or on the owner before.
func (t *Task) Details() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.progress.Details
}

// Connected notes that a worker of a subscription was accepted.
func (t *Task) Connected() {
	now := t.o.Now().UTC()
	t.change(func(p Progress) Progress {
		p.ConnectedAt, p.Failing = now, false
		return p
	})
}

// Report says that a pass which goes on is failing, and why. Nil takes that back.
func (t *Task) Report(err error) {
	run, tag := Run{Start: t.o.Now(), Err: err}, t.o.Cluster.Tag()
	t.change(func(p Progress) Progress { return p.after(run, tag) })
}

func (t *Task) change(to func(Progress) Progress) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if next := to(t.progress); next != t.progress {
		t.progress = next
		t.sequence++
		t.ring()
	}
}

func (t *Task) ring() {
	select {
	case t.moved <- struct{}{}:
	default:
	}
}

// Confirm comes before each effect. It returns nil when the leader has confirmed within the last half election timeout that nothing was decided that ends this node's hold. So
// a process that was frozen finds out before it acts. It costs no entry in the log. After a *FencedError the context of the pass has ended.
func (t *Task) Confirm(ctx context.Context) error {
	if s, _ := t.o.Cluster.Changed(); modeOf(s) == byTerm && t.confirmed.age() >= t.o.ElectionTimeout/2 {
		asked := time.Now()
		if err := t.o.Cluster.Barrier(ctx); err != nil {
			return err
		}
		t.confirmed.note(asked)
	}
	if !t.mayRun(t.look()) {
		return t.fence()
	}
	return ctx.Err()
}

// fence ends the passes.
func (t *Task) fence() error {
	t.mu.Lock()
	stop := t.stop
	t.mu.Unlock()
	stop()
	return &FencedError{Task: t.name.Name}
}

// Term returns the fencing number for an effect that must happen once: that of each later owner is higher, and the place of the effect refuses lower ones. It needs cluster
// version 2, to which it raises a node that is alone. Errors: *FencedError, and those of the cluster.
func (t *Task) Term(ctx context.Context) (uint64, error) {
	if term, _ := t.terms(); term != 0 {
		return term, nil
	}
	select {
	case t.claiming <- struct{}{}:
		defer func() { <-t.claiming }()
	case <-ctx.Done():
		return 0, ctx.Err()
	}
	term, after := t.terms()
	if term != 0 {
		return term, nil
	}
	switch v := t.look(); {
	case v.mode == byTerm: // it was claimed before its first pass, and has been released
		return 0, t.fence()
	case v.task.Holder == v.self: // by a claim whose answer was lost
		after = v.task.Term
	}
	term, err := t.propose(ctx, after)
	if err != nil {
		return 0, err
	}
	if term == 0 {
		return 0, t.fence()
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.term, t.known = term, term
	return term, nil
}

func (t *Task) terms() (claimed, known uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.term, t.known
}

// Save returns when the cluster has the position, so that no later owner repeats what is before it. It costs no entry if a save has that already. Errors are those of Term.
func (t *Task) Save(ctx context.Context) error {
	term, err := t.Term(ctx)
	if err != nil {
		return err
	}
	return t.save(ctx, term, false)
}

// save stores the progress in a term, if that is one that this process has claimed.
func (t *Task) save(ctx context.Context, term uint64, release bool) error {
	r, err := t.beginSave(term, release)
	if r == nil {
		return err
	}
	index, err := r.await(ctx)
	if err != nil {
		return err
	}
	if index == 0 {
		return t.fence()
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.saved = max(t.saved, r.item.Sequence)
	return nil
}

// beginSave returns the request that stores the progress, which may be on its way already. It is nil when there is nothing to store.
func (t *Task) beginSave(term uint64, release bool) (r *request[state.TaskSave], err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	save := state.TaskSave{Task: t.name, Term: term, Release: release}
	switch last := t.saving; {
	case t.term != term:
	case !release && t.sequence == t.saved:
		return nil, nil
	case !release && last != nil && last.item.Term == term && last.item.Sequence == t.sequence && !last.hasFailed():
		return last, nil
	case t.sequence > t.saved:
		save.Sequence = t.sequence
		save.Progress, err = t.o.encode(t.name, t.progress)
		if err == nil && len(save.Progress) > state.TaskProgressBytesMax { // the cluster would refuse the saves of other tasks with it
			save.Progress, err = nil, fmt.Errorf("the progress of task %s has more than %d bytes", t.name.Name, state.TaskProgressBytesMax)
		}
		if err != nil && !release {
			return nil, err
		}
	}
	r = t.saves.add(save, len(t.name.Name)+len(save.Progress))
	if len(save.Progress) > 0 {
		t.saving = r
	}
	return r, nil
}

// isSaved tells whether the cluster has all progress.
func (t *Task) isSaved() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.sequence == t.saved
}

// ownedDB is the database as the passes of a task use it: each write is confirmed first.
type ownedDB struct {
	*database.DB
	task *Task
}

func (o *Options) ownedDB() ownedDB { return ownedDB{DB: o.DB, task: o.Task} }

// Do writes unless this node has lost the task.
func (db ownedDB) Do(ctx context.Context, cmd database.Command) error {
	if err := db.task.Confirm(ctx); err != nil {
		return err
	}
	return db.DB.Do(ctx, cmd)
}
