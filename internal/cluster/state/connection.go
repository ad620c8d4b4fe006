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

// ConnectionTypes lists the types of connection strings, by the names that clients use. "Raven" is
// for a database in another cluster.
var ConnectionTypes = []string{"Raven", "Sql", "Olap", "ElasticSearch", "Queue", aiConnectionType}

const aiConnectionType = "Ai"

// ConnectionStringsProperty returns the name of the record property from which clients read the
// connection strings of a type.
func ConnectionStringsProperty(connectionType string) string {
	return connectionType + "ConnectionStrings"
}

// ConnectionName identifies a connection string within its database. The name is case-insensitive.
type ConnectionName struct{ Type, Name string }

// Is reports whether n and other identify the same connection string.
func (n ConnectionName) Is(other ConnectionName) bool {
	return n.Type == other.Type && strings.EqualFold(n.Name, other.Name)
}

// ConnectionString describes how to connect to another system. Tasks refer to it only by name, so
// that their definitions can move between deployments, such as from staging to production.
type ConnectionString struct {
	ConnectionName
	Etag uint64 // the log index of its last change
	// ByOperator reports that an operator has approved the connection string's privileges on the
	// node that uses it: access to a folder, running a program, or using a secret or the
	// certificate of the server.
	ByOperator bool `json:",omitempty"`
	// ServerWide reports that the connection string belongs to a ServerWideReplication. Each
	// database then replicates to the database of its own name at the destination.
	ServerWide bool            `json:",omitempty"`
	Definition json.RawMessage // an opaque JSON object, with placeholders in place of its secrets
	Secrets    []byte          `json:",omitempty"` // the secrets of the definition, which the server has sealed
}

// ConnectionString returns the connection string with the given type and name.
func (d *Database) ConnectionString(name ConnectionName) (ConnectionString, bool) {
	return findFirst(d.ConnectionStrings, func(c ConnectionString) bool { return c.Is(name) })
}

// TasksUsingConnection returns the names of the ongoing tasks that use a connection string.
func (d *Database) TasksUsingConnection(name ConnectionName) (tasks []string) {
	for _, t := range d.Ongoing {
		if t.ConnectionString.Is(name) {
			tasks = append(tasks, t.Name)
		}
	}
	return tasks
}

// PutConnectionString creates a connection string of a database, or replaces the one with the same
// type and name. The outcome contains the name. Errors: *DatabaseMissingError,
// *ConnectionConflictError, *InvalidCommandError.
type PutConnectionString struct {
	Name, DatabaseID string
	// String is the new connection string. If the proposer has copied secrets or the approval
	// (ByOperator) from the connection string that it replaces, String has the Etag of the replaced
	// one, and the command fails if that has changed since. Otherwise its Etag is 0, and is not
	// checked.
	String ConnectionString
}

// DeleteConnectionString removes a connection string that no task uses. It also removes the
// inactive entry of that name, if a client has put one directly into the database record (see
// withoutOpaqueConnection). Errors: *DatabaseMissingError, *ConnectionMissingError,
// *ConnectionConflictError.
type DeleteConnectionString struct {
	Name, DatabaseID string
	String           ConnectionName
}

// Type returns the command's name in the log.
func (PutConnectionString) Type() string { return "PutConnectionString" }

// Type returns the command's name in the log.
func (DeleteConnectionString) Type() string { return "DeleteConnectionString" }

// ClusterVersion returns the lowest cluster version that supports the command.
func (cmd PutConnectionString) ClusterVersion() int {
	if cmd.String.Type == aiConnectionType {
		return VectorVersion
	}
	return OngoingVersion
}

// ClusterVersion returns the lowest cluster version that supports the command.
func (DeleteConnectionString) ClusterVersion() int { return OngoingVersion }

// Check validates c independently of the State. The error is an *InvalidCommandError.
func (c *ConnectionString) Check() error {
	if !slices.Contains(ConnectionTypes, c.Type) {
		return &InvalidCommandError{Field: "Type", Reason: "must be one of " + strings.Join(ConnectionTypes, ", ")}
	}
	return cmp.Or(checkDefinition(c.Name, c.Definition, c.Secrets, connectionBytesMax), checkNoPrefix(c.Name, ServerWideConnectionPrefix))
}

