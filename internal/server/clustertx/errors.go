package clustertx

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// StaleDocumentError reports a cluster-wide transaction that wrote nothing, because an ordinary
// write changed a document after the caller read it.
type StaleDocumentError struct {
	ID               string
	Expected, Actual string // expected and current change vectors
}

func (e *StaleDocumentError) Kind() fault.Kind { return fault.Conflict }

func (e *StaleDocumentError) Error() string {
	return fmt.Sprintf("document %q has change vector %q, but the cluster-wide transaction expected %q: nothing was written; reload the document and retry",
		e.ID, e.Actual, e.Expected)
}

// PendingError reports a cluster-wide transaction that is committed, but whose documents this node
// has not applied yet. It will apply them; repeating the request only waits for that.
type PendingError struct {
	Name  string // name of the database
	Index uint64
	Cause error
}

// Kind returns the kind of Cause.
func (e *PendingError) Kind() fault.Kind { return fault.Of(e.Cause) }

func (e *PendingError) Unwrap() error { return e.Cause }

func (e *PendingError) Error() string {
	return fmt.Sprintf("cluster-wide transaction %d is committed but not applied to database %q on this node yet: %v",
		e.Index, e.Name, e.Cause)
}

// LogBehindError reports a database that contains cluster-wide transactions from beyond the end of
// the cluster's log.
type LogBehindError struct {
	Name                    string
	DatabaseIndex, LogIndex uint64
}

func (e *LogBehindError) Kind() fault.Kind { return fault.Unavailable }

func (e *LogBehindError) Error() string {
	return fmt.Sprintf("database %q contains cluster-wide transaction %d, but the cluster's log ends at %d, so nothing "+
		"was written: back up the database and restore it to use cluster-wide transactions again",
		e.Name, e.DatabaseIndex, e.LogIndex)
}

// IncompleteReplicaError reports a cluster-wide session on a node whose replica is still being
// filled.
type IncompleteReplicaError struct{ Name, Tag string }

func (e *IncompleteReplicaError) Kind() fault.Kind { return fault.Unavailable }

func (e *IncompleteReplicaError) Error() string {
	return fmt.Sprintf("the replica of database %q on node %s is still being filled, and cannot serve cluster-wide sessions: ask another node",
		e.Name, e.Tag)
}
