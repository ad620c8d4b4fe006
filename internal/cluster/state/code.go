package state

import (
	"encoding/json"
	"fmt"
	"slices"
)

// CodeKind is a kind of code that databases are given by name. It is the member of a record that has it.
type CodeKind string

// The kinds.
const (
	Analyzers CodeKind = "Analyzers" // cut texts into terms
	Sorters   CodeKind = "Sorters"   // put rows in order
)

// Code is an analyzer or a sorter, as records have it under its name.
type Code struct {
	Name string
	Code string
}

// PutCode puts and removes analyzers or sorters by their names, for one database, or for all that have none of that name. Where nothing changes, not even the record's etag
// does. Errors: *DatabaseMissingError, *InvalidCommandError.
type PutCode struct {
	Name   string `json:",omitempty"` // of the database; empty: for all
	Kind   CodeKind
	Put    json.RawMessage `json:",omitempty"` // an object from names to objects, which are only kept
	Remove []string        `json:",omitempty"` // names in any case; missing ones are no error
}

// Type implements Command.
func (PutCode) Type() string { return "PutCode" }

func (s *State) putCode(e Entry, cmd PutCode) (*State, []Outcome, error) {
	if cmd.Kind != Analyzers && cmd.Kind != Sorters {
		return nil, nil, &InvalidCommandError{Field: "Kind", Why: fmt.Sprintf("%q is neither %s nor %s", cmd.Kind, Analyzers, Sorters)}
	}
	put, err := parseMembers(cmd.Put)
	if err != nil {
		return nil, nil, &InvalidCommandError{Field: "Put", Why: err.Error()}
	}
	if cmd.Name == "" {
		fresh, changed := merge(s.code[cmd.Kind], put, cmd.Remove)
		if !changed {
			return s, nil, nil
		}
		next := *s
		next.code = map[CodeKind][]field{Analyzers: s.code[Analyzers], Sorters: s.code[Sorters]}
		next.code[cmd.Kind] = fresh
		next.CodeEtag = e.Index
		return &next, nil, nil
	}
	d, err := s.Find(cmd.Name)
	if err != nil {
		return nil, nil, err
	}
	have, err := parseMembers(d.Field(string(cmd.Kind)))
	if err != nil {
		return nil, nil, &InvalidCommandError{Field: "Record." + string(cmd.Kind), Why: err.Error()}
	}
	fresh, changed := merge(have, put, cmd.Remove)
	if !changed {
		return s, done(d.Name), nil
	}
	next := d.changed(e)
	next.rest = slices.Clone(d.rest)
	next.setMembers(string(cmd.Kind), fresh)
	return s.with(next), done(d.Name), nil
}

// Code returns what a database has of a kind, as a JSON object from names to what was put: its own, and what all have. Without a database, only the latter.
func (s *State) Code(d *Database, kind CodeKind) json.RawMessage {
	all := s.code[kind]
	if d != nil {
		if own, err := parseMembers(d.Field(string(kind))); err == nil { // else it was put with the record, and is no object
			all, _ = merge(all, own, nil)
		}
	}
	return objectOf(all)
}

// OwnCode returns the Key of each analyzer or sorter that the database has itself, and not from the server.
func (d *Database) OwnCode(kind CodeKind) map[string]bool {
	var members map[string]json.RawMessage
	_ = json.Unmarshal(d.Field(string(kind)), &members) // as for Code, what is no object has none
	keys := make(map[string]bool, len(members))
	for name := range members {
		keys[Key(name)] = true
	}
	return keys
}
