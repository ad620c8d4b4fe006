package clusterdata

import (
	"context"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

// Cluster gives access to the cluster data of one database. It has the same methods as
// transfer.Cluster.
type Cluster interface {
	// Record returns the record of the database.
	Record() (*state.Database, error)
	// ViewValues calls read with a snapshot of the compare-exchange values and identities.
	ViewValues(read func(*values.View) error) error
	// Propose commits cmd, and returns once this node has applied it.
	Propose(ctx context.Context, cmd state.Command) error
}

// ForDatabase returns the Cluster for one database of c.
func ForDatabase(c *cluster.Cluster, database string) Cluster { return databaseCluster{c, database} }

type databaseCluster struct {
	cluster  *cluster.Cluster
	database string
}

// Record returns the database's record from the current cluster state.
func (c databaseCluster) Record() (*state.Database, error) { return c.cluster.State().Find(c.database) }

// ViewValues calls read with a snapshot of the database's values.
func (c databaseCluster) ViewValues(read func(*values.View) error) error {
	return c.cluster.ViewValues(c.database, read)
}

// Propose commits cmd, and discards its result.
func (c databaseCluster) Propose(ctx context.Context, cmd state.Command) error {
	_, err := c.cluster.Propose(ctx, cluster.Proposal{Command: cmd})
	return err
}
