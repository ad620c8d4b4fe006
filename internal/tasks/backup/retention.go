package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/storage/planted"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/plan"
	"github.com/rookerydb/rookery/internal/tasks/backup/target"
)

// applyRetention applies the retention rule in a target whose backup succeeded. Errors go into the
// result and do not fail the backup, so it always returns nil.
func (u *run) retain(ctx context.Context, l *leg) error {
	if u.c.TaskID == 0 {
		return nil
	}
	if err := u.removeExpired(ctx, l); err != nil {
		l.result.RetentionError = err.Error()
		u.o.Logger.Warn("cannot apply retention in a backup target", "target", l.Location(), "err", err)
	}
	if l.result.Method == MethodFull {
		if err := l.target.Sweep(ctx, u.o.Now().Add(-sweepAfter)); err != nil {
			u.o.Logger.Debug("cannot remove unfinished uploads from a backup target", "target", l.Location(), "err", err)
		}
	}
	return nil
}

func (u *run) removeExpired(ctx context.Context, l *leg) error {
	own := plan.Own{Owner: u.owner, Timeline: l.timeline.Name()}
	u.mu.Lock()
	m := *l.memory
	m.Damaged = slices.Clone(m.Damaged)
	if l.base != nil {
		own.Keep = append(own.Keep, l.base.id)
	}
	u.mu.Unlock()
	if u.c.Drill && m.LastDrill != nil && m.LastDrill.Error != "" && !m.NoRoom && !planted.Is(planted.RetainUnproven) {
		return errors.New("nothing is removed until a restore drill passes")
	}
	if m.Proven != "" {
		own.Keep = append(own.Keep, m.Proven)
	}
	if m.Draft != nil {
		own.Keep = append(own.Keep, m.Draft.Manifest.ID)
	}
	catalog := l.catalog
	if l.result.Method == MethodFull || l.result.Method == MethodIncremental {
		var err error
		if catalog, err = archive.ListOwn(ctx, l.target, u.c.Key, u.owner); err != nil {
			return err
		}
	}
	markDamage(catalog, m.Damaged)
	expired := plan.Retain(catalog, u.c.Retention, own, u.o.Now())
	if len(expired.Remove) > 0 {
		var err error
		if own.Read, err = u.pinned(ctx); err != nil {
			return err
		}
		expired = plan.Retain(catalog, u.c.Retention, own, u.o.Now())
	}
	l.result.RetentionNotes = expired.Warnings
	if len(expired.Remove) == 0 {
		return nil
	}
	if u.o.Confirm != nil {
		if err := u.o.Confirm(ctx); err != nil {
			return fmt.Errorf("confirm that this node still runs the task: %w", err)
		}
	}
	u.mu.Lock()
	l.memory.LogSince = later(l.memory.LogSince, u.logSince())
	u.mu.Unlock()
	return u.removeAll(ctx, l, expired.Remove, own.Read)
}

// removeAll carries out removals that were planned to spare the pinned backups. That can take a
// long time, so it stops when a restore pins another backup; the next run of retention continues.
func (u *run) removeAll(ctx context.Context, l *leg, removals []plan.Removal, pinned []archive.ID) error {
	for i, removal := range removals {
		if i > 0 {
			now, err := u.pinned(ctx)
			if err != nil {
				return err
			}
			if slices.ContainsFunc(now, func(id archive.ID) bool { return !slices.Contains(pinned, id) }) {
				return errors.New("a restore has begun to read a backup of this task")
			}
		}
		if err := u.remove(ctx, l, removal); err != nil {
			return err
		}
	}
	return nil
}

// pinned returns the backups of this task that restores in this cluster are reading, on any node.
func (r *Runner) pinned(ctx context.Context) ([]archive.ID, error) {
	ids := r.beingRestored()
	if r.o.Pinned != nil {
		more, err := r.o.Pinned(ctx)
		if err != nil {
			return nil, fmt.Errorf("nothing is removed while a restore may be reading it: %w", err)
		}
		ids = append(ids, more...)
	}
	return slices.DeleteFunc(ids, func(id archive.ID) bool { return id == "" || !id.IsOf(r.owner) }), nil
}

// beingRestored returns the backups that the cluster state names for restores of whole databases.
// Unlike pins, these are also known for nodes that are unreachable or run an older build.
func (r *Runner) beingRestored() (ids []archive.ID) {
	if r.o.Cluster == nil {
		return nil
	}
	for d := range r.o.Cluster.State().Databases() {
		if d.IsRestoring() {
			ids = append(ids, archive.ID(d.Restore.Backup))
		}
	}
	return ids
}

// markDamage adds damage that was found by reading files to a catalog, so that retention does not
// keep a damaged chain in place of an intact one. damaged must be sorted.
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
// deleted, because that file still needs the ones after it.
func (u *run) remove(ctx context.Context, l *leg, removal plan.Removal) error {
	for i, name := range removal.Files {
		err := l.target.Remove(ctx, name)
		if is[*target.RefusedError](err) {
			if l.result.RefusedCount += len(removal.Files) - i; len(l.result.Refused) < namesShown {
				l.result.Refused = append(l.result.Refused, fmt.Sprintf("%s: %v", removal.What, err))
			}
			return nil
		} else if err != nil {
			return err
		}
		l.result.Removed++
		u.mu.Lock()
		l.memory.Damaged = slices.DeleteFunc(l.memory.Damaged, func(damaged string) bool { return damaged == name })
		u.mu.Unlock()
		// Check that the first file is really gone. A target that only pretends to delete a
		// manifest would be left with a backup that lacks its files.
		if i == 0 && len(removal.Files) > 1 {
			if there, err := archive.Exists(ctx, l.target, name); err != nil {
				return err
			} else if there {
				return fmt.Errorf("%q is still there after it was removed", name)
			}
		}
	}
	return nil
}
