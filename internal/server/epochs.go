package server

import (
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// epochOptions returns how the unit's replica protects itself against files that were rolled back.
func (u *unit) epochOptions(s *Server) *replication.EpochOptions {
	return &replication.EpochOptions{
		Allowed: func() bool { return s.hasVersion(state.DurabilityVersion) },
		IsNew:   !u.existed,
		Rand:    s.newRand(),
	}
}
