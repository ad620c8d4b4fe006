package server

import (
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// epochOptions returns how the localReplica's replica protects itself against files that were rolled back.
func (u *localReplica) epochOptions(s *Server) *replication.EpochOptions {
	return &replication.EpochOptions{
		Allowed: func() bool { return s.hasVersion(state.DurabilityVersion) },
		IsNew:   !u.existed,
		Rand:    s.newRand(),
	}
}

// hasVersion reports whether the cluster has a version, or is a single node that may raise it by itself.
func (s *Server) hasVersion(version int) bool {
	limit := s.config.Cluster.VersionMax
	return s.cluster.State().ClusterVersion() >= version || s.cluster.IsAlone() && (limit == 0 || limit >= version)
}
