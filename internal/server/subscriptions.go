package server

import (
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/executor"
	"github.com/rookerydb/rookery/internal/tasks/job"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
	"github.com/rookerydb/rookery/internal/tasks/webhook"
)

// newHub returns what serves the subscriptions of the database that the unit has opened.
func (u *unit) newHub(s *Server) *subscription.Hub {
	return subscription.New(subscription.Options{
		DB: u.db, DatabaseID: u.record.ID, Cluster: s.cluster, Replicas: u.links, Values: executor.ValuesOf(s.cluster, u.record.Name, u.record.ID), Now: s.now, Logger: s.log,
		Webhook: u.webhooks(s),
		Budget:  s.batches, ConnectionsMax: s.config.WorkersMax,
	})
}

// serve is the pass of a subscription's task.
func (u *unit) serve(ctx context.Context, def state.Subscription, hold *job.Task) error {
	_, err := u.hub.Run(ctx, def, hold)
	if _, gone := errors.AsType[*webhook.GoneError](err); gone {
		return hold.Pause(ctx, err)
	}
	return err
}

// Subscriptions returns the hub of the database called name, which workers connect to. The caller does not close it. Errors are those of Database.
func (s *Server) Subscriptions(ctx context.Context, name string) (*subscription.Hub, error) {
	u, err := s.settled(ctx, name)
	if err != nil {
		return nil, err
	}
	return u.hub, u.err
}

// Subscription is a definition with its task.
type Subscription struct {
	state.Subscription
	Status job.TaskStatus
}

// FindSubscriptions returns the subscription that ref selects, or for a zero ref all, sorted by name. They have no lag. Errors: those of Database, *state.SubscriptionMissingError.
func (s *Server) FindSubscriptions(ctx context.Context, database string, ref SubscriptionRef) ([]Subscription, error) {
	v, err := s.viewSubscriptions(ctx, database)
	if err != nil {
		return nil, err
	}
	return v.find(ref)
}

// subscriptionView is the subscriptions of a database that is open on this node, at one State.
type subscriptionView struct {
	server *Server
	unit   *unit
	now    *state.State
	record *state.Database
}

// viewSubscriptions first catches up with the leader, if there is one: a worker may have been confirmed, or a subscription created, on another node a moment ago.
func (s *Server) viewSubscriptions(ctx context.Context, database string) (subscriptionView, error) {
	if hasLeader, _ := s.cluster.HasLeader(); hasLeader && !s.cluster.IsAlone() {
		bounded, cancel := context.WithTimeout(ctx, 2*s.config.Cluster.ElectionTimeout)
		defer cancel()
		_ = s.cluster.Barrier(bounded) // what this node knows is better than no answer, and a change is checked when it is applied
	}
	u, err := s.settled(ctx, database)
	if err == nil {
		err = u.err
	}
	if err != nil {
		return subscriptionView{}, err
	}
	return u.viewSubscriptions(s)
}

func (u *unit) viewSubscriptions(s *Server) (subscriptionView, error) {
	now := s.cluster.State()
	d, ok := now.Database(u.record.Name)
	if !ok || d.ID != u.record.ID {
		return subscriptionView{}, &state.DatabaseMissingError{Name: u.record.Name}
	}
	return subscriptionView{server: s, unit: u, now: now, record: d}, nil
}

func (v *subscriptionView) task(def state.Subscription) job.TaskStatus {
	return v.unit.jobs.Subscription(v.now, v.record, def)
}

func (v *subscriptionView) find(ref SubscriptionRef) ([]Subscription, error) {
	definitions := v.record.Subscriptions
	if ref != (SubscriptionRef{}) {
		def, err := ref.find(v.record)
		if err != nil {
			return nil, err
		}
		definitions = []state.Subscription{def}
	}
	list := make([]Subscription, len(definitions))
	for i, def := range definitions {
		list[i] = Subscription{Subscription: def, Status: v.task(def)}
	}
	return list, nil
}
