package ongoing

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/connection"
)

// Clients read ongoing tasks and connection strings from the lists and maps of the database record.
// If a client adds a task to such a list, the task is stored in the record and listed next to the
// real tasks, but never runs; it is called an inactive task. If a client adds a connection string,
// it is removed from the record and stored as a real connection string, so that its secrets are
// sealed. Connection strings that earlier releases have stored in the record stay there unchanged.

// AddToRecord returns a copy of d whose record lists its ongoing tasks and connection strings, with
// masks in place of secrets. It returns d itself if there are none.
func AddToRecord(d *state.Database) *state.Database {
	view := d
	for _, kind := range state.OngoingKinds {
		var list, inactive []json.RawMessage
		for _, t := range d.Ongoing {
			if t.Kind == kind.Name {
				list = append(list, TaskJSON(d, t))
			}
		}
		if list != nil {
			// a value that is not a list cannot be merged, and is left out
			_ = json.Unmarshal(d.Field(kind.RecordProperty), &inactive)
			view = view.WithField(kind.RecordProperty, state.MustMarshal(append(list, inactive...)))
		}
	}
	for _, typ := range state.ConnectionTypes {
		if stored, property := RedactedConnections(d, typ), state.ConnectionStringsProperty(typ); len(stored) > 0 {
			all := parseProperties(d.Field(property))
			maps.Copy(all, stored)
			view = view.WithField(property, state.MustMarshal(all))
		}
	}
	return view
}

// RedactedConnections returns the connection strings of a type by name, with masks in place of
// secrets.
func RedactedConnections(d *state.Database, connectionType string) map[string]json.RawMessage {
	byName := map[string]json.RawMessage{}
	for _, c := range d.ConnectionStrings {
		if c.Type == connectionType {
			byName[c.Name] = RedactedConnection(d, c).JSON()
		}
	}
	return byName
}

// PutRecord strips a client's record of the entries added by AddToRecord, and calls propose with
// the result. It then stores the connection strings that are new or changed in the record. d is the
// database that the record replaces, or an empty database with its name.
func (s *Service) PutRecord(
	ctx context.Context, d *state.Database, record json.RawMessage,
	propose func(json.RawMessage) (cluster.Result, error),
) (result cluster.Result, err error) {
	var toStore []connection.String
	record, err = taskconfig.MapProperties(record, func(name string, value jsondoc.Value) ([]byte, error) {
		if i := slices.IndexFunc(state.OngoingKinds, func(k state.OngoingKind) bool { return k.RecordProperty == name }); i >= 0 && value.Kind() == jsondoc.Array {
			return stripOngoingTasks(d, state.OngoingKinds[i], value)
		}
		if typ, ok := strings.CutSuffix(name, state.ConnectionStringsProperty("")); ok &&
			slices.Contains(state.ConnectionTypes, typ) && value.Kind() == jsondoc.Object {
			return s.stripConnections(d, connection.Type(typ), value, &toStore)
		}
		return value.Raw(), nil
	})
	if err == nil {
		result, err = propose(record)
	}
	for i := 0; err == nil && i < len(toStore); i++ {
		var put cluster.Result
		// Only operators may put records.
		if put, err = s.PutConnectionString(ctx, "", d.Name, toStore[i], ConnectionOptions{ByOperator: true}); err != nil {
			err = fmt.Errorf("the record of database %q is stored, but its connection string %q is not: %w", d.Name, toStore[i].Name, err)
		}
		result.Index = put.Index
	}
	return result, err
}

// stripOngoingTasks returns list without the tasks that AddToRecord has added, which leaves the
// inactive tasks. It returns an error if the client has modified one of the real tasks, because
// ignoring the modification would look like a success.
//
// An item is matched with a real task by its name, or else by its ID. An inactive task that is
// already in the record stays there even if it shares its name or its ID with a real task, as long
// as it does not share both.
func stripOngoingTasks(d *state.Database, kind state.OngoingKind, list jsondoc.Value) ([]byte, error) {
	kept, inactive := []json.RawMessage{}, taskconfig.InactiveTasks(d, kind.RecordProperty)
	for item := range list.Items() {
		var sent taskconfig.InactiveTask
		_ = json.Unmarshal(item.Raw(), &sent) // the item may be any JSON value
		t, findErr := taskconfig.Ref{Kind: kind.Name, Name: sent.Name}.FindOngoing(d)
		if findErr != nil && sent.TaskID != 0 {
			t, findErr = taskconfig.Ref{Kind: kind.Name, ID: sent.TaskID}.FindOngoing(d)
		}
		switch {
		case findErr != nil || slices.Contains(inactive, sent) && (sent.TaskID != t.ID || sent.Name != t.Name):
			kept = append(kept, item.Raw())
		case !equivalentJSON(item.Raw(), TaskJSON(d, t)):
			return nil, &state.OngoingConflictError{
				Name:   t.Name,
				Reason: "differs from the one in this record: read the record again, and change tasks with their own routes",
			}
		}
	}
	return state.MustMarshal(kept), nil
}

