package subscriptions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/feed"
	"github.com/rookerydb/rookery/internal/tasks/job"
	"github.com/rookerydb/rookery/internal/tasks/webhook"
)

// Change is a request to create or update a subscription. A nil field keeps its value, or gets its
// default in a new subscription.
type Change struct {
	taskconfig.Ref // if ID is set, Name is the new name

	// Define returns the definition that replaces old, or an error to reject the change. It is
	// called again if another request has changed the subscription in the meantime.
	Define           func(old state.Subscription) (state.Subscription, error)
	From             *string // the starting point, in the form that feed.Start accepts
	Disabled, Pinned *bool
	// Mentor is the tag of the node that should preferably own the subscription, or "" for any
	// node. Pinned requires a mentor.
	Mentor *string
	// NewID is the public ID of the subscription if the change creates it. If NewID is 0, or the
	// cluster does not support state.DurabilityVersion, the cluster chooses the ID.
	NewID uint64
}

// Result is the outcome of a Change.
type Result struct {
	taskconfig.Ref
	Index    uint64 // a node that has applied the log up to this index has the subscription as requested
	Modified bool
}

// InvalidError reports an invalid query, ordering key or starting point of a subscription.
type InvalidError struct{ Cause error }

func (e *InvalidError) Kind() fault.Kind { return fault.Invalid }

func (e *InvalidError) Error() string { return e.Cause.Error() }

func (e *InvalidError) Unwrap() error { return e.Cause }

// Create creates a subscription. It changes nothing if a subscription with the same name and
// definition exists. It returns the errors of replica.Source.Await, Node.Propose and
// state.CreateSubscription, and *InvalidError.
func (s *Service) Create(ctx context.Context, requestID, dbName string, change Change) (Result, error) {
	return s.retryEdit(ctx, requestID, dbName, func(e *editAttempt) (Result, error) { return e.create(ctx, change) })
}

// Update changes a subscription. If it does not exist and createNew is true, Update creates it;
// without a name, the requested ID becomes its name. Errors: those of Create and
// state.UpdateSubscription.
func (s *Service) Update(ctx context.Context, requestID, dbName string, change Change, createNew bool) (Result, error) {
	return s.retryEdit(ctx, requestID, dbName, func(e *editAttempt) (Result, error) {
		change := change
		old, err := change.FindSubscription(e.record)
		if err != nil && createNew {
			if change.Name == "" && change.ID != 0 {
				change.Name = strconv.FormatUint(change.ID, 10)
			}
			change.ID = 0
			if old, err = change.FindSubscription(e.record); err != nil {
				return e.create(ctx, change)
			}
		}
		if err != nil {
			return Result{}, err
		}
		return e.update(ctx, old, change)
	})
}

// Delete deletes a subscription, unless check returns an error for its definition. Errors: those of
// replica.Source.Await, Node.Propose and state.DeleteSubscription.
func (s *Service) Delete(
	ctx context.Context, requestID, dbName string, ref taskconfig.Ref, check func(state.Subscription) error,
) (Result, error) {
	return s.retryEdit(ctx, requestID, dbName, func(e *editAttempt) (Result, error) {
		def, err := ref.FindSubscription(e.record)
		if err == nil {
			err = check(def)
		}
		if err != nil {
			return Result{}, err
		}
		return e.propose(ctx, def.PublicID(), state.DeleteSubscription{Name: e.record.Name, DatabaseID: e.record.ID, ID: def.ID})
	})
}

// editAttempt is one attempt to change a subscription, based on one state of the cluster.
type editAttempt struct {
	subscriptionView
	requestID string
}

