package dbrecord

import (
	"encoding/json"
	"slices"
	"strings"
)

// decode returns the value of a JSON text, or nil if the text is not valid JSON.
func decode(text []byte) (value any) {
	if json.Unmarshal(text, &value) != nil {
		return nil
	}
	return value
}

// lookup returns the value of an object's property, matching its name case-insensitively.
func lookup(object map[string]any, name string) any {
	if value := object[name]; value != nil {
		return value
	}
	for key, value := range object {
		if value != nil && strings.EqualFold(key, name) {
			return value
		}
	}
	return nil
}

// isEmptyOrDisabled reports whether a value consists of nothing but zero values and objects that
// have "Disabled": true.
func isEmptyOrDisabled(value any) bool {
	switch value := value.(type) {
	case map[string]any:
		if lookup(value, "Disabled") == true {
			return true
		}
		for _, v := range value {
			if !isEmptyOrDisabled(v) {
				return false
			}
		}
		return true
	case []any:
		return !slices.ContainsFunc(value, func(v any) bool { return !isEmptyOrDisabled(v) })
	}
	return value == nil || value == false || value == "" || value == 0.0
}

// isSubset reports whether the stored value contains everything in the sent value. Clients with
// typed records drop the properties that they do not know and add zero values, so equality would be
// too strict.
func isSubset(sent, stored any) bool {
	switch sent := sent.(type) {
	case map[string]any:
		object, _ := stored.(map[string]any)
		for name, value := range sent {
			if !isSubset(value, lookup(object, name)) {
				return false
			}
		}
		return true
	case []any:
		list, _ := stored.([]any)
		for _, value := range sent {
			if !slices.ContainsFunc(list, func(other any) bool { return isSubset(value, other) }) {
				return false
			}
		}
		return true
	}
	return sent == nil || sent == stored || stored == nil && isEmptyOrDisabled(sent)
}

func taskName(task any) string {
	object, _ := task.(map[string]any)
	name, _ := lookup(object, "Name").(string)
	return name
}

// isSameTask reports whether two entries of a task list describe the same task: they have the same
// nonzero TaskId or the same name. If a has no name, it is the same task if b contains all of a.
func isSameTask(a, b any) bool {
	objectA, _ := a.(map[string]any)
	objectB, _ := b.(map[string]any)
	if id, _ := lookup(objectA, "TaskId").(float64); id != 0 && lookup(objectB, "TaskId") == id {
		return true
	}
	if name := taskName(a); name != "" {
		return strings.EqualFold(name, taskName(b))
	}
	return isSubset(a, b)
}

// isEqual reports whether two decoded values are the same JSON.
func isEqual(a, b any) bool {
	x, errA := json.Marshal(a) // Marshal sorts the properties.
	y, errB := json.Marshal(b)
	return errA == nil && errB == nil && string(x) == string(y)
}
