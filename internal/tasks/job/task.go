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

// Task is the handle through which passes use this node's ownership of a task. It is safe for
// concurrent use.
type Task struct {
	name    state.TaskName
	options *Options
	claims  *batcher[state.TaskClaim]
	saves   *batcher[state.TaskSave]
	dirty   chan struct{} // signals that the progress has changed; capacity 1

	// confirmation is shared by all tasks of the Set. See Confirm.
	confirmation *confirmation
	etag         atomic.Uint64 // etag of the definition that the passes execute; 0 if it has none

	// claimSem is a semaphore that the method Term holds during a claim, so that passes and saves
	// get the same term. It is not a mutex because a claim can take seconds, and a waiter must be
	// able to give up.
	claimSem chan struct{}

	mu            sync.Mutex // guards the fields below
	term          uint64     // the term that this process has claimed; 0 if none
	progressTerm  uint64     // the term whose saved progress the progress field is based on
	progress      Progress
	failures      int64                    // see Set.Failures
	sequence      uint64                   // incremented on each change of progress
	savedSequence uint64                   // the latest sequence that the cluster has committed
	lastSave      *request[state.TaskSave] // the latest save that carries progress
	changed       chan struct{}            // see nextChange; nil if there are no waiters
	stop          func()                   // cancels the running passes
}

// FencedError reports that this node no longer holds a task.
type FencedError struct{ Task string }

func (e *FencedError) Kind() fault.Kind { return fault.Unavailable }

func (e *FencedError) Error() string { return fmt.Sprintf("this node no longer owns task %s", e.Task) }

// Position returns the task's current position: the last one passed to Advance, or else the one
// that the previous owner saved.
func (t *Task) Position() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.progress.Position
}

// Advance records that all work up to position is done. The position is saved within saveInterval,
// and when the task moves to another node.
func (t *Task) Advance(position string) {
	t.update(func(p Progress) Progress {
		p.Position = position
		return p
	})
}

// AddProcessed adds n to the number of processed items. It is for long-running passes, which cannot
// return that number. The count is saved with the position.
func (t *Task) AddProcessed(n int64) {
	now := t.options.Now().UTC()
	t.update(func(p Progress) Progress {
		p.Processed, p.At, p.Failing = p.Processed+n, now, false
		return p
	})
}

// SetDetails stores a short, kind-specific string that all nodes report in the task's status. It is
// saved with the position, and counts toward the limit on the encoded progress,
// state.TaskProgressBytesMax.
func (t *Task) SetDetails(details string) {
	t.update(func(p Progress) Progress {
		p.Details = details
		return p
	})
}

// Details returns the string last passed to SetDetails, on this node or on the previous owner.
func (t *Task) Details() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.progress.Details
}

// Connected records that a subscription has accepted a worker.
func (t *Task) Connected() {
	now := t.options.Now().UTC()
	t.update(func(p Progress) Progress {
		p.ConnectedAt, p.Failing = now, false
		return p
	})
}

// Report marks a pass that is still running as failing with err. A nil err clears the mark.
func (t *Task) Report(err error) {
	run, tag := Run{Start: t.options.Now(), Err: err}, t.options.Cluster.Tag()
	t.update(func(p Progress) Progress { return p.withRun(run, tag) })
}

// update replaces the in-memory progress with the result of fn. If that changes it, the progress
// counts as unsaved, and autoSave is woken.
func (t *Task) update(fn func(Progress) Progress) {
	t.mu.Lock()
	defer t.mu.Unlock()
	next := fn(t.progress)
	// A failure that continues from before a restart is the first one of this process.
	isCounted := t.failures > 0 && t.progress.Failing && next.LastError.cause() == t.progress.LastError.cause()
	if next.Failing && !isCounted {
		t.failures++
	}
	if next != t.progress {
		t.progress = next
		t.sequence++
		t.notifyDirty()
	}
}

func (t *Task) notifyDirty() {
	select {
	case t.dirty <- struct{}{}:
	default:
	}
}

// Confirm checks that this node may still run the task. A pass must call it before each side
// effect. In modeClaimed, it returns nil only if the leader has confirmed, within the last half
// election timeout, that no committed entry ends this node's ownership. A process that was frozen
// thus notices before it acts. In the other modes, Confirm checks only this node's copy of the
// cluster state.
//
// Confirm adds no entry to the Raft log. If it returns a *FencedError, the pass's context has been
// canceled.
func (t *Task) Confirm(ctx context.Context) error {
	if s, _ := t.options.Cluster.Changed(); currentOwnershipMode(s) == modeClaimed && t.confirmation.age() >= t.options.ElectionTimeout/2 {
		start := time.Now()
		if err := t.options.Cluster.Barrier(ctx); err != nil {
			return err
		}
		t.confirmation.record(start)
	}
	if _, ok := t.checkOwnership(); !ok {
		return t.fence()
	}
	return ctx.Err()
}

