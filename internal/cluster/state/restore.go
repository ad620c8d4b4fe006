package state

import (
	"fmt"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// Restore says that a database is restored from a backup, or was. Clients cannot put it with a record, so none can make half a database look whole.
type Restore struct {
	InProgress bool      `json:",omitempty"`
	Backup     string    `json:",omitempty"` // the ID of the one that is read, while in progress. Retention leaves it alone
	From       Origin    `json:",omitzero"`  // zero while in progress
	At         time.Time // when it began; when it ended, once it has
	// TasksOff lasts from the end of the restore until ResumeTasks. Meanwhile nothing is removed for its age.
	TasksOff bool       `json:",omitempty"`
	Paused   []TaskName `json:",omitempty"` // the tasks that were on in the backup
}

// Origin is the point of another database's history at which a restored one begins.
type Origin struct {
	Database    string
	DatabaseID  string    `json:",omitempty"`
	Timeline    string    `json:",omitempty"` // empty for a logical backup, like Transaction and Hash
	Transaction uint64    `json:",omitempty"`
	Hash        uint64    `json:",omitempty"` // of that transaction's journal record
	Time        time.Time `json:",omitzero"`
}

// BeginRestore makes a database on one node that nobody can use until FinishRestore. Errors: those of CreateDatabase.
type BeginRestore struct {
	Name, Tag                                    string
	Encrypted                                    bool `json:",omitempty"`
	DatabaseID, TopologyID, ClusterTransactionID string
	Backup                                       string `json:",omitempty"` // see Restore
}

// FinishRestore opens a restored database for use, pauses its tasks, and adds replicas, all at once. It does nothing the second time.
// Errors: *DatabaseMissingError, *InvalidCommandError, *ReplicaExistsError when there are too few nodes.
type FinishRestore struct {
	Name, DatabaseID  string
	From              Origin
	Pause             []TaskName `json:",omitempty"`
	ReplicationFactor int        `json:",omitempty"` // 0 means 1
}

// AbandonRestore begins to delete a database whose restore will not finish, whatever its lock mode. It has no outcome when the restore has finished, or the database is gone.
type AbandonRestore struct{ Name, DatabaseID string }

// ResumeTasks switches on what FinishRestore has switched off. The result has an outcome for each task that it resumes. Errors: *DatabaseMissingError, *RestoringError.
type ResumeTasks struct{ Name string }

// Type implements Command.
func (BeginRestore) Type() string { return "BeginRestore" }

// Type implements Command.
func (FinishRestore) Type() string { return "FinishRestore" }

// Type implements Command.
func (AbandonRestore) Type() string { return "AbandonRestore" }

// Type implements Command.
func (ResumeTasks) Type() string { return "ResumeTasks" }

// ClusterVersion is what VersionFor asks.
func (BeginRestore) ClusterVersion() int { return BackupsVersion }

// ClusterVersion is what VersionFor asks.
func (FinishRestore) ClusterVersion() int { return BackupsVersion }

// ClusterVersion is what VersionFor asks.
func (AbandonRestore) ClusterVersion() int { return BackupsVersion }

// ClusterVersion is what VersionFor asks.
func (ResumeTasks) ClusterVersion() int { return BackupsVersion }

// IsRestoring tells whether a restore is still filling d.
func (d *Database) IsRestoring() bool { return d.Restore != nil && d.Restore.InProgress }

// KeepsExpired tells whether nothing of d may be removed for its age: that may be what somebody has restored it for.
func (d *Database) KeepsExpired() bool {
	return d.Restore != nil && (d.Restore.InProgress || d.Restore.TasksOff)
}

func (s *State) beginRestore(e Entry, cmd BeginRestore) (*State, []Outcome, error) {
	next, outcomes, err := s.createDatabase(e, CreateDatabase{
		Name: cmd.Name, Encrypted: cmd.Encrypted, DatabaseID: cmd.DatabaseID, TopologyID: cmd.TopologyID, ClusterTransactionID: cmd.ClusterTransactionID,
		Record: MustMarshal(map[string]any{"Topology": map[string]any{"Members": []string{cmd.Tag}}}),
	})
	if err != nil {
		return nil, nil, err
	}
	d := next.databases[Key(cmd.Name)].changed(e)
	d.Restore = &Restore{InProgress: true, Backup: cmd.Backup, At: e.At}
	return next.with(d), outcomes, nil
}

func (s *State) finishRestore(e Entry, cmd FinishRestore) (*State, []Outcome, error) {
	d, err := s.tasksOf(cmd.Name, cmd.DatabaseID)
	switch {
	case err != nil:
		return nil, nil, err
	case !d.IsRestoring():
		return s, done(d.Name), nil
	case !Writable(cmd.From.Time):
		return nil, nil, &InvalidCommandError{Field: "From.Time", Why: "is out of range"}
	}
	d = d.changed(e)
	d.Restore = &Restore{From: cmd.From, At: e.At, TasksOff: true}
	for _, name := range cmd.Pause {
		if t := d.Task(name); !t.Paused && !d.isGone(name) {
			if err := d.changeTask(e, t, ChangeTask{Paused: new(true)}); err != nil {
				return nil, nil, err
			}
			d.Restore.Paused = append(d.Restore.Paused, name)
		}
	}
	if d.Topology.Dynamic, err = s.distributes(record{}, d.Encrypted, max(1, cmd.ReplicationFactor)); err != nil {
		return nil, nil, err
	}
	next := s.with(d)
	for range cmd.ReplicationFactor - 1 {
		if next, _, err = next.addReplica(e, AddReplica{Name: d.Name}); err != nil {
			return nil, nil, err
		}
	}
	return next, done(d.Name), nil
}

func (s *State) abandonRestore(e Entry, cmd AbandonRestore) (*State, []Outcome, error) {
	d, ok := s.Database(cmd.Name)
	if !ok || d.ID != cmd.DatabaseID || !d.IsRestoring() {
		return s, nil, nil
	}
	return s.with(d.deleted(e, DeleteDatabases{HardDelete: true})), done(d.Name), nil
}

func (s *State) resumeTasks(e Entry, cmd ResumeTasks) (*State, []Outcome, error) {
	d, err := s.Find(cmd.Name)
	switch {
	case err != nil:
		return nil, nil, err
	case d.IsRestoring():
		return nil, nil, &RestoringError{Name: d.Name}
	case !d.KeepsExpired():
		return s, nil, nil
	}
	paused := d.Restore.Paused
	d = d.withOwnTasks().changed(e)
	d.Restore = &Restore{From: d.Restore.From, At: d.Restore.At}
	var outcomes []Outcome
	for _, name := range paused {
		if t := d.Task(name); t.Paused {
			if err := d.changeTask(e, t, ChangeTask{Paused: new(false)}); err != nil {
				return nil, nil, err
			}
			outcomes = append(outcomes, Outcome{Name: name.Name, Done: true})
		}
	}
	return s.with(d), outcomes, nil
}

// check refuses what could not be written again.
func (r *Restore) check() error {
	if r != nil && slices.ContainsFunc([]time.Time{r.At, r.From.Time}, func(t time.Time) bool { return !Writable(t) }) {
		return &InvalidCommandError{Field: "Restore", Why: "has a time out of range"}
	}
	return nil
}

// restoreFields returns the members that tell clients of a restore; none for other databases.
func (d *Database) restoreFields() []field {
	switch {
	case d.Restore == nil:
		return nil
	case d.Restore.InProgress:
		return []field{{"DatabaseState", quoted("RestoreInProgress")}, {"RestoredFrom", null}}
	}
	from := d.Restore.From
	return []field{{"DatabaseState", quoted("Normal")}, {"RestoredFrom", MustMarshal(map[string]any{
		"Database": from.Database, "DatabaseId": from.DatabaseID, "Timeline": from.Timeline, "Transaction": from.Transaction, "Time": from.Time.UTC(),
		"RestoredAt": d.Restore.At.UTC(), "TasksOff": d.Restore.TasksOff,
	})}}
}

// AppendRestore appends the members of the record that tell of a restore, each after a comma.
func (d *Database) AppendRestore(dst []byte) []byte {
	for _, f := range d.restoreFields() {
		dst = appendMember(append(dst, ','), f)
	}
	return dst
}

// RestoringError reports a database that cannot be used yet, because it is being restored.
type RestoringError struct{ Name string }

// Kind implements the fault package's contract.
func (e *RestoringError) Kind() fault.Kind { return fault.Unavailable }

func (e *RestoringError) Error() string {
	return fmt.Sprintf("database %q is being restored: try again when the restore has finished", e.Name)
}
