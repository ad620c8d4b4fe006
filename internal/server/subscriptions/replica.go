package subscriptions

import (
	"context"
	"errors"
	"iter"
	"sync"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/tasks/executor"
	"github.com/rookerydb/rookery/internal/tasks/feed"
	"github.com/rookerydb/rookery/internal/tasks/job"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
	"github.com/rookerydb/rookery/internal/tasks/webhook"
)

// ConsumerPrefix precedes the name of a subscription in the list of consumers for which a replica
// keeps tombstones.
const ConsumerPrefix = "subscriptions/"

// Replica serves the subscriptions of one open database.
type Replica struct {
	*replica.Replica
	service *Service
	hub     *subscription.Hub

	// sources caches the results of feedSource by query text. Only FeedTasks uses it.
	// Source.Deletes does not depend on the query, so FeedTasks sets it for each subscription.
	sources map[string]feed.Source
}

// NewReplica returns the service's state for a replica that was just opened. The caller closes it
// before the replica's jobs.
func (s *Service) NewReplica(r *replica.Replica) *Replica {
	name, id := r.Record.Name, r.Record.ID
	runWebhook := func(ctx context.Context, def state.Subscription, w *subscription.Worker) error {
		return webhook.Run(ctx, def, w, webhook.Options{
			Database: name, DatabaseID: id, Policy: s.config.EgressPolicy, Secrets: s.node, Jitter: s.node.NewRand().Float64,
		})
	}
	hub := subscription.New(subscription.Options{
		DB:             r.DB,
		DatabaseID:     id,
		Cluster:        s.cluster,
		Replicas:       r.Links,
		Values:         executor.NewValues(s.cluster, name, id),
		Webhook:        runWebhook,
		Memory:         r.DB.Memory(),
		ConnectionsMax: s.config.WorkersMax,
		Now:            s.now,
		Logger:         s.log,
	})
	return &Replica{Replica: r, service: s, hub: hub}
}

// Close disconnects all workers.
func (rep *Replica) Close() { rep.hub.Close() }

// Job returns the job that serves each subscription in one long pass (see job.LongPass). r may be
// nil if the job is only used to list tasks.
func Job(r *Replica) job.Job {
	return job.Job{
		Name:           state.SubscriptionKind,
		Placement:      job.OneNode,
		Definitions:    r.definitions,
		Seek:           func(o job.Options, from string) (string, error) { return feed.Start(o.DB, job.FeedStartingPoint(from)) },
		FailureMessage: "subscription failed, restarting",
	}
}

// definitions yields a task definition for each subscription of d.
func (rep *Replica) definitions(d *state.Database) iter.Seq[job.Definition] {
	return func(yield func(job.Definition) bool) {
		for i := range d.Subscriptions {
			def := &d.Subscriptions[i]
			plan := func(o job.Options) (job.Plan, error) { return rep.plan(o, *def), nil }
			if !yield(job.Definition{Name: def.Name, Key: def.ID, Etag: def.Etag, Plan: plan}) {
				return
			}
		}
	}
}

// plan returns the plan of the task that serves def. The task pauses itself when a webhook's
// endpoint reports that it is gone.
func (rep *Replica) plan(o job.Options, def state.Subscription) job.Plan {
	plan := job.LongPass(func(ctx context.Context) error {
		_, err := rep.hub.Run(ctx, def, o.Task)
		if _, endpointGone := errors.AsType[*webhook.GoneError](err); endpointGone {
			return o.Task.Pause(ctx, err)
		}
		return err
	})
	// The query is parsed on demand, because most subscriptions are idle or run on other nodes.
	parseSource := sync.OnceValues(func() (feed.Source, error) { return feedSource(def) })
	plan.Lag = func(position string) (job.Lag, error) {
		parsedSource, err := parseSource()
		if err != nil {
			return job.Lag{}, err
		}
		lag, err := feed.MeasureLag(o.DB, parsedSource, position)
		return job.Lag{Items: lag.Documents, More: lag.AtLeast, Since: lag.Oldest}, err
	}
	return plan
}

// feedSource returns the part of the change feed that a subscription reads.
func feedSource(def state.Subscription) (feed.Source, error) {
	m, err := query.NewMatcher(def.Query, query.MatcherOptions{})
	if err != nil {
		return feed.Source{}, err
	}
	return feed.Source{Collection: m.Collection(), Deletes: def.Deletes, Revisions: m.MatchesRevisions()}, nil
}

// FeedTasks returns the subscriptions of d at their saved positions, for the replica's
// feed.Follower. It must not be called concurrently.
func (rep *Replica) FeedTasks(d *state.Database) []feed.Task {
	var list []feed.Task
	cached := rep.sources
	rep.sources = map[string]feed.Source{}
	for _, def := range d.Subscriptions {
		source, ok := cached[def.Query]
		if !ok {
			var err error
			if source, err = feedSource(def); err != nil {
				continue // The owner reports the error, and delivers nothing.
			}
		}
		rep.sources[def.Query] = source
		source.Deletes = def.Deletes
		position := rep.Jobs.SavedPosition(d, def.Task())
		list = append(list, feed.Task{Name: ConsumerPrefix + def.Name, Source: source, Position: position})
	}
	return list
}
