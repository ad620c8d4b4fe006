package seriesstore

import (
	"bytes"
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// StampFunc allocates the database's next etag for a row, and returns it with the change vector of
// that write. The vector is valid until the next call.
type StampFunc func(tx *storage.WriteTx) (etag int64, vector []byte, err error)

// Store stores the time series of one database. It caches no data, and holds only scratch buffers.
type Store struct {
	segments, deletedRanges *table.Table
	stamp                   StampFunc
	writer                  segmentWriter // reused by the environment's single writer
	// series holds a reusable timeseries.Series over writer for each timeseries.Kind.
	series    [2]*timeseries.Series
	recordBuf []byte // scratch buffer for an encoded record
}

// New returns a store whose rows get their etags from stamp.
func New(stamp StampFunc) *Store {
	s := &Store{segments: newSegmentsTable(), deletedRanges: newDeletedTable(), stamp: stamp}
	s.writer.store = s
	for _, kind := range [...]timeseries.Kind{timeseries.Plain, timeseries.Incremental} {
		s.series[kind] = timeseries.NewSeries(&s.writer, kind)
	}
	return s
}

// SeriesID identifies the series that a write applies to.
type SeriesID struct {
	Document   []byte // lowercase ID
	Collection string // in lowercase
	Name       string
}

// WriteResult describes what a write did to its series.
type WriteResult struct {
	Changed bool // something was written
	Created bool // the series did not exist before
	Removed bool // the series no longer exists
	// Name is the name of the series, in its stored casing if the write has read the record.
	Name   string
	Vector string // change vector of the last row written
}

// Append writes entries to a plain series, replacing any entries at the same times. If it rejects
// the entries with a *timeseries.InvalidError or a *timeseries.LimitError, it has written nothing.
func (s *Store) Append(tx *storage.WriteTx, id SeriesID, entries []timeseries.Entry) (WriteResult, error) {
	return s.add(tx, id, entries, func(series *timeseries.Series) (timeseries.Change, error) { return series.Append(entries) })
}

// Increment adds the values of entries to an incremental series. Each replica has its own entries
// there, and only the entries of the named replica change. Increment returns the same errors as
// Append.
func (s *Store) Increment(tx *storage.WriteTx, id SeriesID, replica string, entries []timeseries.Entry) (WriteResult, error) {
	return s.add(tx, id, entries, func(series *timeseries.Series) (timeseries.Change, error) { return series.Increment(replica, entries) })
}

// Restore merges the stored entries of another incremental series, or of a dump, into an
// incremental series.
func (s *Store) Restore(tx *storage.WriteTx, id SeriesID, entries []timeseries.Entry) (WriteResult, error) {
	return s.add(tx, id, entries, func(series *timeseries.Series) (timeseries.Change, error) { return series.Restore(entries) })
}

// add implements Append, Increment and Restore. It runs the changeFunc on the time range of the
// given entries; the function must write exactly those entries.
func (s *Store) add(tx *storage.WriteTx, id SeriesID, entries []timeseries.Entry, change changeFunc) (WriteResult, error) {
	if len(entries) == 0 {
		return WriteResult{Name: id.Name}, nil
	}
	touched := emptySpan()
	for _, e := range entries {
		touched = touched.union(span{from: e.At, to: e.At})
	}
	return s.applyChange(tx, id, touched, modeAppend, change)
}

// Delete deletes the entries between from and to, inclusive, and stores a deleted range so that
// other replicas learn of it.
func (s *Store) Delete(tx *storage.WriteTx, id SeriesID, from, to timeseries.Instant) (WriteResult, error) {
	result, err := s.applyChange(tx, id, span{from: from, to: to}, modeDelete, func(series *timeseries.Series) (timeseries.Change, error) {
		change, err := series.Delete(from, to)
		s.writer.round = max(s.writer.round, change.MaxRound)
		return change, err
	})
	if err != nil || !result.Changed {
		return result, err
	}
	tombstone := rangeTombstone{from: from, to: to, round: s.writer.round}
	return result, s.addTombstone(tx, bytes.Clone(s.writer.seriesKey), tombstone, s.stamp)
}

// changeFunc applies a change to a series.
type changeFunc func(*timeseries.Series) (timeseries.Change, error)

// writeMode is the reason why a series is being changed. It determines what the changeFunc may do
// to the entries.
type writeMode uint8

const (
	modeAppend    writeMode = iota // only adds entries
	modeDelete                     // removes entries on request
	modeRetention                  // removes entries that are too old, and keeps their rollups
	modeRollup                     // adds and removes the entries of a rollup
	modeReplicate                  // adds and removes entries as another replica did
	modeRepair                     // removes entries that another replica no longer has
)

// keepsRollups reports whether the change leaves the rollups of the series as they are.
func (m writeMode) keepsRollups() bool { return m == modeRetention || m == modeRepair }

// clearsSpan reports whether the change removes all entries in its span, and adds none.
func (m writeMode) clearsSpan() bool { return m == modeDelete || m == modeRetention }

// applyChange calls fn to change the entries of a series within affectedSpan, and updates the
// series' record to match. If the mode clears that span, and the span covers the whole series,
// applyChange removes the series without calling fn. A series that is left without live entries
// loses its segments; see finishEmptySeries.
//
// The record's number of entries changes by liveAfter - liveBefore. For an incremental series,
// these are counted in affectedSpan before and after the change. For a plain series nothing is
// counted: liveBefore is 0, and liveAfter is the net change that fn reports.
func (s *Store) applyChange(tx *storage.WriteTx, id SeriesID, affectedSpan span, mode writeMode, fn changeFunc) (WriteResult, error) {
	w := s.resetWriter(tx, id)
	n, err := loadNote(tx, w.seriesKey)
	if err != nil {
		return WriteResult{}, err
	}
	w.round = n.round
	r, exists, err := s.loadOrInitRecord(tx, w.seriesKey, id, affectedSpan)
	if err != nil {
		return WriteResult{}, err
	}
	if !exists && mode == modeReplicate && n.name != "" {
		r.Name = n.name
	}
	if mode.clearsSpan() {
		affectedSpan.to = min(affectedSpan.to, r.End)
		// Only a delete is clamped to the first live entry. Retention must also remove the dead
		// entries before it.
		if mode == modeDelete {
			affectedSpan.from = max(affectedSpan.from, r.Start)
		}
		if !exists || affectedSpan.empty() {
			return WriteResult{Name: r.Name}, nil
		}
		if affectedSpan.from <= r.Start && affectedSpan.to == r.End {
			return s.removeSeries(tx, w, &r, mode)
		}
	}
	kind := timeseries.KindOf(id.Name)
	series := s.series[kind]
	series.MinRound = w.round
	liveBefore, err := countLiveTimes(series.View, kind, affectedSpan)
	if err != nil {
		return WriteResult{}, err
	}
	change, err := fn(series)
	if err != nil || change.SegmentsChanged == 0 {
		return WriteResult{Name: r.Name}, err
	}
	liveAfter, err := countLiveTimes(series.View, kind, affectedSpan)
	if err != nil {
		return WriteResult{}, err
	}
	if kind == timeseries.Plain {
		liveAfter = change.LiveDelta
	}
	r.Entries += liveAfter - liveBefore
	if !mode.keepsRollups() {
		r.changedSinceRollup = r.changedSinceRollup.union(affectedSpan)
	}
	result := WriteResult{
		Changed: true, Created: !exists && r.Entries > 0, Removed: exists && r.Entries == 0, Name: r.Name, Vector: string(w.vector),
	}
	if r.Entries == 0 {
		err := s.finishEmptySeries(tx, w.seriesKey, &r, mode)
		// A rollup replicates its deletions as dead entries. Those were just dropped with the
		// segments, so store a deleted range in their place.
		if err == nil && mode == modeRollup {
			all := span{from: timeseries.InstantMin, to: timeseries.InstantMax}
			err = s.addTombstone(tx, bytes.Clone(w.seriesKey), rangeTombstone{span: all, round: w.round}, s.stamp)
		}
		return result, err
	}
	if err := r.updateBounds(series.View, affectedSpan, mode); err != nil {
		return result, err
	}
	return result, s.putRecord(tx, w.seriesKey, &r)
}

// loadOrInitRecord returns the record of a series, or an initial record if the series does not
// exist. For a series that was deleted, the initial record keeps the range that is still to be
// rolled up.
func (s *Store) loadOrInitRecord(tx storage.Tx, seriesKey []byte, id SeriesID, touched span) (r Record, exists bool, err error) {
	r, hasRecord, err := s.loadRecord(tx, seriesKey)
	if id.Collection != "" && err == nil {
		r.Collection = id.Collection // the stored collection is empty if the series arrived before its document
	}
	if err != nil || hasRecord && r.Entries > 0 {
		return r, true, err
	}
	if !hasRecord {
		r.changedSinceRollup = emptySpan()
	}
	return Record{
		Document: string(id.Document), Name: id.Name, Collection: id.Collection, Start: touched.from, End: touched.to,
		changedSinceRollup: r.changedSinceRollup, ruleFingerprint: r.ruleFingerprint,
	}, false, nil
}

// countLiveTimes counts the distinct times with live entries in an incremental series, whose
// timeseries.Change counts per-replica entries instead. For a plain series it returns 0, because
// the Change has the right count.
func countLiveTimes(v timeseries.View, kind timeseries.Kind, within span) (int, error) {
	if kind == timeseries.Plain {
		return 0, nil
	}
	return v.Count(within.from, within.to)
}

// updateBounds updates Start and End after a change within affectedSpan.
func (r *Record) updateBounds(v timeseries.View, affectedSpan span, mode writeMode) error {
	if mode == modeAppend {
		r.Start, r.End = min(r.Start, affectedSpan.from), max(r.End, affectedSpan.to)
		return nil
	}
	if affectedSpan.from <= r.Start {
		first, _, err := v.First()
		if err != nil {
			return err
		}
		r.Start = first.At
	}
	if affectedSpan.to >= r.End {
		last, _, err := v.StartOfLastN(1)
		if err != nil {
			return err
		}
		r.End = last
	}
	return nil
}

// putRecord stores the record of a series. The branch for mutation.KeepStaleSeriesSummary, which
// skips the write for a long series, is a deliberate bug for mutation testing.
func (s *Store) putRecord(tx *storage.WriteTx, seriesKey []byte, r *Record) error {
	invariant.Assert(r.Entries > 0 || r.Entries == 0 && (r.ruleFingerprint != 0 || !r.changedSinceRollup.empty()),
		"series %q has %d entries", seriesKey, r.Entries)
	tree, err := tx.WriteTree(recordsTree)
	if err != nil {
		return err
	}
	if mutation.Is(mutation.KeepStaleSeriesSummary) && r.Entries > 99 {
		return nil
	}
	s.recordBuf = r.append(s.recordBuf[:0])
	return tree.Put(seriesKey, s.recordBuf)
}

// resetWriter resets the store's segmentWriter for a series, and returns it.
func (s *Store) resetWriter(tx *storage.WriteTx, id SeriesID) *segmentWriter {
	w := &s.writer
	w.writeTx, w.tx = tx, tx
	w.seriesKey = seriesrow.AppendSeriesKey(w.seriesKey[:0], id.Document, id.Name)
	w.round, w.remoteVector, w.replacedVector = 0, nil, w.replacedVector[:0]
	return w
}

// segmentWriter is the timeseries.Store for the series that is being changed.
type segmentWriter struct {
	segmentSource
	writeTx *storage.WriteTx
	etag    [8]byte
	vector  []byte // change vector of the last segment written
	// change vector of the last segment that was replaced or deleted; that segment's entries go
	// into the next segment written
	replacedVector []byte
	remoteVector   []byte // change vector of the remote row being merged; nil for local writes
	// round starts as the round for new entries; see timeseries.Series.MinRound. A deletion raises
	// it to the highest round of the deleted entries, and then uses it as the round of the deleted
	// range.
	round uint32
}

// Put stores a segment with a new etag. Its change vector is the merge of the replaced segment's
// vector and either remoteVector or, if that is nil, the vector of this local write.
// (mutation.AddVectorEntryOnMerge is a deliberate bug for mutation testing, with which Put ignores
// remoteVector.)
func (w *segmentWriter) Put(key timeseries.Key, segment []byte) error {
	etag, vector, err := w.store.stamp(w.writeTx)
	if err != nil {
		return err
	}
	if w.remoteVector != nil && !mutation.Is(mutation.AddVectorEntryOnMerge) {
		vector = w.remoteVector
	}
	rowKey := w.rowKey(key)
	if err := w.saveReplacedVector(rowKey); err != nil {
		return err
	}
	if w.vector, err = changevector.AppendMerged(w.vector[:0], w.replacedVector, vector); err != nil {
		return err
	}
	binary.BigEndian.PutUint64(w.etag[:], uint64(etag))
	return w.store.segments.Put(w.writeTx, [][]byte{w.seriesKey, rowKey[len(w.seriesKey):], w.etag[:], w.vector, segment})
}

// Delete deletes a segment, and remembers its change vector for the next Put.
func (w *segmentWriter) Delete(key timeseries.Key) error {
	rowKey := w.rowKey(key)
	err := w.saveReplacedVector(rowKey)
	if err == nil {
		_, err = w.store.segments.Delete(w.writeTx, rowKey)
	}
	return err
}

// saveReplacedVector remembers the change vector of the segment at rowKey, if there is one.
func (w *segmentWriter) saveReplacedVector(rowKey []byte) error {
	row, ok, err := w.store.segments.Get(w.writeTx, rowKey)
	if ok {
		w.replacedVector = append(w.replacedVector[:0], row.Field(seriesrow.FieldVector)...)
	}
	return err
}
