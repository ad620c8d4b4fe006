package jsonedit

import (
	"bytes"
	"encoding/json"
	"slices"
)

// Overlay applies the differences between oldDoc and newDoc to original, and returns the result.
// All three must be JSON objects. For a session, original is the stored document, and oldDoc and
// newDoc are the encodings of its Go value when it was loaded and now.
//
// Members of original that appear in neither oldDoc nor newDoc are preserved. Unchanged members
// keep their original text, including the formatting of numbers. Nested objects are merged
// recursively; any other changed value, including an array, is replaced as a whole. If original
// spells the name of a member in a different case, that spelling is kept. Members of newDoc that
// original lacks are appended, even if they are unchanged.
func Overlay(original, oldDoc, newDoc []byte) ([]byte, error) {
	texts := [3][]byte{original, oldDoc, newDoc}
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

func overlay(original, oldDoc, newDoc Object) (Object, error) {
	result := slices.Clone(original)
	for _, m := range oldDoc {
		if newDoc.Find(m.Name) >= 0 {
			continue
		}
		if i := findMatch(result, oldDoc, newDoc, m.Name); i >= 0 {
			result = slices.Delete(result, i, i+1)
		}
	}
	for _, m := range newDoc {
		i := findMatch(result, oldDoc, newDoc, m.Name)
		if i < 0 {
			result = append(result, m)
			continue
		}
		value, err := overlayValue(result[i].Value, memberValue(oldDoc, m.Name), m.Value)
		if err != nil {
			return nil, err
		}
		result[i].Value = value
	}
	return result, nil
}

// overlayValue returns the new value of a member that exists in original. oldValue is nil if the
// old object lacked the member.
func overlayValue(original, oldValue, newValue json.RawMessage) (json.RawMessage, error) {
	switch {
	case oldValue != nil && bytes.Equal(oldValue, newValue):
		return original, nil
	case isObject(original) && isObject(oldValue) && isObject(newValue):
		return Overlay(original, oldValue, newValue)
	}
	return newValue, nil
}

// findMatch returns the index of the member of original that corresponds to name, or -1. It accepts
// a member that differs in case, such as "city" for the name "City". The exception is when oldDoc
// or newDoc contains a member "city" too, because the two spellings are then different members.
func findMatch(original, oldDoc, newDoc Object, name string) int {
	i := original.findFold(name)
	if i < 0 || original[i].Name == name {
		return i
	}
	if originalName := original[i].Name; oldDoc.Find(originalName) >= 0 || newDoc.Find(originalName) >= 0 {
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