// fence cancels the running passes and returns a *FencedError.
func (t *Task) fence() error {
	t.mu.Lock()
	stop := t.stop
	t.mu.Unlock()
	stop()
	return &FencedError{Task: t.name.Name}
}

// Term returns a fencing token for side effects that must happen only once. Every later owner gets
// a higher term, so the target system can reject lower ones.
//
// If the task has run without a claim so far, as on a single node, Term claims it. Claims require
// the cluster version state.ObserverVersion, so on a single node Term raises a lower version. It
// returns a *FencedError or an error from the cluster.
func (t *Task) Term(ctx context.Context) (uint64, error) {
	if term, _ := t.terms(); term != 0 {
		return term, nil
	}
	select {
	case t.claimSem <- struct{}{}:
		defer func() { <-t.claimSem }()
	case <-ctx.Done():
		return 0, ctx.Err()
	}
	term, previousTerm := t.terms()
	if term != 0 {
		return term, nil
	}
	switch v := t.currentView(); {
	case v.mode == modeClaimed:
		// in this mode the task was claimed before its first pass, so a term of 0 means that it has
		// been released since
		return 0, t.fence()
	case v.task.Holder == v.self: // an earlier claim succeeded, but its response was lost
		previousTerm = v.task.Term
	}
	term, err := t.proposeClaim(ctx, previousTerm)
	if err != nil {
		return 0, err
	}
	if term == 0 {
		return 0, t.fence()
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.term, t.progressTerm = term, term
	return term, nil
}

func (t *Task) terms() (term, progressTerm uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.term, t.progressTerm
}

// Save blocks until the cluster has committed the current position, so that no later owner repeats
// the work before it. It adds no Raft entry if an earlier save covers the position. It returns the
// same errors as Term.
func (t *Task) Save(ctx context.Context) error {
	term, err := t.Term(ctx)
	if err != nil {
		return err
	}
	return t.save(ctx, term, false)
}

// save commits a save for term, and releases the task if release is set. The save carries the
// progress only if this process claimed that term.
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
	t.savedSequence = max(t.savedSequence, r.item.Sequence)
	return nil
}

// beginSave returns a request that saves the progress, which may already be in flight. It returns
// nil if there is nothing to save. If this process has not claimed term, the request carries no
// progress. A release always gets a new request, and proceeds without the progress if that cannot
// be encoded or is too large.
func (t *Task) beginSave(term uint64, release bool) (r *request[state.TaskSave], err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	save := state.TaskSave{Task: t.name, Term: term, Release: release}
	switch last := t.lastSave; {
	case t.term != term:
	case !release && t.sequence == t.savedSequence:
		return nil, nil
	case !release && last != nil && last.item.Term == term && last.item.Sequence == t.sequence && !last.hasFailed():
		return last, nil
	case t.sequence > t.savedSequence:
		save.Sequence = t.sequence
		save.Progress, err = t.options.encodeProgress(t.name, t.progress)
		// Check the size here, because otherwise the cluster would reject the whole batch,
		// including other tasks' saves.
		if err == nil && len(save.Progress) > state.TaskProgressBytesMax {
			save.Progress, err = nil, fmt.Errorf("the progress of task %s has more than %d bytes", t.name.Name, state.TaskProgressBytesMax)
		}
		if err != nil && !release {
			return nil, err
		}
	}
	r = t.saves.add(save, len(t.name.Name)+len(save.Progress))
	if len(save.Progress) > 0 {
		t.lastSave = r
	}
	return r, nil
}

// isSaved reports whether the cluster has the latest progress.
func (t *Task) isSaved() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.sequence == t.savedSequence
}

// ownedDB wraps a database for the passes of a task. It confirms ownership before each write.
type ownedDB struct {
	*database.DB
	task *Task
}

func (o *Options) ownedDB() ownedDB { return ownedDB{DB: o.DB, task: o.Task} }

// Do runs cmd unless this node has lost the task.
func (db ownedDB) Do(ctx context.Context, cmd database.Command) error {
	if err := db.task.Confirm(ctx); err != nil {
		return err
	}
	return db.DB.Do(ctx, cmd)
}
