package subscriptions

import (
	"context"
	"fmt"
	"sync"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/server/noderpc"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/job"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// WorkersService is the name of the node-to-node service with which the owner of subscriptions
// reports their live status or drops their workers.
const WorkersService = "subscription workers"

// workersRequest is the request of WorkersService. By default it asks for the status of the named
// subscriptions; with Drop it disconnects their workers instead.
type workersRequest struct {
	Database, DatabaseID string
	Names                []string
	Drop                 bool   `json:",omitempty"`
	WorkerID             string `json:",omitempty"` // the worker to drop; empty means all
	History              bool   `json:",omitempty"` // requests the history instead of the status
}

// workersResponse is the owner's response for one subscription.
type workersResponse struct {
	subscription.Status
	// Lag is computed from the owner's current position, which may be ahead of the saved position.
	Lag     *job.Lag         `json:",omitempty"`
	History []DeliverySample `json:",omitempty"`
}

// LiveStatus is a subscription with the status that its owner reports. Unlike in the result of
// Find, Subscription.Status includes the lag, if the lag is known.
type LiveStatus struct {
	Subscription
	OwnerStatus subscription.Status // zero if the subscription has no owner, or the owner does not respond
	OwnerErr    error               // why the owner did not respond, or nil
	Failures    deadletter.Counts   // retries and dead letters, according to this node's replica
}

// Status is like Find, but adds the live status from the owner of each subscription. If there is no
// owner or it does not respond, the lag is computed from this node's replica instead.
func (s *Service) Status(ctx context.Context, database string, ref taskconfig.Ref) ([]LiveStatus, error) {
	v, err := s.viewSubscriptions(ctx, database)
	if err != nil {
		return nil, err
	}
	found, err := v.find(ref)
	if err != nil {
		return nil, err
	}
	responses, errs := v.callOwners(ctx, found, workersRequest{})
	list, withLag := make([]LiveStatus, len(found)), v.replica.LagFiller(s.now)
	for i, sub := range found {
		if sub.Status.Lag = responses[i].Lag; errs[i] != nil || sub.Status.Owner.Tag == "" {
			sub.Status = withLag(sub.Status)
		}
		list[i] = LiveStatus{Subscription: sub, OwnerStatus: responses[i].Status, OwnerErr: errs[i]}
		if list[i].Failures, err = v.replica.Failures.Counter(v.record, sub.ID).Count(deadletter.List{DB: v.replica.DB, Task: sub.ID}); err != nil {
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
	_, errs := v.callOwners(ctx, []Subscription{{Subscription: def, Status: v.taskStatus(def)}}, workersRequest{Drop: true, WorkerID: workerID})
	return errs[0]
}

// callOwners sends req to the owners of the subscriptions in list, concurrently and once per owner.
// Both results are parallel to list. The elements for a subscription without an owner are zero.
func (v *subscriptionView) callOwners(ctx context.Context, list []Subscription, req workersRequest) ([]workersResponse, []error) {
	byOwner := map[string][]int{} // indexes into list, by owner tag
	for i, sub := range list {
		if tag := sub.Status.Owner.Tag; tag != "" {
			byOwner[tag] = append(byOwner[tag], i)
		}
	}
	responses, errs := make([]workersResponse, len(list)), make([]error, len(list))
	var wg sync.WaitGroup
	for tag, indexes := range byOwner {
		req := req
		req.Database, req.DatabaseID = v.record.Name, v.record.ID
		for _, i := range indexes {
			req.Names = append(req.Names, list[i].Name)
		}
		wg.Go(func() {
			results, err := v.callOwner(ctx, tag, req)
			for n, i := range indexes {
				if err != nil {
					errs[i] = &OwnerUnreachableError{Tag: tag, Cause: err}
				} else {
					responses[i] = results[n]
				}
			}
		})
	}
	wg.Wait()
	return responses, errs
}

func (v *subscriptionView) callOwner(ctx context.Context, tag string, req workersRequest) (responses []workersResponse, err error) {
	if tag == v.service.cluster.Tag() {
		return v.handleRequest(req), nil
	}
	ctx, cancel := context.WithTimeout(ctx, noderpc.StatusTimeout)
	defer cancel()
	err = noderpc.Call(ctx, v.service.cluster, noderpc.Endpoint{Tag: tag, Service: WorkersService}, req, &responses)
	if err == nil && len(responses) != len(req.Names) {
		err = fmt.Errorf("it reported %d subscriptions instead of %d", len(responses), len(req.Names))
	}
	return responses, err
}

// ServeWorkers handles a connection to WorkersService. It does not respond if the database is not
// open.
func (s *Service) ServeWorkers(conn *transport.Conn) {
	noderpc.Serve(conn, func(req workersRequest) ([]workersResponse, bool) {
		rep := s.replicas.Find(req.Database, req.DatabaseID)
		if rep == nil || len(req.Names) > state.SubscriptionsMax {
			return nil, false
		}
		v, err := rep.localView(s)
		if err != nil {
			return nil, false
		}
		return v.handleRequest(req), true
	})
}

// handleRequest executes req on this node, and returns one response for each of req.Names.
func (v *subscriptionView) handleRequest(req workersRequest) []workersResponse {
	responses, withLag := make([]workersResponse, len(req.Names)), v.replica.LagFiller(v.service.now)
	for i, name := range req.Names {
		switch def, ok := v.record.Subscription(name); {
		case !ok: // The subscription is unknown here, because the requesting node has a newer or an older state.
		case req.History:
			responses[i].History = v.deliverySamples(def)
		case req.Drop:
			v.replica.hub.Drop(def.Name, req.WorkerID)
		default:
			responses[i] = workersResponse{Status: v.replica.hub.Status(def.Name), Lag: withLag(v.taskStatus(def)).Lag}
		}
	}
	return responses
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
