package clustertx

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// StaleDocumentError reports a cluster-wide transaction that wrote nothing, because another
// write changed a document after the caller read it.
type StaleDocumentError struct {
	ID               string
	Expected, Actual string // change vectors; both are empty if another attempt of the request was refused
	// ExpectedIndex and ActualIndex are the log indexes of the cluster-wide transactions in these vectors.
	ExpectedIndex, ActualIndex uint64
}

func (e *StaleDocumentError) Kind() fault.Kind { return fault.Conflict }

func (e *StaleDocumentError) Error() string {
	if e.Expected == "" && e.Actual != "" {
		return fmt.Sprintf("document %q already exists: nothing was written; load the document and retry", e.ID)
	}
	if e.Expected == "" {
		return fmt.Sprintf("document %q has changed since it was loaded: nothing was written; reload the document and retry", e.ID)
	}
	return fmt.Sprintf("document %q has change vector %q, but the cluster-wide transaction expected %q: nothing was written; reload the document and retry",
		e.ID, e.Actual, e.Expected)
}

// LogBehindError reports a database that contains cluster-wide transactions from beyond the end of
// the cluster's log. DatabaseIndex is the Raft index of the newest such transaction, and LogIndex
// is the Raft index at which the log ends.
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
