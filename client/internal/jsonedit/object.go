package jsonedit

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// A Member is a name and value pair of a JSON object. Value does not alias the parsed text.
type Member struct {
	Name  string
	Value json.RawMessage
}

// An Object lists the members of a JSON object in their original order, including duplicates.
type Object []Member

// ParseObject parses text, which must be one JSON object.
func ParseObject(text []byte) (Object, error) {
	dec := json.NewDecoder(bytes.NewReader(text))
	begin, err := dec.Token()
	if err != nil {
		return nil, err
	}
	if begin != json.Delim('{') {
		return nil, fmt.Errorf("expected a JSON object, got %v", begin)
	}
	var o Object
	for dec.More() {
		name, err := dec.Token()
		if err != nil {
			return nil, err
		}
		var value json.RawMessage
		if err := dec.Decode(&value); err != nil {
			return nil, err
		}
		o = append(o, Member{Name: name.(string), Value: value}) // JSON object keys are always strings
	}
	_, err = dec.Token()
	return o, err
}

// Find returns the index of the member with the given name, or -1 if there is none. If the name is
// duplicated, the last member wins, as in encoding/json.
func (o Object) Find(name string) int {
	for i, m := range slices.Backward(o) {
		if m.Name == name {
			return i
		}
	}
	return -1
}

// findFold is like Find but falls back to a case-insensitive match, because encoding/json also
// fills a field Name from a member "name".
func (o Object) findFold(name string) int {
	if i := o.Find(name); i >= 0 {
		return i
	}
	for i, m := range slices.Backward(o) {
		if strings.EqualFold(m.Name, name) {
			return i
		}
	}
	return -1
}

// Without returns a copy of o without the members that have the given name. It also returns the
// value of the last such member, or nil if there is none.
func (o Object) Without(name string) (rest Object, value json.RawMessage) {
	rest = make(Object, 0, len(o))
	for _, m := range o {
		if m.Name == name {
			value = m.Value
			continue
		}
		rest = append(rest, m)
	}
	return rest, value
}

// Append appends o as JSON text to dst.
func (o Object) Append(dst []byte) []byte {
	dst = append(dst, '{')
	for i, m := range o {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = AppendString(dst, m.Name)
		dst = append(dst, ':')
		dst = append(dst, m.Value...)
	}
	return append(dst, '}')
}

// AppendString appends s as a JSON string to dst.
func AppendString(dst []byte, s string) []byte {
	text, err := Marshal(s)
	if err != nil {
		panic("BUG: failed to marshal a string: " + err.Error())
	}
	return append(dst, text...)
}

// Marshal is like json.Marshal but does not escape <, > and &, because documents are not embedded
// in HTML.
func Marshal(v any) ([]byte, error) {
	var out bytes.Buffer
	enc := json.NewEncoder(&out)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(v); err != nil {
		return nil, err
	}
	return bytes.TrimSuffix(out.Bytes(), []byte{'\n'}), nil
}

// isObject reports whether text starts like a JSON object.
func isObject(text []byte) bool { return startsWith(text, '{') }

// isArray reports whether text starts like a JSON array.
func isArray(text []byte) bool { return startsWith(text, '[') }

func startsWith(text []byte, c byte) bool {
	text = bytes.TrimLeft(text, " \t\r\n")
	return len(text) > 0 && text[0] == c
}
