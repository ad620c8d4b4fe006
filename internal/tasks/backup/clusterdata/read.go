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
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/values"
)

// Data is what a whole capture and those after it say. All of it is in memory. The zero value is ready for Add.
type Data struct {
	head    head
	sum     string
	entries map[name]entry
	later   []*Data // see AddLater

	// A later capture is read by itself, without the captures that it builds on.
	isLater bool
	changes []values.Change
	gone    map[name]bool
}

// Read reads a whole capture, and those that followed it in their order. Errors are those of Add.
func Read(captures ...io.Reader) (*Data, error) {
	d := &Data{}
	for _, r := range captures {
		if err := d.Add(r); err != nil {
			return nil, err
		}
	}
	return d, nil
}

// Add reads the next capture to its end; a whole one replaces all. After an error d is of no use. *DamagedError, *NewerError, and errors of r.
func (d *Data) Add(r io.Reader) error {
	in, sum := json.NewDecoder(r), sha256.New()
	for line := 1; ; line++ {
		var e entry
		if err := in.Decode(&e); err != nil {
			return explain(line, err)
		}
		if (line == 1) != (e.Kind == headKind) {
			return &DamagedError{Why: fmt.Sprintf("entry %d is out of place", line)}
		}
		if e.Kind == endKind {
			if d.sum = hex.EncodeToString(sum.Sum(nil)); d.sum != e.Key {
				return &DamagedError{Why: "its checksum differs"}
			}
			if _, err := in.Token(); !errors.Is(err, io.EOF) {
				return explain(line+1, cmp.Or[error](err, &DamagedError{Why: "something follows its end"}))
			}
			return nil
		}
		e.addTo(sum)
		if err := d.take(&e); err != nil {
			return err
		}
	}
}

// explain never quotes the text, which may be that of an encrypted database.
func explain(line int, err error) error {
	_, isSyntax := errors.AsType[*json.SyntaxError](err)
	_, isType := errors.AsType[*json.UnmarshalTypeError](err)
	switch {
	case isSyntax || isType:
		return &DamagedError{Why: fmt.Sprintf("entry %d cannot be read", line)}
	case errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF):
		return &DamagedError{Why: fmt.Sprintf("it ends in entry %d", line)}
	}
	return err
}

func (d *Data) take(e *entry) error {
	switch e.Kind {
	case headKind:
		var h head
		switch err := json.Unmarshal(e.Value, &h); {
		case h.Version > version:
			return &NewerError{Version: h.Version}
		case err != nil:
			return &DamagedError{Why: "its head cannot be read"}
		case d.isLater:
			d.entries, d.gone = map[name]entry{}, map[name]bool{}
		case h.Base == "":
			d.entries = map[name]entry{}
		case h.Base != d.sum:
			return &DamagedError{Why: "the part before it is missing"}
		}
		d.head = h
	case goneKind:
		n, err := hex.DecodeString(e.Key)
		if err != nil || len(n) != len(name{}) {
			return &DamagedError{Why: "a removed entry has no name"}
		}
		delete(d.entries, name(n))
		if d.isLater {
			d.gone[name(n)] = true
		}
	case changeKind:
		if !d.isLater {
			return nil // the other entries contain its effect
		}
		c, err := decodeChange(e)
		d.changes = append(d.changes, c)
		return err
	default:
		d.put(*e)
	}
	return nil
}

func (d *Data) put(e entry) { d.entries[e.name()] = e }

// Counts returns how many compare-exchange values, identities and subscriptions there are.
func (d *Data) Counts() (values, identities, subscriptions int) {
	counts := map[kind]int{}
	for _, e := range d.entries {
		counts[e.Kind]++
	}
	return counts[valueKind], counts[identityKind], counts[subscriptionKind]
}

func compare(a, b entry) int { return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Key, b.Key)) }

// of returns the entries of a kind, by key.
func (d *Data) of(k kind) (list []entry) {
	for _, e := range d.entries {
		if e.Kind == k {
			list = append(list, e)
		}
	}
	slices.SortFunc(list, compare)
	return list
}

// get returns the value of an entry; nil when there is none.
func (d *Data) get(k kind, key string) json.RawMessage {
	return d.entries[(&entry{Kind: k, Key: key}).name()].Value
}

// decode reads the value of an entry.
func decode[T any](e *entry) (value T, err error) {
	if json.Unmarshal(e.Value, &value) != nil {
		return value, &DamagedError{Why: fmt.Sprintf("an entry of kind %s cannot be read", e.Kind)}
	}
	return value, nil
}

// HasGuard reports whether the data lists an atomic guard for the document with the given ID.
func (d *Data) HasGuard(id string) bool { return d.get(guardKind, strings.ToLower(id)) != nil }

// Digest is the same for the same data, whether it came whole or in parts. Pending transactions do not count: they depend on the state of the documents.
func (d *Data) Digest() string {
	sum := sha256.New()
	for _, e := range slices.SortedFunc(maps.Values(d.entries), compare) {
		if e.Kind != transactionKind {
			e.addTo(sum)
		}
	}
	return hex.EncodeToString(sum.Sum(nil))
}
