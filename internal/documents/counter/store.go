package counter

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/documents/counter/countrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Store is the counters of one database.
type Store struct {
	copyID   string
	writerID func() string // see SetWriter
	groups   *table.Table
	writing  write // of the one writer
}

// New returns the store of a copy of a database; see Part.Copy.
func New(copyID string) *Store {
	invariant.Assert(copyID != "", "counters need to know whose they are")
	return &Store{copyID: copyID, writerID: func() string { return copyID }, groups: newGroups()}
}

// SetWriter sets the function that names the part which Do adds to, for a replica whose ID can
// change. The caller sets it before the first write.
func (s *Store) SetWriter(id func() string) { s.writerID = id }

// Act is what is done to a counter.
type Act uint8

// The acts. Their numbers are part of recordings.
const (
	Get       Act = iota
	Increment     // add Value; makes the counter when there is none
	Put           // make the value Value, whatever it was
	Delete        // a missing one is no error
	Merge         // take in what Parts of another copy know
)

// Op is one act on one counter.
type Op struct {
	Act   Act
	Name  string // in any casing; the first one is kept
	Value int64
	Parts Parts
}

// Outcome says what an Op found and left.
type Outcome struct {
	Counter      // as it is now
	Existed bool // there was a counter before
	Exists  bool // there is one now
	Changed bool // something was written
	Renamed bool // the name has another casing now, on which replicas have agreed
}

// Counter is a counter that is there.
type Counter struct {
	Name         string // as first given
	Total        int64
	Etag         int64  // of the newest change in its group
	ChangeVector string // of that
	Parts        Parts
}

// Stamp gives the next etag, and the change vector of that write. The vector need not stay for longer than the next call.
type Stamp func() (etag int64, vector []byte, err error)

// Do does op on a counter of the document with that lower-case id. It takes one stamp for a change, after all that could refuse it, none
// when nothing changes.
//
// *NameError, *OverflowError: nothing was written. After other errors, drop tx.
func (s *Store) Do(tx *storage.WriteTx, document []byte, op Op, stamp Stamp) (Outcome, error) {
	if err := op.check(); err != nil {
		return Outcome{}, err
	}
	w := &s.writing
	w.reset()
	if err := w.load(s, tx, document, op.Name); err != nil {
		return Outcome{}, err
	}
	out := Outcome{Existed: w.parts.Live()}
	if !w.changes(op) {
		out.Exists = out.Existed
		out.Counter = w.counter()
		return out, nil
	}
	if total, _ := w.parts.Total(); op.Act == Increment && !w.parts.Fits(s.writerID(), op.Value) {
		return Outcome{}, &OverflowError{Name: w.name, Value: total, Delta: op.Value}
	}
	if err := w.stamp(stamp); err != nil {
		return Outcome{}, err
	}
	w.apply(s.writerID(), op)
	out.Exists, out.Changed, out.Counter = w.parts.Live(), true, w.counter()
	return out, w.put(s, tx)
}

// check refuses what must not be written.
func (op *Op) check() error {
	switch {
	case op.Act == Get || op.Act == Delete: // there is none by a bad name
		return nil
	case op.Name == "":
		return &NameError{Why: "it is empty"}
	case len(op.Name) > NameBytesMax:
		return &NameError{Name: clip(op.Name), Why: fmt.Sprintf("it has %d bytes, the limit is %d", len(op.Name), NameBytesMax), TooLong: true}
	case !utf8.ValidString(op.Name):
		return &NameError{Name: op.Name, Why: "it is not UTF-8"}
	}
	if why := op.Parts.Problem(); op.Act == Merge && why != "" {
		return fault.Errorf(fault.Invalid, "counter %q cannot be merged: %s", op.Name, why)
	}
	return nil
}

func clip(name string) string {
	const clipBytes = 64
	return string(bytes.ToValidUTF8([]byte(name[:min(len(name), clipBytes)]), nil)) + "…"
}

// write is one change on its way. What it read from pages was copied: pages move with the first change.
type write struct {
	document []byte  // lower-case id with the zero byte
	key      []byte  // the name in lower case
	first    []byte  // of the group
	old      version // of the group; without etag when it is a new one
	version  version // of the group now
	group    countrow.Group
	at       countrow.Place
	name     string // as stored, or as given
	parts    Parts
	field    []byte
}

// version is the etag and change vector of a write.
type version struct {
	etag   int64
	vector []byte
}

func (w *write) reset() {
	w.document, w.key, w.first, w.field = w.document[:0], w.key[:0], w.first[:0], w.field[:0]
	w.group.Entries = w.group.Entries[:0]
	if cap(w.group.Entries) > scratchBytesMax {
		w.group.Entries, w.field = nil, nil
	}
	w.old, w.version, w.parts = version{vector: w.old.vector[:0]}, version{vector: w.version.vector[:0]}, nil
}

