package state

import (
	"bytes"
	"encoding/json"
	"slices"
	"time"
)

// PutIndexes puts and removes individual indexes in a database's record. It leaves the other
// indexes alone, so two nodes can add indexes concurrently. If nothing changes, the record's etag
// stays the same. Errors: *DatabaseMissingError, *InvalidCommandError.
type PutIndexes struct {
	Name      string          // database name
	Static    json.RawMessage `json:",omitempty"` // a JSON object that maps names to opaque index definitions
	Automatic json.RawMessage `json:",omitempty"` // the same for auto-indexes
	Remove    []string        `json:",omitempty"` // case-insensitive names of either kind; unknown ones are ignored
}

// Type returns the command's name in the log.
func (PutIndexes) Type() string { return "PutIndexes" }

// The record properties that hold indexes.
const (
	staticIndexes    = "Indexes"
	automaticIndexes = "AutoIndexes"
	indexHistory     = "IndexesHistory"
)

func (s *State) putIndexes(e Entry, cmd PutIndexes) (*State, []Outcome, error) {
	d, err := s.Find(cmd.Name)
	if err != nil {
		return nil, nil, err
	}
	next := d.changed(e)
	next.rest = slices.Clone(d.rest)
	changed := false
	for _, kind := range []struct {
		member string
		put    json.RawMessage
	}{{staticIndexes, cmd.Static}, {automaticIndexes, cmd.Automatic}} {
		put, err := parseMembers(kind.put)
		if err != nil {
			return nil, nil, &InvalidCommandError{Field: kind.member, Why: err.Error()}
		}
		have, err := parseMembers(next.Field(kind.member))
		if err != nil {
			return nil, nil, &InvalidCommandError{Field: "Record." + kind.member, Why: err.Error()}
		}
		fresh, changes := merge(have, put, cmd.Remove)
		if !changes {
			continue
		}
		changed = true
		next.setMembers(kind.member, fresh)
		if kind.member == staticIndexes {
			if err := next.keepHistory(e.At, put, cmd.Remove); err != nil {
				return nil, nil, err
			}
		}
	}
	if !changed {
		return s, done(d.Name), nil
	}
	return s.with(next), done(d.Name), nil
}

// parseOptionalObject is like parseObject, but treats empty input and null as an empty object.
func parseMembers(text json.RawMessage) ([]field, error) {
	if len(text) == 0 || string(text) == "null" {
		return nil, nil
	}
	return parseObject(text)
}

// mergeProperties returns a copy of existing without the names in remove and with the properties in
// put. Names are case-insensitive.
func merge(have, put []field, remove []string) (fresh []field, changed bool) {
	named := func(name string) func(field) bool { return func(f field) bool { return Key(f.name) == Key(name) } }
	fresh = slices.Clone(have)
	for _, name := range remove {
		fresh = slices.DeleteFunc(fresh, named(name))
	}
	changed = len(fresh) != len(have)
	for _, f := range put {
		i := slices.IndexFunc(fresh, named(f.name))
		switch {
		case i < 0:
			fresh, changed = append(fresh, f), true
		case fresh[i].name != f.name || !bytes.Equal(fresh[i].value, f.value):
			fresh[i], changed = f, true
		}
	}
	return fresh, changed
}

// setObjectProperty sets the named opaque property to an object with the given properties. d.opaque
// must not be shared.
func (d *Database) setMembers(name string, fields []field) {
	d.rest = slices.DeleteFunc(d.rest, func(f field) bool { return f.name == name })
	d.rest = append(d.rest, field{name: name, value: objectOf(fields)})
}

// updateIndexHistory adds each definition in put to the history of its index, newest first, and
// drops the history of removed indexes.
func (d *Database) keepHistory(at time.Time, put []field, remove []string) error {
	history, err := parseMembers(d.Field(indexHistory))
	if err != nil {
		return &InvalidCommandError{Field: "Record." + indexHistory, Why: err.Error()}
	}
	history, _ = merge(history, nil, remove)
	for _, f := range put {
		i := slices.IndexFunc(history, func(h field) bool { return Key(h.name) == Key(f.name) })
		var versions []json.RawMessage
		if i >= 0 {
			if err := json.Unmarshal(history[i].value, &versions); err != nil {
				return &InvalidCommandError{Field: "Record." + indexHistory, Why: err.Error()}
			}
			history = slices.Delete(history, i, i+1)
		}
		version := appendMember([]byte{'{'}, field{name: "Definition", value: f.value})
		version = appendMember(append(version, ','), field{name: "CreatedAt", value: quoted(at.UTC().Format("2006-01-02T15:04:05.0000000Z"))})
		versions = slices.Insert(versions, 0, json.RawMessage(append(version, '}')))
		history = append(history, field{name: f.name, value: MustMarshal(versions[:min(len(versions), indexHistoryMax)])})
	}
	d.setMembers(indexHistory, history)
	return nil
}
