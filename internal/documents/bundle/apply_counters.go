package bundle

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/documents/counter/countrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// ApplyCounters merges a counter group (a row with counters of one document) from another replica,
// and reports whether anything changed. data is the complete stored row, as the change feed yields
// it. If a counter is created, deleted or changes the casing of its name, the document's counter
// list is updated. The document may be missing or in conflict; the counters become visible as soon
// as it exists.
//
// If data is not a valid counter group, the error is of kind fault.Corrupt or is a
// *row.CorruptError. After any other error, the caller must roll back tx.
func (s *Store) ApplyCounters(tx *storage.WriteTx, data []byte) (changed bool, err error) {
	r, err := decodeRemoteRow("counters", data, countrow.Problem)
	if err != nil {
		return false, err
	}
	id := string(bytes.TrimSuffix(r.Field(countrow.FieldDocument), []byte{0}))
	outcomes, changed, err := s.counters.Apply(tx, &r, func() (int64, []byte, error) { return s.AllocateEtag(tx) })
	if err != nil || len(outcomes) == 0 {
		return changed, err
	}
	for i := range outcomes {
		if out := &outcomes[i]; out.Existed != out.Exists || out.Renamed {
			if err := s.syncList(tx, id, counterList, counterEdits(outcomes)...); err != nil {
				return false, err
			}
			break
		}
	}
	doc, ok, err := s.getUnconflicted(tx, id)
	if ok {
		s.MarkCollectionTouched(doc.Collection)
		s.recordCounterChanges(&doc, outcomes)
	}
	return changed, err
}
