package bundle

import (
	"bytes"
	"iter"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage"
)

// checkCounters verifies the counters and compares them with the counter lists of their documents.
// Counters without a document are valid, although hidden: they may have arrived from another
// replica before the document, or they may record a delete.
func (s *Store) checkCounters(tx storage.Tx) iter.Seq[error] {
	return func(yield func(error) bool) {
		stats, err := s.Stats(tx)
		if err != nil {
			return // docstore.Store.Check has reported the error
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
			names, err := s.counterNames(tx, foldID(doc.ID))
			if err == nil && !bytes.Equal(names, doc.Extensions.Counters) {
				err = fault.Errorf(fault.Corrupt, "document %q: it lists the counters %s, but has %s",
					doc.ID, doc.Extensions.Counters, names)
			}
			if err != nil && !yield(err) {
				return
			}
		}
	}
}
