package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/plan"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// applyRetention runs retention in a target whose backup succeeded: it deletes the old backups and
// log files that the retention rule (Config.Retention) no longer keeps. After a full backup, it
// also deletes the target's incomplete file uploads that are older than partialUploadAgeMax. A
// one-time backup (task ID 0) deletes nothing.
//
// Errors are stored in up.result or only logged, and do not fail the backup, so applyRetention
// always returns nil.
func (r *backupRun) applyRetention(ctx context.Context, up *targetUpload) error {
	if r.config.TaskID == 0 {
		return nil
	}
	if err := r.removeExpired(ctx, up); err != nil {
		up.result.RetentionError = err.Error()
		r.opts.Logger.Warn("cannot apply retention in a backup target", "target", up.Location(), "err", err)
	}
	if up.result.Method == MethodFull {
		if err := up.target.Sweep(ctx, r.opts.Now().Add(-partialUploadAgeMax)); err != nil {
			r.opts.Logger.Debug("cannot remove unfinished uploads from a backup target", "target", up.Location(), "err", err)
		}
	}
	return nil
}

// removeExpired deletes the files that the retention rule no longer keeps. It spares the base
// backup, the backup that last passed a drill, an unfinished snapshot, and pinned backups. A backup
// is pinned while a restore is reading it. Before it deletes anything, removeExpired updates
// targetState.LogSince, so that a later verification does not report the deleted log as missing.
//
// It deletes nothing after a failed drill, unless the drill only lacked disk space.
// (mutation.RemoveAfterFailedDrill is a deliberate bug for mutation testing, which skips this check.)
//
// Finding the pinned backups involves other nodes, so removeExpired first plans without them, and
// plans again with them only if there is something to delete.
func (r *backupRun) removeExpired(ctx context.Context, up *targetUpload) error {
	task := plan.TaskInfo{Owner: r.owner, Timeline: up.timeline.Name()}
	r.mu.Lock()
	state := *up.state
	state.Damaged = slices.Clone(state.Damaged)
	if up.base != nil {
		task.Keep = append(task.Keep, up.base.id)
	}
	r.mu.Unlock()
	if r.config.Drill && state.LastDrill != nil && state.LastDrill.Error != "" && !state.NoRoom && !mutation.Is(mutation.RemoveAfterFailedDrill) {
		return errors.New("nothing is removed until a restore drill passes")
	}
	if state.Proven != "" {
		task.Keep = append(task.Keep, state.Proven)
	}
	if state.Draft != nil {
		task.Keep = append(task.Keep, state.Draft.Manifest.ID)
	}
	catalog := up.catalog
	if up.result.Method == MethodFull || up.result.Method == MethodIncremental {
		var err error
		if catalog, err = archive.ListOwn(ctx, up.target, r.config.Key, r.owner); err != nil {
			return err
		}
	}
	markDamage(catalog, state.Damaged)
	expired := plan.Retain(catalog, r.config.Retention, task, r.opts.Now())
	if len(expired.Remove) > 0 {
		var err error
		if task.Pinned, err = r.pinnedBackups(ctx); err != nil {
			return err
		}
		expired = plan.Retain(catalog, r.config.Retention, task, r.opts.Now())
	}
	up.result.RetentionNotes = expired.Warnings
	if len(expired.Remove) == 0 {
		return nil
	}
	if r.opts.ConfirmOwnership != nil {
		if err := r.opts.ConfirmOwnership(ctx); err != nil {
			return fmt.Errorf("confirm that this node still runs the task: %w", err)
		}
	}
	r.mu.Lock()
	up.state.LogSince = maxTime(up.state.LogSince, r.logRetentionStart())
	r.mu.Unlock()
	return r.removeAll(ctx, up, expired.Remove, task.Pinned)
}

// removeAll carries out the removals, each of which is a group of files to delete. pinned lists the
// backups that were pinned when the removals were planned, so no removal includes a file of those
// backups. Removing can take a long time, so removeAll stops when a restore pins any other backup;
// the next run of retention continues.
func (r *backupRun) removeAll(ctx context.Context, up *targetUpload, removals []plan.Removal, pinned []archive.ID) error {
	for i, removal := range removals {
		if i > 0 {
			current, err := r.pinnedBackups(ctx)
			if err != nil {
				return err
			}
			if slices.ContainsFunc(current, func(id archive.ID) bool { return !slices.Contains(pinned, id) }) {
				return errors.New("a restore has begun to read a backup of this task")
			}
		}
		if err := r.remove(ctx, up, removal); err != nil {
			return err
		}
	}
	return nil
}

// pinnedBackups returns the backups of this task that restores in this cluster are reading, on any
// node.
func (r *Runner) pinnedBackups(ctx context.Context) ([]archive.ID, error) {
	ids := r.backupsBeingRestored()
	if r.opts.PinnedBackups != nil {
		more, err := r.opts.PinnedBackups(ctx)
		if err != nil {
			return nil, fmt.Errorf("nothing is removed while a restore may be reading it: %w", err)
		}
		ids = append(ids, more...)
	}
	return slices.DeleteFunc(ids, func(id archive.ID) bool { return id == "" || !id.BelongsTo(r.owner) }), nil
}

// backupsBeingRestored returns the backups that the cluster state names for restores of whole
// databases. Unlike the results of Options.PinnedBackups, these are also known for nodes that are
// unreachable or run an older build.
func (r *Runner) backupsBeingRestored() (ids []archive.ID) {
	if r.opts.Cluster == nil {
		return nil
	}
	for d := range r.opts.Cluster.State().Databases() {
		if d.IsRestoring() {
			ids = append(ids, archive.ID(d.Restore.Backup))
		}
	}
	return ids
}

// markDamage adds damage that was found by reading files to a catalog, so that retention does not
// keep a damaged chain in place of an intact one. The names of the damaged files must be sorted.
func markDamage(c *archive.Catalog, damaged []string) {
	if len(damaged) == 0 {
		return
	}
	for _, b := range c.Backups {
		for _, o := range append(b.Objects(), b.File) {
			if _, found := slices.BinarySearch(damaged, o.Name); found {
				b.Faults = append(b.Faults, &archive.DamagedError{Name: o.Name, Damage: archive.Changed})
			}
		}
	}
}

// remove deletes the files of one removal in order. It stops at the first file that cannot be
// deleted, because that file (a manifest, for example) still depends on the files after it. A
// deletion that the target refuses is recorded in the result, and is not an error.
func (r *backupRun) remove(ctx context.Context, up *targetUpload, removal plan.Removal) error {
	for i, name := range removal.Files {
		err := up.target.Remove(ctx, name)
		if isErrorType[*objstore.RefusedError](err) {
			if up.result.RefusedCount += len(removal.Files) - i; len(up.result.Refused) < reportedNamesMax {
				up.result.Refused = append(up.result.Refused, fmt.Sprintf("%s: %v", removal.What, err))
			}
			return nil
		} else if err != nil {
			return err
		}
		up.result.Removed++
		r.mu.Lock()
		up.state.Damaged = slices.DeleteFunc(up.state.Damaged, func(damaged string) bool { return damaged == name })
		r.mu.Unlock()
		// Check that the first file is really gone. A target that only pretends to delete a
		// manifest would be left with a backup that lacks its files.
		if i == 0 && len(removal.Files) > 1 {
			if exists, err := archive.Exists(ctx, up.target, name); err != nil {
				return err
			} else if exists {
				return fmt.Errorf("%q is still there after it was removed", name)
			}
		}
	}
	return nil
}
