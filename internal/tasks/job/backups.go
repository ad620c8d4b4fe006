package job

import (
	"context"
	"encoding/json"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// backupsMember stands for the backup schedules of a database, which are no part of what its record only keeps.
const backupsMember = "(backup schedules)"

// backups follows each backup schedule that this node holds, in one long pass.
var backups = Job{
	Name: state.BackupKind, Place: OneNode, Member: backupsMember, Split: splitBackups, Plan: planBackup, Etag: etagOf,
	Refused: "failed to read a backup task", Failed: "backup task stopped, and starts again",
}

// Members returns what Set.Follow needs of a database.
func Members(d *state.Database) func(name string) []byte {
	return func(name string) []byte {
		if name == backupsMember {
			return state.MustMarshal(d.Backups)
		}
		if kind, ok := strings.CutPrefix(name, ongoingMember); ok {
			return ongoingOf(d, kind)
		}
		return d.Field(name)
	}
}

func splitBackups(text []byte) map[string][]byte {
	var list []state.Backup
	_ = json.Unmarshal(text, &list) // Members wrote it, or it is empty
	named := make(map[string][]byte, len(list))
	for _, b := range list {
		named[b.Name] = state.MustMarshal(b)
	}
	return named
}

func etagOf(text []byte) uint64 {
	var def struct{ Etag uint64 }
	_ = json.Unmarshal(text, &def) // Plan refuses what cannot be read
	return def.Etag
}

func planBackup(o Options, text []byte) (Plan, error) {
	var def state.Backup
	if err := json.Unmarshal(text, &def); err != nil {
		return Plan{}, err
	}
	return Plan{Every: servePauseMax, Pass: func(ctx context.Context) (int64, error) {
		return 0, o.Backup(ctx, def, o.Task) // it tells Task.Count
	}}, nil
}

// Backup returns how the task of a backup schedule stands. s is nil on a node without an open replica, which cannot read the progress of an encrypted database.
func (s *Set) Backup(now *state.State, d *state.Database, def state.Backup) TaskStatus {
	if s == nil {
		progress, _ := (&Options{}).decode(d.Task(def.Task()))
		return backups.status(now, d, def.Task(), progress)
	}
	return s.status(&backups, now, d, def.Task())
}

// lastBackupIn returns the time of the last backup in a position, which is a schedule.Status.
func lastBackupIn(position string) string {
	var status struct{ LastBackup time.Time }
	if json.Unmarshal([]byte(position), &status) != nil || status.LastBackup.IsZero() {
		return ""
	}
	return status.LastBackup.Format(time.RFC3339)
}
