package backup

import (
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
)

// reasonRolledBack is the reason for a new timeline when a target contains commits outside the
// database's history.
const reasonRolledBack = "the database went back to an earlier state"

// currentTimeline returns the timeline to write to. It starts a new one if there is none yet, or if
// the recorded timeline no longer matches the database or the task's configuration.
func (r *Runner) currentTimeline() *archive.Timeline {
	r.mu.Lock()
	tl, kind, keyID := r.state.Timeline, r.state.Kind, r.state.KeyID
	r.mu.Unlock()
	switch {
	case tl == nil:
		return r.startTimeline(tl, "the task began on this node")
	case tl.Owner != r.owner || tl.ReplicaID != r.opts.DB.ID():
		return r.startTimeline(tl, "the database is another replica")
	case tl.Identity != r.env.Identity():
		return r.startTimeline(tl, "the database was compacted")
	case kind != r.config.Kind || keyID != r.config.Key.ID():
		return r.startTimeline(tl, "the task's kind or encryption key was changed")
	}
	return tl
}

// startTimeline starts a timeline that replaces old, and returns it. If another goroutine has
// already replaced old, it returns that goroutine's timeline. No file name of the old timeline is
// reused.
//
// Each target loses its unfinished snapshot (the draft), its safe point and its base backup, so its
// next backup is a full one. For a continuous task, the time until that backup is recorded as a
// gap.
func (r *Runner) startTimeline(old *archive.Timeline, reason string) *archive.Timeline {
	tl := &archive.Timeline{
		Owner: r.owner, Database: r.opts.DB.Name(), Node: r.opts.NodeTag, ReplicaID: r.opts.DB.ID(), Identity: r.env.Identity(),
		Encrypted: r.config.Key != nil, Reason: reason,
	}
	if old == nil {
		tl.Parent = r.restoreOrigin()
	}
	tl.Start(r.opts.Now(), r.opts.Random)
	r.mu.Lock()
	if current := r.state.Timeline; current != old {
		r.mu.Unlock()
		return current
	}
	r.state.Timeline, r.state.Kind, r.state.KeyID = tl, r.config.Kind, r.config.Key.ID()
	for _, d := range r.destinations {
		state := d.state
		if r.config.Continuous && !state.SafeAt.IsZero() {
			state.openGap(Gap{AfterTx: state.Safe.Tx, From: state.SafeAt, Reason: reason})
		}
		state.Draft, state.Safe = nil, storage.LogPoint{}
		d.setBase(nil)
	}
	r.mu.Unlock()
	if reason == reasonRolledBack {
		r.opts.Logger.Warn("the database is older than its backups; a new timeline begins with a full backup", "timeline", tl.Name())
	} else if old != nil {
		r.opts.Logger.Info("a new timeline begins with a full backup", "timeline", tl.Name(), "reason", reason)
	}
	r.saveState()
	return tl
}

// repairTimelineFile writes the timeline file again if the listing shows that it is missing or
// damaged. It only logs a failure, because the log can be restored without the file, and the target
// may not allow a damaged file to be deleted.
func (r *Runner) repairTimelineFile(ctx context.Context, d *destination, listing *targetListing) {
	timeline := listing.timeline
	if log := listing.catalog.Log(timeline.Name()); log == nil || log.Timeline != nil {
		return
	}
	name := timeline.FileName()
	keepUntil := r.keepUntil(r.opts.Now())
	// Put reads an existing file again, so one bad download does not cause its deletion.
	err := timeline.Put(ctx, listing.target, r.config.Key, keepUntil)
	if isErrorType[*archive.DamagedError](err) {
		if err = listing.target.Remove(ctx, name); err == nil {
			err = timeline.Put(ctx, listing.target, r.config.Key, keepUntil)
		}
	}
	if err != nil {
		r.opts.Logger.Warn("cannot repair the timeline file of a backup target", "target", d.Location(), "err", err)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	d.state.Damaged = slices.DeleteFunc(d.state.Damaged, func(damaged string) bool { return damaged == name })
}

// restoreOrigin returns the point from which the database was restored, or nil.
func (r *Runner) restoreOrigin() *archive.Branch {
	record, ok := r.databaseRecord()
	if !ok || record.Restore == nil || record.Restore.From.Timeline == "" {
		return nil
	}
	from := record.Restore.From
	return &archive.Branch{
		DatabaseID: from.DatabaseID, Timeline: from.Timeline,
		Point: storage.LogPoint{Tx: storage.TxID(from.Transaction), Hash: from.Hash, Time: from.Time},
	}
}
