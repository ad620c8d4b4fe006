package clusterdata

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

// Data is the result of applying a full capture and the deltas that follow it. It is held entirely
// in memory. The zero value is ready for Add.
type Data struct {
	head          head
	checksum      string
	entries       map[entryID]entry
	laterCaptures []*Data // captures after the restore point; see AddLaterCapture

	// These fields are set only in an element of Data.laterCaptures. Such a capture is read by
	// itself, without the captures that it builds on. Data.changes holds the changes that the
	// capture lists, and Data.removed holds the IDs of the entries that it removes.
	isLater bool
	changes []values.Change
	removed map[entryID]bool
}

// Read reads a full capture and the deltas that follow it, in order. It returns the same errors as
// Add.
func Read(captures ...io.Reader) (*Data, error) {
	d := &Data{}
	for _, r := range captures {
		if err := d.Add(r); err != nil {
			return nil, err
		}
	}
	return d, nil
}

// Add reads the next capture to its end. A full capture replaces all data. After an error d is
// unusable. Errors are *DamagedError, *NewerFormatError, and the errors of r.
func (d *Data) Add(r io.Reader) error {
	decoder, sum := json.NewDecoder(r), sha256.New()
	for line := 1; ; line++ {
		var e entry
		if err := decoder.Decode(&e); err != nil {
			return decodeError(line, err)
		}
		if (line == 1) != (e.Kind == headKind) {
			return &DamagedError{Reason: fmt.Sprintf("entry %d is out of place", line)}
		}
		if e.Kind == endKind {
			if d.checksum = hex.EncodeToString(sum.Sum(nil)); d.checksum != e.Key {
				return &DamagedError{Reason: "its checksum differs"}
			}
			if _, err := decoder.Token(); !errors.Is(err, io.EOF) {
				return decodeError(line+1, cmp.Or[error](err, &DamagedError{Reason: "there is data after its end"}))
			}
			return nil
		}
		e.hashInto(sum)
		if err := d.addEntry(&e); err != nil {
			return err
		}
	}
}

// decodeError converts a JSON error to a *DamagedError. It never quotes the input, which may come
// from an encrypted database.
func decodeError(line int, err error) error {
	_, isSyntax := errors.AsType[*json.SyntaxError](err)
	_, isType := errors.AsType[*json.UnmarshalTypeError](err)
	switch {
	case isSyntax || isType:
		return &DamagedError{Reason: fmt.Sprintf("entry %d cannot be read", line)}
	case errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF):
		return &DamagedError{Reason: fmt.Sprintf("it ends in entry %d", line)}
	}
	return err
}

func (d *Data) addEntry(e *entry) error {
	switch e.Kind {
	case headKind:
		var h head
		switch err := json.Unmarshal(e.Value, &h); {
		case h.Version > version:
			return &NewerFormatError{Version: h.Version}
		case err != nil:
			return &DamagedError{Reason: "its header cannot be read"}
		case d.isLater:
			d.entries, d.removed = map[entryID]entry{}, map[entryID]bool{}
		case h.Base == "":
			d.entries = map[entryID]entry{}
		case h.Base != d.checksum:
			return &DamagedError{Reason: "the part before it is missing"}
		}
		d.head = h
	case removedKind:
		id, err := hex.DecodeString(e.Key)
		if err != nil || len(id) != len(entryID{}) {
			return &DamagedError{Reason: "a removed entry has no name"}
		}
		delete(d.entries, entryID(id))
		if d.isLater {
			d.removed[entryID(id)] = true
		}
	case changeKind:
		if !d.isLater {
			return nil // the other entries already reflect the change
		}
		c, err := decodeChange(e)
		d.changes = append(d.changes, c)
		return err
	default:
		d.put(*e)
	}
	return nil
}

func (d *Data) put(e entry) { d.entries[e.id()] = e }

// Counts returns how many compare-exchange values, identities and subscriptions there are.
func (d *Data) Counts() (values, identities, subscriptions int) {
	counts := map[kind]int{}
	for _, e := range d.entries {
		counts[e.Kind]++
	}
	return counts[valueKind], counts[identityKind], counts[subscriptionKind]
}

func compareEntries(a, b entry) int {
	return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Key, b.Key))
}

// sortedEntries returns the entries of a kind, sorted by key.
func (d *Data) sortedEntries(k kind) (list []entry) {
	for _, e := range d.entries {
		if e.Kind == k {
			list = append(list, e)
		}
	}
	slices.SortFunc(list, compareEntries)
	return list
}

// get returns the value of an entry, or nil if there is none.
func (d *Data) get(k kind, key string) json.RawMessage {
	return d.entries[(&entry{Kind: k, Key: key}).id()].Value
}

// decode unmarshals the value of an entry.
func decode[T any](e *entry) (value T, err error) {
	if json.Unmarshal(e.Value, &value) != nil {
		return value, &DamagedError{Reason: fmt.Sprintf("an entry of kind %s cannot be read", e.Kind)}
	}
	return value, nil
}

// HasGuard reports whether the data lists an atomic guard for the document with the given ID.
func (d *Data) HasGuard(id string) bool { return d.get(guardKind, unicode15.ToLower(id)) != nil }

// Digest returns a hash that is equal for equal data, whether it was read from one capture or
// several. It ignores the entries of cluster-wide transactions, because a capture contains only the
// transactions that the backup's documents may still lack.
func (d *Data) Digest() string {
	sum := sha256.New()
	for _, e := range slices.SortedFunc(maps.Values(d.entries), compareEntries) {
		if e.Kind != transactionKind {
			e.hashInto(sum)
		}
	}
	return hex.EncodeToString(sum.Sum(nil))
}
