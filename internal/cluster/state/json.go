package state

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
)

// Marshal is json.Marshal without HTML escaping, so that clients get back exactly what they put.
func Marshal(v any) ([]byte, error) {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(v); err != nil {
		return nil, err
	}
	return bytes.TrimSuffix(b.Bytes(), []byte{'\n'}), nil
}

// MustMarshal is Marshal for values that can always be encoded, such as the types of this package.
func MustMarshal(v any) []byte {
	text, err := Marshal(v)
	if err != nil {
		panic("BUG: failed to marshal a value of package state: " + err.Error())
	}
	return text
}

// quoteJSON returns s as a JSON string.
func quoteJSON(s string) []byte { return MustMarshal(s) }

// property is one property of a JSON object, with its value as compact JSON.
type property struct {
	name  string
	value json.RawMessage
}

// parseObject returns the properties of a JSON object in their original order, with compacted
// values. A duplicate name is an error.
func parseObject(text json.RawMessage) ([]property, error) {
	dec := json.NewDecoder(bytes.NewReader(text))
	if token, err := dec.Token(); err != nil || token != json.Delim('{') {
		return nil, errors.New("expected a JSON object")
	}
	var properties []property
	seen := map[string]bool{}
	for dec.More() {
		token, err := dec.Token()
		if err != nil {
			return nil, err
		}
		name, ok := token.(string)
		if !ok {
			return nil, errors.New("expected a property name")
		}
		if seen[name] {
			return nil, fmt.Errorf("property %q occurs twice", name)
		}
		seen[name] = true
		var raw json.RawMessage
		if err := dec.Decode(&raw); err != nil {
			return nil, err
		}
		var compact bytes.Buffer
		if err := json.Compact(&compact, raw); err != nil {
			return nil, err
		}
		properties = append(properties, property{name: name, value: compact.Bytes()})
	}
	if _, err := dec.Token(); err != nil {
		return nil, err
	}
	if dec.More() {
		return nil, errors.New("there is more text after the object")
	}
	return properties, nil
}

// encodeObject encodes properties as a JSON object.
func encodeObject(properties []property) json.RawMessage {
	text := []byte{'{'}
	for i, p := range properties {
		if i > 0 {
			text = append(text, ',')
		}
		text = appendProperty(text, p)
	}
	return append(text, '}')
}

func appendProperty(dst []byte, p property) []byte {
	dst = append(dst, quoteJSON(p.name)...)
	return append(append(dst, ':'), p.value...)
}
