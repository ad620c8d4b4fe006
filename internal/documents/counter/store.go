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

// Store stores the counters of one database.
type Store struct {
	// replicaID is the ID that was passed to New. Decoding reuses this string for equal IDs.
	replicaID        string
	currentReplicaID func() string // returns the ID under which additions are recorded; see SetReplicaIDFunc
	groups           *table.Table
	scratch          groupWrite // reused by the single writer
}

// New returns the counter store of the replica with the given ID. The ID has the form of
// countrow.Part.Copy: the node tag, a hyphen and the database ID.
func New(replicaID string) *Store {
	invariant.Assert(replicaID != "", "a counter store needs a replica ID")
	return &Store{replicaID: replicaID, currentReplicaID: func() string { return replicaID }, groups: newGroupsTable()}
}

// SetReplicaIDFunc sets the function that returns the replica ID under which Do records additions.
// It is for a replica whose ID can change. The caller must call SetReplicaIDFunc before the first
// write.
func (s *Store) SetReplicaIDFunc(id func() string) { s.currentReplicaID = id }

// OpKind is the kind of an operation on a counter.
type OpKind uint8

// The kinds of operations. Their values must not change, because package database stores them in
// recordings of commands.
const (
	Get       OpKind = iota
	Increment        // add Value, creating the counter if necessary
	Put              // set the total to Value
	Delete           // succeeds even if the counter does not exist
	Merge            // merge Parts from another replica
	GetAll           // read all counters of the document; package bundle runs it, not Store.Do
)

// Op is one operation on one counter.
type Op struct {
	Kind       OpKind
	OmitsParts bool   // the Outcome has no Parts, which saves memory in a large batch
	Name       string // case-insensitive; a counter keeps the casing that it was created with
	Value      int64
	Parts      Parts
}

// Outcome is the result of an Op.
type Outcome struct {
	Counter      // the state after the operation; zero if it neither exists nor has changed
	Existed bool // the counter existed before the operation
	Exists  bool // the counter exists after the operation
	Changed bool // the operation wrote something
	Renamed bool // a merge changed the casing of the name to the one that replicas agree on
}

// Counter is a stored counter.
type Counter struct {
	Name         string // in its original casing
	Total        int64
	Etag         int64  // the etag of the last change to its group
	ChangeVector string // the change vector of its group
	Parts        Parts
}

// Stamp allocates the next etag and returns it with the change vector of that write. The vector
// need only be valid until the next call.
type Stamp func() (etag int64, vector []byte, err error)

// Do applies op to a counter of the document with the given lower-case ID. If op changes the
// counter, Do calls stamp once, after all checks have passed. Otherwise it does not call stamp.
//
// After an error about the name or an *OverflowError, nothing was written. After any other error,
// the caller must roll back tx.
func (s *Store) Do(tx *storage.WriteTx, document []byte, op Op, stamp Stamp) (Outcome, error) {
	if err := op.check(); err != nil {
		return Outcome{}, err
	}
	w := &s.scratch
	w.reset()
	if err := w.load(s, tx, document, op.Name); err != nil {
		return Outcome{}, err
	}
	out := Outcome{Existed: w.parts.Live()}
	if !w.isChangedBy(op) {
		if out.Exists = out.Existed; out.Exists {
			out.Counter = w.result(op)
		}
		return out, nil
	}
	if total, _ := w.parts.Total(); op.Kind == Increment && !w.parts.Fits(s.currentReplicaID(), op.Value) {
		return Outcome{}, &OverflowError{Name: w.name, Value: total, Delta: op.Value}
	}
	if err := w.assignVersion(stamp); err != nil {
		return Outcome{}, err
	}
	w.apply(s.currentReplicaID(), op)
	out.Exists, out.Changed, out.Counter = w.parts.Live(), true, w.result(op)
	return out, w.put(s, tx)
}

