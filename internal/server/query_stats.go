package server

import (
	"github.com/rookerydb/rookery/internal/query/shape"
	"github.com/rookerydb/rookery/internal/server/monitor/advisor"
	"github.com/rookerydb/rookery/internal/server/replica"
)

// trackQueries starts to collect statistics of the queries on the open database.
func (r *localReplica) trackQueries(s *Server) {
	c, _ := s.config.ForDatabase(r.Record.Settings) // databaseOptions has logged the error
	r.Queries = shape.NewTable(shape.Options{
		Database: r.Record.Name, Now: s.now, SlowAfter: c.Queries.SlowAfter,
		OnSlow: func(q shape.SlowQuery) { s.advisor.ReportSlowQuery(r.Record.Name, q) },
	})
	r.untrackQueries = s.executor.Track(r.DB, r.Queries)
}

func newAdvisor(s *Server) *advisor.Service {
	return advisor.New(advisor.Options{
		Cluster: s.cluster, Hints: &s.hints, Now: s.now,
		Replicas: newReplicaSource(s, func(r *localReplica) *replica.Replica { return &r.Replica }),
	})
}
