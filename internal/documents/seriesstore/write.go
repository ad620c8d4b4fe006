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

// Stamp gives a row the next etag of the database, and the change vector of that write, valid until the next one.
type Stamp func(tx *storage.WriteTx) (etag int64, vector []byte, err error)

// Store is the time series of one database. All it holds is memory to work in.
type Store struct {
	segments, deleted *table.Table
	stamp             Stamp
	writing           writer // of the one writer
	series            [2]*timeseries.Series
	value             []byte // scratch: a record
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

// Place says whose series a write is about.
type Place struct {
	Document   []byte // lower-case id
	Collection string // in lower case
	Name       string
}

// Outcome is what a write did to its series.
type Outcome struct {
	Changed bool // something was written
	Came    bool // the series was not there before
	Went    bool // it is not there any more
	Name    string
	Vector  string // of the last row written
}

// Append writes entries into a plain series, over what is there at their times. Errors that refuse them are *timeseries.InvalidError and
// *timeseries.LimitError; nothing was written then.
func (s *Store) Append(tx *storage.WriteTx, at Place, entries []timeseries.Entry) (Outcome, error) {
	return s.add(tx, at, entries, func(series *timeseries.Series) (timeseries.Change, error) { return series.Append(entries) })
}

// Increment adds entries to what a replica has in an incremental series. Errors are those of Append.
func (s *Store) Increment(tx *storage.WriteTx, at Place, replica string, entries []timeseries.Entry) (Outcome, error) {
	return s.add(tx, at, entries, func(series *timeseries.Series) (timeseries.Change, error) { return series.Increment(replica, entries) })
}

// Restore takes over entries as another incremental series, or a file, has them.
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

// Delete deletes the entries from one time to another, both included, and remembers the range for others to learn of it.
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

// act changes a series.
type act func(*timeseries.Series) (timeseries.Change, error)

// manner says what an act may do.
type manner uint8

const (
	adds    manner = iota // entries come
	deletes               // entries go, because somebody wants that
	ages                  // entries go, because they are old: what was made of them stays
	rolls                 // entries come and go
	takes                 // likewise, as another replica has written and deleted them
	repairs               // entries go, because another replica no longer has them
)

// keepsRollups reports whether the change leaves the rollups of the series as they are.
func (m manner) keepsRollups() bool { return m == ages || m == repairs }

func (m manner) onlyRemoves() bool { return m == deletes || m == ages }

// change lets do change a series between two times, and brings its record up to that.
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
		if how == deletes { // what is old goes with the dead entries before the first live one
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
		if err == nil && how == rolls { // the dead entries that told of it are gone too
			err = s.keepDeleted(tx, bytes.Clone(w.place), span{from: timeseries.InstantMin, to: timeseries.InstantMax}, w.round, s.stamp)
		}
		return out, err
	}
	if err := r.resize(series.View, touched, how); err != nil {
		return out, err
	}
	return out, s.putRecord(tx, w.place, &r)
}

// recordFor returns the record of a series, or the beginnings of one that is not there. One that went keeps what is still to be rolled up.
func (s *Store) recordFor(tx storage.Tx, place []byte, at Place, touched span) (r Record, there bool, err error) {
	r, known, err := s.anyRecord(tx, place)
	if at.Collection != "" && err == nil {
		r.Collection = at.Collection // it was not known while the series had no document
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

// countSums counts the times that have entries in an incremental series, where a change says how many nodes' entries came. Of others it counts
// nothing: their change says it.
func countSums(v timeseries.View, kind timeseries.Kind, within span) (int, error) {
	if kind == timeseries.Plain {
		return 0, nil
	}
	return v.Count(within.from, within.to)
}

// resize brings Start and End up to a change.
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

// begin makes the store's one writer ready for a series.
func (s *Store) begin(tx *storage.WriteTx, at Place) *writer {
	w := &s.writing
	w.write, w.tx = tx, tx
	w.place = seriesrow.AppendPlace(w.place[:0], at.Document, at.Name)
	w.round, w.taken, w.before = 0, nil, w.before[:0]
	return w
}

// writer is the segments of the series that is being changed.
type writer struct {
	source
	write  *storage.WriteTx
	etag   [8]byte
	vector []byte // of the last segment put
	before []byte // of the last one that was replaced or deleted: what is written next has its entries
	taken  []byte // of the row of another replica that is merged; nil for writes of this one
	round  uint32 // of the next entries; see timeseries.Series.Round
}

// Put implements timeseries.Store.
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

// Delete implements timeseries.Store.
func (w *writer) Delete(key timeseries.Key) error {
	rowKey := w.rowKey(key)
	err := w.replace(rowKey)
	if err == nil {
		_, err = w.store.segments.Delete(w.write, rowKey)
	}
	return err
}

// replace remembers the change vector of a segment that is there.
func (w *writer) replace(rowKey []byte) error {
	row, ok, err := w.store.segments.Get(w.write, rowKey)
	if ok {
		w.before = append(w.before[:0], row.Field(seriesrow.FieldVector)...)
	}
	return err
}
