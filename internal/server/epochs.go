package server

import (
	"slices"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/etl"
	"github.com/rookerydb/rookery/internal/tasks/feed"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// epochOptions returns the options with which the replica protects itself against a rollback of its
// files, that is, their replacement by an older copy. See ADR 0106.
func (r *localReplica) epochOptions(s *Server) *replication.EpochOptions {
	return &replication.EpochOptions{
		Allowed: func() bool { return s.supportsClusterVersion(state.DurabilityVersion) },
		IsNew:   !r.existed,
		Rand:    s.newRand(),

		Consumed: r.consumedEtag.Load,
		HasUnverifiableReaders: func() bool {
			return slices.ContainsFunc(r.Latest().Ongoing, func(t state.OngoingTask) bool { return etl.IsKind(t.Kind) })
		},
	}
}

// loadConsumedEtag sets r.consumedEtag to the highest etag of this replica that the saved position
// of any subscription includes. The positions are in the Raft log, so they survive a rollback of
// the database's files.
func (r *localReplica) loadConsumedEtag(s *Server) {
	d, ok := s.cluster.State().Database(r.Record.Name)
	if !ok || d.ID != r.Record.ID {
		return
	}
	for _, def := range d.Subscriptions {
		reached := feed.UpperBound(r.Jobs.SavedPosition(d, def.Task())).Latest(s.NodeTag(), r.DB.ID())
		r.consumedEtag.Store(max(r.consumedEtag.Load(), reached.Etag))
	}
}

// supportsClusterVersion reports whether features of the given cluster version may be used. That is
// the case if the cluster has reached the version, or if this is a single node whose settings allow
// it to raise the version that far on demand.
func (s *Server) supportsClusterVersion(version int) bool {
	limit := s.config.Cluster.VersionMax
	return s.cluster.State().ClusterVersion() >= version || s.cluster.IsAlone() && (limit == 0 || limit >= version)
}