// stripConnections handles the connection strings of one type in a record that a client has sent,
// and returns the entries that stay in the record. A real connection string is one that the cluster
// stores outside the record, with sealed secrets.
//   - An entry that is equivalent to the real connection string of that name is dropped.
//   - An entry without a real counterpart stays if the record already contained it, if it is null,
//     or if the cluster version does not support real connection strings.
//   - Any other entry is appended to toStore, or causes an error if it is invalid.
func (s *Service) stripConnections(
	d *state.Database, typ connection.Type, byName jsondoc.Value, toStore *[]connection.String,
) ([]byte, error) {
	kept, recordEntries := propertyMap{}, parseProperties(d.Field(state.ConnectionStringsProperty(string(typ))))
	for name, value := range byName.Fields() {
		c, err := connection.ParseAs(value.Raw(), typ, name)
		old, hasRealCounterpart := d.ConnectionString(state.ConnectionName{Type: string(typ), Name: name})
		if hasRealCounterpart && equivalentJSON(value.Raw(), RedactedConnection(d, old).JSON()) {
			continue
		}
		if err == nil && (c.Type != typ || !strings.EqualFold(c.Name, name)) {
			err = connection.Invalidf("%q is in the record under another name or type", c.Name)
		}
		if err == nil {
			_, _, err = s.completeConnection(d, old, c, ConnectionOptions{ByOperator: true})
		}
		if err == nil {
			err = (&state.ConnectionString{ConnectionName: connectionName(c), Definition: c.JSON()}).Check()
		}
		switch wasInRecord := recordEntries[name] != nil && equivalentJSON(value.Raw(), recordEntries[name]); {
		case hasRealCounterpart && err != nil:
			return nil, err
		case err != nil && !wasInRecord && value.Kind() != jsondoc.Null:
			// Reject a new invalid connection string, because no task could use it.
			return nil, fmt.Errorf("connection string %q in the database record: %w", name, err)
		case !hasRealCounterpart && (err != nil || wasInRecord || !s.node.HasVersion(state.OngoingVersion)):
			kept[name] = value.Raw()
		default:
			*toStore = append(*toStore, c)
		}
	}
	if len(kept) == byName.Len() {
		return byName.Raw(), nil
	}
	return state.MustMarshal(kept), nil
}

// equivalentJSON reports whether a client has sent back the equivalent of the JSON that it was
// shown. The comparison is lenient, because clients with typed records drop the properties that
// they do not know, and add their own defaults.
func equivalentJSON(sent, shown []byte) bool {
	var a, b any
	return json.Unmarshal(sent, &a) == nil && json.Unmarshal(shown, &b) == nil && equivalentValues("", a, b)
}

// equivalentValues implements equivalentJSON for the decoded values of property. A null in sent
// matches anything, and properties that only one side has are ignored. Where shown is null, sent
// may be a client's default: false, 0, "", a zero time span, or an empty object or array.
func equivalentValues(property string, sent, shown any) bool {
	switch sent := sent.(type) {
	case nil:
		return true
	case map[string]any:
		shownTyped, ok := shown.(map[string]any)
		for name, value := range sent {
			if shownValue, found := shownTyped[name]; found && !equivalentValues(name, value, shownValue) {
				return false
			}
		}
		return ok || len(sent) == 0
	case []any:
		shownTyped, _ := shown.([]any)
		return slices.EqualFunc(sent, shownTyped, func(a, b any) bool { return equivalentValues(property, a, b) })
	case string:
		shownTyped, _ := shown.(string)
		isFlags := strings.HasSuffix(property, "Mode") // a list of flags, such as "HubToSink, SinkToHub"
		return sent == shownTyped || shown == nil && sent == "00:00:00" ||
			isFlags && strings.ReplaceAll(sent, " ", "") == strings.ReplaceAll(shownTyped, " ", "")
	}
	return sent == shown || shown == nil && (sent == false || sent == 0.0)
}
