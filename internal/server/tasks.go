package server

import (
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/job"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// newJobs returns the background jobs of the database that the unit has opened.
func (u *unit) newJobs(s *Server) *job.Set {
	return job.New(u.withOngoing(s, job.Options{
		DB: u.db, DatabaseID: u.record.ID, Cluster: s.cluster, Now: s.now, Logger: s.log, Keys: u.keysOutside(), Random: s.secrets, Serve: u.serve, Backup: u.runBackups,
		FirstLive:       func() string { return u.firstLive(s.NodeTag()) },
		ElectionTimeout: s.config.Cluster.ElectionTimeout, CleanTombstonesEvery: s.config.CleanTombstonesEvery,
	}))
}

// firstLive returns the first member that the node with a tag can reach. It owns all tasks at cluster version 1, where nodes of older builds choose likewise. While nodes are
// cut off from each other, several may take themselves for the first.
func (u *unit) firstLive(own string) string {
	links := u.links.States()
	for _, tag := range u.latest.Load().Topology.Members {
		isDown := slices.ContainsFunc(links, func(l replication.LinkState) bool { return l.Tag == tag && !l.Connected && l.Err != nil })
		if tag == own || !isDown {
			return tag
		}
	}
	return ""
}

// Tasks returns how the tasks of a database stand. It never waits, and needs no replica on this node.
func (s *Server) Tasks(now *state.State, d *state.Database) []job.TaskStatus {
	u := s.openUnit(d)
	if u == nil {
		return job.Tasks(now, d)
	}
	list, withLag := u.jobs.Tasks(now, d), u.lagCounter(s)
	for i := range list {
		list[i] = withLag(list[i])
	}
	return list
}

// lagCounter returns job.Set.WithLag for the tasks of one list. After lagTimeMax it counts no more: thousands of subscriptions may each have a long backlog.
func (u *unit) lagCounter(s *Server) func(job.TaskStatus) job.TaskStatus {
	until := s.now().Add(lagTimeMax)
	return func(t job.TaskStatus) job.TaskStatus {
		if s.now().After(until) {
			return t
		}
		return u.jobs.WithLag(t)
	}
}

// openUnit returns the unit that has a database open on this node, or nil. It never waits.
func (s *Server) openUnit(d *state.Database) *unit {
	if u, ok := s.directory.Load().find(d.Name); ok && u.record.ID == d.ID {
		select {
		case <-u.settled:
			if u.db != nil && !u.isClosed() {
				return u
			}
		default:
		}
	}
	return nil
}

// Task returns how one task stands. Errors: *state.DatabaseMissingError, *job.TaskMissingError.
func (s *Server) Task(database, name string) (job.TaskStatus, error) {
	now := s.cluster.State()
	d, err := now.Find(database)
	if err != nil {
		return job.TaskStatus{}, err
	}
	u := s.openUnit(d)
	if u == nil {
		return job.Find(job.Tasks(now, d), name)
	}
	t, err := job.Find(u.jobs.Tasks(now, d), name)
	return u.jobs.WithLag(t), err
}

// TaskChange is what an operator asks of a task. What is zero stays.
type TaskChange struct {
	Paused      *bool
	Assign      *state.Assignment
	RestartFrom string // job.Beginning, or a position
}

// ChangeTask has the cluster decide a change of a task. Errors: those of Database, Task and Propose, *job.PointError.
func (s *Server) ChangeTask(ctx context.Context, requestID, database, name string, change TaskChange) (cluster.Result, error) {
	u, err := s.settled(ctx, database)
	if err != nil {
		return cluster.Result{}, err
	}
	if u.err != nil {
		return cluster.Result{}, u.err
	}
	t, err := s.Task(database, name)
	if err != nil {
		return cluster.Result{}, err
	}
	if to := change.Assign; to != nil && to.Mentor != "" && !u.latest.Load().Topology.Has(to.Mentor) { // before a mistake raises the version of a node that is alone
		return cluster.Result{}, &state.NodeMissingError{Tag: to.Mentor, Database: u.record.Name}
	}
	cmd := state.ChangeTask{Name: u.record.Name, DatabaseID: u.record.ID, Task: t.Task.TaskName, Paused: change.Paused, Assign: change.Assign}
	if change.RestartFrom != "" {
		if cmd.Restart, err = u.jobs.Restart(t, change.RestartFrom); err != nil {
			return cluster.Result{}, err
		}
	}
	return s.Propose(ctx, requestID, cmd)
}