// retryEdit calls attempt with the current state, and retries if a concurrent request has changed
// or created the subscription. A name that is taken only counts as such a race if the attempt's own
// state did not contain it yet. retryEdit makes at most editAttemptsMax attempts.
func (s *Service) retryEdit(
	ctx context.Context, requestID, dbName string, attempt func(*editAttempt) (Result, error),
) (result Result, err error) {
	for range editAttemptsMax {
		e := editAttempt{requestID: requestID}
		if e.subscriptionView, err = s.viewSubscriptions(ctx, dbName); err != nil {
			return result, err
		}
		result, err = attempt(&e)
		_, raced := errors.AsType[*state.SubscriptionConflictError](err)
		existsErr, nameTaken := errors.AsType[*state.SubscriptionExistsError](err)
		if nameTaken {
			_, existedBefore := e.record.Subscription(existsErr.Name)
			raced = !existedBefore
		}
		if !raced {
			break
		}
	}
	return result, err
}

func (e *editAttempt) create(ctx context.Context, change Change) (Result, error) {
	settings, _ := e.service.config.ForDatabase(e.record.Settings) // invalid values are left out
	defaults := state.Subscription{
		Name:     change.Name,
		Archived: string(settings.SubscriptionsArchived),
	}
	def, err := change.Define(defaults)
	if err != nil {
		return Result{}, err
	}
	if old, ok := e.record.Subscription(def.Name); ok {
		if def.Name = old.Name; old.SameDefinition(def) {
			return e.unchangedResult(old), nil
		}
		return Result{}, &state.SubscriptionExistsError{Name: old.Name}
	}
	if e.service.node.HasVersion(state.DurabilityVersion) {
		def.Alias = change.NewID
	}
	cmd := state.CreateSubscription{
		Name: e.record.Name, DatabaseID: e.record.ID, Subscription: def, Paused: change.Disabled != nil && *change.Disabled,
	}
	if err := e.check(def); err != nil {
		return Result{}, err
	}
	if cmd.Assign, err = e.assignment(state.Assignment{}, change); err != nil {
		return Result{}, err
	}
	if change.From == nil {
		change.From = new("")
	}
	if cmd.Progress, err = e.encodeProgress(job.Progress{}, *change.From); err != nil {
		return Result{}, err
	}
	result, err := e.propose(ctx, def.Alias, cmd)
	if err != nil {
		return Result{}, err
	}
	// The cluster assigns an alias if the log index is the public ID of another subscription.
	if view, err := e.replica.localView(e.service); err == nil {
		if created, ok := view.record.SubscriptionByID(result.Index); ok {
			result.ID = created.PublicID()
		}
	}
	return result, nil
}

func (e *editAttempt) update(ctx context.Context, old state.Subscription, change Change) (Result, error) {
	def, err := change.Define(old)
	if err != nil {
		return Result{}, err
	}
	if change.ID != 0 && change.Name != "" {
		def.Name = change.Name
	}
	status := e.taskStatus(old)
	cmd := state.UpdateSubscription{Name: e.record.Name, DatabaseID: e.record.ID, Subscription: def}
	if change.Disabled != nil && *change.Disabled != status.Task.Paused {
		cmd.Paused = change.Disabled
	}
	prev := state.Assignment{Mentor: status.Task.Mentor, Pinned: status.Task.Pinned}
	assigned, err := e.assignment(prev, change)
	if assigned != prev {
		cmd.Assign = &assigned
	}
	if err == nil && !old.SameDefinition(def) {
		err = e.check(def)
	}
	if err == nil && change.From != nil {
		cmd.Restart, err = e.encodeProgress(status.Progress, *change.From)
	}
	switch {
	case err != nil:
		return Result{}, err
	case old.SameDefinition(def) && cmd.Paused == nil && cmd.Assign == nil && cmd.Restart == nil:
		return e.unchangedResult(old), nil
	}
	return e.propose(ctx, old.PublicID(), cmd)
}

// check rejects a definition that cannot run. Like all checks in this file, it precedes the
// proposal. On a single-node cluster, merely proposing a command may raise the cluster version,
// which prevents a downgrade; an invalid request must not have that effect.
func (e *editAttempt) check(def state.Subscription) error {
	return Check(e.replica.DB, def)
}

