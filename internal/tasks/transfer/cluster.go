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

// Admin changes the settings and constraints of a database that is in service.
type Admin interface {
	// CheckSetting returns an error if a setting is invalid or would have no effect.
	CheckSetting(key, value string) error
	// MergeSettings changes the given settings and keeps the others. It refuses a change that would
	// stop the database.
	MergeSettings(ctx context.Context, changes map[string]string) error
	// DeclareUnique adds a unique constraint, unless documents violate it.
	DeclareUnique(ctx context.Context, d state.UniqueDefinition) error
}
