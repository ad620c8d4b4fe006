package server

import (
	"github.com/rookerydb/rookery/internal/server/subscriptions"
	"github.com/rookerydb/rookery/internal/tasks/etl"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// newFollower returns a follower that tracks the saved positions of the subscriptions and ETL tasks
// on the open replica, regardless of which nodes own them.
func (r *localReplica) newFollower(s *Server) *feed.Follower {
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