func (s *State) putConnectionString(e Entry, cmd PutConnectionString) (*State, []Outcome, error) {
	d, err := s.cloneForTaskChange(cmd.Name, cmd.DatabaseID)
	if err != nil {
		return nil, nil, err
	}
	c, ownCount := cmd.String, 0
	for _, other := range d.ConnectionStrings {
		ownCount += boolToInt(!other.ServerWide)
	}
	old, exists := d.ConnectionString(c.ConnectionName)
	switch err := c.Check(); {
	case old.ServerWide:
		return nil, nil, &ConnectionConflictError{Name: old.Name, Reason: ReasonServerWide}
	case err != nil:
		return nil, nil, err
	case c.Etag != 0 && c.Etag != old.Etag:
		return nil, nil, &ConnectionConflictError{Name: c.Name, Reason: reasonConcurrentChange}
	case !exists && ownCount >= ConnectionStringsMax:
		return nil, nil, &InvalidCommandError{
			Field:  "ConnectionString",
			Reason: fmt.Sprintf("would exceed the limit of %d connection strings: delete unused ones", ConnectionStringsMax),
		}
	}
	c.ServerWide = false
	d, _ = d.withoutOpaqueConnection(c.ConnectionName)
	d = d.modifiedBy(e)
	d.setConnection(c.withReplacementEtag(e, old))
	return s.withDatabase(d), doneOutcomes(c.Name), nil
}

// withReplacementEtag returns c with the Etag to store when it replaces old. The Etag stays the
// same if nothing changes, so its tasks keep running.
func (c ConnectionString) withReplacementEtag(e Entry, old ConnectionString) ConnectionString {
	if c.Etag = old.Etag; c.ByOperator != old.ByOperator || !bytes.Equal(c.Definition, old.Definition) ||
		!bytes.Equal(c.Secrets, old.Secrets) {
		c.Etag = e.Index
	}
	return c
}

// setConnection stores c in d, which must not be shared yet.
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

// withoutOpaqueConnection returns d without the named connection string in the opaque part of its
// record, and reports whether it was there. A client can put connection strings there, but they are
// only stored and no task can use them.
func (d *Database) withoutOpaqueConnection(name ConnectionName) (_ *Database, dropped bool) {
	propertyName := ConnectionStringsProperty(name.Type)
	items, _ := parseObject(d.Field(propertyName)) // a value that is not an object counts as empty
	remaining := slices.DeleteFunc(items, func(f property) bool { return strings.EqualFold(f.name, name.Name) })
	if len(remaining) == len(items) {
		return d, false
	}
	return d.WithField(propertyName, encodeObject(remaining)), true
}

func (s *State) deleteConnectionString(e Entry, cmd DeleteConnectionString) (*State, []Outcome, error) {
	d, err := s.cloneForTaskChange(cmd.Name, cmd.DatabaseID)
	if err != nil {
		return nil, nil, err
	}
	d, wasOpaque := d.withoutOpaqueConnection(cmd.String)
	switch old, exists := d.ConnectionString(cmd.String); {
	case !exists && !wasOpaque:
		return nil, nil, d.MissingConnectionError(cmd.String)
	case old.ServerWide:
		return nil, nil, &ConnectionConflictError{Name: old.Name, Reason: ReasonServerWide}
	case exists && len(d.TasksUsingConnection(cmd.String)) > 0:
		return nil, nil, &ConnectionConflictError{
			Name: old.Name, Reason: "is used by " + quoteFirstFew(d.TasksUsingConnection(cmd.String)) + ": delete or change each task that uses it first",
		}
	}
	d = d.modifiedBy(e)
	d.removeConnection(cmd.String)
	return s.withDatabase(d), doneOutcomes(cmd.String.Name), nil
}

// quoteFirstFew formats the first few names as a list, and counts the rest.
func quoteFirstFew(names []string) string {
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

// MissingConnectionError returns the error for a connection string that d does not have, with hints
// at similar ones.
func (d *Database) MissingConnectionError(name ConnectionName) *ConnectionMissingError {
	missing := &ConnectionMissingError{ConnectionName: name}
	_, missing.IsKept = d.withoutOpaqueConnection(name)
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
	Others         []string // names of the connection strings of that type
	OtherType      string   // type of another connection string with that name
	IsKept         bool     // the record has an opaque connection string with that name, which tasks cannot use
}

// Kind is fault.Invalid rather than fault.NotFound, because the official RavenDB clients treat "not
// found" as an empty result: a task with an unknown connection string would appear to have been
// stored.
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
		return text + "; there is " + quoteFirstFew(e.Others)
	case len(e.Others) > 1:
		return text + "; there are " + quoteFirstFew(e.Others)
	}
	return text + "; create it with 'rookery connection-string put'"
}

// ConnectionConflictError reports a change that conflicts with the current state of a connection
// string.
type ConnectionConflictError struct{ Name, Reason string }

func (e *ConnectionConflictError) Kind() fault.Kind { return fault.Conflict }

func (e *ConnectionConflictError) Error() string {
	return fmt.Sprintf("connection string %q %s", e.Name, e.Reason)
}
