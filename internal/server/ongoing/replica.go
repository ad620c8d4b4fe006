package ongoing

import (
	"context"
	"iter"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/tasks/etl"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// Replica runs the ongoing tasks of one open database.
type Replica struct {
	*replica.Replica
	service  *Service
	etl      *etl.Runner
	external externalSessions
}

// NewReplica returns the service's state for a replica that was just opened. The caller must close
// the result before it closes r.Links, on which the sessions with other clusters run.
func (s *Service) NewReplica(r *replica.Replica) *Replica {
	return &Replica{Replica: r, service: s, etl: s.newETLRunner(r)}
}

// Reconcile ends the sessions with other clusters that the new state st no longer allows. d is the
// replica's record in that state.
func (rep *Replica) Reconcile(st *state.State, d *state.Database) {
	rep.external.revalidate(st, d, rep.service.cluster.Tag())
}

// Close ends all sessions with other clusters, and waits for them.
func (rep *Replica) Close() { rep.external.close() }

// Jobs returns one job for each kind of ongoing task. Each task runs in one long pass (see
// job.LongPass), which ends when its definition or its connection string changes. r may be nil if
// the jobs are only used to list tasks.
func Jobs(r *Replica) []job.Job {
	var jobs []job.Job
	for _, kind := range state.OngoingKinds {
		jobs = append(jobs, job.Job{
			Name:           kind.Name,
			Placement:      job.OneNode,
			Definitions:    func(d *state.Database) iter.Seq[job.Definition] { return r.definitions(d, kind.Name) },
			FailureMessage: "task failed, restarting",
		})
	}
	return jobs
}

func (rep *Replica) definitions(d *state.Database, kind string) iter.Seq[job.Definition] {
	var list []job.Definition
	for _, def := range d.Ongoing {
		if def.Kind != kind {
			continue
		}
		def.History = nil // A running task does not need earlier definitions.
		plan := func(o job.Options) (job.Plan, error) { return rep.plan(def, o.Task), nil }
		list = append(list, job.Definition{Name: def.Name, Key: def.Key, Etag: d.OngoingTaskEtag(def), Plan: plan})
	}
	return job.SortedByName(list)
}

func (rep *Replica) plan(def state.OngoingTask, handle *job.Task) job.Plan {
	// Each call uses the newest record, which has the current connection string.
	bind := func() boundTask {
		return boundTask{service: rep.service, replica: rep, record: rep.LatestRecord(), def: def}
	}
	plan := job.LongPass(func(ctx context.Context) error { return bind().run(ctx, handle) })
	plan.Lag = func(position string) (job.Lag, error) { return bind().lag(position) }
	plan.Seek = func(position, from string) (string, error) { return bind().seek(position, from) }
	return plan
}
