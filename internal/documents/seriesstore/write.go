package seriesstore

import (
	"bytes"
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/planted"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Stamp allocates the database's next etag for a row, and returns it with the change vector of that
// write. The vector is valid until the next call.
type Stamp func(tx *storage.WriteTx) (etag int64, vector []byte, err error)

// Store stores the time series of one database. It caches no data, and holds only scratch buffers.
type Store struct {
	segments, deleted *table.Table
	stamp             Stamp
	writing           writer // reused by the environment's single writer
	series            [2]*timeseries.Series
	value             []byte // scratch buffer for an encoded record
}

// New returns a store whose rows get their etags from stamp.
func New(stamp Stamp) *Store {
	s := &Store{segments: newSegments(), deleted: newDeleted(), stamp: stamp}
	s.writing.store = s
	for _, kind := range [...]timeseries.Kind{timeseries.Plain, timeseries.Incremental} {
		s.series[kind] = timeseries.NewSeries(&s.writing, kind)
	}
	return s
}

// SeriesID identifies the series that a write applies to.
type Place struct {
	Document   []byte // lowercase ID
	Collection string // in lowercase
	Name       string
}

// WriteResult describes what a write did to its series.
type Outcome struct {
	Changed bool // something was written
	Came    bool // the series did not exist before
	Went    bool // the series no longer exists
	Name    string
	Vector  string // change vector of the last row written
}

// Append writes entries to a plain series, replacing any entries at the same times. If it rejects
// the entries with a *timeseries.InvalidError or a *timeseries.LimitError, it has written nothing.
func (s *Store) Append(tx *storage.WriteTx, at Place, entries []timeseries.Entry) (Outcome, error) {
	return s.add(tx, at, entries, func(series *timeseries.Series) (timeseries.Change, error) { return series.Append(entries) })
}

// Increment adds entries to a replica's share of an incremental series. It returns the same errors
// as Append.
func (s *Store) Increment(tx *storage.WriteTx, at Place, replica string, entries []timeseries.Entry) (Outcome, error) {
	return s.add(tx, at, entries, func(series *timeseries.Series) (timeseries.Change, error) { return series.Increment(replica, entries) })
}

// Restore merges the stored entries of another incremental series, or of a dump, into an
// incremental series.
func (s *Store) Restore(tx *storage.WriteTx, at Place, entries []timeseries.Entry) (Outcome, error) {
	return s.add(tx, at, entries, func(series *timeseries.Series) (timeseries.Change, error) { return series.Restore(entries) })
}

func (s *Store) add(tx *storage.WriteTx, at Place, entries []timeseries.Entry, change act) (Outcome, error) {
	if len(entries) == 0 {
		return Outcome{Name: at.Name}, nil
	}
	touched := nowhere()
	for _, e := range entries {
		touched = touched.and(span{from: e.At, to: e.At})
	}
	return s.change(tx, at, touched, adds, change)
}

// Delete deletes the entries between from and to, inclusive, and stores a deleted range so that
// other replicas learn of it.
func (s *Store) Delete(tx *storage.WriteTx, at Place, from, to timeseries.Instant) (Outcome, error) {
	out, err := s.change(tx, at, span{from: from, to: to}, deletes, func(series *timeseries.Series) (timeseries.Change, error) {
		change, err := series.Delete(from, to)
		s.writing.round = max(s.writing.round, change.Round)
		return change, err
	})
	if err != nil || !out.Changed {
		return out, err
	}
	return out, s.keepDeleted(tx, bytes.Clone(s.writing.place), span{from: from, to: to}, s.writing.round, s.stamp)
}

// changeFunc applies a change to a series.
type act func(*timeseries.Series) (timeseries.Change, error)

// writeMode says why a series is being changed, and so what a changeFunc may do.
type manner uint8

const (
	adds    manner = iota // only adds entries
	deletes               // removes entries on request
	ages                  // removes entries that are too old, and keeps their rollups
	rolls                 // adds and removes the entries of a rollup
	takes                 // adds and removes entries as another replica did
	repairs               // removes entries that another replica no longer has
)

// keepsRollups reports whether the change leaves the rollups of the series as they are.
func (m manner) keepsRollups() bool { return m == ages || m == repairs }

func (m manner) onlyRemoves() bool { return m == deletes || m == ages }

// change calls do to change a series within the span touched, and updates the series' record to
// match.
func (s *Store) change(tx *storage.WriteTx, at Place, touched span, how manner, do act) (Outcome, error) {
	w := s.begin(tx, at)
	n, err := noteOf(tx, w.place)
	if err != nil {
		return Outcome{}, err
	}
	w.round = n.round
	r, there, err := s.recordFor(tx, w.place, at, touched)
	if err != nil {
		return Outcome{}, err
	}
	if !there && how == takes && n.name != "" {
		r.Name = n.name
	}
	if how.onlyRemoves() {
		touched.to = min(touched.to, r.End)
		// retention is not clamped, as it also removes the dead entries before the first live one
		if how == deletes {
			touched.from = max(touched.from, r.Start)
		}
		if !there || touched.empty() {
			return Outcome{Name: r.Name}, nil
		}
		if touched.from <= r.Start && touched.to == r.End {
			return s.remove(tx, w, &r, how)
		}
	}
	kind := timeseries.KindOf(at.Name)
	series := s.series[kind]
	series.Round = w.round
	before, err := countSums(series.View, kind, touched)
	if err != nil {
		return Outcome{}, err
	}
	change, err := do(series)
	if err != nil || change.Segments == 0 {
		return Outcome{Name: r.Name}, err
	}
	after, err := countSums(series.View, kind, touched)
	if err != nil {
		return Outcome{}, err
	}
	if kind == timeseries.Plain {
		after = change.Live
	}
	r.Entries += after - before
	if !how.keepsRollups() {
		r.touched = r.touched.and(touched)
	}
	out := Outcome{Changed: true, Came: !there && r.Entries > 0, Went: there && r.Entries == 0, Name: r.Name, Vector: string(w.vector)}
	if r.Entries == 0 {
		err := s.leave(tx, w.place, &r, how)
		if err == nil && how == rolls { // the dead entries that would have replicated the deletion are gone too
			err = s.keepDeleted(tx, bytes.Clone(w.place), span{from: timeseries.InstantMin, to: timeseries.InstantMax}, w.round, s.stamp)
		}
		return out, err
	}
	if err := r.resize(series.View, touched, how); err != nil {
		return out, err
	}
	return out, s.putRecord(tx, w.place, &r)
}

// recordFor returns the record of a series, or an initial record if the series does not exist. For
// a series that was deleted, the initial record keeps the range that is still to be rolled up.
func (s *Store) recordFor(tx storage.Tx, place []byte, at Place, touched span) (r Record, there bool, err error) {
	r, known, err := s.anyRecord(tx, place)
	if at.Collection != "" && err == nil {
		r.Collection = at.Collection // the collection was unknown while the series had no document
	}
	if err != nil || known && r.Entries > 0 {
		return r, true, err
	}
	if !known {
		r.touched = nowhere()
	}
	return Record{
		Document: string(at.Document), Name: at.Name, Collection: at.Collection, Start: touched.from, End: touched.to, touched: r.touched, mark: r.mark,
	}, false, nil
}

// countSums counts the distinct times with live entries in an incremental series, whose
// timeseries.Change counts per-replica entries instead. For a plain series it returns 0, because
// the Change has the right count.
func countSums(v timeseries.View, kind timeseries.Kind, within span) (int, error) {
	if kind == timeseries.Plain {
		return 0, nil
	}
	return v.Count(within.from, within.to)
}

// updateBounds updates Start and End after a change within touched.
func (r *Record) resize(v timeseries.View, touched span, how manner) error {
	if how == adds {
		r.Start, r.End = min(r.Start, touched.from), max(r.End, touched.to)
		return nil
	}
	if touched.from <= r.Start {
		first, _, err := v.First()
		if err != nil {
			return err
		}
		r.Start = first.At
	}
	if touched.to >= r.End {
		last, _, err := v.SinceLast(1)
		if err != nil {
			return err
		}
		r.End = last
	}
	return nil
}

func (s *Store) putRecord(tx *storage.WriteTx, place []byte, r *Record) error {
	invariant.Assert(r.Entries > 0 || r.Entries == 0 && (r.mark != 0 || !r.touched.empty()), "series %q has %d entries", place, r.Entries)
	tree, err := tx.WriteTree(recordsTree)
	if err != nil {
		return err
	}
	if planted.Is(planted.StaleRecord) && r.Entries > 99 {
		return nil
	}
	s.value = r.append(s.value[:0])
	return tree.Put(place, s.value)
}

// begin resets the store's segmentWriter for a series.
func (s *Store) begin(tx *storage.WriteTx, at Place) *writer {
	w := &s.writing
	w.write, w.tx = tx, tx
	w.place = seriesrow.AppendPlace(w.place[:0], at.Document, at.Name)
	w.round, w.taken, w.before = 0, nil, w.before[:0]
	return w
}

// segmentWriter is the timeseries.Store for the series that is being changed.
type writer struct {
	source
	write  *storage.WriteTx
	etag   [8]byte
	vector []byte // change vector of the last segment written
	// change vector of the last segment replaced or deleted, whose entries go into the next one
	// written
	before []byte
	taken  []byte // change vector of the remote row being merged; nil for local writes
	round  uint32 // round for new entries; see timeseries.Series.Round
}

// Put stores a segment with a new etag. Its change vector is the merge of the replaced segment's
// vector and the vector of this write.
func (w *writer) Put(key timeseries.Key, segment []byte) error {
	etag, vector, err := w.store.stamp(w.write)
	if err != nil {
		return err
	}
	if w.taken != nil && !planted.Is(planted.AddEntry) {
		vector = w.taken
	}
	rowKey := w.rowKey(key)
	if err := w.replace(rowKey); err != nil {
		return err
	}
	if w.vector, err = changevector.AppendMerged(w.vector[:0], w.before, vector); err != nil {
		return err
	}
	binary.BigEndian.PutUint64(w.etag[:], uint64(etag))
	return w.store.segments.Put(w.write, [][]byte{w.place, rowKey[len(w.place):], w.etag[:], w.vector, segment})
}

// Delete deletes a segment, and remembers its change vector for the next Put.
func (w *writer) Delete(key timeseries.Key) error {
	rowKey := w.rowKey(key)
	err := w.replace(rowKey)
	if err == nil {
		_, err = w.store.segments.Delete(w.write, rowKey)
	}
	return err
}

// saveReplacedVector remembers the change vector of the segment at rowKey, if there is one.
func (w *writer) replace(rowKey []byte) error {
	row, ok, err := w.store.segments.Get(w.write, rowKey)
	if ok {
		w.before = append(w.before[:0], row.Field(seriesrow.FieldVector)...)
	}
	return err
}
