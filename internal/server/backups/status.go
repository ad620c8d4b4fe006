package backups

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/noderpc"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/backup/schedule"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// Status is the status of all backup tasks of a database.
type Status struct {
	Record      *state.Database
	Tasks       []Task
	HasSchedule bool               // whether at least one task is enabled
	LastProven  time.Time          // when a restore drill last passed
	Warnings    []schedule.Warning // most severe first
	// Unknown is true if this node cannot read the saved status of the tasks. The saved status of
	// an encrypted database is encrypted too, and can be read only where the database is open.
	Unknown bool
}

// Task is a backup task with its status. JobStatus holds the fields common to all tasks, such as
// its owner and whether it is paused, and Status holds the backup-specific fields.
type Task struct {
	state.Backup
	JobStatus job.TaskStatus
	Status    schedule.Status
	Live      bool // whether Status is the owner's current status rather than the last saved status
}

// SavedStatus returns the status of a database's backups without contacting other nodes: the live
// status of each task that runs on this node, and the last saved status of the others. It never
// waits, and needs no replica on this node.
//
// A saved status may be out of date, so SavedStatus adjusts it. A backup no longer counts as
// running if its task has since moved to another node or was paused, and the time for which writes
// have been unprotected is extrapolated to the present.
func (s *Service) SavedStatus(st *state.State, d *state.Database) Status {
	status, rep := Status{Record: d}, s.replicas.Find(d.Name, d.ID)
	var jobs *job.Set
	if rep != nil {
		jobs = rep.Jobs
	}
	status.Unknown = rep == nil && d.Encrypted && len(d.Backups) > 0
	for _, b := range d.Backups {
		t := Task{Backup: b, JobStatus: jobs.Status(st, d, b.Task())}
		if rep != nil {
			t.Status, t.Live = rep.backups.Status(b.ID)
		}
		if !t.Live {
			t.Status = schedule.ParseStatus(t.JobStatus.Progress.Position, b.ID).Resume(b, s.now().UTC())
			if r := t.Status.Running; r != nil && (r.Node != t.JobStatus.Owner.Tag || t.JobStatus.Task.Paused) {
				t.Status.Running = nil
			}
			if !d.Disabled { // a disabled database accepts no writes, so none are unprotected
				hasMoved := t.Status.Node != t.JobStatus.Owner.Tag // the new owner has not saved a status yet
				t.Status = t.Status.Extrapolate(s.now(), hasMoved || t.JobStatus.State == job.Stopped || t.JobStatus.State == job.Paused)
			}
		}
		status.Tasks = append(status.Tasks, t)
	}
	s.summarize(&status)
	return status
}

// Status is like SavedStatus, but uses the live status from each owner that responds. The error is
// a *state.DatabaseMissingError.
func (s *Service) Status(ctx context.Context, database string) (Status, error) {
	st := s.taskConfig.SyncedState(ctx)
	d, err := st.Find(database)
	if err != nil {
		return Status{}, err
	}
	status := s.SavedStatus(st, d)
	ctx, cancel := context.WithTimeout(ctx, noderpc.StatusTimeout)
	defer cancel()
	var wg sync.WaitGroup
	for i := range status.Tasks {
		t := &status.Tasks[i]
		if owner := t.JobStatus.Owner.Tag; !t.Live && owner != "" && !t.JobStatus.Task.Paused {
			wg.Go(func() {
				if resp, err := s.sendRequest(ctx, owner, d, backupRequest{Ask: requestStatus, TaskID: t.ID}); err == nil && resp.Status != nil {
					t.Status, t.Live = *resp.Status, true
				}
			})
		}
	}
	wg.Wait()
	s.summarize(&status)
	return status, nil
}

// Find returns the task that ref selects. The error is a *state.BackupMissingError.
func (s *Status) Find(ref taskconfig.Ref) (Task, error) {
	for _, t := range s.Tasks {
		if ref.Matches(t.ID, t.Name) {
			return t, nil
		}
	}
	return Task{}, &state.BackupMissingError{ID: ref.ID, Name: ref.Name}
}

// LastProven returns when a restore drill of a database last passed, or the zero time if this node
// knows of none.
func (s *Service) LastProven(d *state.Database) time.Time {
	return s.SavedStatus(s.cluster.State(), d).LastProven
}

// summarize computes HasSchedule, LastProven and Warnings from the tasks.
func (s *Service) summarize(status *Status) {
	now, isRunning := s.now(), false
	status.Warnings = []schedule.Warning{}
	warn := func(kind schedule.WarningKind, id uint64, format string, args ...any) {
		status.Warnings = append(status.Warnings, schedule.Warning{Kind: kind, TaskID: id, Text: fmt.Sprintf(format, args...)})
	}
	for _, t := range status.Tasks {
		if proven := t.Status.LastProven(); proven.After(status.LastProven) {
			status.LastProven = proven
		}
		if t.JobStatus.Task.Paused {
			continue
		}
		status.HasSchedule, isRunning = true, isRunning || t.Status.Running != nil
		if t.JobStatus.State == job.Stopped && !status.Record.Disabled {
			warn(schedule.NotRunning, t.ID, "Backup task %q has no owner: %s.", t.Name, t.JobStatus.Owner.Why)
		}
		status.Warnings = append(status.Warnings, t.Status.Warnings(t.Name, now)...)
	}
	for _, inactive := range taskconfig.InactiveTasks(status.Record, state.BackupsProperty) {
		if !inactive.Disabled {
			warn(
				schedule.NotRunning, 0,
				"The backup definition %.80q is only stored in the database record, and does not run. Create a backup task with this name to replace it.",
				inactive.Name,
			)
			break
		}
	}
	switch warnAfter := s.config.Backup.WarnUnprovenAfter; {
	case warnAfter == 0:
	case len(status.Tasks) == 0:
		warn(schedule.NoSchedule, 0, "This database has no backup task.")
	case !status.HasSchedule:
		warn(schedule.NoSchedule, 0, "All backup tasks of this database are disabled.")
	case status.Unknown && status.LastProven.IsZero():
	case status.LastProven.IsZero():
		warn(schedule.NotProven, 0, "No backup of this database has passed a restore drill yet.")
	case now.Sub(status.LastProven) > warnAfter && (!isRunning || now.Sub(status.LastProven)-warnAfter > unprovenGraceMax):
		// A running backup postpones the warning. WarnUnprovenAfter is one week by default, and the
		// drill of a weekly backup passes only after that backup has ended, so a little more than a
		// week after the previous drill.
		warn(schedule.NotProven, 0, "No backup of this database has passed a restore drill since %s.",
			status.LastProven.UTC().Format(time.DateOnly))
	}
	schedule.SortWarnings(status.Warnings)
}

// unprotectedDuration returns how long writes have been waiting to reach any target of a continuous
// backup task, among the paused or among the enabled tasks. ok is false if there is no such task.
func (s *Status) unprotectedDuration(paused bool) (shortest time.Duration, ok bool) {
	for _, t := range s.Tasks {
		for _, target := range t.Status.Targets {
			if target.Continuous && t.JobStatus.Task.Paused == paused && (!ok || target.UnprotectedFor < shortest) {
				shortest, ok = target.UnprotectedFor, true
			}
		}
	}
	return shortest, ok
}
