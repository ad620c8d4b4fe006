package subscriptions

import (
	"context"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/job"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// Hub returns the hub to which the workers of a database connect. The caller does not close it.
// Errors are those of replica.Source.Await.
func (s *Service) Hub(ctx context.Context, dbName string) (*subscription.Hub, error) {
	rep, err := s.replicas.Await(ctx, dbName)
	if err != nil {
		return nil, err
	}
	return rep.hub, nil
}

// Subscription is the definition of a subscription with the status of its task.
type Subscription struct {
	state.Subscription
	Status job.TaskStatus
}

// Find returns the subscription that ref selects, or all of them, sorted by name, for the zero ref.
// Their status has no lag. Errors: those of replica.Source.Await, and
// *state.SubscriptionMissingError.
func (s *Service) Find(ctx context.Context, database string, ref taskconfig.Ref) ([]Subscription, error) {
	v, err := s.viewSubscriptions(ctx, database)
	if err != nil {
		return nil, err
	}
	return v.find(ref)
}

// subscriptionView is a view of the subscriptions of a database that is open on this node, in one
// state of the cluster.
type subscriptionView struct {
	service      *Service
	replica      *Replica
	clusterState *state.State
	record       *state.Database
}

// viewSubscriptions returns a view of the subscriptions of a database. It first catches up with the
// leader, if there is one, because another node may have just confirmed a worker's batch or created
// a subscription.
func (s *Service) viewSubscriptions(ctx context.Context, database string) (subscriptionView, error) {
	// The result is not needed, because the state is read again once the database is open.
	s.taskConfig.SyncedState(ctx)
	rep, err := s.replicas.Await(ctx, database)
	if err != nil {
		return subscriptionView{}, err
	}
	return rep.localView(s)
}

// localView returns a view of the subscriptions of rep in this node's current cluster state,
// without catching up with the leader. It fails if the database has been deleted, even if another
// one now has its name.
func (rep *Replica) localView(s *Service) (subscriptionView, error) {
	st := s.cluster.State()
	d, ok := st.Database(rep.Record.Name)
	if !ok || d.ID != rep.Record.ID {
		return subscriptionView{}, &state.DatabaseMissingError{Name: rep.Record.Name}
	}
	return subscriptionView{service: s, replica: rep, clusterState: st, record: d}, nil
}

func (v *subscriptionView) taskStatus(def state.Subscription) job.TaskStatus {
	return v.replica.Jobs.Status(v.clusterState, v.record, def.Task())
}

func (v *subscriptionView) find(ref taskconfig.Ref) ([]Subscription, error) {
	definitions := v.record.Subscriptions
	if ref != (taskconfig.Ref{}) {
		def, err := ref.FindSubscription(v.record)
		if err != nil {
			return nil, err
		}
		definitions = []state.Subscription{def}
	}
	list := make([]Subscription, len(definitions))
	for i, def := range definitions {
		list[i] = Subscription{Subscription: def, Status: v.taskStatus(def)}
	}
	return list, nil
}
