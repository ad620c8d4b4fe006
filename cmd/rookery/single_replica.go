package main

import "github.com/spf13/cobra"

// warnOfSingleReplica warns that a new database has got the default of one replica although the
// cluster has more nodes. It stays silent if the user has chosen the replicas with a flag.
func warnOfSingleReplica(cmd *cobra.Command, db remoteDatabase) {
	if cmd.Flags().Changed("replicas") || cmd.Flags().Changed("nodes") {
		return
	}
	var cluster struct {
		Topology struct{ AllNodes map[string]string }
	}
	// The database exists by now, so a failure to count the nodes must not fail the command.
	if err := db.node().get(cmd.Context(), "/cluster/topology", nil, &cluster); err != nil {
		return
	}
	if nodes := len(cluster.Topology.AllNodes); nodes > 1 {
		note(cmd, "warning: database %q has one replica in a cluster of %d nodes, and would not survive the loss of its node. "+
			"Add replicas with 'rookery database replica add', or use --replicas %d next time", db.name, nodes, min(3, nodes))
	}
}

// onlyReplicasOn returns the databases whose only complete replica is on the node called tag.
func (c *seenCluster) onlyReplicasOn(tag string) []string {
	names := []string{}
	for _, d := range c.Databases {
		if len(d.Members) == 1 && d.Members[0] == tag {
			names = append(names, d.Name)
		}
	}
	return names
}

// singleReplicas returns a table row for each database that would not survive the loss of a node.
func (c *seenCluster) singleReplicas() (rows []any) {
	for _, n := range c.Nodes {
		for _, name := range c.onlyReplicasOn(n.Tag) {
			rows = append(rows, struct{ Database, Warning string }{
				name, "It has one complete replica, and would not survive the loss of node " + n.Tag + ".",
			})
		}
	}
	return rows
}
