package job_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// The entries of a subscription that the node does not know yet are kept, because replication may
// be ahead of the Raft log.
func TestDeadLetterCleanup_RemovesEntriesOfDeletedSubscriptions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newFakeCluster(t, state.SubscriptionsVersion, "A")
		g.start([]job.Job{job.DeadLetterCleanup}, `{}`)
		g.commit(state.CreateSubscription{Name: "db1", DatabaseID: groupID, Subscription: state.Subscription{Name: "s", Query: "from Orders"}})
		living, db := g.state().Index, g.nodes["A"].db
		want := map[uint64]int{living - 1: 0, living: 1, living + 1: 1}
		for task := range want {
			db.MustDo(&deadletter.Record{Task: task, Put: []deadletter.Entry{{ID: "orders/1", Dead: true}}})
		}
		g.sleep(61 * time.Second)
		for task, want := range want {
			if got, err := new(deadletter.Counter).Count(deadletter.List{DB: db.DB, Task: task}); got.Dead != want || err != nil {
				t.Errorf("task %d (last Raft index %d) has %d dead letters, error %v; want %d", task, living, got.Dead, err, want)
			}
		}
	})
}
