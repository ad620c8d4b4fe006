package state

import (
	"encoding/json"
	"fmt"
	"maps"

	"github.com/rookerydb/rookery/internal/base/fault"
)

const (
	// SecurityRecordsMax limits the records of one kind, such as certificates. Each change copies
	// their map, and each snapshot contains all of them.
	SecurityRecordsMax = 10_000
	// SecurityRecordBytesMax limits the size of a record including its name. It leaves room for a
	// certificate with permissions for thousands of databases.
	SecurityRecordBytesMax = 256 << 10
)

// SecurityTable holds the security records of one kind. The cluster stores them, and the server
// interprets them. It is immutable.
type SecurityTable struct {
	Records map[string]SecurityRecord // by name
}

// SecurityRecord is a certificate, a key, a token or the like.
type SecurityRecord struct {
	Etag  uint64 // the log index of its last change
	Value json.RawMessage
}

// ChangeSecurity applies its changes atomically. Errors: *SecurityConflictError,
// *InvalidCommandError.
type ChangeSecurity struct{ Changes []SecurityChange }

// Type returns the command's name in the log.
func (ChangeSecurity) Type() string { return "ChangeSecurity" }

// SecurityChange puts or deletes one record.
type SecurityChange struct {
	Kind, Name string
	Value      json.RawMessage `json:",omitempty"` // if empty, the record is deleted
	// Expected is the etag that the record must have, or 0 if the record must not exist. If it is
	// nil, the change is unconditional.
	Expected *uint64 `json:",omitempty"`
}

// IfEtag returns c with the precondition that the record has the given etag. 0 means that it must
// not exist.
func (c SecurityChange) IfEtag(etag uint64) SecurityChange {
	c.Expected = &etag
	return c
}

// Secured reports whether the cluster has ever been secured, that is, has had a security record
// such as a certificate. It stays true after all records are deleted, because their empty tables
// remain.
func (s *State) Secured() bool { return len(s.security) > 0 }

// Security returns the records of a kind, or nil if there never were any. The pointer changes
// whenever the records do.
func (s *State) Security(kind string) *SecurityTable { return s.security[kind] }

// changeSecurity copies each table before the first change to it, and shares the other tables with
// s. A table has not been copied yet if both States still have the same pointer for it.
func (s *State) changeSecurity(e Entry, cmd ChangeSecurity) (*State, []Outcome, error) {
	next := *s
	next.security = map[string]*SecurityTable{}
	maps.Copy(next.security, s.security)
	for _, c := range cmd.Changes {
		if before := s.security[c.Kind]; next.security[c.Kind] == before {
			next.security[c.Kind] = before.clone()
		}
		if err := next.security[c.Kind].apply(e.Index, c); err != nil {
			return nil, nil, err
		}
	}
	return &next, nil, nil
}

func (t *SecurityTable) clone() *SecurityTable {
	if t == nil || t.Records == nil {
		return &SecurityTable{Records: map[string]SecurityRecord{}}
	}
	return &SecurityTable{Records: maps.Clone(t.Records)}
}

// apply applies c to t, which must not be shared yet.
func (t *SecurityTable) apply(index uint64, c SecurityChange) error {
	old, exists := t.Records[c.Name]
	switch {
	case c.Kind == "" || c.Name == "":
		return &InvalidCommandError{Field: "Changes", Reason: "has a record without a kind or a name"}
	case c.Expected != nil && *c.Expected != old.Etag:
		return &SecurityConflictError{Of: c.Kind, Name: c.Name}
	case len(c.Value) == 0:
		delete(t.Records, c.Name)
	case len(c.Name)+len(c.Value) > SecurityRecordBytesMax:
		return &InvalidCommandError{Field: c.Kind, Reason: fmt.Sprintf("is larger than %d bytes", SecurityRecordBytesMax)}
	case !exists && len(t.Records) >= SecurityRecordsMax:
		return &InvalidCommandError{Field: c.Kind, Reason: fmt.Sprintf("would exceed the limit of %d: delete unused ones", SecurityRecordsMax)}
	default:
		t.Records[c.Name] = SecurityRecord{Etag: index, Value: c.Value}
	}
	return nil
}

// SecurityConflictError reports a record that did not have the expected etag. The field Of holds
// the kind of the record.
type SecurityConflictError struct{ Of, Name string }

func (e *SecurityConflictError) Kind() fault.Kind { return fault.Conflict }

func (e *SecurityConflictError) Error() string {
	return fmt.Sprintf("%s %q was created or changed by another request in the meantime", e.Of, e.Name)
}
