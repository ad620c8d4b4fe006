package cluster

import (
	"context"
	"iter"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

// ViewValues calls read with the values of the database called name, as this node has applied them. Errors: *state.DatabaseMissingError, storage's,
// and what read returns.
func (c *Cluster) ViewValues(name string, read func(*values.View) error) error {
	d, err := c.State().Find(name)
	if err != nil {
		return err
	}
	return c.rows.View(d, read)
}

// ReadValues is ViewValues with all that was decided anywhere before the call. Errors are also those of Barrier.
func (c *Cluster) ReadValues(ctx context.Context, name string, read func(*values.View) error) error {
	if err := c.Barrier(ctx); err != nil {
		return err
	}
	return c.ViewValues(name, read)
}

// ValuesChanged returns the entry that last changed a compare-exchange value of the database with that id, or a later one. Snapshots that are opened now
// may not have it yet.
func (c *Cluster) ValuesChanged(id string) uint64 { return c.rows.Changed(id) }

// PendingTransactions calls read with the documents that were decided for d after an index, in the order of their indexes.
// It sees what this node has applied. The sequence ends at its first error.
func (c *Cluster) PendingTransactions(d *state.Database, after uint64, read func(iter.Seq2[values.PendingTransaction, error]) error) error {
	return c.rows.PendingTransactions(d, after, read)
}

// DatabasesWithTransactions returns the ids of the databases for which there are rows of transactions, and the index of each one's first.
func (c *Cluster) DatabasesWithTransactions() (first map[string]uint64, err error) {
	return c.rows.DatabasesWithTransactions()
}

// KnowsRequest reports whether a command about values with that request id has an outcome: it would be given again.
func (c *Cluster) KnowsRequest(id string) bool { return c.rows.KnowsRequest(id) }

// CheckValues walks over the rows of all databases and yields all that is not as the commands leave it.
func (c *Cluster) CheckValues() iter.Seq[error] { return c.rows.Check() }

// RecordValues starts to record the changes of the database with the given ID, as this node applies
// them. See values.Reader.Record.
func (c *Cluster) RecordValues(id string, now func() values.Moment) *values.Recorder {
	return c.rows.Record(id, now)
}
