package jsonedit

import (
	"bytes"
	"encoding/json"
	"strconv"
)

// A Difference is one place where two JSON texts differ.
type Difference struct {
	Path     string          // such as Address.City or Lines[2].Product; empty for the root
	Old, New json.RawMessage // Old is nil for an added value, New for a removed one
}

// Differences returns the differences between two JSON texts. Objects are compared member by
// member, regardless of order, and arrays element by element. Numbers are compared by their text.
// Within each object, changed and removed members are listed in their original order, followed by
// the added members.
func Differences(before, after []byte) ([]Difference, error) {
	return appendDifferences(nil, "", before, after)
}

func appendDifferences(diffs []Difference, path string, before, after json.RawMessage) ([]Difference, error) {
	switch {
	case bytes.Equal(before, after):
		return diffs, nil
	case isObject(before) && isObject(after):
		return appendObjectDifferences(diffs, path, before, after)
	case isArray(before) && isArray(after):
		return appendArrayDifferences(diffs, path, before, after)
	}
	return append(diffs, Difference{Path: path, Old: before, New: after}), nil
}

func appendObjectDifferences(diffs []Difference, path string, before, after json.RawMessage) ([]Difference, error) {
	old, err := ParseObject(before)
	if err != nil {
		return nil, err
	}
	current, err := ParseObject(after)
	if err != nil {
		return nil, err
	}
	for _, m := range old {
		value := memberValue(current, m.Name)
		if value == nil {
			diffs = append(diffs, Difference{Path: joinPath(path, m.Name), Old: m.Value})
			continue
		}
		if diffs, err = appendDifferences(diffs, joinPath(path, m.Name), m.Value, value); err != nil {
			return nil, err
		}
	}
	for _, m := range current {
		if old.Find(m.Name) < 0 {
			diffs = append(diffs, Difference{Path: joinPath(path, m.Name), New: m.Value})
		}
	}
	return diffs, nil
}

func appendArrayDifferences(diffs []Difference, path string, before, after json.RawMessage) ([]Difference, error) {
	var old, current []json.RawMessage
	if err := json.Unmarshal(before, &old); err != nil {
		return nil, err
	}
	if err := json.Unmarshal(after, &current); err != nil {
		return nil, err
	}
	for i := range max(len(old), len(current)) {
		itemPath := path + "[" + strconv.Itoa(i) + "]"
		switch {
		case i >= len(current):
			diffs = append(diffs, Difference{Path: itemPath, Old: old[i]})
		case i >= len(old):
			diffs = append(diffs, Difference{Path: itemPath, New: current[i]})
		default:
			var err error
			if diffs, err = appendDifferences(diffs, itemPath, old[i], current[i]); err != nil {
				return nil, err
			}
		}
	}
	return diffs, nil
}

// joinPath returns the path of the named member in the object at path.
func joinPath(path, name string) string {
	if path == "" {
		return name
	}
	return path + "." + name
}
