package cli

import (
	"github.com/spf13/cobra"
)

// WarnIfSingleReplica warns that a new database has the default of one replica although the cluster
// has more nodes. It stays silent if the user chose the replicas with a flag.
func WarnIfSingleReplica(cmd *cobra.Command, db Remote) {
	if cmd.Flags().Changed("replicas") || cmd.Flags().Changed("nodes") {
		return
	}
	var cluster struct {
		Topology struct{ AllNodes map[string]string }
	}
	// The database exists by now, so a failure to count the nodes must not fail the command.
	if err := db.Server().Get(cmd.Context(), "/cluster/topology", nil, &cluster); err != nil {
		return
	}
	if nodes := len(cluster.Topology.AllNodes); nodes > 1 {
		Notef(cmd, "warning: database %q has one replica in a cluster of %d nodes, and would not survive the loss of its node. "+
			"Add replicas with 'rookery database replica add', or use --replicas %d next time", db.Name, nodes, min(3, nodes))
	}
}
