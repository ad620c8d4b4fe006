package transfer

import (
	"context"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

// Cluster gives access to the cluster-level state of the database.
type Cluster interface {
	// Record returns the database record.
	Record() (*state.Database, error)
	// ViewValues calls read with a snapshot of the compare-exchange values and identities.
	ViewValues(read func(*values.View) error) error
	// Propose commits cmd, and returns when it has taken effect on this node.
	Propose(ctx context.Context, cmd state.Command) error
}