// load finds the counter, or the group that it belongs in.
func (w *write) load(s *Store, tx storage.Tx, document []byte, name string) error {
	w.name = name
	if len(name) > NameBytesMax {
		return nil // there is none, and none is made
	}
	w.document = append(append(w.document, document...), 0)
	w.key = fold(w.key, name)
	row, ok, err := s.groupOf(tx, w.document, w.key)
	if err != nil {
		return err
	}
	if ok {
		entries := w.group.Entries
		if !w.group.Decode(row.Field(countrow.FieldCounters), s.copyID) {
			return corrupt(document, "a group that cannot be read")
		}
		w.group.Entries = append(entries, w.group.Entries...)
		w.first = append(w.first, row.Field(countrow.FieldFirst)...)
		w.old = version{etag: etagOf(&row), vector: append(w.old.vector, row.Field(countrow.FieldVector)...)}
		w.version = version{etag: w.old.etag, vector: append(w.version.vector, w.old.vector...)}
	} else {
		w.group.Copies = w.group.Copies[:0]
	}
	if w.at, ok = w.group.Find(w.key); !ok {
		return corrupt(document, "a group that cannot be read")
	}
	if w.at.Start == w.at.End {
		return nil
	}
	w.name = string(w.at.Name)
	if w.parts, ok = w.group.DecodeParts(w.at.Parts); !ok {
		return corrupt(document, fmt.Sprintf("the counter %q cannot be read", w.name))
	}
	return nil
}

// changes says whether op has anything to do.
func (w *write) changes(op Op) bool {
	switch op.Act {
	case Get:
		return false
	case Delete:
		return w.parts.Live()
	case Merge:
		name, parts := mergeCounters(w.name, w.parts, op.Name, op.Parts)
		return name != w.name || !slices.Equal(w.parts, parts)
	case Increment, Put:
	}
	return true
}

func (w *write) stamp(stamp Stamp) error {
	etag, vector, err := stamp()
	if err != nil {
		return err
	}
	w.version.etag = etag
	w.version.vector, err = changevector.AppendMerged(w.version.vector[:0], w.old.vector, vector)
	return err
}

func (w *write) apply(copyID string, op Op) {
	if op.Act != Merge && !w.parts.Live() {
		w.name = op.Name // a deleted counter does not say how the next one is written
	}
	switch op.Act {
	case Increment:
		w.parts = w.parts.Add(copyID, op.Value, w.version.etag)
	case Put:
		w.parts.Remove()
		w.parts = w.parts.Add(copyID, op.Value, w.version.etag)
	case Delete:
		w.parts.Remove()
	case Get:
	case Merge:
		w.name, w.parts = mergeCounters(w.name, w.parts, op.Name, op.Parts)
	}
}

// counter is the counter as it is now.
func (w *write) counter() Counter {
	total, _ := w.parts.Total()
	return Counter{Name: w.name, Total: total, Etag: w.version.etag, ChangeVector: string(w.version.vector), Parts: w.parts}
}

// put stores the group, as two when it has become too long. What did not change keeps its etag.
func (w *write) put(s *Store, tx *storage.WriteTx) error {
	w.group.Put(w.at, w.name, w.parts)
	middle := 0
	if len(w.group.Entries) > groupBytesMax && w.old.etag != 0 {
		middle = w.group.Middle()
	}
	if middle == 0 {
		return w.putGroup(s, tx, w.first, w.version, w.group.Entries)
	}
	lower, upper := w.group.Entries[:middle], w.group.Entries[middle:]
	e, _, _ := countrow.NextEntry(upper)
	first := fold(nil, e.Name)
	ofLower, ofUpper := w.version, w.old
	if bytes.Compare(w.key, first) >= 0 {
		ofLower, ofUpper = w.old, w.version
	}
	// The lower one takes the place of the row that is there, and so sets its etag free.
	if err := w.putGroup(s, tx, w.first, ofLower, lower); err != nil {
		return err
	}
	return w.putGroup(s, tx, first, ofUpper, upper)
}

func (w *write) putGroup(s *Store, tx *storage.WriteTx, first []byte, v version, entries []byte) error {
	w.field = countrow.AppendGroup(w.field[:0], &countrow.Group{Copies: w.group.Copies, Entries: entries})
	var number [8]byte
	binary.BigEndian.PutUint64(number[:], uint64(v.etag))
	return s.groups.Put(tx, [][]byte{
		countrow.FieldDocument: w.document, countrow.FieldFirst: first, countrow.FieldEtag: number[:], countrow.FieldVector: v.vector, countrow.FieldCounters: w.field,
	})
}

// Drop forgets all counters of the document with that lower-case id.
func (s *Store) Drop(tx *storage.WriteTx, document []byte) error {
	key := append(bytes.Clone(document), 0)
	for {
		var found []byte
		for row, err := range s.groups.AscendPrefix(tx, "", key) {
			if err != nil {
				return err
			}
			found = append(bytes.Clone(key), row.Field(countrow.FieldFirst)...)
			break // pages move with each change
		}
		if found == nil {
			return nil
		}
		if _, err := s.groups.Delete(tx, found); err != nil {
			return err
		}
	}
}

func corrupt(document []byte, why string) error {
	return fault.Errorf(fault.Corrupt, "counters of %q: %s", string(bytes.TrimSuffix(document, []byte{0})), why)
}
