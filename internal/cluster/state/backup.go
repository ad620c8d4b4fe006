package state

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
)

const (
	// BackupKind is the TaskName.Kind of backup tasks.
	BackupKind = "Backup"
	// ServerWidePrefix is prepended to the name of a server-wide backup in each database that it
	// applies to. Clients depend on it.
	ServerWidePrefix = "Server Wide Backup, "
	// BackupsProperty is the record property from which clients read backup schedules. Schedules
	// that a client puts there are only stored, and never run.
	BackupsProperty = "PeriodicBackups"
)

// Backup is a backup schedule. The corresponding Task records whether it is paused, and where it
// runs.
type Backup struct {
	ID         uint64 // the log index of its creation
	Etag       uint64 // the log index of its last change
	Name       string
	CreatedAt  time.Time
	ServerWide bool `json:",omitempty"`
	// ByOperator reports that an operator has approved the backup's privileges on the node that
	// runs it: access to any folder, running a program, or using a secret of the server.
	ByOperator bool            `json:",omitempty"`
	Definition json.RawMessage // an opaque JSON object, without secrets
	Secrets    []byte          `json:",omitempty"` // the secrets of the definition, which the server has sealed
}

// ServerWideBackup is a schedule that is copied to every database, including databases that are
// created later.
type ServerWideBackup struct {
	Backup
	Paused   bool       `json:",omitempty"`
	Assign   Assignment `json:",omitzero"`
	Excluded []string   `json:",omitempty"` // database names, case-insensitive
}

// Task returns the name of the task that runs b.
func (b Backup) Task() TaskName { return TaskName{Kind: BackupKind, Name: b.Name} }

// Backup returns the schedule with the given name, ignoring case.
func (d *Database) Backup(name string) (Backup, bool) {
	return findFirst(d.Backups, func(b Backup) bool { return strings.EqualFold(b.Name, name) })
}

// BackupByID returns the schedule with the given ID.
func (d *Database) BackupByID(id uint64) (Backup, bool) {
	return findFirst(d.Backups, func(b Backup) bool { return b.ID == id })
}

// WithField returns a copy of d in which the named opaque property of the record is set to value.
func (d *Database) WithField(name string, value json.RawMessage) *Database {
	next := *d
	next.opaqueProperties = append(slices.DeleteFunc(slices.Clone(d.opaqueProperties), func(p property) bool { return p.name == name }), property{name, value})
	return &next
}

func (b *Backup) check() error {
	return checkDefinition(b.Name, b.Definition, b.Secrets, backupBytesMax)
}

// checkBackups validates all backup schedules of a decoded snapshot.
func (stored *storedState) checkBackups() error {
	isInvalid := func(b Backup) bool { return !IsEncodableTime(b.CreatedAt) || len(b.Definition) == 0 }
	if slices.ContainsFunc(stored.Backups, func(b ServerWideBackup) bool { return isInvalid(b.Backup) }) ||
		slices.ContainsFunc(stored.Databases, func(d storedDatabase) bool { return slices.ContainsFunc(d.Backups, isInvalid) }) {
		return errors.New("a backup schedule has no definition, or a time out of range")
	}
	return nil
}

// assignBackupHomes assigns a home node (Task.Home) to each backup task that lacks a valid one. The
// home is the task's preferred node (Task.Mentor, which is unrelated to the mentor of a replica) if
// that is available, or else the member with the fewest backup tasks that are not paused. It
// modifies s, which must not be shared yet.
//
// Other tasks are assigned by hash, and move back when a node returns. A backup task stays on its
// new home, because each move costs a full backup.
func (s *State) assignBackupHomes() {
	if s.version < BackupsVersion {
		return
	}
	taskCounts := map[string]int{}
	var databasesToUpdate []string
	for key, d := range s.databases {
		for _, b := range d.Backups {
			if t := d.Task(b.Task()); !s.hasValidHome(d, t) {
				databasesToUpdate = append(databasesToUpdate, key)
			} else if !t.Paused {
				taskCounts[t.Home]++
			}
		}
	}
	if len(databasesToUpdate) == 0 {
		return
	}
	slices.Sort(databasesToUpdate)
	s.databases = maps.Clone(s.databases)
	for _, key := range slices.Compact(databasesToUpdate) {
		d := s.databases[key].withClonedTasks()
		for i, t := range d.Tasks {
			if t.Kind != BackupKind || s.hasValidHome(d, *t) {
				continue
			}
			if home := s.bestHome(d, *t, taskCounts); home != "" {
				moved := *t
				moved.Home, d.Tasks[i] = home, &moved
				taskCounts[home] += boolToInt(!t.Paused)
			}
		}
		s.databases[key] = d
	}
}

// hasValidHome reports whether t can stay on its home node. The home must be available, and must be
// the preferred node whenever that node is available.
func (s *State) hasValidHome(d *Database, t Task) bool {
	if t.Mentor != "" && s.unavailableReason(d, t.Mentor) == "" {
		return t.Home == t.Mentor
	}
	return s.unavailableReason(d, t.Home) == ""
}

// bestHome returns t's preferred node if it is available, and otherwise the available member with
// the lowest count in taskCounts. It returns "" if no member is available.
func (s *State) bestHome(d *Database, t Task, taskCounts map[string]int) (best string) {
	for _, tag := range d.Topology.Members {
		switch {
		case s.unavailableReason(d, tag) != "":
		case tag == t.Mentor:
			return tag
		case best == "" || taskCounts[tag] < taskCounts[best]:
			best = tag
		}
	}
	return best
}

// BackupMissingError reports a backup schedule that does not exist.
type BackupMissingError struct {
	Name string
	ID   uint64 // 0 if it was looked up by name
}

func (e *BackupMissingError) Kind() fault.Kind { return fault.NotFound }

func (e *BackupMissingError) Error() string {
	if e.ID != 0 {
		return fmt.Sprintf("backup task with ID %d does not exist", e.ID)
	}
	return fmt.Sprintf("backup task %q does not exist", e.Name)
}

// BackupConflictError reports a change that conflicts with the current state of a backup schedule.
type BackupConflictError struct{ Name, Reason string }

func (e *BackupConflictError) Kind() fault.Kind { return fault.Conflict }

func (e *BackupConflictError) Error() string {
	return fmt.Sprintf("backup task %q %s", e.Name, e.Reason)
}
