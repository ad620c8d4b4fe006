package subscriptions

import (
	"context"
	"fmt"
	"sync"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/server/noderpc"
	"github.com/rookerydb/rookery/internal/server/samples"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/job"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// WorkersService is the name of the service between nodes with which the owner of subscriptions
// reports their live status or drops their workers.
const WorkersService = "subscription workers"

// workersRequest is the request of WorkersService. By default it asks for the status of the named
// subscriptions; with Drop it disconnects their workers instead.
type workersQuestion struct {
	Database, DatabaseID string
	Names                []string
	Drop                 bool   `json:",omitempty"`
	WorkerID             string `json:",omitempty"` // the worker to drop; empty means all
	History              bool   `json:",omitempty"` // requests only the history
}

// workersResponse is the owner's response for one subscription.
type served struct {
	subscription.Status
	// computed from the owner's position, which may be ahead of the saved one
	Lag     *job.Lag                   `json:",omitempty"`
	History []samples.Sample[Delivery] `json:",omitempty"`
}

// LiveStatus is a subscription with the status that its owner reports. Its Status includes the lag,
// if that is known.
type LiveStatus struct {
	Subscription
	Served    subscription.Status // zero if the subscription has no owner, or the owner does not respond
	Unreached error               // why the owner did not respond, or nil
	Failed    deadletter.Counts   // retries and dead letters, according to this node's replica
}

// Status is like Find, but adds the live status from the owner of each subscription.
func (s *Service) Status(ctx context.Context, database string, ref taskconfig.Ref) ([]LiveStatus, error) {
	v, err := s.viewSubscriptions(ctx, database)
	if err != nil {
		return nil, err
	}
	found, err := v.find(ref)
	if err != nil {
		return nil, err
	}
	answers, errs := v.askOwners(ctx, found, workersQuestion{})
	list, withLag := make([]LiveStatus, len(found)), v.replica.LagCounter(s.now)
	for i, one := range found {
		if one.Status.Lag = answers[i].Lag; errs[i] != nil || one.Status.Owner.Tag == "" {
			one.Status = withLag(one.Status)
		}
		list[i] = LiveStatus{Subscription: one, Served: answers[i].Status, Unreached: errs[i]}
		if list[i].Failed, err = v.replica.Failures.For(v.record, one.ID).Count(deadletter.List{DB: v.replica.DB, Task: one.ID}); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// DropWorkers disconnects the worker with this ID from a subscription, on whichever node owns it.
// An empty ID means all workers. Errors: those of Find, and *OwnerUnreachableError.
func (s *Service) DropWorkers(ctx context.Context, database string, ref taskconfig.Ref, workerID string) error {
	v, err := s.viewSubscriptions(ctx, database)
	if err != nil {
		return err
	}
	def, err := ref.FindSubscription(v.record)
	if err != nil {
		return err
	}
	_, errs := v.askOwners(ctx, []Subscription{{Subscription: def, Status: v.task(def)}}, workersQuestion{Drop: true, WorkerID: workerID})
	return errs[0]
}

// callOwners sends req to the owners of the subscriptions in list, concurrently and once per owner.
// Both results are parallel to list. The elements for a subscription without an owner are zero.
func (v *subscriptionView) askOwners(ctx context.Context, list []Subscription, q workersQuestion) ([]served, []error) {
	places := map[string][]int{} // indexes into list, by owner tag
	for i, one := range list {
		if tag := one.Status.Owner.Tag; tag != "" {
			places[tag] = append(places[tag], i)
		}
	}
	answers, errs := make([]served, len(list)), make([]error, len(list))
	var asking sync.WaitGroup
	for tag, its := range places {
		q := q
		q.Database, q.DatabaseID = v.record.Name, v.record.ID
		for _, i := range its {
			q.Names = append(q.Names, list[i].Name)
		}
		asking.Go(func() {
			told, err := v.askOwner(ctx, tag, q)
			for n, i := range its {
				if err != nil {
					errs[i] = &OwnerUnreachableError{Tag: tag, Cause: err}
				} else {
					answers[i] = told[n]
				}
			}
		})
	}
	asking.Wait()
	return answers, errs
}

func (v *subscriptionView) askOwner(ctx context.Context, tag string, q workersQuestion) (told []served, err error) {
	if tag == v.service.cluster.Tag() {
		return v.answer(q), nil
	}
	ctx, cancel := context.WithTimeout(ctx, noderpc.StatusTimeout)
	defer cancel()
	err = noderpc.Call(ctx, v.service.cluster, noderpc.Endpoint{Tag: tag, Service: WorkersService}, q, &told)
	if err == nil && len(told) != len(q.Names) {
		err = fmt.Errorf("it tells of %d subscriptions, not of %d", len(told), len(q.Names))
	}
	return told, err
}

// ServeWorkers handles a connection to WorkersService. It does not respond if the database is not
// open.
func (s *Service) ServeWorkers(conn *transport.Conn) {
	noderpc.Serve(conn, func(q workersQuestion) ([]served, bool) {
		rep := s.replicas.Find(q.Database, q.DatabaseID)
		if rep == nil || len(q.Names) > state.SubscriptionsMax {
			return nil, false
		}
		v, err := rep.viewSubscriptions(s)
		if err != nil {
			return nil, false
		}
		return v.answer(q), true
	})
}

// handleRequest executes req on this node, and returns one response for each of req.Names.
func (v *subscriptionView) answer(q workersQuestion) []served {
	told, withLag := make([]served, len(q.Names)), v.replica.LagCounter(v.service.now)
	for i, name := range q.Names {
		switch def, ok := v.record.Subscription(name); {
		case !ok: // the requesting node has a newer or an older state
		case q.History:
			told[i].History = v.replica.history.of(def)
		case q.Drop:
			v.replica.hub.Drop(def.Name, q.WorkerID)
		default:
			told[i] = served{Status: v.replica.hub.Status(def.Name), Lag: withLag(v.task(def)).Lag}
		}
	}
	return told
}

// OwnerUnreachableError reports that the node that owns a subscription did not respond.
type OwnerUnreachableError struct {
	Tag   string
	Cause error
}

func (e *OwnerUnreachableError) Kind() fault.Kind { return fault.Unavailable }

func (e *OwnerUnreachableError) Error() string {
	return fmt.Sprintf("node %s owns the subscription and does not respond: %v", e.Tag, e.Cause)
}
