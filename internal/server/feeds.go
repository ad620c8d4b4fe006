package server

import (
	"github.com/rookerydb/rookery/internal/server/subscriptions"
	"github.com/rookerydb/rookery/internal/tasks/etl"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// newFollower returns a follower that tracks the saved positions of the subscriptions and ETL tasks
// on the open replica, regardless of which nodes own them.
func (u *localReplica) newFollower(s *Server) *feed.Follower {
	tasks := func() (list []feed.Task, changed <-chan struct{}, ok bool) {
		now, changed := s.cluster.Changed()
		d, ok := now.Database(u.Record.Name)
		if !ok || d.ID != u.Record.ID {
			return nil, changed, false
		}
		return append(u.subscriptions.FeedTasks(d), u.ongoing.Load().FeedTasks(d)...), changed, true
	}
	return feed.NewFollower(feed.FollowerOptions{
		DB: u.DB, Logger: s.log, Prefixes: []string{subscriptions.ConsumerPrefix, etl.ConsumerPrefix},
		Tasks: tasks, HeldTombstonesMax: s.config.HeldTombstonesMax,
	})
}
