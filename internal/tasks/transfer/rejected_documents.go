package transfer

import "github.com/rookerydb/rookery/internal/documents/dump"

// rejectedDocuments holds the idKey of up to idsSeenMax documents that an import has rejected. The
// later items of such a document must not change the document that the database has under its ID.
type rejectedDocuments map[uint64]struct{}

// record adds e if it is a document with a problem.
func (r rejectedDocuments) record(e *entry) {
	if e.kind == dump.Documents && e.problem != nil && len(r) < idsSeenMax {
		r[idKey(e.id)] = struct{}{}
	}
}

// containsOwner reports whether e is an extension or a conflicting version of a rejected document.
func (r rejectedDocuments) containsOwner(e *entry) bool {
	switch e.kind {
	case dump.CounterGroups, dump.TimeSeries, dump.TimeSeriesDeletedRanges, dump.Conflicts:
		_, ok := r[idKey(e.id)]
		return ok
	default:
		return false
	}
}
