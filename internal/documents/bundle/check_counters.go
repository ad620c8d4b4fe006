package bundle

import (
	"bytes"
	"iter"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage"
)

// checkCounters compares the counters with the documents that tell of them. Those of documents that are not there are hidden, and may be there all the same: another replica has sent them ahead, or they
// tell of a delete.
func (s *Store) checkCounters(tx storage.Tx) iter.Seq[error] {
	return func(yield func(error) bool) {
		stats, err := s.Stats(tx)
		if err != nil {
			return // the store's own check has reported it
		}
		for err := range s.counters.Check(tx, stats.LastEtag) {
			if !yield(err) {
				return
			}
		}
		for doc, err := range s.Newest(tx) {
			if err != nil {
				return
			}
			names, err := s.counterNames(tx, appendKey(nil, doc.ID))
			if err == nil && !bytes.Equal(names, doc.Extensions.Counters) {
				err = fault.Errorf(fault.Corrupt, "document %q: it tells of the counters %s, there are %s",
					doc.ID, doc.Extensions.Counters, names)
			}
			if err != nil && !yield(err) {
				return
			}
		}
	}
}
