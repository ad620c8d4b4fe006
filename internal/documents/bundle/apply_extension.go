package bundle

import (
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// applyExtensionRow merges a counter group, a time series segment or a deleted range.
func (s *Store) applyExtensionRow(tx *storage.WriteTx, item *Item) (err error) {
	switch item.Kind {
	case Counters:
		_, err = s.ApplyCounters(tx, item.Row)
	case TimeSeries:
		if _, err = s.ApplySegment(tx, item.Row); err == nil && item.ID != "" {
			err = s.adoptSeriesName(tx, item.ID, item.Collection)
		}
	case DeletedRanges:
		_, err = s.ApplyDeletedRange(tx, item.Row)
	default:
	}
	return err
}

// adoptSeriesName adopts the casing that another replica uses for the name of one time series.
func (s *Store) adoptSeriesName(tx *storage.WriteTx, id, name string) error {
	if err := timeseries.CheckWritable(name); err != nil {
		return InvalidItem("its time series: %v", err)
	}
	doc, _, err := s.getUnconflicted(tx, id)
	if err != nil {
		return err
	}
	renamed, err := s.series.MergeName(tx, foldID(id), string(foldID(doc.Collection)), name)
	if err != nil || !renamed {
		return err
	}
	return s.SyncExtensionLists(tx, id)
}
