package bundle

import (
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// applyExtensionRow merges a counter group, a time series segment or a deleted range from another
// replica. The item of a segment carries the name of its series in the field Collection; see Item.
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

// adoptSeriesName is like adoptSeriesNames for one time series, but also records the name if the
// document is missing or in conflict. If the local series is renamed, it updates the document's
// list.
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
	return s.syncSeriesList(tx, id, name, true)
}
