package released

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// object is a JSON object that preserves the order of its properties, and their values byte for
// byte.
type object []property

type property struct {
	name  string
	value json.RawMessage
}

// asObject parses an object. It returns false if raw is not one.
func asObject(raw json.RawMessage) (object, bool) {
	decoder := json.NewDecoder(bytes.NewReader(raw))
	if first, err := decoder.Token(); err != nil || first != json.Delim('{') {
		return nil, false
	}
	properties := object{}
	for decoder.More() {
		name, err := decoder.Token()
		if err != nil {
			return nil, false
		}
		prop := property{name: name.(string)}
		if decoder.Decode(&prop.value) != nil {
			return nil, false
		}
		properties = append(properties, prop)
	}
	return properties, true
}

// asArray parses an array. ok is false if raw is not one.
func asArray(raw json.RawMessage) (items []json.RawMessage, ok bool) {
	return items, len(raw) > 0 && raw[0] == '[' && json.Unmarshal(raw, &items) == nil
}

// get returns the value of a property, and whether it exists.
func (o object) get(name string) (json.RawMessage, bool) {
	i := slices.IndexFunc(o, func(prop property) bool { return prop.name == name })
	if i < 0 {
		return nil, false
	}
	return o[i].value, true
}

// text returns the object as JSON, without whitespace around values.
func (o object) text() json.RawMessage {
	parts := make([]string, len(o))
	for i, prop := range o {
		parts[i] = quote(prop.name) + ":" + string(prop.value)
	}
	return json.RawMessage("{" + strings.Join(parts, ",") + "}")
}

func arrayText(items []json.RawMessage) json.RawMessage {
	parts := make([]string, len(items))
	for i, item := range items {
		parts[i] = string(item)
	}
	return json.RawMessage("[" + strings.Join(parts, ",") + "]")
}

// quote encodes text as a JSON string, without escaping HTML characters.
func quote(text string) string {
	var b strings.Builder
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(text) // encoding a string cannot fail
	return strings.TrimSuffix(b.String(), "\n")
}

// hashProperty is the first property of the object that replaces a value which is too long to
// record, or is not JSON.
const hashProperty = "@sha256"

// hashValue returns the object that is recorded instead of raw, with its SHA-256 hash and its
// length.
func hashValue(raw []byte) json.RawMessage {
	sum := sha256.Sum256(raw)
	return json.RawMessage(fmt.Sprintf(`{"%s":"%s","@bytes":%d}`, hashProperty, hex.EncodeToString(sum[:]), len(raw)))
}

func isHashed(raw json.RawMessage) bool {
	properties, _ := asObject(raw)
	return len(properties) > 0 && properties[0].name == hashProperty
}
