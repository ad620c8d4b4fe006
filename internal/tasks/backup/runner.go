package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/logical"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// Runner does the work of one backup task on one open database. Its methods are safe for concurrent
// use; backups and drills run one at a time.
type Runner struct {
	opts   Options
	config Config
	env    *storage.Env
	// owner identifies this task as the writer of files in a target. It is unrelated to the node
	// that owns the task.
	owner        archive.Owner
	packing      archive.Packing
	limiter      *objstore.Limiter
	destinations []*destination
	// created is when New was called. A target that has never had a safe point counts as
	// unprotected since then.
	created time.Time
	tuning  tuning

	// runMu is held during a backup or a drill.
	runMu  ctxMutex
	saveMu sync.Mutex // held while the state file is written

	mu    sync.Mutex // guards the fields below, and the marked fields of destination and shipper
	state taskState
	// currentProgress is the progress of the running backup, or nil.
	currentProgress *Progress
}

// New returns a Runner for a task. It loads the state that an earlier Runner saved, deletes the
// temporary files that a crash left behind, and releases the holds on journals that the task no
// longer needs. It contacts no target. The caller must call Close.
func New(opts Options, config Config) *Runner {
	if opts.Now == nil {
		opts.Now = time.Now
	}
	if opts.TempFS == nil {
		opts.TempFS = opts.FS
	}
	opts.TempDir = cmp.Or(opts.TempDir, path.Join(opts.Dir, stateDir, "temp"))
	opts.Logger = cmp.Or(opts.Logger, slog.New(slog.DiscardHandler)).With("db", opts.DB.Name(), "task", config.Name)
	config.FullEvery = cmp.Or(config.FullEvery, config.LockFor)
	r := &Runner{
		opts: opts, config: config, env: opts.DB.Env(), owner: archive.Owner{DatabaseID: opts.DB.GroupID(), Task: config.TaskID}, created: opts.Now(),
		runMu: newCtxMutex(), tuning: defaultTuning,
		packing: archive.Packing{Compression: config.Compression, Key: config.Key}, limiter: objstore.NewLimiter(config.BytesPerSecond),
	}
	for _, d := range config.Destinations {
		r.destinations = append(r.destinations, newDestination(d, config.TaskID))
	}
	r.loadState()
	r.removeSpools()
	if err := releaseLogHolds(r.env, func(hold string) bool { return r.isObsoleteHold(hold, config.Continuous) }); err != nil {
		opts.Logger.Warn("cannot release journals that a backup task no longer needs", "err", err)
	}
	return r
}

// isObsoleteHold reports whether the named hold belongs to this task but is no longer needed,
// because the task's definition has changed. There are two kinds of holds: on journals and on
// tombstones. kindInUse is true if the task still uses the kind of this hold; the hold is then
// obsolete only if its target was removed from the task.
func (r *Runner) isObsoleteHold(hold string, kindInUse bool) bool {
	task, ok := parseTaskID(hold)
	return ok && task == r.config.TaskID && !(kindInUse && slices.ContainsFunc(r.destinations, func(d *destination) bool { return d.holdName == hold }))
}

// Close saves the task's state and closes the connections to the targets. All other methods must
// have returned. Journals and tombstones remain held for the task's next Runner.
func (r *Runner) Close() {
	r.saveState()
	for _, d := range r.destinations {
		if err := d.close(); err != nil {
			r.opts.Logger.Debug("cannot close a backup target", "target", d.Location(), "err", err)
		}
	}
}

// Cleanup releases the task's holds in the database and deletes its state file. Call it for a task
// that was deleted or has moved to another node. It does not touch the targets. It may be called
// before or after Close. Anything that it fails to release is left for Sweep.
func (r *Runner) Cleanup() {
	r.saveMu.Lock()
	defer r.saveMu.Unlock()
	r.mu.Lock()
	r.state.discarded = true
	r.mu.Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), stallMax)
	defer cancel()
	if err := Sweep(ctx, r.opts.DB, r.opts.FS, r.opts.Dir, func(task uint64) bool { return task != r.config.TaskID }); err != nil {
		r.opts.Logger.Warn("cannot release the holds and state of a backup task", "err", err)
	}
}

// Sweep releases the holds and deletes the state files of all backup tasks of a database, except
// for the tasks for which keep returns true. dir is the database's directory in fsys. Unlike
// objstore.Target.Sweep, it does not touch any target.
func Sweep(ctx context.Context, db *database.DB, fsys vfs.FS, dir string, keep func(task uint64) bool) error {
	unwanted := func(name string) bool {
		task, ok := parseTaskID(name)
		return ok && !keep(task)
	}
	return errors.Join(releaseLogHolds(db.Env(), unwanted), logical.ReleaseHolds(ctx, db, unwanted), removeStateFiles(fsys, dir, unwanted))
}

