package server

import (
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/backups"
	"github.com/rookerydb/rookery/internal/server/ongoing"
	"github.com/rookerydb/rookery/internal/server/subscriptions"
	"github.com/rookerydb/rookery/internal/tasks/job"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// newJobs returns the background jobs of the database that u has opened.
func (u *localReplica) newJobs(s *Server) *job.Set {
	return job.New(job.Options{
		DB:                   u.DB,
		DatabaseID:           u.Record.ID,
		Cluster:              s.cluster,
		FirstLive:            func() string { return u.firstLive(s.NodeTag()) },
		Keys:                 u.ExternalKeys(),
		Random:               s.secrets,
		ElectionTimeout:      s.config.Cluster.ElectionTimeout,
		CleanTombstonesEvery: s.config.CleanTombstonesEvery,
		Now:                  s.now,
		Logger:               s.log,
	}, serviceJobs(u.subscriptions, u.backups, u.ongoing.Load())...)
}

// serviceJobs returns the jobs that the services add to the built-in ones, in the order in which
// their tasks are listed.
func serviceJobs(s *subscriptions.Replica, b *backups.Replica, o *ongoing.Replica) []job.Job {
	return append([]job.Job{subscriptions.Job(s), backups.Job(b)}, ongoing.Jobs(o)...)
}

// savedTasks returns the tasks of a database that is not open on this node.
func savedTasks(now *state.State, d *state.Database) []job.TaskStatus {
	return job.Tasks(now, d, serviceJobs(nil, nil, nil)...)
}

// firstLive returns the first member that the node with a tag can reach. It owns all tasks at cluster version 1, where nodes of older builds choose likewise. While nodes are
// cut off from each other, several may take themselves for the first.
func (u *localReplica) firstLive(own string) string {
	links := u.Links.States()
	for _, tag := range u.Latest().Topology.Members {
		isDown := slices.ContainsFunc(links, func(l replication.LinkState) bool { return l.Tag == tag && !l.Connected && l.Err != nil })
		if tag == own || !isDown {
			return tag
		}
	}
	return ""
}

// Tasks returns how the tasks of a database stand. It never waits, and needs no replica on this node.
func (s *Server) Tasks(now *state.State, d *state.Database) []job.TaskStatus {
	u := s.openReplica(d.Name, d.ID)
	if u == nil {
		return savedTasks(now, d)
	}
	list, withLag := u.Jobs.Tasks(now, d), u.LagCounter(s.now)
	for i := range list {
		list[i] = withLag(list[i])
	}
	return list
}

// Task returns how one task stands. Errors: *state.DatabaseMissingError, *job.TaskMissingError.
func (s *Server) Task(database, name string) (job.TaskStatus, error) {
	now := s.cluster.State()
	d, err := now.Find(database)
	if err != nil {
		return job.TaskStatus{}, err
	}
	u := s.openReplica(d.Name, d.ID)
	if u == nil {
		return job.Find(savedTasks(now, d), name)
	}
	t, err := job.Find(u.Jobs.Tasks(now, d), name)
	return u.Jobs.WithLag(t), err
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
	if to := change.Assign; to != nil && to.Mentor != "" && !u.Latest().Topology.Has(to.Mentor) { // before a mistake raises the version of a node that is alone
		return cluster.Result{}, &state.NodeMissingError{Tag: to.Mentor, Database: u.Record.Name}
	}
	cmd := state.ChangeTask{Name: u.Record.Name, DatabaseID: u.Record.ID, Task: t.Task.TaskName, Paused: change.Paused, Assign: change.Assign}
	if change.RestartFrom != "" {
		if cmd.Restart, err = u.Jobs.Restart(t, change.RestartFrom); err != nil {
			return cluster.Result{}, err
		}
	}
	return s.Propose(ctx, requestID, cmd)
}
