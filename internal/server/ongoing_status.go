package server

import (
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// What an ongoing task is doing.
const (
	OngoingRunning  = "Running"
	OngoingIdle     = "Idle"
	OngoingRetrying = "Retrying"
	OngoingPaused   = "Paused"
)

// OngoingDetails is how an ongoing task stands, beyond what all tasks tell. What is zero does not apply.
type OngoingDetails struct {
	Status         string
	Reason         string // why it is retrying or paused
	NextTry        time.Time
	Guarantee      load.Guarantee
	Note           string
	DeadLetters    *int64
	HeldTombstones *int64
}

// OngoingStatus is an ongoing task as it stands.
type OngoingStatus struct {
	state.OngoingTask
	Status           job.TaskStatus
	Position         string // as operators read it
	Driver, Location string // of its connection string; empty without one
	Details          OngoingDetails
}

func (s *Server) ongoingOf(d *state.Database, def state.OngoingTask) ongoing {
	return ongoing{s: s, u: s.openUnit(d), d: d, def: def}
}

// OngoingStatus returns how an ongoing task stands, without its lag. It never waits, and needs no replica on this node.
func (s *Server) OngoingStatus(now *state.State, d *state.Database, def state.OngoingTask) OngoingStatus {
	var jobs *job.Set
	if u := s.openUnit(d); u != nil {
		jobs = u.jobs
	}
	return s.DescribeOngoing(d, def, jobs.Ongoing(now, d, def))
}

// DescribeOngoing is OngoingStatus for a status that Tasks has returned.
func (s *Server) DescribeOngoing(d *state.Database, def state.OngoingTask, status job.TaskStatus) OngoingStatus {
	o, kind := s.ongoingOf(d, def), kindOf(def.Kind)
	told := OngoingStatus{OngoingTask: def, Status: status, Details: detailsOf(status)}
	told.Status.Seekable = kind.Seek != nil
	if kind.Position != nil {
		told.Position = kind.Position(o, status.Progress.Position)
	}
	if kind.Details != nil {
		kind.Details(o, status, &told.Details)
	}
	if status.Task.Paused {
		told.Details.Status, told.Details.NextTry = OngoingPaused, time.Time{}
	}
	if def.ConnectionString.Type == "" {
		return told
	}
	if stored, ok := d.ConnectionString(def.ConnectionString); ok {
		to := ShownConnection(d, stored)
		told.Location = to.Location()
		told.Driver, _ = to.Driver() // the pass reports one that there is none for
	}
	if err := lacksConnection(d, def); err != nil { // also while it is paused, as after a restore
		told.Details.Reason = err.Error()
	}
	return told
}

func detailsOf(status job.TaskStatus) OngoingDetails {
	details := OngoingDetails{Status: OngoingRunning}
	switch {
	case status.Progress.Failing:
		details.Status, details.Reason = OngoingRetrying, status.Progress.LastError.Message
	case status.State == job.Stopped:
		details.Status, details.Reason = OngoingRetrying, status.Owner.Why
	case status.Lag != nil && status.Lag.Items == 0:
		details.Status = OngoingIdle
	}
	return details
}

// AddOngoingMembers adds what the kind of a task tells of it in GET /task.
func (s *Server) AddOngoingMembers(d *state.Database, t OngoingStatus, members map[string]any) {
	if add := kindOf(t.Kind).Members; add != nil {
		add(s.ongoingOf(d, t.OngoingTask), t.Status, members)
	}
}