// check validates the name and the parts of an operation that writes.
func (op *Op) check() error {
	switch {
	case op.Kind == Get || op.Kind == Delete: // no counter has an invalid name, so these find nothing
		return nil
	case op.Name == "":
		return fault.Errorf(fault.Invalid, `counter name "": it is empty`)
	case len(op.Name) > NameBytesMax:
		return fault.Errorf(fault.TooLarge,
			"counter name %q: it has %d bytes, the limit is %d",
			truncateName(op.Name), len(op.Name), NameBytesMax)
	case !utf8.ValidString(op.Name):
		return fault.Errorf(fault.Invalid, "counter name %q: it is not UTF-8", op.Name)
	}
	if reason := op.Parts.Problem(); op.Kind == Merge && reason != "" {
		return fault.Errorf(fault.Invalid, "counter %q cannot be merged: %s", op.Name, reason)
	}
	return nil
}

func truncateName(name string) string {
	const shownBytes = 64
	return string(bytes.ToValidUTF8([]byte(name[:min(len(name), shownBytes)]), nil)) + "…"
}

// groupWrite holds one counter and its group while they are read or changed. It copies everything
// that it reads from pages, because the first write to the transaction invalidates them.
type groupWrite struct {
	document   []byte  // the lower-case ID, followed by a zero byte
	foldedName []byte  // the lower-case counter name
	firstName  []byte  // the lowest name that the group covers
	old        version // the group's version before the change; its etag is 0 for a new group
	version    version // the group's current version
	// group holds the encoded counters of the whole group.
	group countrow.Group
	// position is the place of this counter in group.Entries.
	position countrow.Position
	name     string // the stored name, or the name in the operation for a new counter
	// parts is the decoded state of this counter.
	parts Parts
	// buffer for the encoded countrow.FieldCounters
	field []byte
	// lastVector is the change vector of the last result, which further reads of its group share.
	lastVector string
}

// version is the etag and change vector of a write.
type version struct {
	etag   int64
	vector []byte
}

// reset prepares w for another counter. It keeps the buffers unless they have grown too large.
func (w *groupWrite) reset() {
	w.document, w.foldedName, w.firstName, w.field = w.document[:0], w.foldedName[:0], w.firstName[:0], w.field[:0]
	w.group.Entries = w.group.Entries[:0]
	if cap(w.group.Entries) > scratchBytesMax {
		w.group.Entries, w.field = nil, nil
	}
	w.old, w.version, w.parts = version{vector: w.old.vector[:0]}, version{vector: w.version.vector[:0]}, nil
}

// load loads the group that covers name, and the counter if it is stored.
func (w *groupWrite) load(s *Store, tx storage.Tx, document []byte, name string) error {
	w.name = name
	if len(name) > NameBytesMax {
		return nil // no such counter can exist or be created
	}
	w.document = append(append(w.document, document...), 0)
	w.foldedName = fold(w.foldedName, name)
	row, ok, err := s.findGroup(tx, w.document, w.foldedName)
	if err != nil {
		return err
	}
	if ok {
		entries := w.group.Entries
		if !w.group.Decode(row.Field(countrow.FieldCounters), s.replicaID) {
			return corruptError(document, "a group cannot be decoded")
		}
		w.group.Entries = append(entries, w.group.Entries...)
		w.firstName = append(w.firstName, row.Field(countrow.FieldFirst)...)
		w.old = version{etag: rowEtag(&row), vector: append(w.old.vector, row.Field(countrow.FieldVector)...)}
		w.version = version{etag: w.old.etag, vector: append(w.version.vector, w.old.vector...)}
	} else {
		w.group.Replicas = w.group.Replicas[:0]
	}
	if w.position, ok = w.group.Find(w.foldedName); !ok {
		return corruptError(document, "a group cannot be decoded")
	}
	if w.position.Start == w.position.End {
		return nil
	}
	if w.name != string(w.position.Name) { // The usual case needs no copy.
		w.name = string(w.position.Name)
	}
	if w.parts, ok = w.group.DecodeParts(w.position.Parts); !ok {
		return corruptError(document, fmt.Sprintf("the counter %q cannot be read", w.name))
	}
	return nil
}