// releaseLogHolds releases the holds on env's journals whose names satisfy the predicate.
func releaseLogHolds(env *storage.Env, unwanted func(hold string) bool) (err error) {
	for _, hold := range env.LogHolds() {
		if unwanted(hold) {
			err = errors.Join(err, env.ReleaseLog(hold))
		}
	}
	return err
}

// parseTaskID parses the task ID in the name of a hold or a state file: the digits before the first
// slash or period.
func parseTaskID(name string) (task uint64, ok bool) {
	end := strings.IndexAny(name, "/.")
	task, err := strconv.ParseUint(name[:max(end, 0)], 10, 64)
	return task, err == nil
}

// Status returns the current status of the task. It contacts no target and does not wait for a
// running backup.
func (r *Runner) Status() Status {
	last, now := r.env.LastCommit(), r.opts.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	status := Status{Running: r.currentProgress}
	if timeline := r.state.Timeline; timeline != nil {
		status.Timeline = timeline.Name()
	}
	for _, d := range r.destinations {
		state := d.state
		target := TargetStatus{
			Target: string(d.Kind()), Location: d.Location(), LastFull: state.LastFull, LastIncremental: state.LastIncremental,
			Error: state.Error, SentBytes: d.sentBytes.Load(),
			LastDrill: state.LastDrill, LastProven: state.LastProven, LastVerification: state.LastVerification, Damaged: state.damagedNames(),
		}
		target.LockError = new("")
		if r.config.LockFor > 0 {
			target.LockError = d.lockError.Load()
		}
		if r.config.Continuous {
			target.Log = r.logStatus(d, last, now)
		}
		status.Targets = append(status.Targets, target)
	}
	return status
}

// checkConfig returns an *InvalidError if the Config cannot be used.
func (r *Runner) checkConfig() error {
	switch {
	case len(r.destinations) == 0:
		return &InvalidError{
			Reason: fmt.Sprintf("backup task %q has no target: add a folder, a bucket, a container or an SFTP server", r.config.Name),
		}
	case r.config.Kind != archive.Snapshot && r.config.Kind != archive.Logical:
		return &InvalidError{Reason: fmt.Sprintf("backup task %q has the unknown kind %q", r.config.Name, r.config.Kind)}
	case r.config.Kind == archive.Logical && r.opts.Cluster == nil:
		return &InvalidError{Reason: "a logical backup needs the database's record"}
	case r.config.Continuous && (r.config.Kind != archive.Snapshot || r.config.TaskID == 0):
		return &InvalidError{Reason: "only a schedule of snapshots can have a continuous log"}
	case r.env.Identity().Encrypted && r.config.Key == nil && !r.config.AllowClearText:
		return &InvalidError{Reason: fmt.Sprintf("database %q is encrypted, so its backups need a key", r.opts.DB.Name())}
	}
	return nil
}

// keepUntil returns the end of the object lock for a chain that starts now, or for a log file
// written now. It returns the zero time if the task does not lock files.
//
// Every restore point up to the next full backup needs these files too, and each must be protected
// for LockFor. The lock therefore lasts FullEvery and objectLockMargin longer than LockFor.
func (r *Runner) keepUntil(now time.Time) time.Time {
	if r.config.LockFor == 0 {
		return time.Time{}
	}
	return now.Add(r.config.FullEvery + objectLockMargin + r.config.LockFor).UTC().Truncate(time.Second)
}

// lockSuffices reports whether an object lock that ends at the given time protects a restore point
// taken now for at least LockFor.
func (r *Runner) lockSuffices(until time.Time) bool {
	return r.config.LockFor == 0 || !until.Before(r.opts.Now().Add(r.config.LockFor))
}

// ctxMutex is a mutex whose lock method gives up when its context is done.
type ctxMutex chan struct{}

func newCtxMutex() ctxMutex { return make(ctxMutex, 1) }

func (m ctxMutex) lock(ctx context.Context) error {
	select {
	case m <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (m ctxMutex) unlock() { <-m }

// updateFailure returns the Failure that replaces previous after an attempt with outcome err. It is
// nil after a success, and keeps Since across consecutive failures.
func updateFailure(previous *Failure, err error, now time.Time) *Failure {
	if err == nil {
		return nil
	}
	if previous != nil {
		now = previous.Since
	}
	return &Failure{Message: err.Error(), Since: now}
}
