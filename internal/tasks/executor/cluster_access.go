package executor

import (
	"context"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
)

// ClusterAccess reads and writes the cluster state of one database. It implements transfer.Cluster.
type ClusterAccess struct {
	executor *Executor
	name     string
}

// ClusterAccess returns an accessor for the cluster state of db.
func (e *Executor) ClusterAccess(db *database.DB) ClusterAccess {
	return ClusterAccess{executor: e, name: db.Name()}
}

// Record returns the database record.
func (c ClusterAccess) Record() (*state.Database, error) {
	record, ok := c.executor.node.Cluster().State().Database(c.name)
	if !ok {
		return nil, &state.DatabaseMissingError{Name: c.name}
	}
	return record, nil
}

// ViewValues calls read with a snapshot of the compare-exchange values and identities.
func (c ClusterAccess) ViewValues(read func(*values.View) error) error {
	return c.executor.node.Cluster().ViewValues(c.name, read)
}

// Propose commits cmd through Raft, and returns when it has taken effect on this node. The
// documents of a cluster-wide transaction may be written slightly later.
func (c ClusterAccess) Propose(ctx context.Context, cmd state.Command) error {
	_, err := c.executor.propose(ctx, cmd)
	return err
}
