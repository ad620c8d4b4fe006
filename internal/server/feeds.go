package server

import (
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/tasks/etl"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// subscriptionConsumers stands before the name of a subscription among those for whom tombstones stay.
const subscriptionConsumers = "subscriptions/"

// newFollower follows the saved positions of the subscriptions and ETL tasks on the replica that the unit has opened, whichever nodes own them.
func (u *unit) newFollower(s *Server) *feed.Follower {
	var sources map[string]feed.Source // by query, as of the last call
	tasks := func() (list []feed.Task, changed <-chan struct{}, ok bool) {
		now, changed := s.cluster.Changed()
		d, ok := now.Database(u.record.Name)
		if !ok || d.ID != u.record.ID {
			return nil, changed, false
		}
		before, positions := sources, u.jobs.Positions(d)
		sources = map[string]feed.Source{}
		for i, def := range d.Subscriptions {
			source, known := before[def.Query]
			if !known {
				m, err := query.NewMatcher(def.Query, query.MatcherOptions{})
				if err != nil {
					continue // the owner reports it, and delivers nothing
				}
				source = feed.Source{Collection: m.Collection(), Revisions: m.Revisions()}
			}
			sources[def.Query] = source
			source.Deletes = def.Deletes
			list = append(list, feed.Task{Name: subscriptionConsumers + def.Name, Source: source, Position: positions[i]})
		}
		return append(list, u.followedETL(d)...), changed, true
	}
	return feed.NewFollower(feed.FollowerOptions{DB: u.db, Logger: s.log, Prefixes: []string{subscriptionConsumers, etl.ConsumerPrefix}, Tasks: tasks, HeldTombstonesMax: s.config.HeldTombstonesMax})
}
