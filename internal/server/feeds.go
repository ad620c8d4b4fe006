package server

import (
	"github.com/rookerydb/rookery/internal/server/subscriptions"
	"github.com/rookerydb/rookery/internal/tasks/etl"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// newFeedFollower returns the feed.Follower of the open replica. It tracks the saved positions of
// the subscriptions and ETL tasks in the replica's change feed, regardless of which nodes own these
// tasks, so that this replica can take over any of them quickly.
func (r *localReplica) newFeedFollower(s *Server) *feed.Follower {
	tasks := func() (list []feed.Task, changed <-chan struct{}, ok bool) {
		st, changed := s.cluster.Changed()
		d, ok := st.Database(r.Record.Name)
		if !ok || d.ID != r.Record.ID {
			return nil, changed, false
		}
		return append(r.subscriptions.FeedTasks(d), r.ongoing.Load().FeedTasks(d)...), changed, true
	}
	return feed.NewFollower(feed.FollowerOptions{
		DB: r.DB, Logger: s.log, Prefixes: []string{subscriptions.ConsumerPrefix, etl.ConsumerPrefix},
		Tasks: tasks, HeldTombstonesMax: s.config.HeldTombstonesMax,
	})
}
