package job

import (
	"encoding/json"
	"time"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// FeedStartingPoint translates the shorthands that operators use, "beginning", "now" and "last",
// into starting points for feed.Start. It returns other values unchanged.
func FeedStartingPoint(from string) string {
	switch unicode15.ToLower(from) {
	case Beginning:
		return ""
	case "now", "last":
		return feed.LastDocument
	}
	return from
}

// DisplayPosition returns the position in the form that operators see: a change vector for a
// subscription, which can also serve as a starting point, the time of the last backup for a backup
// task, and otherwise the position itself.
func (t *TaskStatus) DisplayPosition() string {
	switch t.Task.Kind {
	case state.SubscriptionKind:
		return feed.ChangeVector(t.Progress.Position)
	case state.BackupKind:
		return lastBackupTime(t.Progress.Position)
	}
	return t.Progress.Position
}

// lastBackupTime returns the time of the last backup from a position, which is an encoded
// schedule.Status.
func lastBackupTime(position string) string {
	var status struct{ LastBackup time.Time }
	if json.Unmarshal([]byte(position), &status) != nil || status.LastBackup.IsZero() {
		return ""
	}
	return status.LastBackup.Format(time.RFC3339)
}

// ProgressWithPosition returns the encoded progress of t with a new position, and no longer marked
// as failing, for use as state.ChangeTask.Restart.
func (s *Set) ProgressWithPosition(t TaskStatus, position string) (progress []byte, err error) {
	t.Progress.Position, t.Progress.Failing = position, false
	return s.options.encodeProgress(t.Task.TaskName, t.Progress)
}

// SavedPosition returns the position that the cluster has stored for a task. All work before it is
// done, whichever node continues. A position that cannot be read counts as the beginning.
func (s *Set) SavedPosition(d *state.Database, name state.TaskName) string {
	progress, _ := s.options.decodeProgress(d.Task(name))
	return progress.Position
}
