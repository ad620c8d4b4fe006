package server

import (
	"slices"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// writeQuorum returns the write quorum of a database as seen from the given node: the peers that
// can confirm a write, and how many confirmations make a majority.
//
// With the write concern Majority, the majority is computed over the whole database group, so that
// it shrinks neither when members move to rehab nor while a restored database has only one member.
// A promotable that replaces another replica does not enlarge the group. With Local, a write waits
// for replicas only if the client requests that, and the quorum then counts members and rehabs.
func writeQuorum(nodeConfig config.Config, record *state.Database, self string) replication.Quorum {
	consistency := nodeConfig.Consistency
	if len(record.Settings) > 0 {
		dbConfig, _ := nodeConfig.ForDatabase(record.Settings) // invalid values are logged when the database loads
		consistency = dbConfig.Consistency
	}
	topology := &record.Topology
	tags := replica.ConfirmingNodes(topology)
	size := len(tags)
	if consistency.WaitForMajority {
		tags = topology.Nodes()
		for _, tag := range topology.Promotables {
			if !isReplacement(topology, tag) {
				size++
			}
		}
	}
	needed := size/2 + 1
	if i := slices.Index(tags, self); i >= 0 {
		tags = slices.Delete(tags, i, i+1)
		needed--
	}
	return replication.Quorum{Tags: tags, AcksNeeded: needed, WaitForMajority: consistency.WaitForMajority, Timeout: consistency.WriteTimeout}
}

// isReplacement reports whether the replica on the node with the given tag is going to replace
// another replica that is still in the group. Either the observer has added it for a lost replica
// (Replacements maps the new node to the old one), or it takes over from a draining node (Moves
// maps the old node to the new one).
func isReplacement(topology *state.Topology, tag string) bool {
	if topology.Has(topology.Replacements[tag]) {
		return true
	}
	for from, to := range topology.Moves {
		if to == tag && topology.Has(from) {
			return true
		}
	}
	return false
}
