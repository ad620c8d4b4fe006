package transfer

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/tasks/taskdef"
)

// Ongoing tasks are exported and imported without their secrets and positions. Connection strings
// are never exported or imported, because each deployment, such as test or production, has its own.

// selectedOngoingKind returns the kind of the ongoing tasks in a property of the database record.
// parts lists the parts of the record that the user has selected for the transfer (the option
// OperateOnDatabaseRecordType). It returns false if the property holds no ongoing tasks or is not
// selected.
func selectedOngoingKind(property string, parts []string) (state.OngoingKind, bool) {
	for _, kind := range state.OngoingKinds {
		// Clients select queue ETL tasks with the part QueueEtl, which is not the name of their
		// property. That part also selects queue sinks, for which older clients have no name.
		isQueue := kind.ConnectionType == "Queue"
		if kind.RecordProperty == property && (slices.Contains(parts, property) || isQueue && slices.Contains(parts, "QueueEtl")) {
			return kind, true
		}
	}
	return state.OngoingKind{}, false
}

// appendOngoing appends a JSON property, preceded by a comma, for each selected kind of ongoing
// task in the database. It omits server-wide tasks. It takes the tasks only from d.Ongoing. The
// database record may also have fields with the names of these properties, which the server stores
// but does not interpret. Those fields are ignored, because they may contain plaintext credentials.
func appendOngoing(text []byte, d *state.Database, parts []string) []byte {
	for _, kind := range state.OngoingKinds {
		var list []json.RawMessage
		for _, t := range d.Ongoing {
			if t.Kind == kind.Name && !t.ServerWide {
				list = append(list, taskdef.JSON(d, t))
			}
		}
		if _, selected := selectedOngoingKind(kind.RecordProperty, parts); selected && list != nil {
			text = append(append(text, `,"`+kind.RecordProperty+`":`...), state.MustMarshal(list)...)
		}
	}
	return text
}

// importOngoing creates the tasks in list, disabled and without secrets even if the file has some.
// It skips a task whose name is taken.
func (imp *importer) importOngoing(
	ctx context.Context, kind state.OngoingKind, list jsondoc.Value, log *messageLog,
) error {
	if list.Kind() != jsondoc.Array {
		return &dump.ShapeError{Msg: kind.RecordProperty + " of the database record must be an array"}
	}
	for item := range list.Items() {
		t, err := imp.putOngoing(ctx, kind, item)
		switch faultKind := fault.Of(err); {
		case err == nil && t.ConnectionString.Name == "":
			log.note("task %q was imported disabled", t.Name)
		case err == nil:
			log.note("task %q was imported disabled: create or check its connection string %q, and enable it", t.Name, t.ConnectionString.Name)
		case faultKind == fault.Invalid || faultKind == fault.Conflict:
			log.omit("%v", &skippedError{"task", stringField(item, "Name"), err})
		default:
			return err
		}
	}
	return nil
}

// putOngoing creates one imported task, disabled. It marks the task as Copied, so that the cluster
// accepts it even if its connection string does not exist here.
func (imp *importer) putOngoing(ctx context.Context, kind state.OngoingKind, item jsondoc.Value) (t state.OngoingTask, err error) {
	parsed, err := taskdef.Parse(kind.Name, item.Raw())
	if err != nil {
		return t, err
	}
	t = state.OngoingTask{Kind: kind.Name, Name: parsed.Name, Definition: parsed.Definition}
	if kind.ConnectionType != "" {
		t.ConnectionString = state.ConnectionName{Type: kind.ConnectionType, Name: parsed.ConnectionString}
	}
	record, err := imp.cluster.Record()
	if err == nil {
		err = t.Check()
	}
	if err != nil {
		return t, err
	}
	return t, imp.cluster.Propose(ctx, state.PutOngoingTask{
		Name: record.Name, DatabaseID: record.ID, Task: t, Paused: new(true), Copied: true,
	})
}
