package server

import (
	"slices"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// writeQuorum returns the write quorum of a database for the node with the tag self.
//
// With the write concern Majority, the majority is computed over the whole database group, so that
// it shrinks neither when members move to rehab nor while a restored database has only one member.
// A promotable that replaces another replica does not enlarge the group. With Local, a write waits
// for replicas only if the client requests that, and the quorum then counts members and rehabs.
func quorumOf(node config.Config, record *state.Database, self string) replication.Quorum {
	c := node.Consistency
	if len(record.Settings) > 0 {
		dbConfig, _ := node.ForDatabase(record.Settings) // invalid values are logged when the database loads
		c = dbConfig.Consistency
	}
	t := &record.Topology
	tags := replica.ConfirmingNodes(t)
	size := len(tags)
	if c.Majority {
		tags = t.Nodes()
		for _, tag := range t.Promotables {
			if !isReplacement(t, tag) {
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

// isReplacement reports whether the replica on the node with the given tag is going to replace
// another replica in the group.
func isReplacement(t *state.Topology, tag string) bool {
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
