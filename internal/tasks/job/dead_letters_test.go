package job_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// Subscription IDs are Raft indexes. The test stores a dead letter for the only subscription, and
// for the IDs just below and above it. The node has applied the lower index and has no such
// subscription, so that one counts as deleted, and its entries are removed. The higher ID may
// belong to a subscription that the node does not know yet, because replication may be ahead of the
// Raft log, so its entries are kept.
func TestDeadLetterCleanup_RemovesEntriesOfDeletedSubscriptions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := newFakeCluster(t, state.SubscriptionsVersion, "A")
		cluster.start([]job.Job{job.DeadLetterCleanup}, `{}`)
		cluster.commit(state.CreateSubscription{Name: "db1", DatabaseID: databaseID, Subscription: state.Subscription{Name: "s", Query: "from Orders"}})
		subscriptionID, db := cluster.state().Index, cluster.nodes["A"].db
		want := map[uint64]int{subscriptionID - 1: 0, subscriptionID: 1, subscriptionID + 1: 1}
		for task := range want {
			db.MustDo(&deadletter.Record{Task: task, Put: []deadletter.Entry{{ID: "orders/1", Dead: true}}})
		}
		cluster.sleep(61 * time.Second)
		for task, want := range want {
			if got, err := new(deadletter.Counter).Count(deadletter.List{DB: db.DB, Task: task}); got.Dead != want || err != nil {
				t.Errorf("task %d (last Raft index %d) has %d dead letters, error %v; want %d", task, subscriptionID, got.Dead, err, want)
			}
		}
	})
}
