package replica

import (
	"context"
	"iter"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/query/shape"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/secret"
	"github.com/rookerydb/rookery/internal/tasks/job"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// Replica is the copy of a database on this node. The server sets all fields before it passes the
// replica to a service, except Jobs, which it sets before any job starts. The exported fields are
// not reassigned afterwards. A Replica must not be copied.
type Replica struct {
	// Record is the database record with which the replica was opened. Its name and ID stay valid;
	// LatestRecord returns the current version of everything else.
	Record *state.Database
	DB     *database.DB
	Key    *secret.Sealed // nil unless the database is encrypted
	// Links replicates the database to its other replicas and to other clusters.
	Links    *replication.Set
	Jobs     *job.Set
	Failures FailureCounters
	Readers  Readers
	Refill   Refill
	Damage   Damage
	OpenedAt time.Time
	Queries  *shape.Table // statistics of the queries since the database was opened

	// Idle is set while the database is healthy and has no work; see package sampler, which updates
	// it each second.
	Idle atomic.Bool
	// IsVerifying is set while this node compares the replicas.
	IsVerifying atomic.Bool

	latestRecord atomic.Pointer[state.Database]
}

// LatestRecord returns the newest version of the database record that this node has applied.
func (r *Replica) LatestRecord() *state.Database { return r.latestRecord.Load() }

// SwapLatestRecord stores a newer version of the record and returns the previous one. Only the
// server calls it.
func (r *Replica) SwapLatestRecord(record *state.Database) *state.Database {
	return r.latestRecord.Swap(record)
}

// ExternalKeys returns a function that derives the keys for data that leaves the database's files,
// such as messages to other replicas. It returns nil if the database is not encrypted.
func (r *Replica) ExternalKeys() func() *crypt.ExternalKeys {
	if r.Key == nil {
		return nil
	}
	return func() *crypt.ExternalKeys {
		defer r.Key.Close()
		return crypt.NewExternalKeys(r.Key.Open(), r.Record.ID)
	}
}

// LagFiller returns a function that fills in the lag in the status of a task, for use in one
// listing of tasks. After lagTimeMax, the function returns statuses unchanged, because thousands of
// subscriptions may each have a long backlog to count.
func (r *Replica) LagFiller(now func() time.Time) func(job.TaskStatus) job.TaskStatus {
	deadline := now().Add(lagTimeMax)
	return func(status job.TaskStatus) job.TaskStatus {
		if now().After(deadline) {
			return status
		}
		return r.Jobs.WithLag(status)
	}
}

// Source finds the open replicas of a node. T is a pointer to Replica, or to the type in which a
// service keeps its state for one replica. The server may close a replica at any time after it was
// returned; calls on its database then fail.
type Source[T any] interface {
	// Await returns the replica of the database called name, and waits while it is being opened.
	// Its errors are *state.DatabaseMissingError, *state.RestoringError, the errors of this
	// package, and the error of ctx.
	Await(ctx context.Context, name string) (T, error)
	// Find returns the replica of the database with this name and ID, or nil if it is not open. It
	// never waits.
	Find(name, id string) T
	// All yields the replicas that are open, in no particular order.
	All() iter.Seq[T]
}

// ConfirmingNodes returns the tags of the nodes whose confirmations count toward a write concern
// such as Majority. Rehabs (failed or lagging replicas) count, because otherwise the majority would
// shrink with each failed node.
func ConfirmingNodes(t *state.Topology) []string { return slices.Concat(t.Members, t.Rehabs) }
