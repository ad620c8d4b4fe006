package state

import (
	"fmt"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// Restore records that a database is being restored from a backup, or was restored from one.
// Clients cannot set it through the record, so they cannot make a partially restored database look
// complete.
type Restore struct {
	InProgress bool `json:",omitempty"`
	// Backup is the ID of the backup that is being read, so that retention does not delete it. It
	// is set only while the restore is in progress.
	Backup string    `json:",omitempty"`
	From   Origin    `json:",omitzero"` // zero while in progress
	At     time.Time // the start time while in progress, and then the end time
	// TasksOff is true from the end of the restore until the ResumeTasks command. During that time,
	// no data is removed because of its age; see Database.KeepsExpired.
	TasksOff bool `json:",omitempty"`
	// Paused lists the tasks that were enabled in the backup. FinishRestore has paused them, and
	// ResumeTasks resumes them.
	Paused []TaskName `json:",omitempty"`
}

// Origin is the point in the backed-up database's history at which a restored database starts. It
// is unrelated to the origin of a document version.
type Origin struct {
	Database   string
	DatabaseID string `json:",omitempty"`
	Timeline   string `json:",omitempty"` // empty for a logical backup, as are Transaction and Hash
	// Transaction is the ID of the last storage transaction that was restored.
	Transaction uint64    `json:",omitempty"`
	Hash        uint64    `json:",omitempty"` // hash of that transaction's journal record
	Time        time.Time `json:",omitzero"`
}

// BeginRestore creates the database Name, with a single replica on the node Tag. The database
// cannot be used until FinishRestore. The command has the same errors as CreateDatabase.
type BeginRestore struct {
	Name, Tag                                    string
	Encrypted                                    bool `json:",omitempty"`
	DatabaseID, TopologyID, ClusterTransactionID string
	Backup                                       string `json:",omitempty"` // see Restore.Backup
}

// FinishRestore atomically makes a restored database available, pauses the tasks that Pause lists,
// and adds replicas up to ReplicationFactor. A second FinishRestore has no effect. Errors:
// *DatabaseMissingError, *InvalidCommandError, and *ReplicaExistsError if there are too few nodes.
type FinishRestore struct {
	Name, DatabaseID  string
	From              Origin
	Pause             []TaskName `json:",omitempty"`
	ReplicationFactor int        `json:",omitempty"` // 0 means 1
}

// AbandonRestore starts to delete a database whose restore will not finish, regardless of its lock
// mode. If the restore has finished or the database no longer exists, it has no effect and no
// outcome.
type AbandonRestore struct{ Name, DatabaseID string }

// ResumeTasks resumes the tasks that FinishRestore has paused in the database Name. It also clears
// Restore.TasksOff, so that expired data is removed again. The result has an outcome for each
// resumed task. Errors: *DatabaseMissingError, *RestoringError.
type ResumeTasks struct{ Name string }

// Type returns the command's name in the log.
func (BeginRestore) Type() string { return "BeginRestore" }

// Type returns the command's name in the log.
func (FinishRestore) Type() string { return "FinishRestore" }

// Type returns the command's name in the log.
func (AbandonRestore) Type() string { return "AbandonRestore" }

// Type returns the command's name in the log.
func (ResumeTasks) Type() string { return "ResumeTasks" }

// ClusterVersion returns the lowest cluster version that supports the command.
func (BeginRestore) ClusterVersion() int { return BackupsVersion }

// ClusterVersion returns the lowest cluster version that supports the command.
func (FinishRestore) ClusterVersion() int { return BackupsVersion }

// ClusterVersion returns the lowest cluster version that supports the command.
func (AbandonRestore) ClusterVersion() int { return BackupsVersion }

// ClusterVersion returns the lowest cluster version that supports the command.
func (ResumeTasks) ClusterVersion() int { return BackupsVersion }

// IsRestoring reports whether a restore of d is in progress.
func (d *Database) IsRestoring() bool { return d.Restore != nil && d.Restore.InProgress }

// KeepsExpired reports whether d's data must not be removed because of its age. Expired data may be
// the reason why the database was restored.
func (d *Database) KeepsExpired() bool {
	return d.Restore != nil && (d.Restore.InProgress || d.Restore.TasksOff)
}

func (s *State) beginRestore(e Entry, cmd BeginRestore) (*State, []Outcome, error) {
	next, outcomes, err := s.createDatabase(e, CreateDatabase{
		Name: cmd.Name, Encrypted: cmd.Encrypted, DatabaseID: cmd.DatabaseID, TopologyID: cmd.TopologyID,
		ClusterTransactionID: cmd.ClusterTransactionID,
		Record:               MustMarshal(map[string]any{"Topology": map[string]any{"Members": []string{cmd.Tag}}}),
	})
	if err != nil {
		return nil, nil, err
	}
	d := next.databases[Key(cmd.Name)].modifiedBy(e)
	d.Restore = &Restore{InProgress: true, Backup: cmd.Backup, At: e.At}
	return next.withDatabase(d), outcomes, nil
}

func (s *State) finishRestore(e Entry, cmd FinishRestore) (*State, []Outcome, error) {
	d, err := s.cloneForTaskChange(cmd.Name, cmd.DatabaseID)
	switch {
	case err != nil:
		return nil, nil, err
	case !d.IsRestoring():
		return s, doneOutcomes(d.Name), nil
	case !IsEncodableTime(cmd.From.Time):
		return nil, nil, &InvalidCommandError{Field: "From.Time", Reason: "is out of range"}
	}
	d = d.modifiedBy(e)
	d.Restore = &Restore{From: cmd.From, At: e.At, TasksOff: true}
	for _, name := range cmd.Pause {
		if t := d.Task(name); !t.Paused && !d.isOrphanTask(name) {
			if err := d.changeTask(e, t, ChangeTask{Paused: new(true)}); err != nil {
				return nil, nil, err
			}
			d.Restore.Paused = append(d.Restore.Paused, name)
		}
	}
	if d.Topology.Dynamic, err = s.useDynamicDistribution(record{}, d.Encrypted, max(1, cmd.ReplicationFactor)); err != nil {
		return nil, nil, err
	}
	next := s.withDatabase(d)
	for range cmd.ReplicationFactor - 1 {
		if next, _, err = next.addReplica(e, AddReplica{Name: d.Name}); err != nil {
			return nil, nil, err
		}
	}
	return next, doneOutcomes(d.Name), nil
}

func (s *State) abandonRestore(e Entry, cmd AbandonRestore) (*State, []Outcome, error) {
	d, ok := s.Database(cmd.Name)
	if !ok || d.ID != cmd.DatabaseID || !d.IsRestoring() {
		return s, nil, nil
	}
	return s.withDatabase(d.withDeletion(e, s.ClusterVersion(), DeleteDatabases{HardDelete: true})), doneOutcomes(d.Name), nil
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
	d = d.withClonedTasks().modifiedBy(e)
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
	return s.withDatabase(d), outcomes, nil
}

// check rejects a Restore with a time that JSON cannot represent, because the next snapshot could
// not be encoded. r may be nil.
func (r *Restore) check() error {
	if r != nil && slices.ContainsFunc([]time.Time{r.At, r.From.Time}, func(t time.Time) bool { return !IsEncodableTime(t) }) {
		return &InvalidCommandError{Field: "Restore", Reason: "has a time out of range"}
	}
	return nil
}

// restoreProperties returns the record properties that describe a restore to clients, or nil if d
// was not restored.
func (d *Database) restoreProperties() []property {
	switch {
	case d.Restore == nil:
		return nil
	case d.Restore.InProgress:
		return []property{{"DatabaseState", quoteJSON("RestoreInProgress")}, {"RestoredFrom", null}}
	}
	from := d.Restore.From
	return []property{{"DatabaseState", quoteJSON("Normal")}, {"RestoredFrom", MustMarshal(map[string]any{
		"Database": from.Database, "DatabaseId": from.DatabaseID, "Timeline": from.Timeline,
		"Transaction": from.Transaction, "Time": from.Time.UTC(),
		"RestoredAt": d.Restore.At.UTC(), "TasksOff": d.Restore.TasksOff,
	})}}
}

// AppendRestore appends the record properties that describe a restore, each preceded by a comma.
func (d *Database) AppendRestore(dst []byte) []byte {
	for _, p := range d.restoreProperties() {
		dst = appendProperty(append(dst, ','), p)
	}
	return dst
}

// RestoringError reports a database that cannot be used yet, because it is being restored.
type RestoringError struct{ Name string }

func (e *RestoringError) Kind() fault.Kind { return fault.Unavailable }

func (e *RestoringError) Error() string {
	return fmt.Sprintf("database %q is being restored: try again when the restore has finished", e.Name)
}
