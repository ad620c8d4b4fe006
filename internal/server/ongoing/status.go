package ongoing

import (
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// The values of Details.Status. A task is Idle if it has nothing to transfer, or if it is a
// replication task without a connection. It is Retrying if it fails, and also if no node can run
// it.
const (
	Running  = "Running"
	Idle     = "Idle"
	Retrying = "Retrying"
	Paused   = "Paused"
)

// Details is the part of an ongoing task's status that subscriptions, backups and other kinds of
// tasks do not have. A field is zero if it does not apply to the task.
type Details struct {
	Status  string
	Reason  string // why the task is retrying or paused
	NextTry time.Time
	// Guarantee describes the effect of work that the task repeats after a failure.
	Guarantee load.Guarantee
	// Note is a remark for display, such as the address to which the task is connected.
	Note string
	// DeadLetters is the number of documents or messages that the task has given up on.
	DeadLetters *int64
	// HeldTombstones is the number of tombstones that are retained because the task has not sent
	// them yet.
	HeldTombstones *int64
}

// Status is an ongoing task with its status.
type Status struct {
	state.OngoingTask
	Status           job.TaskStatus
	Position         string // formatted for display
	Driver, Location string // from the connection string; empty if the task has none
	Details          Details
}

func (s *Service) bindTask(d *state.Database, def state.OngoingTask) boundTask {
	return boundTask{service: s, replica: s.replicas.Find(d.Name, d.ID), record: d, def: def}
}

// Status returns the status of an ongoing task without its lag. It never waits, and needs no
// replica on this node.
func (s *Service) Status(st *state.State, d *state.Database, def state.OngoingTask) Status {
	var jobs *job.Set
	if rep := s.replicas.Find(d.Name, d.ID); rep != nil {
		jobs = rep.Jobs
	}
	return s.Describe(d, def, jobs.Status(st, d, def.Task()))
}

// Describe is like Status, for a caller that already has the task's job.TaskStatus.
func (s *Service) Describe(d *state.Database, def state.OngoingTask, status job.TaskStatus) Status {
	bound, hooks := s.bindTask(d, def), hooksForKind(def.Kind)
	result := Status{OngoingTask: def, Status: status, Details: baseDetails(status)}
	result.Status.Seekable = hooks.Seek != nil
	if hooks.Position != nil {
		result.Position = hooks.Position(bound, status.Progress.Position)
	}
	if hooks.Details != nil {
		hooks.Details(bound, status, &result.Details)
	}
	if status.Task.Paused {
		result.Details.Status, result.Details.NextTry = Paused, time.Time{}
	}
	if def.ConnectionString.Type == "" {
		return result
	}
	if stored, ok := d.ConnectionString(def.ConnectionString); ok {
		target := RedactedConnection(d, stored)
		result.Location = target.Location()
		result.Driver, _ = target.Driver() // a connection string without a driver is reported when the task runs
	}
	// Missing credentials are reported even while the task is paused, for example after a restore.
	if err := checkCredentials(d, def); err != nil {
		result.Details.Reason = err.Error()
	}
	return result
}

// baseDetails returns the details that follow from the job's status alone, for any kind of task.
func baseDetails(status job.TaskStatus) Details {
	details := Details{Status: Running}
	switch {
	case status.Progress.Failing:
		details.Status, details.Reason = Retrying, status.Progress.LastError.Message
	case status.State == job.Stopped:
		details.Status, details.Reason = Retrying, status.Owner.Why
	case status.Lag != nil && status.Lag.Items == 0:
		details.Status = Idle
	}
	return details
}

// AddProperties adds the properties that are specific to the task's kind to a response of GET
// /task.
func (s *Service) AddProperties(d *state.Database, t Status, properties map[string]any) {
	if add := hooksForKind(t.Kind).AddProperties; add != nil {
		add(s.bindTask(d, t.OngoingTask), t.Status, properties)
	}
}
