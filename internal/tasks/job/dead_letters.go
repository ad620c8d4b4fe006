package job

import (
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/deadletter"
)

// deadLetterCleanup removes the retries and dead letters of deleted subscriptions and ongoing tasks. It is no step of the delete, because a replica that was away may bring more of them at any time.
var deadLetterCleanup = Job{
	Name: "DeadLetterCleanup", Place: EachNode,
	Failed: "dead letters not removed",
	Tasks: FromRecord("", func(o Options, _ []byte) (Plan, error) {
		return Plan{Every: time.Minute, Pass: func(ctx context.Context) (int64, error) {
			removed, err := deadletter.Sweep(ctx, o.DB, o.isDeleted)
			return int64(removed), err
		}}, nil
	}),
}

// isDeleted takes the ID of a subscription or the Key of an ongoing task, which are both log indexes. It is false for one that this node has not heard of yet.
func (o Options) isDeleted(id uint64) bool {
	now, _ := o.Cluster.Changed()
	d, ok := now.Database(o.DB.Name())
	if !ok || d.ID != o.DatabaseID || id > now.Index {
		return false
	}
	_, isSubscription := d.SubscriptionByID(id)
	_, isOngoing := d.OngoingByKey(id)
	return !isSubscription && !isOngoing
}
