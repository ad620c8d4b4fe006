package cluster

import (
	"context"
	"iter"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

// ViewValues passes the read callback the compare-exchange values and identities of the named
// database, as this node has applied them. They may be stale. Errors: *state.DatabaseMissingError,
// storage errors, and the callback's error.
func (c *Cluster) ViewValues(name string, read func(*values.View) error) error {
	d, err := c.State().Find(name)
	if err != nil {
		return err
	}
	return c.valueReader.View(d, read)
}

// ReadValues is a linearizable ViewValues: the callback sees everything that was committed anywhere
// before the call. ReadValues also returns the errors of Barrier.
func (c *Cluster) ReadValues(ctx context.Context, name string, read func(*values.View) error) error {
	if err := c.Barrier(ctx); err != nil {
		return err
	}
	return c.ViewValues(name, read)
}

// LastValueChangeIndex returns the index of the entry that last changed a compare-exchange value of
// the database with the given ID. It returns a later index if that entry is no longer known, as
// after this node has installed a snapshot. A view that is opened now may not include the entry
// yet.
func (c *Cluster) LastValueChangeIndex(id string) uint64 { return c.valueReader.LastChangeIndex(id) }

// ViewValuesOf is like ViewValues, for the database with the given record.
func (c *Cluster) ViewValuesOf(d *state.Database, read func(*values.View) error) error {
	return c.valueReader.View(d, read)
}

// StrictLogChanged returns a channel that is closed when the values.StrictLog of the database with
// the given ID may have changed.
func (c *Cluster) StrictLogChanged(id string) <-chan struct{} {
	return c.valueReader.StrictLogChanged(id)
}

// PendingTransactions calls read with the pending cluster-wide transactions of d whose log index is
// greater than afterIndex, in the order of the log. A transaction is pending until every replica
// has confirmed that it has applied it. The sequence reflects the entries that this node has
// applied, and stops at the first error.
func (c *Cluster) PendingTransactions(d *state.Database, afterIndex uint64, read func(iter.Seq2[values.PendingTransaction, error]) error) error {
	return c.valueReader.PendingTransactions(d, afterIndex, read)
}

// DatabasesWithTransactions returns the index of the oldest stored transaction for each database
// that has any, by database ID.
func (c *Cluster) DatabasesWithTransactions() (oldestIndexes map[string]uint64, err error) {
	return c.valueReader.DatabasesWithTransactions()
}

// HasRequestResult reports whether a result is stored for the values.Command with the given request
// ID. A retry would return that result.
func (c *Cluster) HasRequestResult(id string) bool { return c.valueReader.HasRequestResult(id) }

// CheckValues verifies the values of all databases, and yields each inconsistency.
func (c *Cluster) CheckValues() iter.Seq[error] { return c.valueReader.Check() }

// RecordValueChanges starts recording changes to the values of the database with the given ID, as
// this node applies them. The caller must close the result. See values.Reader.Record.
func (c *Cluster) RecordValueChanges(id string, commitPoint func() values.CommitPoint) *values.Recorder {
	return c.valueReader.Record(id, commitPoint)
}
