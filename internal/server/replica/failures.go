package replica

import (
	"maps"
	"slices"
	"sync"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
)

// FailureCounters caches the numbers of retries and dead letters of a database's tasks. The zero
// value is ready for use.
type FailureCounters struct {
	mu   sync.Mutex // guards byID
	byID map[uint64]*deadletter.Counter
}

// Counter returns the counter of a task. id is the ID of a subscription, or the
// state.OngoingTask.Key of a queue sink. d is the database's current record, from which Counter
// learns which tasks were deleted.
func (f *FailureCounters) Counter(d *state.Database, id uint64) *deadletter.Counter {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.byID == nil {
		f.byID = map[uint64]*deadletter.Counter{}
	}
	if len(f.byID) > 2*(len(d.Subscriptions)+len(d.Ongoing)) { // prune once most counters belong to deleted tasks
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
