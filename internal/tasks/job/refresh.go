package job

import (
	"context"
	"iter"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/tasks/expiry"
)

// refresh rewrites the documents whose @refresh time has passed, so that consumers of the change
// feed see them again.
//
// A delayed subscription holds back each document until its @refresh time, and relies on this job
// to see it again then. While such a subscription exists, the job runs in prompt mode regardless of
// its configuration: it refreshes each document as soon as it is due. One task serves all such
// subscriptions, because two owners that refreshed a document at the same time would create a
// conflict.
var refresh = Job{
	Name: "Refresh", Placement: OneNode, Definitions: refreshDefinitions,
	InvalidConfigMessage: "failed to apply the refresh configuration",
	FailureMessage:       "failed to refresh documents",
}

// refreshDefinitions yields the job's one definition. It ignores the configuration in the record
// while the database has a delayed subscription.
func refreshDefinitions(d *state.Database) iter.Seq[Definition] {
	if !slices.ContainsFunc(d.Subscriptions, func(s state.Subscription) bool { return s.Delayed }) {
		return FromRecord("Refresh", planDueDocuments(docstore.Refresh))(d)
	}
	// This Config is not JSON, so it differs from every configuration in a record, and the Set
	// restarts the task when it enters or leaves prompt mode.
	return slices.Values([]Definition{{Config: []byte("on time"), Plan: planPromptRefresh}})
}

// planPromptRefresh returns the plan for prompt mode. Its pass runs until it fails or is canceled,
// so the plan's Interval only spaces the retries.
func planPromptRefresh(o Options) (Plan, error) {
	plan, err := planDueDocuments(docstore.Refresh)(o, []byte("{}")) // the default plan, of which only Lag is kept
	plan.Interval = promptRefreshRetryDelay
	plan.Pass = func(ctx context.Context) (int64, error) {
		for {
			if err := refreshPromptly(ctx, o); err != nil {
				return 0, err // progress was reported through Task.AddProcessed
			}
		}
	}
	return plan, err
}

// refreshPromptly refreshes the documents that are due, and then blocks until more may be due.
func refreshPromptly(ctx context.Context, o Options) error {
	written, now := o.DB.NextWrite(""), o.Now()
	done, err := expiry.Apply(ctx, o.ownedDB(), docstore.Refresh, now, 0)
	if done > 0 {
		o.Task.AddProcessed(done)
		o.Task.Advance(timePosition(now))
	}
	if err != nil {
		return err
	}
	dueSoon, firstDue, err := expiry.CountDue(o.DB, docstore.Refresh, now.Add(promptRefreshSleepMax), 1)
	if err != nil {
		return err
	}
	sleep := promptRefreshSleepMax
	if dueSoon > 0 {
		sleep = firstDue.Sub(o.Now())
	}
	due, minSleep := time.NewTimer(sleep), time.NewTimer(promptRefreshSleepMin)
	defer due.Stop()
	defer minSleep.Stop()
	select {
	case <-due.C:
	case <-written: // the new document may be due earlier
	case <-ctx.Done():
	}
	select {
	case <-minSleep.C:
	case <-ctx.Done():
	}
	return ctx.Err()
}
