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

// refresh touches the documents whose @refresh has passed, so that whoever follows changes sees them again.
//
// That is also what delivers the documents of a Delayed subscription. While there is one, the job runs on time, however it is configured. It is one task for all of them: two
// owners that touched a document at the same moment would make a conflict of it.
var refresh = Job{
	Name: "Refresh", Place: OneNode, Tasks: refreshTasks,
	Refused: "failed to apply the refresh configuration",
	Failed:  "documents whose time has come not deleted or refreshed",
}

// refreshTasks ignores the configuration in the record while the database has a Delayed subscription.
func refreshTasks(d *state.Database) iter.Seq[Definition] {
	if !slices.ContainsFunc(d.Subscriptions, func(s state.Subscription) bool { return s.Delayed }) {
		return FromRecord("Refresh", onSchedule(docstore.Refresh))(d)
	}
	// This Config is not JSON, so it differs from every configuration in a record.
	return slices.Values([]Definition{{Config: []byte("on time"), Plan: planRefreshOnTime}})
}

func planRefreshOnTime(o Options) (Plan, error) {
	plan, err := onSchedule(docstore.Refresh)(o, []byte("{}")) // for its lag
	plan.Every = onTimeRestart
	plan.Pass = func(ctx context.Context) (int64, error) {
		for {
			if err := refreshOnTime(ctx, o); err != nil {
				return 0, err // it has told Task.Count
			}
		}
	}
	return plan, err
}

// refreshOnTime touches what is due, and returns when more may be.
func refreshOnTime(ctx context.Context, o Options) error {
	written, now := o.DB.Written(""), o.Now()
	done, err := expiry.Apply(ctx, o.ownedDB(), docstore.Refresh, now, 0)
	if done > 0 {
		o.Task.Count(done)
		o.Task.Advance(timePosition(now))
	}
	if err != nil {
		return err
	}
	soon, first, err := expiry.CountDue(o.DB, docstore.Refresh, now.Add(onTimeSleepMax), 1)
	if err != nil {
		return err
	}
	sleep := onTimeSleepMax
	if soon > 0 {
		sleep = first.Sub(o.Now())
	}
	due, rested := time.NewTimer(sleep), time.NewTimer(onTimeRest)
	defer due.Stop()
	defer rested.Stop()
	select {
	case <-due.C:
	case <-written: // it may have an earlier time
	case <-ctx.Done():
	}
	select {
	case <-rested.C:
	case <-ctx.Done():
	}
	return ctx.Err()
}
