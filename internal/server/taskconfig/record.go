package taskconfig

import (
	"encoding/json"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// InactiveTask is an entry that the record only keeps.
type InactiveTask struct {
	TaskID   uint64
	Name     string
	Disabled bool
}

func InactiveTasks(d *state.Database, member string) (list []InactiveTask) {
	_ = json.Unmarshal(d.Field(member), &list) // it may be anything, and then has none
	return list
}

// MapProperties returns an object with the values that f returns, in the same order. What is no object stays as it is: the cluster says what is wrong.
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
