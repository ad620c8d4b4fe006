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
	// BackupKind is the kind of the tasks that make backups.
	BackupKind = "Backup"
	// ServerWidePrefix stands before the name of a server-wide backup in each database that it reaches. Clients know it.
	ServerWidePrefix = "Server Wide Backup, "
	// RecordBackups is the member of a record in which clients read backup schedules. What is put there is only kept, and never runs.
	RecordBackups = "PeriodicBackups"
)

// Backup is a backup schedule. Its task says whether it is disabled, and where it runs.
type Backup struct {
	ID         uint64 // the log index of its creation
	Etag       uint64 // and of its last change
	Name       string
	CreatedAt  time.Time
	ServerWide bool `json:",omitempty"`
	// ByOperator says that an operator has approved what it asks of the node that runs it: any folder, a program, a secret of the server.
	ByOperator bool            `json:",omitempty"`
	Definition json.RawMessage // an object, without secrets; the cluster only keeps it
	Secrets    []byte          `json:",omitempty"` // as the server has sealed them
}

// ServerWideBackup is a schedule that each database gets a copy of, also one that is created later.
type ServerWideBackup struct {
	Backup
	Paused   bool       `json:",omitempty"`
	Assign   Assignment `json:",omitzero"`
	Excluded []string   `json:",omitempty"` // names of databases, in any case
}

// Task returns the name of the task that runs b.
func (b Backup) Task() TaskName { return TaskName{Kind: BackupKind, Name: b.Name} }

// Backup returns the schedule with a name, in any case.
func (d *Database) Backup(name string) (Backup, bool) {
	return findIn(d.Backups, func(b Backup) bool { return strings.EqualFold(b.Name, name) })
}

// BackupByID returns the schedule with an ID.
func (d *Database) BackupByID(id uint64) (Backup, bool) {
	return findIn(d.Backups, func(b Backup) bool { return b.ID == id })
}

// WithField returns a copy of d in which a member of the record that the cluster only keeps has another value.
func (d *Database) WithField(name string, value json.RawMessage) *Database {
	next := *d
	next.rest = append(slices.DeleteFunc(slices.Clone(d.rest), func(f field) bool { return f.name == name }), field{name, value})
	return &next
}

func (b *Backup) check() error {
	return checkDefinition(b.Name, b.Definition, b.Secrets, backupBytesMax)
}

func (stored *storedState) checkBackups() error {
	isBad := func(b Backup) bool { return !Writable(b.CreatedAt) || len(b.Definition) == 0 }
	if slices.ContainsFunc(stored.Backups, func(b ServerWideBackup) bool { return isBad(b.Backup) }) ||
		slices.ContainsFunc(stored.Databases, func(d storedDatabase) bool { return slices.ContainsFunc(d.Backups, isBad) }) {
		return errors.New("a backup schedule has no definition, or a time out of range")
	}
	return nil
}

// settleBackups gives a home to each backup task whose home is not available, in a State that nobody else has yet: its preferred node, else the member with the fewest.
//
// Other tasks go by a hash, and return to a node that comes back. A backup task does not, because each move costs a full backup.
func (s *State) settleBackups() {
	if s.version < BackupsVersion {
		return
	}
	load := map[string]int{}
	var unsettled []string
	for key, d := range s.databases {
		for _, b := range d.Backups {
			if t := d.Task(b.Task()); !s.isSettled(d, t) {
				unsettled = append(unsettled, key)
			} else if !t.Paused {
				load[t.Home]++
			}
		}
	}
	if len(unsettled) == 0 {
		return
	}
	slices.Sort(unsettled)
	s.databases = maps.Clone(s.databases)
	for _, key := range slices.Compact(unsettled) {
		d := s.databases[key].withOwnTasks()
		for i, t := range d.Tasks {
			if t.Kind != BackupKind || s.isSettled(d, *t) {
				continue
			}
			if home := s.bestHome(d, *t, load); home != "" {
				moved := *t
				moved.Home, d.Tasks[i] = home, &moved
				load[home] += boolean(!t.Paused)
			}
		}
		s.databases[key] = d
	}
}

func (s *State) isSettled(d *Database, t Task) bool {
	if t.Mentor != "" && s.unavailable(d, t.Mentor) == "" {
		return t.Home == t.Mentor
	}
	return s.unavailable(d, t.Home) == ""
}

// bestHome is empty when no member is available.
func (s *State) bestHome(d *Database, t Task, load map[string]int) (best string) {
	for _, tag := range d.Topology.Members {
		switch {
		case s.unavailable(d, tag) != "":
		case tag == t.Mentor:
			return tag
		case best == "" || load[tag] < load[best]:
			best = tag
		}
	}
	return best
}

// BackupMissingError reports a backup schedule that does not exist.
type BackupMissingError struct {
	Name string
	ID   uint64 // 0: it was asked for by its name
}

// Kind implements the fault package's contract.
func (e *BackupMissingError) Kind() fault.Kind { return fault.NotFound }

func (e *BackupMissingError) Error() string {
	if e.ID != 0 {
		return fmt.Sprintf("backup task with ID %d does not exist", e.ID)
	}
	return fmt.Sprintf("backup task %q does not exist", e.Name)
}

// BackupConflictError reports what cannot be done to a backup schedule as it stands.
type BackupConflictError struct{ Name, Why string }

// Kind implements the fault package's contract.
func (e *BackupConflictError) Kind() fault.Kind { return fault.Conflict }

func (e *BackupConflictError) Error() string { return fmt.Sprintf("backup task %q %s", e.Name, e.Why) }
