package jsonedit

import (
	"bytes"
	"encoding/json"
	"slices"
)

// Overlay applies the changes between before and after to original, and returns the result. All
// three must be JSON objects. For a session, original is the stored document, and before and after
// are the encodings of its Go value when it was loaded and now.
//
// Members of original that appear in neither before nor after are preserved. Unchanged members keep
// their original text, including the formatting of numbers. Nested objects are merged recursively;
// any other changed value, including an array, is replaced as a whole. If original spells the name
// of a member in a different case, that spelling is kept. Members of after that original lacks are
// appended, even if they are unchanged.
func Overlay(original, before, after []byte) ([]byte, error) {
	texts := [3][]byte{original, before, after}
	var objects [3]Object
	for i, text := range texts {
		var err error
		if objects[i], err = ParseObject(text); err != nil {
			return nil, err
		}
	}
	result, err := overlay(objects[0], objects[1], objects[2])
	if err != nil {
		return nil, err
	}
	return result.Append(nil), nil
}

func overlay(original, before, after Object) (Object, error) {
	result := slices.Clone(original)
	for _, m := range before {
		if after.Find(m.Name) >= 0 {
			continue
		}
		if i := findMatch(result, before, after, m.Name); i >= 0 {
			result = slices.Delete(result, i, i+1)
		}
	}
	for _, m := range after {
		i := findMatch(result, before, after, m.Name)
		if i < 0 {
			result = append(result, m)
			continue
		}
		value, err := overlayValue(result[i].Value, memberValue(before, m.Name), m.Value)
		if err != nil {
			return nil, err
		}
		result[i].Value = value
	}
	return result, nil
}

// overlayValue returns the new value of a member that exists in original. before is nil if the
// object from before the change did not have the member.
func overlayValue(original, before, after json.RawMessage) (json.RawMessage, error) {
	switch {
	case before != nil && bytes.Equal(before, after):
		return original, nil
	case isObject(original) && isObject(before) && isObject(after):
		return Overlay(original, before, after)
	}
	return after, nil
}

// findMatch returns the index of the member of original that corresponds to name, or -1. It accepts
// a member that differs in case, such as "city" for the name "City". The exception is when one of
// the objects before and after has a member "city" too, because the two spellings are then
// different members.
func findMatch(original, before, after Object, name string) int {
	i := original.findFold(name)
	if i < 0 || original[i].Name == name {
		return i
	}
	if originalName := original[i].Name; before.Find(originalName) >= 0 || after.Find(originalName) >= 0 {
		return -1
	}
	return i
}

// memberValue returns the value of the named member, or nil if there is none.
func memberValue(o Object, name string) json.RawMessage {
	if i := o.Find(name); i >= 0 {
		return o[i].Value
	}
	return nil
}
