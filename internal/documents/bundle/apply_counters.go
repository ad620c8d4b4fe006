package bundle

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/documents/counter/countrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// ApplyCounters merges a group of counters as another replica has stored it: data is a whole stored
// row, as the change feed has it. The document may be there or not, or in conflict; counters show
// as soon as it is. It reports whether anything changed.
//
// fault.Corrupt and *row.CorruptError for what is no such row. After any other error, drop tx.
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
			if err := s.SyncExtensionLists(tx, id); err != nil {
				return false, err
			}
			break
		}
	}
	doc, ok, err := s.getUnconflicted(tx, id)
	if ok {
		s.MarkTouched(doc.Collection)
		s.recordCounterChanges(&doc, outcomes)
	}
	return changed, err
}
