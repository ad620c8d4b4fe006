package taskconfig

import (
	"encoding/json"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// InactiveTask is a task that a client has stored as plain JSON in a list property of the database
// record. It never runs: only tasks that were created through the routes for tasks do, and the
// cluster state keeps them apart from the record's properties.
type InactiveTask struct {
	TaskID   uint64
	Name     string
	Disabled bool
}

// InactiveTasks returns the tasks in a property of the record of d. It returns none if the property
// is not a list.
func InactiveTasks(d *state.Database, property string) (list []InactiveTask) {
	// the property may be any JSON value; one that is not a list has no tasks
	_ = json.Unmarshal(d.Field(property), &list)
	return list
}

// MapProperties returns a JSON object with the same properties in the same order, and with the
// values that f returns. Input that is not an object is returned unchanged, for the cluster to
// reject.
func MapProperties(object json.RawMessage, f func(name string, value jsondoc.Value) ([]byte, error)) (json.RawMessage, error) {
	doc, err := jsondoc.Parse(object)
	if err != nil || doc.Root().Kind() != jsondoc.Object || doc.Root().Len() == 0 {
		return object, nil
	}
	out := []byte{'{'}
	for name, value := range doc.Root().Fields() {
		text, err := f(name, value)
		if err != nil {
			return nil, err
		}
		out = append(append(append(jsondoc.AppendString(out, name), ':'), text...), ',')
	}
	return append(out[:len(out)-1], '}'), nil
}
