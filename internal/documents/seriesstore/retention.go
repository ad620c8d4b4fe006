package seriesstore

import (
	"bytes"
	"strings"

	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// One replica applies a retention policy, and the others apply its result, an expired range. That
// is a tombstone from the earliest possible time to the last entry removed. It differs from the
// tombstone of a delete in that it leaves no dead entries, and keeps the rollups. It does not reach
// up to the cutoff, so that old entries which a client is loading through another replica, in the
// order of their times, are still rolled up.
//
// Expired ranges are purged like other tombstones. Every replica therefore also stores the time of
// the last expired entry in expiredTree. Whichever replica rolls up the series next, and under
// whichever retention time, thus knows the frames that have lost entries.

// removeBefore removes the entries of r's series before cutoff, or as many of them as fit into one
// transaction. It reports whether more remain.
func (s *Store) removeBefore(tx *storage.WriteTx, r *Record, cutoff timeseries.Instant, p Policy) (WriteResult, bool, error) {
	id := SeriesID{Document: []byte(r.Document), Name: r.Name}
	end, err := s.View(tx, id.Document, id.Name).BatchEnd(cutoff, removeSegmentsMax)
	if err != nil {
		return WriteResult{}, false, err
	}
	last := r.End // applyChange removes a whole series without visiting its entries
	visit := func(e timeseries.Entry) bool {
		s.writer.round = max(s.writer.round, e.Round)
		if !e.Dead {
			last = e.At
		}
		return true
	}
	result, err := s.applyChange(tx, id, span{from: timeseries.InstantMin, to: end - 1}, modeRetention,
		func(series *timeseries.Series) (timeseries.Change, error) {
			change, err := series.RemoveFunc(timeseries.InstantMin, end-1, visit)
			if err == nil && change.SegmentsChanged > 0 {
				err = s.writer.rewriteFirst()
			}
			return change, err
		})
	hasRemovedLive := r.Start < end
	if err == nil && hasRemovedLive && p.RecordsRemovals {
		expired := rangeTombstone{from: timeseries.InstantMin, to: last, round: s.writer.round, isExpired: true}
		err = s.recordExpired(tx, bytes.Clone(s.writer.seriesKey), expired, p)
	}
	return result, end < cutoff, err
}

// rewriteFirst rewrites the first remaining segment. Removed segments leave no row, so its new etag
// is the only way for consumers of the change feed to notice the removal.
func (w *segmentWriter) rewriteFirst() error {
	key, segment, err := w.After(timeseries.Key{At: timeseries.InstantMin - 1})
	if err != nil || segment == nil {
		return err
	}
	return w.Put(key, bytes.Clone(segment))
}

// recordExpired records a range that retention has removed on this replica.
func (s *Store) recordExpired(tx *storage.WriteTx, seriesKey []byte, expired rangeTombstone, p Policy) error {
	if p.replicatesRemovals() {
		if err := s.addTombstone(tx, seriesKey, expired, s.stamp); err != nil {
			return err
		}
	}
	if err := raiseLastExpired(tx, seriesKey, expired.to); err != nil {
		return err
	}
	return s.dropUnusedLastExpired(tx, seriesKey)
}

// loadLastExpired returns the time of the latest entry that retention has removed from a series, or
// nil if none is stored.
func loadLastExpired(tx storage.Tx, seriesKey []byte) (last *timeseries.Instant, err error) {
	tree, ok := tx.Tree(expiredTree)
	if !ok {
		return last, nil
	}
	value, ok, err := tree.Get(seriesKey)
	if err != nil || !ok {
		return nil, err
	}
	key, err := timeseries.DecodeKey(value)
	if err != nil {
		return nil, &CorruptError{Where: expiredTree, SeriesKey: string(seriesKey), Reason: err.Error()}
	}
	return &key.At, nil
}

// raiseLastExpired stores the time of a series' last expired entry, unless a later one is stored.
func raiseLastExpired(tx *storage.WriteTx, seriesKey []byte, at timeseries.Instant) error {
	last, err := loadLastExpired(tx, seriesKey)
	if err != nil {
		return err
	}
	if last != nil && *last >= at {
		return nil
	}
	tree, err := tx.WriteTree(expiredTree)
	if err != nil {
		return err
	}
	return tree.Put(seriesKey, timeseries.AppendKey(nil, timeseries.Key{At: at}))
}

// dropUnusedLastExpired deletes the times of the last expired entries of a raw series and its
// rollups, if none of these series has entries. seriesKey is the key of any of them.
func (s *Store) dropUnusedLastExpired(tx *storage.WriteTx, seriesKey []byte) error {
	if _, ok := tx.Tree(expiredTree); !ok {
		return nil
	}
	document, name, _ := seriesrow.SplitSeriesKey(seriesKey)
	raw, _, _ := timeseries.SplitRollup(name)
	if _, exists, err := s.Record(tx, []byte(document), raw); err != nil || exists {
		return err
	}
	namePrefix := timeseries.RollupName(raw, "")
	keyPrefix := append(seriesrow.AppendDocumentPrefix(nil, []byte(document)), namePrefix...)
	isRollup := func(r *Record) bool {
		return r.Document == document && strings.HasPrefix(timeseries.FoldName(r.Name), namePrefix)
	}
	for _, err := range s.scanRecords(tx, keyPrefix, false, isRollup) {
		return err
	}
	if err := deletePrefix(tx, expiredTree, keyPrefix); err != nil {
		return err
	}
	return deletePrefix(tx, expiredTree, seriesrow.AppendSeriesKey(nil, []byte(document), raw))
}
