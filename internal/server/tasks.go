package server

import (
	"context"
	"slices"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/backups"
	"github.com/rookerydb/rookery/internal/server/monitor/withhold"
	"github.com/rookerydb/rookery/internal/server/ongoing"
	"github.com/rookerydb/rookery/internal/server/subscriptions"
	"github.com/rookerydb/rookery/internal/tasks/job"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// newJobs returns the background jobs of the database that r has opened.
func (r *localReplica) newJobs(s *Server) *job.Set {
	return job.New(job.Options{
		DB:                       r.DB,
		DatabaseID:               r.Record.ID,
		Cluster:                  s.cluster,
		FirstLiveNode:            func() string { return r.firstReachableMember(s.NodeTag()) },
		Keys:                     r.ExternalKeys(),
		Random:                   s.cryptoRand,
		ElectionTimeout:          s.config.Cluster.ElectionTimeout,
		TombstoneCleanupInterval: s.config.TombstoneCleanupInterval,
		Now:                      s.now,
		Logger:                   withhold.For(r.Record).Logger(s.log),
	}, serviceJobs(r.subscriptions, r.backups, r.ongoing.Load())...)
}

// serviceJobs returns the jobs that the services add to the built-in ones, in the order in which
// their tasks are listed. The arguments may be nil if the jobs are only used to list tasks, and not
// run.
func serviceJobs(s *subscriptions.Replica, b *backups.Replica, o *ongoing.Replica) []job.Job {
	return append([]job.Job{subscriptions.Job(s), backups.Job(b)}, ongoing.Jobs(o)...)
}

// savedTasks returns the status of the tasks of a database from the cluster state alone. It is used
// if the database is not open on this node.
func savedTasks(st *state.State, d *state.Database) []job.TaskStatus {
	return job.Tasks(st, d, serviceJobs(nil, nil, nil)...)
}

// firstReachableMember returns the tag of the first member that this node, whose tag is self, can
// reach. At cluster version 1 that member owns all tasks, and nodes with older builds make the same
// choice. During a network partition, several nodes may each consider themselves the first.
func (r *localReplica) firstReachableMember(self string) string {
	links := r.Links.States()
	for _, tag := range r.LatestRecord().Topology.Members {
		isDown := slices.ContainsFunc(links, func(l replication.LinkState) bool { return l.Tag == tag && !l.Connected && l.Err != nil })
		if tag == self || !isDown {
			return tag
		}
	}
	return ""
}

// Tasks returns the status of all tasks of a database. It never waits, and does not need a replica
// on this node.
func (s *Server) Tasks(st *state.State, d *state.Database) []job.TaskStatus {
	r := s.findOpenReplica(d.Name, d.ID)
	if r == nil {
		return savedTasks(st, d)
	}
	list, withLag := r.Jobs.Tasks(st, d), r.LagFiller(s.now)
	for i := range list {
		list[i] = withLag(list[i])
	}
	return list
}

// Task returns the status of one task. It returns a *state.DatabaseMissingError or an error of kind
// fault.NotFound if the database or the task does not exist.
func (s *Server) Task(database, name string) (job.TaskStatus, error) {
	st := s.cluster.State()
	d, err := st.Find(database)
	if err != nil {
		return job.TaskStatus{}, err
	}
	r := s.findOpenReplica(d.Name, d.ID)
	if r == nil {
		return job.Find(savedTasks(st, d), name)
	}
	t, err := job.Find(r.Jobs.Tasks(st, d), name)
	return r.Jobs.WithLag(t), err
}

// TaskChange describes an operator's change to a task. A zero field leaves that property unchanged.
type TaskChange struct {
	Paused *bool
	Assign *state.Assignment
	// RestartFrom restarts the task from this starting point in its input: job.Beginning, or a
	// position. See job.Set.ProgressForRestart.
	RestartFrom string
}

// ChangeTask commits a change to a task. It returns the errors of Database, Task and Propose, or a
// *job.StartingPointError.
func (s *Server) ChangeTask(ctx context.Context, requestID, database, name string, change TaskChange) (cluster.Result, error) {
	r, err := s.awaitSettled(ctx, database)
	if err != nil {
		return cluster.Result{}, err
	}
	if r.err != nil {
		return cluster.Result{}, r.err
	}
	t, err := s.Task(database, name)
	if err != nil {
		return cluster.Result{}, err
	}
	// The preferred node of the task (Assignment.Mentor) must have a replica. Check that before
	// proposing: a single node raises its cluster version to the one that a command needs even if
	// the command is then rejected, and an invalid request should not have that effect.
	if assignment := change.Assign; assignment != nil && assignment.Mentor != "" && !r.LatestRecord().Topology.Has(assignment.Mentor) {
		return cluster.Result{}, &state.NodeMissingError{Tag: assignment.Mentor, Database: r.Record.Name}
	}
	cmd := state.ChangeTask{
		Name: r.Record.Name, DatabaseID: r.Record.ID, Task: t.Task.TaskName, Paused: change.Paused, Assign: change.Assign,
	}
	if change.RestartFrom != "" {
		if cmd.Restart, err = r.Jobs.ProgressForRestart(t, change.RestartFrom); err != nil {
			return cluster.Result{}, err
		}
	}
	return s.Propose(ctx, requestID, cmd)
}
