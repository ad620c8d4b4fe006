package raft

import (
	"iter"

	"github.com/rookerydb/rookery/internal/cluster/raftstore"
)

// ReadEntries yields, in batches, the entries of a log that is not running, from firstIndex to the
// end, whether or not they are committed. The entries have the form that a StateMachine takes. The
// sequence stops at the first error.
func ReadEntries(store *raftstore.Store, firstIndex uint64) iter.Seq2[[]Entry, error] {
	return func(yield func([]Entry, error) bool) {
		last, _ := store.LastIndex() // never fails
		for firstIndex <= last {
			raw, err := store.Entries(firstIndex, last+1, messageBytesMax)
			if err != nil {
				yield(nil, err)
				return
			}
			entries, _, err := convertEntries(raw)
			if !yield(entries, err) || err != nil {
				return
			}
			firstIndex += uint64(len(raw))
		}
	}
}
