package state

import (
	"encoding/json"
	"fmt"
	"slices"
)

// CodeKind is a kind of named, user-defined code. Its value is the name of the record property that
// holds such code.
type CodeKind string

// The kinds of code.
const (
	Analyzers CodeKind = "Analyzers" // split strings into terms
	Sorters   CodeKind = "Sorters"   // order query results
)

// Code is the definition of an analyzer or a sorter, in the form in which a database record stores
// it under its name.
type Code struct {
	Name string
	Code string
}

// PutCode puts and removes analyzers or sorters by name, either for one database or server-wide.
// Server-wide code applies to every database that has none with the same name. If nothing changes,
// the record's etag stays the same. Errors: *DatabaseMissingError, *InvalidCommandError.
type PutCode struct {
	Name   string `json:",omitempty"` // database name; empty means server-wide
	Kind   CodeKind
	Put    json.RawMessage `json:",omitempty"` // a JSON object that maps names to opaque objects
	Remove []string        `json:",omitempty"` // case-insensitive names; unknown ones are ignored
}

// Type returns the command's name in the log.
func (PutCode) Type() string { return "PutCode" }

func (s *State) putCode(e Entry, cmd PutCode) (*State, []Outcome, error) {
	if cmd.Kind != Analyzers && cmd.Kind != Sorters {
		return nil, nil, &InvalidCommandError{Field: "Kind", Reason: fmt.Sprintf("%q is neither %s nor %s", cmd.Kind, Analyzers, Sorters)}
	}
	put, err := parseOptionalObject(cmd.Put)
	if err != nil {
		return nil, nil, &InvalidCommandError{Field: "Put", Reason: err.Error()}
	}
	if cmd.Name == "" {
		merged, changed := mergeProperties(s.code[cmd.Kind], put, cmd.Remove)
		if !changed {
			return s, nil, nil
		}
		next := *s
		next.code = map[CodeKind][]property{Analyzers: s.code[Analyzers], Sorters: s.code[Sorters]}
		next.code[cmd.Kind] = merged
		next.CodeEtag = e.Index
		return &next, nil, nil
	}
	d, err := s.Find(cmd.Name)
	if err != nil {
		return nil, nil, err
	}
	existing, err := parseOptionalObject(d.Field(string(cmd.Kind)))
	if err != nil {
		return nil, nil, &InvalidCommandError{Field: "Record." + string(cmd.Kind), Reason: err.Error()}
	}
	merged, changed := mergeProperties(existing, put, cmd.Remove)
	if !changed {
		return s, doneOutcomes(d.Name), nil
	}
	next := d.modifiedBy(e)
	next.opaqueProperties = slices.Clone(d.opaqueProperties)
	next.setObjectProperty(string(cmd.Kind), merged)
	return s.withDatabase(next), doneOutcomes(d.Name), nil
}

// Code returns the code of a kind that applies to d, as a JSON object that maps names to
// definitions. It merges d's own code over the server-wide code. If d is nil, it returns only the
// server-wide code.
func (s *State) Code(d *Database, kind CodeKind) json.RawMessage {
	all := s.code[kind]
	if d != nil {
		// a client may have put a record in which this property is not an object
		if own, err := parseOptionalObject(d.Field(string(kind))); err == nil {
			all, _ = mergeProperties(all, own, nil)
		}
	}
	return encodeObject(all)
}

// OwnCode returns the set of lower-case names (see Key) of the analyzers or sorters that the
// database itself defines, excluding server-wide ones.
func (d *Database) OwnCode(kind CodeKind) map[string]bool {
	var properties map[string]json.RawMessage
	// as in State.Code, a value that is not an object counts as empty
	_ = json.Unmarshal(d.Field(string(kind)), &properties)
	keys := make(map[string]bool, len(properties))
	for name := range properties {
		keys[Key(name)] = true
	}
	return keys
}
