package job

import (
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/deadletter"
)

// deadLetterCleanup removes the records of failed deliveries that belong to deleted subscriptions
// and ongoing tasks: retry entries, which wait for an automatic retry, and dead letters, which wait
// for a user (see package deadletter). This cannot be done as part of the deletion, because a
// replica that was offline may replicate more of them at any time.
var deadLetterCleanup = Job{
	Name: "DeadLetterCleanup", Placement: EachNode,
	FailureMessage: "failed to remove dead letters",
	Definitions: FromRecord("", func(o Options, _ []byte) (Plan, error) {
		pass := func(ctx context.Context) (int64, error) {
			removed, err := deadletter.Sweep(ctx, o.DB, o.isTaskDeleted)
			return int64(removed), err
		}
		isIdle := func() (bool, error) { return deadletter.IsEmpty(o.DB) }
		return Plan{Interval: time.Minute, Pass: pass, IsIdle: isIdle}, nil
	}),
}

// isTaskDeleted reports whether the subscription with the given ID, or the ongoing task with the
// given Key, was deleted. Both identifiers are Raft indexes. An id above the applied index may
// belong to a task whose creation this node has not applied yet, so it does not count as deleted.
func (o Options) isTaskDeleted(id uint64) bool {
	clusterState, _ := o.Cluster.Changed()
	d, ok := clusterState.Database(o.DB.Name())
	if !ok || d.ID != o.DatabaseID || id > clusterState.Index {
		return false
	}
	_, isSubscription := d.SubscriptionByID(id)
	_, isOngoing := d.OngoingTaskByKey(id)
	return !isSubscription && !isOngoing
}
