package state

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// ConnectionTypes are the types of connection strings.
var ConnectionTypes = []string{"Raven", "Sql", "Olap", "ElasticSearch", "Queue"}

// RecordConnections returns the member of a record in which clients read the connection strings of a type.
func RecordConnections(connectionType string) string { return connectionType + "ConnectionStrings" }

// ConnectionName tells a connection string from the others of its database. The case of the name does not count.
type ConnectionName struct{ Type, Name string }

// Is tells whether both name the same.
func (n ConnectionName) Is(other ConnectionName) bool {
	return n.Type == other.Type && strings.EqualFold(n.Name, other.Name)
}

// ConnectionString says how another system is reached. Tasks only name it, so that their definitions can move between environments.
type ConnectionString struct {
	ConnectionName
	Etag uint64 // the log index of its last change
	// ByOperator says that an operator has approved what it asks of the node that uses it: a folder, a program, a secret or the certificate of the server.
	ByOperator bool            `json:",omitempty"`
	ServerWide bool            `json:",omitempty"` // it belongs to a ServerWideReplication, and leads to the database with the name of its own
	Definition json.RawMessage // an object, with masks in the place of secrets; the cluster only keeps it
	Secrets    []byte          `json:",omitempty"` // as the server has sealed them
}

// ConnectionString returns the one with a name.
func (d *Database) ConnectionString(name ConnectionName) (ConnectionString, bool) {
	return findIn(d.ConnectionStrings, func(c ConnectionString) bool { return c.Is(name) })
}

// UsersOf returns the names of the ongoing tasks that name a connection string.
func (d *Database) UsersOf(name ConnectionName) (tasks []string) {
	for _, t := range d.Ongoing {
		if t.ConnectionString.Is(name) {
			tasks = append(tasks, t.Name)
		}
	}
	return tasks
}

// PutConnectionString creates a connection string of a database, or replaces the one with its type and name. The outcome has the name.
// Errors: *DatabaseMissingError, *ConnectionConflictError, *InvalidCommandError.
type PutConnectionString struct {
	Name, DatabaseID string
	// String has the Etag of the one that it replaces, if it takes secrets or an approval from that; else 0.
	String ConnectionString
}

// DeleteConnectionString removes one that no task names, or what the record only keeps under its name. Errors: *DatabaseMissingError, *ConnectionMissingError, *ConnectionConflictError.
type DeleteConnectionString struct {
	Name, DatabaseID string
	String           ConnectionName
}

// Type implements Command.
func (PutConnectionString) Type() string { return "PutConnectionString" }

// Type implements Command.
func (DeleteConnectionString) Type() string { return "DeleteConnectionString" }

// ClusterVersion is what VersionFor asks.
func (PutConnectionString) ClusterVersion() int { return OngoingVersion }

// ClusterVersion is what VersionFor asks.
func (DeleteConnectionString) ClusterVersion() int { return OngoingVersion }

// Check refuses what no cluster keeps. The error is an *InvalidCommandError.
func (c *ConnectionString) Check() error {
	if !slices.Contains(ConnectionTypes, c.Type) {
		return &InvalidCommandError{Field: "Type", Why: "must be one of " + strings.Join(ConnectionTypes, ", ")}
	}
	return cmp.Or(checkDefinition(c.Name, c.Definition, c.Secrets, connectionBytesMax), checkNoPrefix(c.Name, ServerWideConnectionPrefix))
}

func (s *State) putConnectionString(e Entry, cmd PutConnectionString) (*State, []Outcome, error) {
	d, err := s.tasksOf(cmd.Name, cmd.DatabaseID)
	if err != nil {
		return nil, nil, err
	}
	c, own := cmd.String, 0
	for _, other := range d.ConnectionStrings {
		own += boolean(!other.ServerWide)
	}
	old, exists := d.ConnectionString(c.ConnectionName)
	switch err := c.Check(); {
	case old.ServerWide:
		return nil, nil, &ConnectionConflictError{Name: old.Name, Why: IsServerWide}
	case err != nil:
		return nil, nil, err
	case c.Etag != 0 && c.Etag != old.Etag:
		return nil, nil, &ConnectionConflictError{Name: c.Name, Why: changedMeanwhile}
	case !exists && own >= ConnectionStringsMax:
		return nil, nil, &InvalidCommandError{Field: "ConnectionString", Why: fmt.Sprintf("would exceed the limit of %d connection strings: delete unused ones", ConnectionStringsMax)}
	}
	c.ServerWide = false
	d, _ = d.withoutKeptConnection(c.ConnectionName)
	d = d.changed(e)
	d.setConnection(c.after(e, old))
	return s.with(d), done(c.Name), nil
}

// after returns c in the place of old. Its Etag stays where nothing changes, so that its tasks go on.
func (c ConnectionString) after(e Entry, old ConnectionString) ConnectionString {
	if c.Etag = old.Etag; c.ByOperator != old.ByOperator || !bytes.Equal(c.Definition, old.Definition) || !bytes.Equal(c.Secrets, old.Secrets) {
		c.Etag = e.Index
	}
	return c
}