// isChangedBy reports whether op would change the loaded counter.
func (w *groupWrite) isChangedBy(op Op) bool {
	switch op.Kind {
	case Get, GetAll:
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

// assignVersion gives the group its new version: the next etag, and the old change vector merged
// with the vector of this write.
func (w *groupWrite) assignVersion(stamp Stamp) error {
	etag, vector, err := stamp()
	if err != nil {
		return err
	}
	w.version.etag = etag
	w.version.vector, err = changevector.AppendMerged(w.version.vector[:0], w.old.vector, vector)
	return err
}

// apply applies op to the loaded counter, in memory. An addition is recorded under replicaID with
// the etag of w.version, so the caller must call assignVersion first. A Put is a delete followed by
// an addition.
func (w *groupWrite) apply(replicaID string, op Op) {
	if op.Kind != Merge && !w.parts.Live() {
		w.name = op.Name // a recreated counter does not inherit the casing of the deleted one
	}
	switch op.Kind {
	case Increment:
		w.parts = w.parts.Add(replicaID, op.Value, w.version.etag)
	case Put:
		w.parts.Remove()
		w.parts = w.parts.Add(replicaID, op.Value, w.version.etag)
	case Delete:
		w.parts.Remove()
	case Get, GetAll:
	case Merge:
		w.name, w.parts = mergeCounters(w.name, w.parts, op.Name, op.Parts)
	}
}

// counter returns the current state of the counter.
func (w *groupWrite) counter() Counter {
	total, _ := w.parts.Total()
	if w.lastVector != string(w.version.vector) {
		w.lastVector = string(w.version.vector)
	}
	return Counter{Name: w.name, Total: total, Etag: w.version.etag, ChangeVector: w.lastVector, Parts: w.parts}
}

// result returns the counter for the Outcome of op.
func (w *groupWrite) result(op Op) Counter {
	c := w.counter()
	if op.OmitsParts {
		c.Parts = nil
	}
	return c
}

// put stores the group, splitting it in two if it has become too large. The half without the
// changed counter keeps the old etag. A new group has only one counter, and is never split.
func (w *groupWrite) put(s *Store, tx *storage.WriteTx) error {
	w.group.Put(w.position, w.name, w.parts)
	middle := 0
	if len(w.group.Entries) > groupBytesMax && w.old.etag != 0 {
		middle = w.group.Middle()
	}
	if middle == 0 {
		return w.putGroup(s, tx, w.firstName, w.version, w.group.Entries)
	}
	lower, upper := w.group.Entries[:middle], w.group.Entries[middle:]
	e, _, _ := countrow.NextEntry(upper)
	upperFirstName := fold(nil, e.Name)
	lowerVersion, upperVersion := w.version, w.old
	if bytes.Compare(w.foldedName, upperFirstName) >= 0 {
		lowerVersion, upperVersion = w.old, w.version
	}
	// No two rows may have the same etag. Write the lower half first: it replaces the existing row,
	// which frees that row's etag for the upper half.
	if err := w.putGroup(s, tx, w.firstName, lowerVersion, lower); err != nil {
		return err
	}
	return w.putGroup(s, tx, upperFirstName, upperVersion, upper)
}

// putGroup writes one group row of w.document, with the given lowest name, version and encoded
// counters. The counters refer to the replicas in w.group.Replicas.
func (w *groupWrite) putGroup(s *Store, tx *storage.WriteTx, firstName []byte, v version, entries []byte) error {
	w.field = countrow.AppendGroup(w.field[:0], &countrow.Group{Replicas: w.group.Replicas, Entries: entries})
	var etag [8]byte
	binary.BigEndian.PutUint64(etag[:], uint64(v.etag))
	return s.groups.Put(tx, [][]byte{
		countrow.FieldDocument: w.document, countrow.FieldFirst: firstName, countrow.FieldEtag: etag[:],
		countrow.FieldVector: v.vector, countrow.FieldCounters: w.field,
	})
}

// Drop removes all counter rows of the document with the given lower-case ID, without leaving a
// record of the delete.
func (s *Store) Drop(tx *storage.WriteTx, document []byte) error {
	key := append(bytes.Clone(document), 0)
	for {
		var groupKey []byte
		for row, err := range s.groups.AscendPrefix(tx, "", key) {
			if err != nil {
				return err
			}
			groupKey = append(bytes.Clone(key), row.Field(countrow.FieldFirst)...)
			break // each delete invalidates the cursor
		}
		if groupKey == nil {
			return nil
		}
		if _, err := s.groups.Delete(tx, groupKey); err != nil {
			return err
		}
	}
}

func corruptError(document []byte, reason string) error {
	return fault.Errorf(fault.Corrupt, "counters of %q: %s", string(bytes.TrimSuffix(document, []byte{0})), reason)
}
