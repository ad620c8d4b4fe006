package server

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/job"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// workersService asks the owner of subscriptions what only it knows, or has it drop workers. The question is a workersQuestion in JSON; the answer is a served for each name.
const (
	workersService = "subscription workers"
	workersKind    = 1
)

type workersQuestion struct {
	Database, DatabaseID string
	Names                []string
	Drop                 bool   `json:",omitempty"`
	WorkerID             string `json:",omitempty"` // to drop; empty: all
	History              bool   `json:",omitempty"` // asks for that alone
}

// served is what the owner of a subscription tells.
type served struct {
	subscription.Status
	Lag     *job.Lag           `json:",omitempty"` // from its position, which may be ahead of the saved one
	History []Sample[Delivery] `json:",omitempty"`
}

// LiveSubscription is a subscription with what it does right now. Its Status has the lag, if that is known.
type LiveSubscription struct {
	Subscription
	Served    subscription.Status // zero if it has no owner, or that does not answer
	Unreached error               // why the owner does not
	Failed    deadletter.Counts   // by this node's replica
}

// SubscriptionStatus is FindSubscriptions with what their owners say.
func (s *Server) SubscriptionStatus(ctx context.Context, database string, ref SubscriptionRef) ([]LiveSubscription, error) {
	v, err := s.viewSubscriptions(ctx, database)
	if err != nil {
		return nil, err
	}
	found, err := v.find(ref)
	if err != nil {
		return nil, err
	}
	answers, errs := v.askOwners(ctx, found, workersQuestion{})
	list, withLag := make([]LiveSubscription, len(found)), v.unit.lagCounter(s)
	for i, one := range found {
		if one.Status.Lag = answers[i].Lag; errs[i] != nil || one.Status.Owner.Tag == "" {
			one.Status = withLag(one.Status)
		}
		list[i] = LiveSubscription{Subscription: one, Served: answers[i].Status, Unreached: errs[i]}
		if list[i].Failed, err = v.unit.failures.of(v.record, one.ID).Count(deadletter.List{DB: v.unit.db, Task: one.ID}); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// DropWorkers ends the worker with an ID, or all, of a subscription, on whichever node owns it. Errors: those of FindSubscriptions, *OwnerUnreachedError.
func (s *Server) DropWorkers(ctx context.Context, database string, ref SubscriptionRef, workerID string) error {
	v, err := s.viewSubscriptions(ctx, database)
	if err != nil {
		return err
	}
	def, err := ref.find(v.record)
	if err != nil {
		return err
	}
	_, errs := v.askOwners(ctx, []Subscription{{Subscription: def, Status: v.task(def)}}, workersQuestion{Drop: true, WorkerID: workerID})
	return errs[0]
}

// askOwners puts a question to the owners of subscriptions, once to each, and all at the same time. Both results have an element for each subscription.
func (v *subscriptionView) askOwners(ctx context.Context, list []Subscription, q workersQuestion) ([]served, []error) {
	places := map[string][]int{} // in list, by owner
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
					errs[i] = &OwnerUnreachedError{Tag: tag, Cause: err}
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
	if tag == v.server.NodeTag() {
		return v.answer(q), nil
	}
	ctx, cancel := context.WithTimeout(ctx, ownerWait)
	defer cancel()
	conn, err := v.server.cluster.Dial(ctx, tag, workersService)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if err := conn.Send(workersKind, state.MustMarshal(q)); err != nil {
		return nil, err
	}
	_, text, err := conn.Receive()
	if err == nil {
		err = json.Unmarshal(text, &told)
	}
	if err == nil && len(told) != len(q.Names) {
		err = fmt.Errorf("it tells of %d subscriptions, not of %d", len(told), len(q.Names))
	}
	return told, err
}

// answerOfWorkers answers askOwner. When it cannot, the other node sees the connection end.
func (s *Server) answerOfWorkers(_ context.Context, conn *transport.Conn) {
	var q workersQuestion
	if _, text, err := conn.Receive(); err != nil || json.Unmarshal(text, &q) != nil || len(q.Names) > state.SubscriptionsMax {
		return
	}
	u := s.openUnit(&state.Database{Name: q.Database, ID: q.DatabaseID})
	if u == nil {
		return
	}
	v, err := u.viewSubscriptions(s)
	if err != nil {
		return
	}
	if text, err := json.Marshal(v.answer(q)); err == nil && conn.Send(workersKind, text) == nil {
		_, _, _ = conn.Receive() // the other side closes when it has read all
	}
}

func (v *subscriptionView) answer(q workersQuestion) []served {
	told, withLag := make([]served, len(q.Names)), v.unit.lagCounter(v.server)
	for i, name := range q.Names {
		switch def, ok := v.record.Subscription(name); {
		case !ok: // the node that asks is ahead, or behind
		case q.History:
			told[i].History = v.unit.history.of(def)
		case q.Drop:
			v.unit.hub.Drop(def.Name, q.WorkerID)
		default:
			told[i] = served{Status: v.unit.hub.Status(def.Name), Lag: withLag(v.task(def)).Lag}
		}
	}
	return told
}

// failureCounters remember how many retries and dead letters the subscriptions of a database have.
type failureCounters struct {
	mu   sync.Mutex // guards byID
	byID map[uint64]*deadletter.Counter
}

// of returns the counter for a subscription or a queue sink of d.
func (f *failureCounters) of(d *state.Database, id uint64) *deadletter.Counter {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.byID == nil {
		f.byID = map[uint64]*deadletter.Counter{}
	}
	if len(f.byID) > 2*(len(d.Subscriptions)+len(d.Ongoing)) { // most are of deleted ones
		maps.DeleteFunc(f.byID, func(id uint64, _ *deadletter.Counter) bool {
			_, ok := d.SubscriptionByID(id)
			return !ok && !slices.ContainsFunc(d.Ongoing, func(t state.OngoingTask) bool { return t.Key == id })
		})
	}
	if f.byID[id] == nil {
		f.byID[id] = &deadletter.Counter{}
	}
	return f.byID[id]
}

// OwnerUnreachedError reports that the node which owns a subscription did not answer.
type OwnerUnreachedError struct {
	Tag   string
	Cause error
}

// Kind implements the fault package's contract.
func (e *OwnerUnreachedError) Kind() fault.Kind { return fault.Unavailable }

func (e *OwnerUnreachedError) Error() string {
	return fmt.Sprintf("node %s owns the subscription and does not respond: %v", e.Tag, e.Cause)
}