// setConnection stores c in a Database that nobody else has yet.
func (d *Database) setConnection(c ConnectionString) {
	d.removeConnection(c.ConnectionName)
	d.ConnectionStrings = append(d.ConnectionStrings, c)
	slices.SortFunc(d.ConnectionStrings, func(a, b ConnectionString) int {
		return cmp.Or(cmp.Compare(a.Type, b.Type), cmp.Compare(a.Name, b.Name))
	})
}

func (d *Database) removeConnection(name ConnectionName) {
	d.ConnectionStrings = slices.DeleteFunc(slices.Clone(d.ConnectionStrings), func(c ConnectionString) bool { return c.Is(name) })
}

// withoutKeptConnection drops what the record only keeps under a name.
func (d *Database) withoutKeptConnection(name ConnectionName) (_ *Database, dropped bool) {
	member := RecordConnections(name.Type)
	kept, _ := parseObject(d.Field(member)) // what is no object has none
	left := slices.DeleteFunc(kept, func(f field) bool { return strings.EqualFold(f.name, name.Name) })
	if len(left) == len(kept) {
		return d, false
	}
	return d.WithField(member, objectOf(left)), true
}

func (s *State) deleteConnectionString(e Entry, cmd DeleteConnectionString) (*State, []Outcome, error) {
	d, err := s.tasksOf(cmd.Name, cmd.DatabaseID)
	if err != nil {
		return nil, nil, err
	}
	d, wasKept := d.withoutKeptConnection(cmd.String)
	switch old, exists := d.ConnectionString(cmd.String); {
	case !exists && !wasKept:
		return nil, nil, d.MissingConnection(cmd.String)
	case old.ServerWide:
		return nil, nil, &ConnectionConflictError{Name: old.Name, Why: IsServerWide}
	case exists && len(d.UsersOf(cmd.String)) > 0:
		return nil, nil, &ConnectionConflictError{Name: old.Name, Why: "is used by " + someOf(d.UsersOf(cmd.String)) + ": delete or change each task that uses it first"}
	}
	d = d.changed(e)
	d.removeConnection(cmd.String)
	return s.with(d), done(cmd.String.Name), nil
}

// someOf lists the first few names.
func someOf(names []string) string {
	const shownMax = 10
	var list []string
	for _, name := range names[:min(len(names), shownMax)] {
		list = append(list, strconv.Quote(name))
	}
	if len(names) > shownMax {
		return fmt.Sprintf("%s and %d more", strings.Join(list, ", "), len(names)-shownMax)
	}
	return strings.Join(list, ", ")
}

// MissingConnection returns the error for a name that d does not have.
func (d *Database) MissingConnection(name ConnectionName) *ConnectionMissingError {
	missing := &ConnectionMissingError{ConnectionName: name}
	_, missing.IsKept = d.withoutKeptConnection(name)
	for _, c := range d.ConnectionStrings {
		if (c.Type == name.Type || name.Type == "") && !c.ServerWide {
			missing.Others = append(missing.Others, c.Name)
		} else if strings.EqualFold(c.Name, name.Name) {
			missing.OtherType = c.Type
		}
	}
	missing.Others = slices.Compact(slices.Sorted(slices.Values(missing.Others)))
	return missing
}

// ConnectionMissingError reports a connection string that a database does not have.
type ConnectionMissingError struct {
	ConnectionName          // the type may be empty
	Others         []string // of that type
	OtherType      string   // of one with that name
	IsKept         bool     // the record only keeps one with that name
}

// Kind is not NotFound, which official clients take for an empty result: a task that names no string would seem to be stored.
func (e *ConnectionMissingError) Kind() fault.Kind { return fault.Invalid }

func (e *ConnectionMissingError) Error() string {
	text := fmt.Sprintf("no connection string %q", e.Name)
	if e.Type != "" {
		text += " of type " + e.Type
	}
	switch {
	case e.IsKept:
		return text + "; the one in the database record is only stored there: put it as a connection string to use it"
	case e.OtherType != "":
		return text + "; the one with that name has the type " + e.OtherType
	case len(e.Others) == 1:
		return text + "; there is " + someOf(e.Others)
	case len(e.Others) > 1:
		return text + "; there are " + someOf(e.Others)
	}
	return text + "; create it with 'rookery connection-string put'"
}

// ConnectionConflictError reports what cannot be done to a connection string as it stands.
type ConnectionConflictError struct{ Name, Why string }

// Kind implements the fault package's contract.
func (e *ConnectionConflictError) Kind() fault.Kind { return fault.Conflict }

func (e *ConnectionConflictError) Error() string {
	return fmt.Sprintf("connection string %q %s", e.Name, e.Why)
}
