package backup

import (
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
)

// reasonRolledBack is the reason for a new timeline when a target has commits that are not in the
// database's history.
const reasonRolledBack = "the database went back to an earlier state"

// currentTimeline returns the timeline to write to. It starts a new one if the last no longer
// matches the database or the task.
func (r *Runner) currentTimeline() *archive.Timeline {
	r.mu.Lock()
	tl, kind, keyID := r.state.Timeline, r.state.Kind, r.state.KeyID
	r.mu.Unlock()
	switch {
	case tl == nil:
		return r.startTimeline(tl, "the task began on this node")
	case tl.Owner != r.owner || tl.ReplicaID != r.o.DB.ID():
		return r.startTimeline(tl, "the database is another replica")
	case tl.Identity != r.env.Identity():
		return r.startTimeline(tl, "the database was compacted")
	case kind != r.c.Kind || keyID != r.c.Key.ID():
		return r.startTimeline(tl, "the task's kind or encryption key was changed")
	}
	return tl
}

// startTimeline starts a timeline that replaces old, and returns it. If another goroutine has
// already replaced old, it returns that goroutine's timeline. No file name of the old timeline is
// reused.
func (r *Runner) startTimeline(old *archive.Timeline, reason string) *archive.Timeline {
	tl := &archive.Timeline{
		Owner: r.owner, Database: r.o.DB.Name(), Node: r.o.NodeTag, ReplicaID: r.o.DB.ID(), Identity: r.env.Identity(),
		Encrypted: r.c.Key != nil, Reason: reason,
	}
	if old == nil {
		tl.Parent = r.origin()
	}
	tl.Start(r.o.Now(), r.o.Random)
	r.mu.Lock()
	if current := r.state.Timeline; current != old {
		r.mu.Unlock()
		return current
	}
	r.state.Timeline, r.state.Kind, r.state.KeyID = tl, r.c.Kind, r.c.Key.ID()
	for _, d := range r.destinations {
		m := d.state
		if r.c.Continuous && !m.SafeAt.IsZero() {
			m.openGap(Gap{AfterTx: m.Safe.Tx, From: m.SafeAt, Reason: reason})
		}
		m.Draft, m.Safe = nil, storage.LogPoint{}
		d.setBase(nil)
	}
	r.mu.Unlock()
	if reason == reasonRolledBack {
		r.o.Logger.Warn("the database is older than its backups; a new timeline begins with a full backup", "timeline", tl.Name())
	} else if old != nil {
		r.o.Logger.Info("a new timeline begins with a full backup", "timeline", tl.Name(), "reason", reason)
	}
	r.saveState()
	return tl
}

// restoreOrigin returns the point from which the database was restored, or nil.
func (r *Runner) origin() *archive.Branch {
	d, ok := r.record()
	if !ok || d.Restore == nil || d.Restore.From.Timeline == "" {
		return nil
	}
	from := d.Restore.From
	return &archive.Branch{
		DatabaseID: from.DatabaseID, Timeline: from.Timeline,
		Point: storage.LogPoint{Tx: storage.TxID(from.Transaction), Hash: from.Hash, Time: from.Time},
	}
}
