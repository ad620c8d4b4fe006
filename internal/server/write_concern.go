package server

import (
	"slices"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// quorumOf returns the quorum of a database on the node called self.
//
// With the write concern Majority, the majority is that of the whole group, so that it shrinks
// neither when members move to rehab nor while a restored database has only one member. A
// promotable that stands in for another replica does not enlarge the group. With Local, only
// clients that ask for replicas wait, and they count members and rehabs.
func quorumOf(node config.Config, record *state.Database, self string) replication.Quorum {
	c := node.Consistency
	if len(record.Settings) > 0 {
		own, _ := node.OfDatabase(record.Settings) // invalid values are logged when the database loads
		c = own.Consistency
	}
	t := &record.Topology
	tags := replica.ConfirmingNodes(t)
	size := len(tags)
	if c.Majority {
		tags = t.Nodes()
		for _, tag := range t.Promotables {
			if !isStandIn(t, tag) {
				size++
			}
		}
	}
	needed := size/2 + 1
	if i := slices.Index(tags, self); i >= 0 {
		tags = slices.Delete(tags, i, i+1)
		needed--
	}
	return replication.Quorum{Tags: tags, Needed: needed, Required: c.Majority, Timeout: c.WriteTimeout}
}

// isStandIn reports whether the replica on a node is to take the place of another one in the group.
func isStandIn(t *state.Topology, tag string) bool {
	if t.Has(t.Replacements[tag]) {
		return true
	}
	for from, to := range t.Moves {
		if to == tag && t.Has(from) {
			return true
		}
	}
	return false
}