// Check returns an error if a subscription with this definition cannot run on db.
func Check(db *database.DB, def state.Subscription) error {
	if err := cmp.Or(def.Check(), webhook.Check(def.Webhook)); err != nil {
		return err
	}
	scripts, _ := db.Scripts()
	_, err := query.NewMatcher(def.Query, query.MatcherOptions{OrderBy: def.OrderBy, Scripts: scripts})
	return asInvalidError(err)
}

// encodeProgress returns p, encoded, with its position set to the given starting point.
func (e *editAttempt) encodeProgress(p job.Progress, from string) ([]byte, error) {
	position, err := feed.Start(e.replica.DB, job.FeedStartingPoint(from))
	if err != nil {
		return nil, asInvalidError(err)
	}
	task := state.Task{Kind: state.SubscriptionKind}
	progress, err := e.replica.Jobs.ProgressWithPosition(job.TaskStatus{Task: task, Progress: p}, position)
	return progress, asInvalidError(err)
}

// asInvalidError wraps err in an *InvalidError if its kind is Invalid or TooLarge.
func asInvalidError(err error) error {
	if kind := fault.Of(err); err != nil && (kind == fault.Invalid || kind == fault.TooLarge) {
		return &InvalidError{Cause: err}
	}
	return err
}

// assignment returns the preferred node (mentor) and the pinning of a subscription after change is
// applied to prev. Removing the mentor also removes the pinning.
func (e *editAttempt) assignment(prev state.Assignment, change Change) (state.Assignment, error) {
	next := prev
	if change.Mentor != nil {
		next.Mentor, next.Pinned = *change.Mentor, next.Pinned && *change.Mentor != ""
	}
	if change.Pinned != nil {
		next.Pinned = *change.Pinned
	}
	switch {
	case next != prev && next.Mentor != "" && !e.record.Topology.Has(next.Mentor):
		return prev, &state.NodeMissingError{Tag: next.Mentor, Database: e.record.Name}
	case next.Pinned && next.Mentor == "":
		return prev, &state.InvalidCommandError{Field: "PinToMentorNode", Reason: "needs a MentorNode"}
	}
	return next, nil
}

func (e *editAttempt) unchangedResult(def state.Subscription) Result {
	return Result{ID: def.PublicID(), Name: def.Name, Index: e.clusterState.Index}
}

// propose commits cmd, which changes the subscription with this ID. id is 0 for a new subscription,
// whose ID is the log index of cmd.
//
// A subscription command has exactly one outcome. Any other number means that the cluster has
// returned the result of an earlier, different request with the same request ID.
func (e *editAttempt) propose(ctx context.Context, id uint64, cmd state.Command) (Result, error) {
	result, err := e.service.node.Propose(ctx, e.requestID, cmd)
	switch {
	case err != nil:
		return Result{}, err
	case len(result.Outcomes) != 1:
		return Result{}, &state.InvalidCommandError{
			Field: "raft-request-id", Reason: fmt.Sprintf("%q was used for another request", e.requestID),
		}
	case id == 0:
		id = result.Index
	}
	return Result{ID: id, Name: result.Outcomes[0].Name, Index: result.Index, Modified: true}, nil
}

// HasAllWrites reports whether db contains all writes covered by the change vector in text, so that
// a subscription can start from that vector. It returns false if the vector is empty or invalid.
func HasAllWrites(db *database.DB, text string) bool {
	position, err := changevector.Parse(text)
	if err != nil || len(position) == 0 {
		return false
	}
	var known changevector.Vector
	if db.View(func(tx *storage.ReadTx) (err error) { known, err = db.Store().KnownVector(tx); return err }) != nil {
		return false // the caller's next write reports the error
	}
	order := changevector.Compare(position.Local(), known)
	return order == changevector.Equal || order == changevector.Before
}
