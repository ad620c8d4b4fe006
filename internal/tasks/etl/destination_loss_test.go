package etl_test

import (
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/etl"
	"github.com/rookerydb/rookery/internal/tasks/etl/load/loadtest"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// startFollower starts a feed.Follower for the task, as a server does. It retains up to
// heldTombstonesMax tombstones for the task's position, and records bookmarks. Its channel for
// changes is already closed, so it always assumes that the position has changed. The caller must
// close the follower.
func (n *node) startFollower(heldTombstonesMax int64) *feed.Follower {
	task, runner := state.OngoingTask{Key: taskKey, Kind: etl.TaskKind(n.def.EtlType), Name: n.def.Name, Definition: state.MustMarshal(n.def)}, etl.New(n.options)
	closed := make(chan struct{})
	close(closed)
	return feed.NewFollower(feed.FollowerOptions{
		DB: n.db.DB, Logger: n.options.Logger, Prefixes: []string{etl.ConsumerPrefix}, HeldTombstonesMax: heldTombstonesMax,
		Tasks: func() (_ []feed.Task, _ <-chan struct{}, ok bool) {
			var position string
			n.withLock(func() { position = n.ownership.position })
			return runner.FeedConsumers(task, position), closed, true
		},
	})
}

// restoreSnapshot takes the destination back to its first 5 deliveries, as a failover to a lagging
// standby would. The count returns to 1100 only if the task sends each lost document again, and
// only once. The single event reports the loss.
func TestRun_ResendsBatchesThatTheDestinationLost(t *testing.T) {
	withNode(t, etl.Settings{}, func(n *node) {
		n.def.Transforms[0].Script = ""
		n.destination.Configure(func(b *loadtest.Behavior) { b.Fenced = true })
		defer n.startFollower(100).Close()
		n.putMany(0, 5, validFields)
		n.start()
		n.wantCounts(5, 0)
		restoreSnapshot := n.destination.Snapshot()
		n.putMany(5, 1100, validFields) // enough changes for the follower to record a bookmark
		n.put("orders/long", `"Long":true`)
		n.wantCounts(1100, 1)
		n.start() // the dead letter advanced the progress without a load, which must not look like a lost batch
		n.wantCounts(1100, 1)
		advanceClock(time.Minute)
		restoreSnapshot()
		n.start()
		n.wantCounts(1100, 1)
		n.start()
		if n.wantCounts(1100, 1); len(n.events) != 1 {
			t.Errorf("events = %v, want exactly one", n.events)
		}
	})
}
