package clusterdata

import (
	"context"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

// Cluster is what a cluster keeps for one database. It has the methods of transfer.Cluster.
type Cluster interface {
	// Record returns the record of the database.
	Record() (*state.Database, error)
	// ViewValues calls read with the compare-exchange values and identities.
	ViewValues(read func(*values.View) error) error
	// Propose has cmd decided, and returns when it is in force here.
	Propose(ctx context.Context, cmd state.Command) error
}

// In returns what c keeps for a database.
func In(c *cluster.Cluster, database string) Cluster { return inCluster{c, database} }

type inCluster struct {
	cluster  *cluster.Cluster
	database string
}

// Record implements Cluster.
func (c inCluster) Record() (*state.Database, error) { return c.cluster.State().Find(c.database) }

// ViewValues implements Cluster.
func (c inCluster) ViewValues(read func(*values.View) error) error {
	return c.cluster.ViewValues(c.database, read)
}

// Propose implements Cluster.
func (c inCluster) Propose(ctx context.Context, cmd state.Command) error {
	_, err := c.cluster.Propose(ctx, cluster.Proposal{Command: cmd})
	return err
}
